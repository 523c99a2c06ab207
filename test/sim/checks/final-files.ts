import { asId } from '../../../common/pure/ids.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import type { SimNode } from '../machines/sim-node.ts';
import { neededFiles } from './file-watch.ts';

/**
 * Checks invariant K1 after convergence: a node holds exactly the secrets and configs that its
 * tasks need in memory, and only those tasks' files on tmpfs.
 */
export function unsettledFiles(node: SimNode, view: StoreView): string[] {
  const tasks = view.tasksOfNode(node.nodeId).filter((task) => neededFiles(task).length > 0);
  const needed = new Set(tasks.flatMap(neededFiles));
  const held = node.daemon?.agent?.heldFileIds ?? [];
  const exists = (id: string): boolean =>
    (view.secret(asId(id)) ?? view.config(asId(id))) !== undefined;
  const { ofTask } = node.files;
  return [
    ...held.filter((id) => !needed.has(id)).map((id) => `still holds ${id}`),
    ...[...needed].filter((id) => exists(id) && !held.includes(id)).map((id) => `lacks ${id}`),
    ...[...ofTask.keys()]
      .filter((taskId) => !tasks.some(({ id }) => id === taskId))
      .map((taskId) => `still has the files of task ${taskId}`),
    ...tasks
      .filter(({ id, reportedState }) => reportedState === TaskState.running && !ofTask.has(id))
      .map(({ id }) => `lacks the files of task ${id}`),
  ].map((text) => `K1: ${node.name} ${text}`);
}
