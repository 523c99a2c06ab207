import { NodeState } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { countNodes, type Filter } from './filter.ts';

/** Filter that accepts nodes that are ready and active and whose engine is available. */
export const readyFilter: Filter = {
  kind: 'ready',
  isDynamic: false,
  check: ({ drainedIds = [] }, { row }) =>
    row.status.state === NodeState.nodeReady &&
    (row.spec.availability === NodeAvailability.active || drainedIds.includes(row.id)) &&
    row.status.description?.engineAvailable === true,
  explain: (nodes) => `${countNodes(nodes)} not available for new tasks`,
};
