import type { NodeId } from '../../../common/pure/ids.ts';
import { NodeState } from '../../../proto/gen/objects.ts';
import { deadlines } from '../../deadlines.ts';
import type { NodeRow } from '../../store/rows.ts';

/** Tracks since when the Docker Engine of each ready node has been unavailable. Not replicated. */
export class EngineOutages {
  readonly #sinceMs = new Map<NodeId, number>();

  /** Starts or ends the node's engine outage according to its row at `nowMs`. */
  note({ id, status }: NodeRow, nowMs: number): void {
    const isAway = status.description?.engineAvailable === false;
    if (!isAway || status.state !== NodeState.nodeReady) this.#sinceMs.delete(id);
    else if (!this.#sinceMs.has(id)) this.#sinceMs.set(id, nowMs);
  }

  forget(nodeId: NodeId): void {
    this.#sinceMs.delete(nodeId);
  }

  /** Returns the nodes whose engine has been unavailable for `deadlines.engineAwayMs` or longer. */
  lost(nowMs: number): NodeId[] {
    const away = [...this.#sinceMs];
    return away
      .filter(([, sinceMs]) => nowMs - sinceMs >= deadlines.engineAwayMs)
      .map(([nodeId]) => nodeId);
  }
}
