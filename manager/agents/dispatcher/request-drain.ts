import { newRequestDrain, type RequestDrain } from '../../../proto/gen/dispatcher.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { servesTraffic } from '../../specs/serving.ts';
import { replicasOf } from '../../store/replicas.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { addressOn, ingressId } from './endpoint-set.ts';
import { asId } from '../../../common/pure/ids.ts';
import type { HttpRoute } from '../../../proto/gen/specs.ts';
import { routeOwner } from '../../specs/routes.ts';

/**
 * Lets a routed task that is to stop finish its requests beyond its grace period, if no replacement waits for it. A stop that Shoal has chosen
 * waits for streams too. A stop that the user has caused keeps to a grace period that the user has set.
 */
export function requestDrainOf(view: StoreView, task: TaskRow): RequestDrain | undefined {
  const { route, task: template } = task.revision.spec;
  if (route === undefined || isLive(task)) return undefined;
  const [service, ingress] = [view.service(task.serviceId), ingressId(view)];
  const address = ingress && addressOn(task, ingress);
  if (address === undefined || task.slot === 0) return undefined;
  const isSurplus = task.desiredState === TaskState.remove;
  const isOwnChoice = isSurplus
    ? service?.current.spec.scaling !== undefined
    : task.move?.byRebalance === true;
  const isCovered =
    service === undefined
      ? isTakenOver(view, route)
      : isSurplus
        ? isOwnChoice || (replicasOf(service) ?? 0) > 0
        : view.tasksOfSlot(service.id, task.slot).some(servesTraffic);
  const hasGrace = template?.container?.stopGracePeriodNs !== undefined;
  if (!isCovered || (hasGrace && !isOwnChoice)) return undefined;
  return newRequestDrain({ address, port: route.port, includesStreams: isOwnChoice });
}

/** True if another service serves the route of a removed one, as after a rename. */
function isTakenOver(view: StoreView, { hosts, path }: HttpRoute): boolean {
  return hosts
    .flatMap((host) => routeOwner(view, host, path) ?? [])
    .some((id) => view.tasksOfService(asId<'service'>(id)).some(servesTraffic));
}
