import {
  drainProgress,
  renderDrainPlan,
  renderPlan,
} from '../../../cli/commands/node/render/moves.ts';
import { runSteps } from '../../../common/pure/steps.ts';
import { rebalanceChange } from '../../../manager/controlapi/moves/move-control.ts';
import { drainedTasks } from '../../../manager/controlapi/moves/move-views.ts';
import { findNode } from '../../../manager/controlapi/nodes/node.ts';
import { moveStateName, type ServiceRebalance } from '../../../proto/gen/objects.ts';
import type { DeciderRig } from './decider-rig.ts';

/** Does what `shoal rebalance --detach` does, and returns the lines that it prints. */
export function startRebalance(rig: DeciderRig, services: readonly string[]): readonly string[] {
  const { result, reads, ops } = runSteps(rebalanceChange(rig.view, services, rig.fixture.wallMs));
  if (ops.length > 0) rig.fixture.change({ reads, ops });
  return renderPlan(result).trimEnd().split('\n');
}

/** What `shoal node drain --wait` prints of the node's tasks: its plan, or their progress. */
export function describeDrain({ view }: DeciderRig, node: string, part: string): readonly string[] {
  const tasks = drainedTasks(view, findNode(view, node));
  if (part === 'plan') return renderDrainPlan(node, tasks).trimEnd().split('\n');
  return tasks.map(drainProgress);
}

/** Describes a stored rebalance plan, with one line for each task move. */
export function describeMoves(rebalance: ServiceRebalance | undefined): readonly string[] {
  return (rebalance?.moves ?? []).map(({ slot, fromNodeId, toNodeId, state, message }) => {
    const name = moveStateName(state).replace(/^move_?/i, '');
    return `slot ${slot} ${fromNodeId} -> ${toNodeId} ${name.toLowerCase()} ${message}`.trimEnd();
  });
}
