import type { NodeId } from '../../common/pure/ids.ts';
import { limits } from '../../common/pure/limits.ts';
import { NodeState } from '../../proto/gen/objects.ts';
import type { NodeRow } from '../store/rows.ts';

/** Since when engines of nodes that live have been away, as this manager saw it: never replicated. */
export class EngineOutages {
  readonly #sinceMs = new Map<NodeId, number>();

  /** The node is like this at `nowMs`. */
  note({ id, status }: NodeRow, nowMs: number): void {
    const isAway = status.description?.engineAvailable === false;
    if (!isAway || status.state !== NodeState.nodeReady) this.#sinceMs.delete(id);
    else if (!this.#sinceMs.has(id)) this.#sinceMs.set(id, nowMs);
  }

  forget(nodeId: NodeId): void {
    this.#sinceMs.delete(nodeId);
  }

  /** Nodes whose engine has been away for so long that it counts as lost. */
  lost(nowMs: number): NodeId[] {
    const away = [...this.#sinceMs];
    return away
      .filter(([, sinceMs]) => nowMs - sinceMs >= limits.engineAwayMs)
      .map(([nodeId]) => nodeId);
  }
}
