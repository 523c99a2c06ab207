// What the health of a node means for the traffic of its containers.
import { Presence } from '../../../proto/gen/dispatcher.ts';
import { healthOf } from '../../lifecycle/node-health.ts';
import { tieOf } from '../../lifecycle/tie.ts';
import { servesTraffic } from '../../specs/tasks/serving.ts';
import type { NodeRow, TaskRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { deadTasksOf } from '../../store/node-status.ts';

export function presenceOn(node: NodeRow | undefined): Presence {
  const health = healthOf(node);
  if (health === 'suspect') return Presence.suspect;
  return health === 'down' ? Presence.givenUp : Presence.present;
}

export function presenceOf(view: StoreView, task: TaskRow): Presence {
  if (!isLive(task) && tieOf(view, task).isFenced) return Presence.fenced;
  return presenceOn(view.node(task.nodeId));
}

/** The tasks that get new connections. Dead ones and those of a suspect node are a last resort: a connection then waits for the node or a stand-in. */
export function backendsAmong(view: StoreView, tasks: readonly TaskRow[]): readonly TaskRow[] {
  const serving = tasks.filter(servesTraffic);
  const trusted = serving.filter(({ id, nodeId }) => {
    const node = view.node(nodeId);
    return healthOf(node) !== 'suspect' && !deadTasksOf(node).includes(id);
  });
  return trusted.length > 0 ? trusted : serving;
}
