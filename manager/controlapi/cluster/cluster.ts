import { ShoalError } from '../../../common/pure/errors.ts';
import { Facet, Table } from '../../../proto/gen/objects.ts';
import type { ClusterSpec } from '../../../proto/gen/specs.ts';
import { putOp, readOf } from '../../store/ops.ts';
import type { ClusterRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { Change } from '../../proposer/submit.ts';
import { formerHeartbeatLabel } from '../../../common/pure/cluster/cluster-lock.ts';
import { checkNewLabels } from '../validate/new-labels.ts';
import { checkClusterSpec } from '../validate/cluster-spec.ts';
import { checkClusterName } from '../../../common/pure/cluster/cluster-name.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';

/**
 * Builds the change that updates the cluster spec. Error texts match the Docker API.
 *
 * @throws ShoalError `outOfSequence`, `invalidSpec {field}`
 */
export function updateClusterChange(
  row: ClusterRow,
  version: number,
  spec: ClusterSpec,
): Change<void> {
  if (row.specVersion !== version) throw new ShoalError('outOfSequence', 'update out of sequence');
  checkClusterSpec(spec);
  checkNewLabels('cluster', spec.labels, new Map(row.spec.labels).set(formerHeartbeatLabel, ''));

  // A client that omits `ForceRotate` must not reset the counter.
  const { forceRotate, forceRotateDigits } = spec.forceRotate === 0 ? row.spec : spec;
  // Docker's API has no field for the route settings, the floating addresses or the cluster's name.
  const { routes, floatingAddresses, clusterName } = row.spec;
  const value = { ...spec, forceRotate, forceRotateDigits, routes, floatingAddresses, clusterName };
  return clusterSpecChange(row, 'cluster update', value);
}

/** @throws ShoalError `invalidArgument` */
export function renameClusterChange(view: StoreView, clusterName: string): Change<void> {
  checkClusterName(clusterName);
  const row = requireCluster(view);
  const reason = reasonWith('cluster rename', clusterName);
  return clusterSpecChange(row, reason, { ...row.spec, clusterName });
}

/** Replaces the cluster's spec, unless it has changed meanwhile. */
export function clusterSpecChange(
  { id, specVersion }: ClusterRow,
  reason: string,
  value: ClusterSpec,
): Change<void> {
  const facet = { table: Table.clusters, key: id, facet: Facet.spec };
  const ops = [putOp(facet, { kind: 'clusterSpec', value })];
  return { reason, reads: [readOf(facet, specVersion)], claims: [], ops, result: undefined };
}

export function requireCluster(view: StoreView): ClusterRow {
  const row = view.cluster();
  if (row === undefined)
    throw new ShoalError('notFound', 'cluster not found', { fields: { kind: 'cluster', ref: '' } });
  return row;
}
