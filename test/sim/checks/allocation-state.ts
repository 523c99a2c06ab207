/** The simulator's own model of an update that waits for addresses. */
import { asId } from '../../../common/pure/ids.ts';
import { parseCidr, subnetSize } from '../../../common/pure/net/ipv4.ts';
import type { ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import { isLive, isPlaced } from '../../../manager/store/task-state.ts';
import type { StoreView } from '../../../manager/store/view.ts';

/** For each network of the service's spec, the number of assigned tasks without an address there. */
function missing({ current }: ServiceRow, tasks: readonly TaskRow[]): [string, number][] {
  const placed = tasks.filter((task) => isLive(task) && isPlaced(task));
  return (current.spec.task?.networks ?? []).map(({ target }) => [
    target,
    placed.filter(({ addresses }) => addresses.every(({ networkId }) => networkId !== target))
      .length,
  ]);
}

/** True if the service's endpoint is refused, or its update adds a network, which may be full. */
export function mayLackAddresses(service: ServiceRow, tasks: readonly TaskRow[]): boolean {
  return Boolean(service.endpoint?.error) || missing(service, tasks).some(([, count]) => count > 0);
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
