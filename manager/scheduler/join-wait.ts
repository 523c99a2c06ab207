import { needsPaths, untestedNodes } from '../specs/paths.ts';
import type { ServiceRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import type { UnplacedGroup } from './unplaced-tasks.ts';

/** How long after its join a node's first test of its paths is awaited. Milliseconds. */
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
  const awaited = untestedNodes(view).filter(({ status }) => !status.description?.paths);
  return Math.max(0, ...awaited.map(({ createdAtMs }) => createdAtMs + firstTestMs - clusterMs));
}
