import type { Filter } from './filter.ts';

/**
 * Filter that enforces `--replicas-max-per-node` (0 means unlimited). A task that is still stopping
 * counts.
 */
export const maxReplicasFilter: Filter = {
  kind: 'maxReplicas',
  isDynamic: true,
  check: ({ spec }, offer) => {
    const replicasMax = spec.placement?.maxReplicas ?? 0;
    return replicasMax === 0 || offer.occupants < replicasMax;
  },
  explain: () => 'max replicas per node limit exceed',
};
