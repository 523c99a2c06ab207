import { asId } from '../../common/pure/ids.ts';
import { parseIpv4 } from '../../common/pure/net/ipv4.ts';
import { Table } from '../../proto/gen/objects.ts';
import { awaitsAddresses } from '../specs/tasks/succession.ts';
import { buildIndex, type DerivedIndex } from '../store/decider.ts';
import type { StoreEvent } from '../store/events.ts';
import { keyPages } from '../store/key-pages.ts';
import type { ServiceRow, TaskRow } from '../store/rows.ts';
import { TaskScan } from '../store/task-scan.ts';
import type { StoreView } from '../store/view.ts';
import { bareAddress } from './address-source.ts';
import { EndedTasks } from './ended-tasks.ts';
import { HostPorts } from './host-ports.ts';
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
  readonly ended: EndedTasks = new EndedTasks();
  #view: StoreView | undefined;
  readonly #waiting = new UnallocatedTasks();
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
    this.ended.clear();
    this.#lastGiven.clear();
    this.#refused.clear();
    this.hostPorts.clear();
    yield* this.#scan.steps(view, (task) => {
      this.#add(task);
      this.ended.note(task, view);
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
    if (event.table === Table.networks && event.kind === 'delete')
      this.#lastGiven.delete(event.key);
    if (event.table !== Table.tasks) return;
    this.#scan.skip(event.key);
    this.#waiting.remove(event.key);
    const task = view.task(asId<'task'>(event.key));
    if (task !== undefined) this.#add(task);
    const changed = task ?? event.before ?? event.after;
    if (changed !== undefined) this.ended.note(changed, view);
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

  get hasReleasable(): boolean {
    return this.ended.releasable.size > 0;
  }

  lastGiven(networkId: string): number | undefined {
    return this.#lastGiven.get(networkId)?.address;
  }

  #judge(id: string, service: ServiceRow | undefined): void {
    if ((service?.endpoint?.error ?? '') === '') this.#refused.delete(id);
    else this.#refused.add(id);
    this.hostPorts.update(id, service);
  }

  #add(task: TaskRow): void {
    for (const { networkId, address } of task.addresses) {
      this.#noteGiven(networkId, parseIpv4(bareAddress(address)), task.allocatedAtMs);
    }
    if (awaitsAddresses(task)) this.#waiting.add(task);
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
