import type { Op, Read } from '../../../proto/gen/changeset.ts';
import {
  newServiceRebalance,
  type PlannedMove,
  type ServiceRebalance,
} from '../../../proto/gen/objects.ts';
import { homeOf, putOp, readOf } from '../../store/ops.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { readServiceSpec } from '../slot/drafts.ts';

/** Operation that stores the service's rebalance. */
export function putRebalance({ id }: ServiceRow, value: ServiceRebalance): Op {
  return putOp({ ...homeOf.serviceRebalance, key: id }, { kind: 'serviceRebalance', value });
}

/** Operation that replaces the service's previous rebalance with a new plan. */
export function putPlan(service: ServiceRow, moves: readonly PlannedMove[], clusterMs: number): Op {
  const specVersion = service.current.version;
  return putRebalance(service, newServiceRebalance({ plannedAtMs: clusterMs, specVersion, moves }));
}

/** Preconditions: the service's spec and its rebalance are unchanged. */
export function readRebalance(service: ServiceRow): readonly Read[] {
  return [
    readServiceSpec(service.id, service),
    readOf({ ...homeOf.serviceRebalance, key: service.id }, service.statusVersion),
  ];
}
