import { awaitsEngine, deadTasksOf } from '../../store/node-status.ts';
import type { NodeRow, TaskRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';

/**
 * True when those of `tasks` that are on the node have all died with its engine. Once they have stand-ins, that holds
 * until all of them work again, also while a restarted daemon has not named them yet.
 * @param tasks one task, or those of a placement group, which leave and return together
 */
export function haveDied(node: NodeRow, tasks: readonly TaskRow[]): boolean {
  const here = tasks.filter((task) => task.nodeId === node.id && isLive(task));
  const isNamed = ({ id }: TaskRow): boolean => deadTasksOf(node).includes(id);
  const marked = here.filter(({ move }) => move?.standIn);
  if (!awaitsEngine(node.status)) return marked.some(isNamed);
  return marked.length > 0 || (here.length > 0 && here.every(isNamed));
}
