// Shoal cannot tell a program that refuses a second instance from one that crashes, so the verdict names the setting.
import { TaskState } from '../../../../proto/gen/objects.ts';
import { mayBeSingleton } from '../../../lifecycle/overlap.ts';
import { lastExitOf } from '../../../specs/tasks/exits.ts';
import { reportedCode } from '../../../specs/tasks/task-code.ts';
import type { ServiceRow } from '../../../store/rows.ts';
import type { StoreView } from '../../../store/view.ts';
import type { Condition } from './condition.ts';

/** Higher codes come from a shell or a signal. */
const ownExitCodeMax = 125;

/** Adds the advice to the failure of a successor that has exited beside its predecessor. */
export function withOrderAdvice(
  view: StoreView,
  service: ServiceRow,
  condition: Condition,
): Condition {
  if (condition.state !== 'failed' || !mayBeSingleton(view, service)) return condition;
  const tasks = view.tasksOfService(service.id);
  const blamed = tasks.find(({ id }) => id === condition.taskIds[0]);
  const exit = blamed && (lastExitOf(blamed) ?? blamed);
  if (exit === undefined || exit.exitCode > ownExitCodeMax) return condition;
  const hasExited = exit.reportedState === TaskState.complete || reportedCode(exit) === 'exited';
  // A drain starts a successor of the same version, and a stand-in is younger than the task that it covers.
  const other = tasks.find((one) => one.id !== exit.id && one.reportedState === TaskState.running);
  if (!hasExited || other === undefined) return condition;
  if (other.createdAtMs > exit.createdAtMs)
    return { ...condition, message: `${condition.message} while a second task of it still runs` };
  const advice =
    'Look for the cause in its log. Only if that shows a conflict with the old task, such as a held lock, set "order: stop-first" under deploy.update_config';
  return { ...condition, message: `${condition.message} beside the old one. ${advice}` };
}
