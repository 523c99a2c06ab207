import { countNodes, type Filter } from './filter.ts';

/**
 * Filter that accepts nodes with enough unreserved CPU, memory and generic resources for the task.
 */
export const resourcesFilter: Filter = {
  kind: 'resources',
  isDynamic: true,
  check: ({ spec }, offer) => {
    const { nanoCpus = 0, memoryBytes = 0 } = spec.reservations ?? {};
    return (
      (nanoCpus === 0 || nanoCpus <= offer.freeNanoCpus) &&
      (memoryBytes === 0 || memoryBytes <= offer.freeMemoryBytes) &&
      offer.hasGenericResources()
    );
  },
  explain: (nodes) => `insufficient resources on ${countNodes(nodes)}`,
};
