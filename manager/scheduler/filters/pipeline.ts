import { capabilityFilter } from './capabilities.ts';
import { constraintsFilter } from './constraints.ts';
import type { Demand, Filter, Offer } from './filter.ts';
import { hostPortsFilter } from './host-ports.ts';
import { maxReplicasFilter } from './max-replicas.ts';
import { platformFilter } from './platform.ts';
import { pluginsFilter } from './plugins.ts';
import { portAddressesFilter } from './port-addresses.ts';
import { readyFilter } from './ready.ts';
import { resourcesFilter } from './resources.ts';
import { disputedFilter } from './disputed.ts';

/** False if the dynamic filters admit the task whatever else runs on the node. */
export function dependsOnLoad({ spec, hostPorts }: Demand): boolean {
  const { nanoCpus = 0, memoryBytes = 0, genericResources = [] } = spec.reservations ?? {};
  const reserves = nanoCpus > 0 || memoryBytes > 0 || genericResources.length > 0;
  return reserves || hostPorts.length > 0 || (spec.placement?.maxReplicas ?? 0) > 0;
}

/**
 * Runs all scheduling filters in swarm mode's order, and counts how often each was the first to
 * reject a node.
 */
export class FilterPipeline {
  readonly #demand: Demand;
  readonly #filters: readonly Filter[];
  readonly #dynamic: readonly Filter[];
  readonly #refusals = new Map<Filter, number>();

  constructor(demand: Demand) {
    this.#demand = demand;
    this.#filters = [
      readyFilter,
      disputedFilter,
      resourcesFilter,
      pluginsFilter,
      constraintsFilter(demand.spec.placement?.constraints ?? []),
      platformFilter,
      ...demand.capabilities.map(capabilityFilter),
      portAddressesFilter,
      hostPortsFilter,
      maxReplicasFilter,
    ];
    this.#dynamic = this.#filters.filter((filter) => filter.isDynamic);
  }

  /**
   * True when the node passes all filters. Call it once per node, because rejections are counted.
   */
  admits(offer: Offer): boolean {
    return this.#passes(this.#filters, offer);
  }

  /** True when a node that just received a task can take another. Runs only the dynamic filters. */
  stillAdmits(offer: Offer): boolean {
    return this.#passes(this.#dynamic, offer);
  }

  /** Returns every filter that rejects the node, not only the first. It counts nothing. */
  refusing(offer: Offer): readonly Filter[] {
    return this.#filters.filter((filter) => !filter.check(this.#demand, offer));
  }

  /** Returns swarm mode's "no suitable node" message. */
  explain(): string {
    const reasons = this.reasons();
    return reasons === '' ? 'no suitable node' : `no suitable node (${reasons})`;
  }

  /** Why the filters have rejected nodes, with the most frequent reason first. */
  reasons(): string {
    return this.#filters
      .map((filter) => ({ filter, nodes: this.#refusals.get(filter) ?? 0 }))
      .filter(({ nodes }) => nodes > 0)
      .toSorted((left, right) => right.nodes - left.nodes)
      .map(({ filter, nodes }) => filter.explain(nodes))
      .join('; ');
  }

  #passes(filters: readonly Filter[], offer: Offer): boolean {
    const refusing = filters.find((filter) => !filter.check(this.#demand, offer));
    if (refusing === undefined) return true;
    this.#refusals.set(refusing, (this.#refusals.get(refusing) ?? 0) + 1);
    return false;
  }
}
