import { EndpointMode } from '../../proto/gen/specs.ts';
import type { Hold } from '../specs/services/dependencies.ts';
import { slotKey } from '../specs/tasks/succession.ts';
import type { ServiceRow, TaskRow } from '../store/rows.ts';
import { isLive, isPlaced } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { addressCapacity } from './address-source.ts';
import { attachmentsOf } from './attachments.ts';
import { isIngress } from './ports.ts';
import { addressSpace, portSpace } from './spaces.ts';

/** How often a waiting update checks whether addresses or ports have become free. */
const pollMs = 2000;

/**
 * Returns why the tasks of the service's current spec could not be allocated, or undefined. An
 * update must not stop a task then. A replacement can take its predecessor's addresses, so only the
 * networks that the spec adds need free ones.
 */
export function allocationHold(view: StoreView, service: ServiceRow): Hold | undefined {
  const lack = portLack(view, service) ?? addressLack(view, service) ?? endpointLack(service);
  return lack === undefined ? undefined : { reason: `waiting for ${lack}`, restMs: pollMs };
}

/** An automatic rollback may restore a published port that another service has taken since. */
function portLack(view: StoreView, { id, current }: ServiceRow): string | undefined {
  const taken = current.spec.endpoint?.ports
    .filter(isIngress)
    .find(
      (port) =>
        (view.claimOwner(portSpace(port.protocol), String(port.publishedPort)) ?? id) !== id,
    );
  return taken && `port ${taken.publishedPort} to be free`;
}

/** A service without an assigned task has nothing to lose, so its update does not wait. */
function addressLack(view: StoreView, { id, current, endpoint }: ServiceRow): string | undefined {
  const attachments = attachmentsOf(view, current.spec);
  if (attachments.kind === 'missing' || attachments.networks.length === 0) return undefined;
  const tasks = view.tasksOfService(id);
  const placed = tasks.filter((task) => isLive(task) && isPlaced(task));
  if (placed.length === 0) return undefined;
  const full = attachments.networks.find((network) => {
    const free = Math.max(0, addressCapacity(network) - view.claimCount(addressSpace(network.id)));
    if (free > tasks.length) return false;
    const isOn = (networks: TaskRow['addresses']): boolean =>
      networks.some(({ networkId }) => networkId === network.id);
    const lacking = placed.filter((task) => !isOn(task.addresses));
    const lacksVip =
      current.spec.endpoint?.mode !== EndpointMode.dnsrr && !isOn(endpoint?.virtualIps ?? []);
    return new Set(lacking.map(slotKey)).size + Number(lacksVip) > free;
  });
  return full && `free addresses in network ${full.spec.name}`;
}

function endpointLack({ endpoint }: ServiceRow): string | undefined {
  return endpoint === undefined || endpoint.error === ''
    ? undefined
    : `the allocator: ${endpoint.error}`;
}
