import { newRequestDrain, type RequestDrain } from '../../../proto/gen/dispatcher.ts';
import { TaskState, newTcpPort } from '../../../proto/gen/objects.ts';
import { servesTraffic } from '../../specs/tasks/serving.ts';
import { replicasOf } from '../../store/replicas.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { addressOn, ingressId } from './endpoint-set.ts';
import { asId } from '../../../common/pure/ids.ts';
import type { HttpRoute } from '../../../proto/gen/specs.ts';
import { routeOwner, longestTimeoutMs } from '../../specs/routes/routes.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { routePorts } from '../../specs/tasks/same-container.ts';

/**
 * Lets a stopping task finish its HTTP requests beyond its grace period, if no replacement waits for the task.
 *
 * When Shoal itself stops the task, to autoscale or to rebalance, the drain also waits for streams.
 * When a user's change stops the task and the service sets `stop_grace_period`, that period is the limit, so there is no drain.
 */
export function requestDrainOf(view: StoreView, task: TaskRow): RequestDrain | undefined {
  const { spec } = task.revision;
  const [port, ...more] = routePorts(spec);
  if (port === undefined || isLive(task)) return undefined;
  const service = view.service(task.serviceId);
  const ingress = ingressId(view);
  const address = ingress && addressOn(task, ingress);
  if (address === undefined || task.slot === 0) return undefined;
  const isSurplus = task.desiredState === TaskState.remove;
  const isOwnChoice = isSurplus
    ? service?.current.spec.scaling !== undefined
    : task.move?.byRebalance === true;
  const isCovered =
    service === undefined
      ? routesOf(spec).some((route) => isTakenOver(view, route))
      : isSurplus
        ? isOwnChoice || (replicasOf(service) ?? 0) > 0
        : view.tasksOfSlot(service.id, task.slot).some(servesTraffic);
  const hasGrace = spec.task?.container?.stopGracePeriodNs !== undefined;
  if (!isCovered || (hasGrace && !isOwnChoice)) return undefined;
  const timeoutMs = longestTimeoutMs(view, task);
  const morePorts = more.map((one) => newTcpPort({ port: one }));
  return newRequestDrain({ address, port, morePorts, timeoutMs, includesStreams: isOwnChoice });
}

/** True if another service serves the route of a removed one, as after a rename. */
function isTakenOver(view: StoreView, { hosts, path }: HttpRoute): boolean {
  return hosts
    .flatMap((host) => routeOwner(view, host, path) ?? [])
    .some((id) => view.tasksOfService(asId<'service'>(id)).some(servesTraffic));
}
