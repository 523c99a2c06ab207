import { needsPaths, untestedNodes } from '../specs/nodes/paths.ts';
import type { ServiceRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import type { UnplacedGroup } from './unplaced-tasks.ts';

/** How long after a join a node's first test of its paths is awaited. Milliseconds. */
const firstTestMs = 8000;

/**
 * How much longer a service's new tasks wait for the first test of a node that has just joined.
 * Placed sooner, they would either miss a healthy node or land on an unreachable one. A replacement
 * never waits.
 */
export function joinWaitMs(
  view: StoreView,
  service: ServiceRow,
  waiting: readonly UnplacedGroup[],
  clusterMs: number,
): number {
  const isNew = ({ nodeId, tasks }: UnplacedGroup): boolean => {
    const [first] = tasks.rows();
    return nodeId === '' && view.tasksOfSlot(service.id, first?.slot ?? 0).length === 1;
  };
  if (!needsPaths(view, service.current.spec) || !waiting.every(isNew)) return 0;
  if (untestedNodes(view).every(({ status }) => status.description?.paths)) return 0;
  // The first node has no path to test until the second joins, and may report after it.
  return Math.max(
    0,
    ...view.nodes().map(({ createdAtMs }) => createdAtMs + firstTestMs - clusterMs),
  );
}
