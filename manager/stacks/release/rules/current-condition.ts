// The condition of a service outside a release, as the API and the reports show it.
import { blamedTaskIn } from '../../../../common/pure/cluster/older-texts.ts';
import { serverOfImage } from '../../../../common/pure/volumes/databases.ts';
import type { ServiceCondition } from '../../../../proto/http/conditions.ts';
import { hasBackedOff, isInCrashLoop } from '../../../orchestrator/restart/backoff.ts';
import { Freshness } from '../../../orchestrator/slot/freshness.ts';
import { isWanted } from '../../../orchestrator/slot/slot.ts';
import { newsCode } from '../../../orchestrator/update/update-status.ts';
import { runtimeDependencies } from '../../rules/compose-dependencies.ts';
import { isDeployed } from '../../rules/deployed.ts';
import { isStoppedForReboot } from '../../../specs/tasks/exits.ts';
import {
  isKnownToWork,
  keepsExiting,
  hasHealthCheck,
  mustStayUp,
} from '../../../specs/tasks/serving.ts';
import { taskCode } from '../../../specs/tasks/task-code.ts';
import { isJobSpec } from '../../../store/job.ts';
import { replicasOf } from '../../../store/replicas.ts';
import type { ServiceRow, TaskRow } from '../../../store/rows.ts';
import { isUp } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';
import { servicesOfStack, stackOf } from '../../rules/stack.ts';
import { conditionOf, failed, ready, type Condition } from './condition.ts';
import { isOfStopped } from '../../rules/stopped.ts';
import { isParked } from '../../../lifecycle/course.ts';

/** Setup scripts may have a health check, a dependant or a database's image too, so those show a server only after a run of this length. */
const serverRunMs = 300_000;
/** No command, only options, or a server's program. */
const plainStart = /^(?:$|-|\S*(?:postgres|mysqld|mariadbd|mongod|influxd|etcd|\w-server)(?:\s|$))/;

export function serviceCondition(
  view: StoreView,
  service: ServiceRow,
  nowMs: number,
): ServiceCondition {
  const { spec } = service.current;
  const { lifecycle } = service;
  const { state, cause, taskIds } = currentCondition(view, service, nowMs);
  const tasks = isJobSpec(spec) ? [] : view.tasksOfService(service.id);
  const wanted = tasks.filter(
    (task) => isWanted(task) && !isParked(view, task) && !isOfStopped(view, task),
  );
  const working = wanted.filter((task) => isKnownToWork(view, task, nowMs));
  const freshness = new Freshness(view, service);
  return {
    ID: service.id,
    Name: spec.name,
    State: state,
    Cause: cause,
    TaskIDs: taskIds,
    Wanted: state === 'done' ? 0 : (replicasOf(service) ?? countSlots(wanted)),
    Working: countSlots(working),
    UpToDate: countSlots(working.filter((task) => !freshness.isStale(task))),
    RefusedTaskID: wanted.find((task) => taskCode(task, view) === 'extra-replica')?.id,
    Update: lifecycle && {
      Message: lifecycle.message,
      Code: newsCode(lifecycle),
      FailedTaskID: lifecycle.failedTaskId || blamedTaskIn(lifecycle.message),
    },
  };
}

/** As under Compose, a service of a release whose tasks have exited with 0 and are not restarted is done, unless it is evidently a server. */
export function isFinishedOneShot(view: StoreView, service: ServiceRow, nowMs: number): boolean {
  if (service.job !== undefined || !isDeployed(view, service.current.spec)) return false;
  return currentCondition(view, service, nowMs).state === 'done' && !isEndedServer(view, service);
}

/** Without a release whose crashes could be counted, the backoff shows a crash loop. */
function currentCondition(view: StoreView, service: ServiceRow, nowMs: number): Condition {
  const condition = conditionOf(view, service, {
    sinceRevision: Infinity,
    needsEngine: true,
    nowMs,
  });
  const { state, cause } = condition;
  if (cause === 'not-run') return { ...ready, cause };
  if (service.job !== undefined || state === 'failed') return condition;
  const tasks = view.tasksOfService(service.id);
  if (state === 'done' && !isDeployed(view, service.current.spec))
    return failed('ended', 'its task exited with code 0', tasks);
  const looping = tasks
    .filter((task) => isWanted(task) && !isStoppedForReboot(task))
    .filter((task) =>
      isUp(task) ? isInCrashLoop(task, nowMs) : hasBackedOff(task) || keepsExiting(task),
    );
  return looping.length > 0 ? failed('crash-loop', 'its task keeps ending', looping) : condition;
}

function countSlots(tasks: readonly TaskRow[]): number {
  return new Set(tasks.map(({ slot, nodeId }) => slot || nodeId)).size;
}

/** Tells a server from a one-shot service, once its tasks have exited with 0. */
function isEndedServer(view: StoreView, { id, current: { spec } }: ServiceRow): boolean {
  const { image = '', command = [], args = [] } = spec.task?.container ?? {};
  const words = [...command, ...args];
  const isDatabase = serverOfImage(image, words) !== undefined;
  if (mustStayUp(spec) || (isDatabase && plainStart.test(words.join(' ')))) return true;
  const last = view
    .tasksOfService(id)
    .toSorted((left, right) => left.createdAtMs - right.createdAtMs)
    .at(-1);
  const runMs = last?.runningSinceMs ? last.appliedAtMs - last.runningSinceMs : 0;
  if (runMs < serverRunMs) return false;
  if (isDatabase || hasHealthCheck(spec)) return true;
  return servicesOfStack(view, stackOf(spec))
    .flatMap(({ current }) => runtimeDependencies(view, current.spec))
    .some(
      ({ name, condition }) => name === spec.name && ['healthy', 'started'].includes(condition),
    );
}
