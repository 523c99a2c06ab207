import { asId } from '../../../common/pure/ids.ts';
import { serviceNamed } from '../../../manager/controlapi/services/service.ts';
import type { TaskRow } from '../../../manager/store/rows.ts';
import { isRetired } from '../../../manager/store/task-state.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import { heldAddresses, withoutPrefix } from './holders.ts';
import type { Complain } from './task-rules.ts';

/**
 * Checks invariants S5 and N1 over the whole store: every index matches a full scan of the tasks,
 * and each claimed address belongs to the row that uses it.
 */
export function sweepStore(view: StoreView, complain: Complain): void {
  const tasks = [...view.tasks()];
  const expect = (what: string, found: Iterable<TaskRow>, wanted: readonly TaskRow[]): void => {
    const rows = [...found];
    const isSame = rows.length === wanted.length && rows.every((row) => wanted.includes(row));
    if (!isSame) complain('S5', `${what}: ${rows.length} rows, not ${wanted.length}`);
  };
  for (const [key, wanted] of groups(tasks, (task) => task.serviceId)) {
    expect(`tasks of service ${key}`, view.tasksOfService(asId<'service'>(key)), wanted);
  }
  for (const wanted of groups(tasks, (task) => `${task.serviceId}/${task.slot}`).values()) {
    const [task] = wanted;
    if (task === undefined) continue;
    const { serviceId, slot } = task;
    expect(`tasks of slot ${slot}`, view.tasksOfSlot(serviceId, slot), wanted);
  }
  for (const node of view.nodes()) {
    const wanted = tasks.filter((task) => task.nodeId === node.id);
    expect(`tasks of node ${node.id}`, view.tasksOfNode(node.id), wanted);
  }
  expect('retired tasks', view.retiredTasks(), tasks.filter(isRetired));
  for (const task of tasks) {
    if (view.task(task.id) !== task) complain('S5', `task ${task.id} is not the row of its id`);
  }
  sweepClaims(view, tasks, complain);
  sweepNames(view, complain);
}

/**
 * Checks that every live task, virtual IP and attachment owns the store's claim on its address, and
 * that no address is claimed without such a user.
 */
function sweepClaims(view: StoreView, tasks: readonly TaskRow[], complain: Complain): void {
  const held = heldAddresses(view);
  for (const { owner, networkId, address } of held) {
    const claimant = view.claimOwner(`address/${networkId}`, address);
    if (claimant !== owner) complain('N1', `address ${address} of ${owner} belongs to ${claimant}`);
  }
  // A task that has ended keeps its addresses claimed until the allocator notices.
  const shown = [...held, ...tasks.flatMap(({ addresses }) => addresses)];
  for (const { id, spec, allocation } of view.networks()) {
    const taken = view.claimCount(`address/${id}`);
    const own = shown.filter(({ networkId }) => networkId === id);
    const most = new Set(own.map(({ address }) => withoutPrefix(address))).size;
    if (taken > most) complain('N1', `${taken} addresses taken of ${spec.name}, ${most} used`);
    if (allocation?.subnet && view.claimOwner('subnet', allocation.subnet) !== id)
      complain('N5', `${spec.name} does not hold the claim of ${allocation.subnet}`);
  }
  for (const { id, tunnel } of view.nodes()) {
    if (tunnel?.address && view.claimOwner('tunnel', withoutPrefix(tunnel.address)) !== id)
      complain('N5', `node ${id} does not hold the claim of ${tunnel.address}`);
  }
}

function sweepNames(view: StoreView, complain: Complain): void {
  for (const service of view.services()) {
    const { name } = service.current.spec;
    if (serviceNamed(view, name) !== service)
      complain('S5', `service ${name} is not found by name`);
  }
}

function groups<Item>(items: readonly Item[], keyOf: (item: Item) => string): Map<string, Item[]> {
  const found = new Map<string, Item[]>();
  for (const item of items) {
    const group = found.get(keyOf(item));
    if (group === undefined) found.set(keyOf(item), [item]);
    else group.push(item);
  }
  return found;
}
