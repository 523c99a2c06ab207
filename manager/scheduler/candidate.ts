import type { GenericResource, PortConfig } from '../../proto/gen/specs.ts';
import type { NodeRow } from '../store/rows.ts';
import type { Demand, Offer } from './filters/filter.ts';
import { hold, pickResources } from './generic-resources.ts';
import { hostPortKey } from './host-port.ts';
import type { NodeLoad } from './node-index.ts';
import type { NodeScore } from './node-score.ts';

/**
 * A node being considered for placement: its load in the store plus the tasks that the current
 * decision has placed on it.
 */
export class Candidate implements Offer, NodeScore {
  readonly row: NodeRow;
  readonly failures: number;
  readonly failedAtMs: number;
  readonly isUnreached: boolean;
  occupants: number;
  serviceTasks: number;
  totalTasks: number;
  freeNanoCpus: number;
  freeMemoryBytes: number;
  /** The generic resources picked for the most recently placed task. */
  picked: readonly GenericResource[] = [];
  #held: ReadonlyMap<string, number>;
  readonly #load: NodeLoad;
  readonly #demand: Demand;
  #hasPlaced = false;

  constructor(score: NodeScore, load: NodeLoad, demand: Demand) {
    const { row } = score;
    this.row = row;
    this.failures = score.failures;
    this.occupants = score.occupants;
    this.failedAtMs = score.failedAtMs;
    this.isUnreached = score.isUnreached === true;
    this.#load = load;
    this.#held = load.genericResources;
    this.#demand = demand;
    this.serviceTasks = score.serviceTasks;
    this.totalTasks = score.totalTasks;
    this.freeNanoCpus = (row.status.description?.nanoCpus ?? 0) - load.nanoCpus;
    this.freeMemoryBytes = (row.status.description?.memoryBytes ?? 0) - load.memoryBytes;
  }

  usesHostPort(port: PortConfig): boolean {
    const key = hostPortKey(port);
    if (this.#load.hostPorts.has(key)) return true;
    return this.#hasPlaced && this.#demand.hostPorts.some((own) => hostPortKey(own) === key);
  }

  hasGenericResources(): boolean {
    return this.#pick() !== undefined;
  }

  /** Adds one task to this node's counters and reserves its resources. */
  place(): void {
    this.#hasPlaced = true;
    this.occupants += 1;
    this.serviceTasks += 1;
    this.totalTasks += 1;
    this.freeNanoCpus -= this.#demand.spec.reservations?.nanoCpus ?? 0;
    this.freeMemoryBytes -= this.#demand.spec.reservations?.memoryBytes ?? 0;
    this.picked = this.#pick() ?? [];
    if (this.picked.length === 0) return;
    const held = new Map(this.#held);
    hold(held, this.picked, 1);
    this.#held = held;
  }

  #pick(): readonly GenericResource[] | undefined {
    const wanted = this.#demand.spec.reservations?.genericResources ?? [];
    return pickResources(wanted, this.row.status.description?.genericResources ?? [], this.#held);
  }
}
