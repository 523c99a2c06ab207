/** When a service with `shoal.scale.min=0` stops, and when it starts again. */
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { isSameVersion } from '../../specs/tasks/same-container.ts';
import type { DecideTime } from '../../store/decider.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { isInProgress } from '../slot/update-state.ts';
import type { LoadSources } from './loads.ts';
import { burstWindowMs } from './policy.ts';
import { isUp } from '../../store/task-state.ts';
import { upSinceMs } from '../../specs/tasks/exits.ts';

/** The shortest wait for a newer report on a service's callers. */
const callersWaitMs = 1_000;

export interface SleepScope extends DecideTime, Pick<LoadSources, 'traffic' | 'callers'> {
  readonly view: StoreView;
  readonly service: ServiceRow;
  readonly idleMs: number;
}

/** True for a service that scales to zero, and that other containers may call by its name. */
export function maySleepOnCallers({ current: { spec } }: ServiceRow): boolean {
  return spec.scaling?.min === 0 && (spec.task?.networks.length ?? 0) > 0;
}

/** The timeline's reason if a sleeping service must start. A request that a guard refuses is never in flight. */
export function wakeCause(scope: SleepScope): string | undefined {
  const { traffic, view, service, idleMs, nowMs } = scope;
  const query = { serviceId: service.id, nowMs, windowMs: burstWindowMs };
  const { sum, lastActiveMs = -Infinity } = traffic.read(view, query);
  const hasRequests = sum.inFlight + sum.webSockets + sum.meanInFlight > 0;
  return hasRequests && nowMs - lastActiveMs < idleMs
    ? reasonAs('wake', 'by a request')
    : undefined;
}

/**
 * How much longer the service stays awake at least, and the node of its oldest task. Only time counts in which a task ran the current spec and
 * every node reported, so a service that cannot start stays awake, and remains a problem.
 */
export function timeAwake(scope: SleepScope): { readonly restMs: number; readonly nodeId: string } {
  const { traffic, callers, view, service, idleMs, nowMs, clusterMs } = scope;
  const query = { serviceId: service.id, nowMs, windowMs: burstWindowMs };
  const { completeSinceMs = nowMs, lastActiveMs = -Infinity } = traffic.read(view, query);
  const running = view
    .tasksOfService(service.id)
    .filter((task) => isUp(task) && task.desiredState === TaskState.running)
    .toSorted((left, right) => upSinceMs(left) - upSinceMs(right));
  const [oldest] = running;
  // A paused or held update leaves tasks of the old version, which would not come back.
  const isUpdating =
    isInProgress(service.lifecycle) ||
    running.some(({ revision }) => !isSameVersion(revision.spec, service.current.spec));
  if (oldest === undefined || isUpdating) return { restMs: idleMs, nodeId: '' };
  const quietMs = Math.min(
    nowMs - Math.max(completeSinceMs, lastActiveMs),
    clusterMs - Math.max(upSinceMs(oldest), service.current.writtenAtMs),
  );
  const uncalledMs = maySleepOnCallers(service) ? callers.quietMs(service.id) : Infinity;
  // `uncalledMs` grows only when the nodes have answered again.
  const callersRestMs = uncalledMs < idleMs ? Math.max(idleMs - uncalledMs, callersWaitMs) : 0;
  return { restMs: Math.max(idleMs - quietMs, callersRestMs), nodeId: oldest.nodeId };
}
