/** The simulator's own model of an update that waits for addresses. */
import { asId } from '../../../common/pure/ids.ts';
import { parseCidr, subnetSize } from '../../../common/pure/ipv4.ts';
import type { ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import { isLive, isPlaced } from '../../../manager/store/task-state.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import { EndpointMode } from '../../../proto/gen/specs.ts';

/** For each network of the service's spec, the number of assigned tasks without an address there. */
function missing({ current }: ServiceRow, tasks: readonly TaskRow[]): [string, number][] {
  const placed = tasks.filter((task) => isLive(task) && isPlaced(task));
  return (current.spec.task?.networks ?? []).map(({ target }) => [
    target,
    placed.filter(({ addresses }) => addresses.every(({ networkId }) => networkId !== target))
      .length,
  ]);
}

function lacksVip({ current, endpoint }: ServiceRow, id: string): boolean {
  if (current.spec.endpoint?.mode === EndpointMode.dnsrr) return false;
  return !endpoint?.virtualIps.some(({ networkId }) => networkId === id);
}

/** True if the service's endpoint is refused, or its update adds a network or a VIP, for which there may be no address. */
export function mayLackAddresses(service: ServiceRow, tasks: readonly TaskRow[]): boolean {
  return (
    Boolean(service.endpoint?.error) ||
    missing(service, tasks).some(([id, count]) => count > 0 || lacksVip(service, id))
  );
}

/** True if the service's endpoint is refused, or a network has fewer free addresses than its update needs. */
export function lacksAddresses(view: StoreView, service: ServiceRow): boolean {
  const isShort = ([id, count]: [string, number]): boolean => {
    const subnet = parseCidr(view.network(asId(id))?.allocation?.subnet ?? '');
    return (
      subnet !== undefined && view.claimCount(`address/${id}`) + count > subnetSize(subnet) - 3
    );
  };
  return (
    Boolean(service.endpoint?.error) ||
    missing(service, view.tasksOfService(service.id)).some(isShort)
  );
}
