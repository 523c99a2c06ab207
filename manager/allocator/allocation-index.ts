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

/** The address that was given out last in a network. */
interface LastGiven {
  readonly atMs: number;
  readonly address: number;
}

/**
 * Which tasks wait for addresses, which hold some that they need no more, and where each network's search goes on.
 *
 * Follows the view, so that a call costs what there is to do and not what is there. The last address given out is a
 * hint: it is remembered when its task is gone, so that it is not given out again at once.
 */
export class AllocationIndex implements DerivedIndex {
  /** Ports that no claim tells of and that are still not free to choose. */
  readonly hostPorts: HostPorts = new HostPorts();
  #view: StoreView | undefined;
  readonly #waiting = new UnallocatedTasks();
  readonly #releasable = new Set<string>();
  readonly #lastGiven = new Map<string, LastGiven>();
  /** Services that could not have what they ask for. */
  readonly #refused = new Set<string>();
  readonly #reading = new TaskScan();

  /** An index of `view` as it is now, for one call. */
  static of(view: StoreView): AllocationIndex {
    const index = new AllocationIndex();
    buildIndex(index, view);
    return index;
  }

  /** True when the index follows this very view. */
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
    yield* this.#reading.steps(view, (task) => {
      this.#add(task, view);
    });
    for (const ids of keyPages(view.eachService(), ({ id }) => id)) {
      // The list may be older than what was told of since: each row is read as it is now.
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
    this.#reading.tell(event.key);
    this.#update(asId<'task'>(event.key), view);
  }

  /** The service's tasks that wait for addresses. */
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

  /** Ids of services whose own ports or addresses could not be had. */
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

  /** Takes in a task as the view has it now. */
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

/** Keys of the addresses that the task's row shows and that it still holds. */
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
