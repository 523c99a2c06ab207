import { ShoalError } from '../../common/pure/errors.ts';
import { asId, type NodeId } from '../../common/pure/ids.ts';
import type { Filters } from '../../common/ports/cluster-api.ts';
import type { Read } from '../../proto/gen/changeset.ts';
import { Facet, NodeState, Table } from '../../proto/gen/objects.ts';
import { encodeNodeSpec, NodeRole } from '../../proto/gen/specs.ts';
import type { NodeSpec } from '../../proto/gen/specs.ts';
import { nodeBucket } from '../store/buckets.ts';
import { canManage, tooOldToManage } from '../store/levels.ts';
import { deleteOp, giveBack, homeOf, putOp, readBucket, readOf } from '../store/ops.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { releaseAttachments } from './attachment.ts';
import { anyOf, checkFilters, labelsMatch } from './filters.ts';
import { lookUp } from './lookup.ts';
import { shownStatus } from './node-status.ts';
import type { Change } from './submit.ts';
import { checkSpecSize } from './validate/spec-size.ts';

/** Nodes are known by their name (if one was given) and by their hostname. @throws ShoalError `notFound`, `ambiguous` */
export function findNode(view: StoreView, ref: string): NodeRow {
  return lookUp(
    {
      kind: 'node',
      byId: (id) => view.node(asId<'node'>(id)),
      byName: (name) =>
        view.nodes().filter((row) => row.spec.name === name || hostname(row) === name),
      all: () => view.nodes(),
      idOf: (row) => row.id,
    },
    ref,
  );
}

/** What one manager knows of the others. */
export interface ManagersSeen {
  /** True when a manager answers others, as far as this one knows. */
  readonly isReachable: (row: NodeRow) => boolean;
  /** True when the managers that are left without this one, and answer, are a quorum. */
  readonly canGo: (row: NodeRow) => boolean;
}

/**
 * Gives a node another spec; the membership controller then gives it the role that this asks for.
 * @throws ShoalError `outOfSequence`, `invalidSpec {field}`, `failedPrecondition` where the last manager would go, or the quorum with it, and where the
 *   demotion of a manager that does not answer would be called off; `levelTooLow` where the node is too old to be promoted
 */
export function updateNodeChange(
  view: StoreView,
  ref: string,
  { version, spec }: { readonly version: number; readonly spec: NodeSpec },
  { isReachable, canGo }: ManagersSeen,
): Change<void> {
  const row = findNode(view, ref);
  if (row.specVersion !== version) throw new ShoalError('outOfSequence', 'update out of sequence');
  checkSpecSize({ kind: 'node', bytes: encodeNodeSpec(spec).length, fields: 'Labels or Name' });
  // It would stay the member that it was, with the log that it was demoted to be rid of.
  if (spec.role === NodeRole.manager && isLeavingManagers(view, row.id) && !isReachable(row)) {
    throw new ShoalError(
      'failedPrecondition',
      'the node is still being demoted: promote it once it is shown as a worker',
    );
  }
  // A node that has not described itself yet is promoted later, if it can be.
  const { description } = row.status;
  const isPromotion = spec.role === NodeRole.manager && row.spec.role === NodeRole.worker;
  if (isPromotion && description !== undefined && !canManage(description.levelMax, view.level))
    throw tooOldToManage();
  const isDemotion = spec.role === NodeRole.worker && row.spec.role === NodeRole.manager;
  const staying = isDemotion ? managersWithout(view, row, canGo) : [];
  const facet = { table: Table.nodes, key: row.id, facet: Facet.spec };
  return {
    reason: 'node update',
    // Two that are demoted at the same time could each count on the other.
    reads: [readOf(facet, version), ...staying.map(specRead)],
    claims: [],
    ops: [putOp(facet, { kind: 'nodeSpec', value: spec })],
    result: undefined,
    needsFreshView: true,
  };
}

/** True while a node that was demoted belongs to the group of managers all the same. */
export function isLeavingManagers(view: StoreView, id: NodeId): boolean {
  const row = view.node(id);
  return row?.lifecycle.role === NodeRole.manager && row.spec.role === NodeRole.worker;
}

/**
 * Removes a node unless users see it ready, or any with `force`; what ran on it runs elsewhere. A manager has to be demoted first, and to have left the
 * group of managers.
 * @throws ShoalError `notFound`, `failedPrecondition {node, state}`
 */
export function removeNodeChange(view: StoreView, ref: string, force: boolean): Change<void> {
  const row = findNode(view, ref);
  const { id, lifecycle, status } = row;
  const reads = [readOf({ ...homeOf.nodeLifecycle, key: id }, row.lifecycleVersion)];
  // It may come back until the set takes effect.
  if (!force) reads.push(readOf({ ...homeOf.nodeStatus, key: id }, row.statusVersion));
  const refuse = (state: string, message: string): ShoalError =>
    new ShoalError('failedPrecondition', message, { fields: { node: id, state } });
  if (lifecycle.role === NodeRole.manager)
    throw refuse('manager', 'the node is a manager and must be demoted before removal');
  if (shownStatus(status).state === NodeState.nodeReady && !force)
    throw refuse('up', 'the node is not down and cannot be removed');
  const attachments = releaseAttachments(view, view.attachmentsOfNode(id));
  reads.push(readBucket(nodeBucket(id), view.bucketVersion(nodeBucket(id))));
  return {
    reason: 'node remove',
    reads,
    claims: [
      ...view.claimsOf(id).map(({ space, key }) => giveBack(space, key, id)),
      ...attachments.claims,
    ],
    ops: [...attachments.ops, deleteOp(Table.nodes, id)],
    result: undefined,
    needsFreshView: true,
  };
}

function specRead({ id, specVersion }: NodeRow): Read {
  return readOf({ table: Table.nodes, key: id, facet: Facet.spec }, specVersion);
}

/** The managers that stay when `row` is demoted. @throws ShoalError `failedPrecondition` where that cannot be */
function managersWithout(
  view: StoreView,
  row: NodeRow,
  canGo: (row: NodeRow) => boolean,
): readonly NodeRow[] {
  const managers = view.nodes().filter(({ spec }) => spec.role === NodeRole.manager);
  if (managers.length <= 1) {
    throw new ShoalError(
      'failedPrecondition',
      'attempting to demote the last manager of the swarm',
    );
  }
  if (!canGo(row)) {
    throw new ShoalError(
      'failedPrecondition',
      "can't remove member from the raft: this would result in a loss of quorum",
    );
  }
  return managers.filter(({ id }) => id !== row.id);
}

const nodeFilters = ['id', 'name', 'label', 'node.label', 'role', 'membership'] as const;

export function filterNodes(view: StoreView, filters: Filters): NodeRow[] {
  checkFilters(filters, nodeFilters);
  return view
    .nodes()
    .filter(
      (row) =>
        anyOf(filters, 'id', (value) => row.id.startsWith(value)) &&
        anyOf(
          filters,
          'name',
          (value) => hostname(row).startsWith(value) || row.spec.name.startsWith(value),
        ) &&
        anyOf(
          filters,
          'role',
          (value) => value === (row.spec.role === NodeRole.manager ? 'manager' : 'worker'),
        ) &&
        anyOf(filters, 'membership', (value) => value === 'accepted') &&
        labelsMatch(filters, 'label', row.status.description?.engineLabels ?? new Map()) &&
        labelsMatch(filters, 'node.label', row.spec.labels),
    );
}

function hostname(row: NodeRow): string {
  return row.status.description?.hostname ?? '';
}
