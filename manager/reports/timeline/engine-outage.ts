// What the reports say about the tasks of a node whose engine is unavailable.
import { NodeState } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { nodeNameOf, nodeRef } from '../../specs/nodes/names.ts';
import { awaitsEngine, shownStatus } from '../../store/node-status.ts';
import type { NodeRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { deadlines } from '../../deadlines.ts';

/** Continues a sentence about the task. */
export function engineDoubt(view: StoreView, { nodeId }: TaskRow): string {
  return `may have stopped: the Docker Engine of ${nodeNameOf(view, nodeId)} does not answer`;
}

/** A sentence to append about when the node's tasks move. Empty if they do not wait, or have nowhere to go. */
export function engineMoveHint(view: StoreView, node: NodeRow): string {
  if (!awaitsEngine(node.status)) return '';
  if (node.spec.availability === NodeAvailability.drain || !view.nodes().some(takesTasks))
    return '';
  const ref = nodeRef(view, node);
  return `. Tasks that can run elsewhere and have no stand-in move after ${deadlines.engineAwayMs / 60_000} minutes without the engine, or about a minute after "shoal node drain ${ref}" (undo it with "shoal node update --availability active ${ref}")`;
}

function takesTasks({ spec, status }: NodeRow): boolean {
  return (
    spec.availability === NodeAvailability.active &&
    shownStatus(status).state === NodeState.nodeReady
  );
}
