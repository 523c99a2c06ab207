import { asId } from '../../common/pure/ids.ts';
import type { TaskId } from '../../common/pure/ids.ts';
import { parseIpv4 } from '../../common/pure/ipv4.ts';
import { Table, TaskState } from '../../proto/gen/objects.ts';
import { buildIndex, type DerivedIndex } from '../store/decider.ts';
import type { StoreEvent } from '../store/events.ts';
import { keyPages } from '../store/key-pages.ts';
import type { ServiceRow, TaskRow } from '../store/rows.ts';
import { TaskScan } from '../store/task-scan.ts';
import { isOver } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { bareAddress } from './address-source.ts';
import { HostPorts } from './host-ports.ts';
import { addressSpace } from './spaces.ts';
import { UnallocatedTasks, type UnallocatedGroup } from './unallocated-tasks.ts';

/** The most recently allocated address of a network. */
interface LastGiven {
  readonly atMs: number;
  readonly address: number;
}

/**
 * The allocator's derived index: tasks that need addresses, tasks whose addresses can be released,
 * and each network's search position.
 *
 * With the index, the cost of a decision depends on the pending work and not on the size of the
 * cluster. The last allocated address is only a hint. It is kept after its task is deleted, so that
 * the address is not reused at once.
 */
export class AllocationIndex implements DerivedIndex {
  /** Host-mode ports. They have no claim in the store, but the allocator must not pick them. */
  readonly hostPorts: HostPorts = new HostPorts();
  #view: StoreView | undefined;
  readonly #waiting = new UnallocatedTasks();
  readonly #releasable = new Set<string>();
  readonly #lastGiven = new Map<string, LastGiven>();
  /** Ids of services whose ports or virtual IPs could not be allocated. */
  readonly #refused = new Set<string>();
  readonly #scan = new TaskScan();

  /** Builds a one-off index of `view`. */
  static of(view: StoreView): AllocationIndex {
    const index = new AllocationIndex();
    buildIndex(index, view);
    return index;
  }

  /** True when the index was built from `view` and tracks its changes. */
  covers(view: StoreView): boolean {
    return this.#view === view;
  }

  *restart(view: StoreView): Generator<undefined, undefined> {
    this.#view = view;
    this.#waiting.clear();
    this.#releasable.clear();
    this.#lastGiven.clear();
    this.#refused.clear();
    this.hostPorts.clear();
    yield* this.#scan.steps(view, (task) => {
      this.#add(task, view);
    });
    for (const ids of keyPages(view.eachService(), ({ id }) => id)) {
      // The page of ids may predate later events, so read each service's current row.
      for (const id of ids) this.#judge(id, view.service(asId<'service'>(id)));
      yield undefined;
    }
    return undefined;
  }

  follow(event: StoreEvent): void {
    const view = this.#view;
    if (view === undefined) return;
    if (event.table === Table.services) {
      this.#judge(event.key, view.service(asId<'service'>(event.key)));
    }
    if (event.table !== Table.tasks) return;
    this.#scan.skip(event.key);
    this.#update(asId<'task'>(event.key), view);
  }

  /** Returns the service's tasks that are waiting for addresses. */
  waitingOf(serviceId: string): readonly UnallocatedGroup[] {
    return this.#waiting.of(serviceId);
  }

  /** True when tasks of the service wait for addresses. */
  hasWaiting(serviceId: string): boolean {
    return this.#waiting.has(serviceId);
  }

  /** Ids of services with tasks that wait for addresses. */
  get waitingServices(): Iterable<string> {
    return this.#waiting.services;
  }

  /** Ids of services whose ports or virtual IPs could not be allocated. */
  get refusedServices(): Iterable<string> {
    return this.#refused;
  }

  /** Ids of tasks that ended, or will never run, and still hold addresses. */
  get releasable(): Iterable<string> {
    return this.#releasable;
  }

  get hasReleasable(): boolean {
    return this.#releasable.size > 0;
  }

  lastGiven(networkId: string): number | undefined {
    return this.#lastGiven.get(networkId)?.address;
  }

  #judge(id: string, service: ServiceRow | undefined): void {
    if ((service?.endpoint?.error ?? '') === '') this.#refused.delete(id);
    else this.#refused.add(id);
    this.hostPorts.update(id, service);
  }

  /** Re-indexes one task from its current row. */
  #update(id: TaskId, view: StoreView): void {
    this.#remove(id);
    const task = view.task(id);
    if (task !== undefined) this.#add(task, view);
  }

  #add(task: TaskRow, view: StoreView): void {
    for (const { networkId, address } of task.addresses) {
      this.#noteGiven(networkId, parseIpv4(bareAddress(address)), task.allocatedAtMs);
    }
    if (isOver(task)) {
      if (heldAddresses(view, task).length > 0) this.#releasable.add(task.id);
      return;
    }
    if (task.allocatedAtMs > 0 || task.desiredState > TaskState.running) return;
    this.#waiting.add(task);
  }

  #remove(taskId: string): void {
    this.#releasable.delete(taskId);
    this.#waiting.remove(taskId);
  }

  #noteGiven(networkId: string, address: number | undefined, atMs: number): void {
    const last = this.#lastGiven.get(networkId);
    if (address === undefined) return;
    if (
      last !== undefined &&
      (last.atMs > atMs || (last.atMs === atMs && last.address > address))
    ) {
      return;
    }
    this.#lastGiven.set(networkId, { atMs, address });
  }
}

/** Returns the claim keys of the task's addresses that the task has not yet released. */
export function heldAddresses(
  view: StoreView,
  task: TaskRow,
): readonly { readonly space: string; readonly key: string }[] {
  return task.addresses
    .map(({ networkId, address }) => ({
      space: addressSpace(networkId),
      key: bareAddress(address),
    }))
    .filter(({ space, key }) => view.claimOwner(space, key) === task.id);
}
