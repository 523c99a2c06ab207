import { reasonAs } from '../../common/pure/cluster/reason-formats.ts';
import { NodeRole } from '../../proto/gen/specs.ts';
import { nodesBucket } from '../store/buckets.ts';
import type { Draft } from '../store/decider.ts';
import { canManage } from '../store/levels.ts';
import { homeOf, putOp, readBucket, readOf } from '../store/ops.ts';
import type { StoreView } from '../store/view.ts';

/**
 * Plans raising the cluster level by one, if every manager reports that it supports that level.
 * @param newest the highest level that this version supports.
 */
export function planLevel(view: StoreView, newest: number): Draft | undefined {
  if (view.level >= newest) return undefined;
  const managers = view.nodes().filter(({ lifecycle }) => lifecycle.role === NodeRole.manager);
  const level = view.level + 1;
  const isSupported = managers.every(({ status }) =>
    canManage(status.description?.levelMax, level),
  );
  return isSupported ? levelChange(view, level) : undefined;
}

/** The change set that raises the cluster to `level`. */
export function levelChange(view: StoreView, level: number): Draft | undefined {
  const cluster = view.cluster();
  if (cluster === undefined) return undefined;
  const facet = { ...homeOf.clusterLifecycle, key: cluster.id };
  const value = { ...cluster.lifecycle, level };
  return {
    reason: reasonAs('level', level),
    // Also depend on the set of nodes, because a manager of the last release may join meanwhile.
    reads: [
      readOf(facet, cluster.lifecycleVersion),
      readBucket(nodesBucket, view.bucketVersion(nodesBucket)),
    ],
    claims: [],
    ops: [putOp(facet, { kind: 'clusterLifecycle', value })],
  };
}
