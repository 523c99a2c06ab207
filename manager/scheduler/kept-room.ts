import { placementHold } from '../specs/services/dependencies.ts';
import { dependentsKey } from '../store/dependency-label.ts';
import { Table } from '../../proto/gen/objects.ts';
import type { ServiceRow, TaskRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { Candidate } from './candidate.ts';
import { FilterPipeline } from './filters/pipeline.ts';
import { withTasks, type NodeIndex, type NodeLoad } from './node-index.ts';
import { demandOf } from './place-group.ts';

/** The context for scheduling one service. */
export interface ServiceScope {
  readonly service: ServiceRow;
  readonly view: StoreView;
  readonly index: NodeIndex;
  readonly clusterMs: number;
}

/**
 * Returns a node's load plus the room that is kept from the service: a replacement has the first
 * claim to the node on which its predecessor ended.
 *
 * Room is kept only for replacements that fit the node together, so they cannot block each other.
 */
export function loadWithKeptRoom(scope: ServiceScope, nodeId: string): NodeLoad {
  const { service, view, index } = scope;
  const load = index.loadOf(nodeId);
  const kept: TaskRow[] = [];
  for (const { heir } of index.vacancies.on(nodeId)) {
    const score = index.scoreOf(nodeId, heir.serviceId);
    if (score === undefined || mayWaitFor(scope, heir)) continue;
    const demand = demandOf(view, heir.serviceId, heir.revision.spec);
    const candidate = new Candidate(score, withTasks(load, kept), demand);
    if (!new FilterPipeline(demand).admits(candidate)) continue;
    candidate.place();
    kept.push({ ...heir, genericResources: candidate.picked });
  }
  const others = kept.filter(({ serviceId }) => serviceId !== service.id);
  return others.length === 0 ? load : withTasks(load, others);
}

/** True when `heir` waits for a dependency and the service is one, so keeping the room could block both. */
function mayWaitFor({ service, view, clusterMs }: ServiceScope, heir: TaskRow): boolean {
  if (view.rowsBy(Table.services, dependentsKey(service.current.spec.name)).length === 0)
    return false;
  const own = view.service(heir.serviceId);
  return own !== undefined && placementHold(view, own, heir.revision, clusterMs) !== undefined;
}
