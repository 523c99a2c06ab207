import { isDisputed } from '../../store/node-machines.ts';
import { countNodes, type Filter } from './filter.ts';
import { hasWritableMount } from '../../lifecycle/update-hold.ts';

/** Filter that keeps new data off a node whose machine an admin may yet replace. */
export const disputedFilter: Filter = {
  kind: 'disputed',
  isDynamic: false,
  check: ({ spec }, { row }) => !isDisputed(row) || !hasWritableMount(spec),
  explain: (nodes) => `${countNodes(nodes)} claimed by two machines`,
};
