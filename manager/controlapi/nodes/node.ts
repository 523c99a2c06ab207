import { checkDiskThreshold } from '../../../common/pure/host/disk-threshold.ts';
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { asId, type NodeId } from '../../../common/pure/ids.ts';
import type { Filters } from '../../../proto/ports/cluster-api.ts';
import { diskThresholdLabel, keepVolumesLabel } from '../../../common/pure/labels/labels.ts';
import type { Read } from '../../../proto/gen/changeset.ts';
import { Facet, NodeState, Table } from '../../../proto/gen/objects.ts';
import { encodeNodeSpec, NodeAvailability, NodeRole } from '../../../proto/gen/specs.ts';
import type { NodeSpec } from '../../../proto/gen/specs.ts';
import { nodeUpdateReason, reasonWith } from '../../reports/timeline/reasons.ts';
import { nodeName, nodesNamed } from '../../specs/nodes/names.ts';
import { nodeBucket } from '../../store/buckets.ts';
import { canManage, tooOldToManage } from '../../store/levels.ts';
import { deleteOp, giveBack, homeOf, putOp, readBucket, readOf } from '../../store/ops.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { releaseAttachments } from '../networks/attachment.ts';
import { anyOf, checkFilters, labelsMatch } from '../filters.ts';
import { lookUp } from '../lookup.ts';
import { shownStatus } from '../../store/node-status.ts';
import { checkSuperseded, rejoinedOf } from './old-entries.ts';
import type { Change } from '../../proposer/submit.ts';
import { checkNewLabels } from '../validate/new-labels.ts';
import { checkSpecSize } from '../validate/spec-size.ts';
import { isFormerNode } from '../../store/cluster-restore.ts';
import { refuseIfCopyNeeded } from '../../standby/placement/leaving-pairs.ts';
import { healthOf } from '../../lifecycle/node-health.ts';
import { homeKey } from '../../store/tables/volumes.ts';
import { discardedVolumes } from '../../volumes/rules/previews.ts';

/**
 * Finds a node by id, name, hostname or id prefix. The name of a node that has joined again means its new entry.
 *
 * @throws ShoalError `notFound`, `ambiguous`
 */
export function findNode(view: StoreView, ref: string): NodeRow {
  return lookUp(
    {
      kind: 'node',
      byId: (id) => view.node(asId<'node'>(id)),
      byName: (name) => {
        const named = nodesNamed(view, name);
        const rejoined = rejoinedOf(named);
        return rejoined === undefined ? named : [rejoined.current];
      },
      all: () => view.nodes(),
    },
    ref,
  );
}

/** The name of a node that has joined again means its old entry here. With `force` it could mean either. */
function nodeToRemove(view: StoreView, ref: string, force: boolean): NodeRow {
  const row = findNode(view, ref);
  const named = row.id === ref ? [] : nodesNamed(view, ref);
  const [old] = rejoinedOf(named)?.old ?? [];
  if (old === undefined) return row;
  if (force) {
    const fields = { kind: 'node', ref, matches: named.length };
    throw new ShoalError('ambiguous', 'node is ambiguous', { fields });
  }
  checkSuperseded(view, old, row);
  return old;
}

/** This manager's view of the other managers' reachability. */
export interface ManagersSeen {
  /** True when the given manager is reachable, as far as this manager knows. */
  readonly isReachable: (row: NodeRow) => boolean;
  /** True when the remaining reachable managers still form a quorum without the given one. */
  readonly canGo: (row: NodeRow) => boolean;
}

/**
 * Builds the change that updates a node's spec. The membership controller carries out any role
 * change later.
 *
 * @throws ShoalError `outOfSequence`; `invalidSpec {field}`; `failedPrecondition` when demoting the
 *   last manager, when quorum would be lost, or when cancelling the demotion of an unreachable
 *   manager; `levelTooLow` when the node's version is too old for a manager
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
  checkNewLabels('node', spec.labels, row.spec.labels);
  // Cancelling the demotion would leave the node in the Raft group with the log that the demotion
  // should discard.
  if (spec.role === NodeRole.manager && isLeavingManagers(view, row.id) && !isReachable(row)) {
    throw refused('the node is still being demoted: promote it once it is shown as a worker');
  }
  // If the node has not reported its version yet, the membership controller checks it later.
  const { description } = row.status;
  const isPromotion = spec.role === NodeRole.manager && row.spec.role === NodeRole.worker;
  if (isPromotion && description !== undefined && !canManage(description.levelMax, view.level))
    throw tooOldToManage();
  if (spec.labels.get(diskThresholdLabel) !== row.spec.labels.get(diskThresholdLabel))
    checkDiskThreshold(spec.labels);
  const isDemotion = spec.role === NodeRole.worker && row.spec.role === NodeRole.manager;
  const staying = isDemotion ? managersWithout(view, row, canGo) : [];
  const facet = { table: Table.nodes, key: row.id, facet: Facet.spec };
  return {
    reason: nodeUpdateReason(row.spec, spec),
    // Read the other managers' specs, so that two concurrent demotions cannot each rely on the
    // other node staying.
    reads: [readOf(facet, version), ...staying.map(specRead)],
    claims: [],
    ops: [putOp(facet, { kind: 'nodeSpec', value: afterDrain(row.spec, spec) })],
    result: undefined,
    needsFreshView: true,
  };
}

/** `--keep-volumes` holds for one drain, so its label goes when the drain ends. */
function afterDrain(before: NodeSpec, spec: NodeSpec): NodeSpec {
  const { drain } = NodeAvailability;
  if (before.availability !== drain || spec.availability === drain) return spec;
  return {
    ...spec,
    labels: new Map([...spec.labels].filter(([name]) => name !== keepVolumesLabel)),
  };
}

/** True while a demoted node is still a member of the Raft group. */
export function isLeavingManagers(view: StoreView, id: NodeId): boolean {
  const row = view.node(id);
  return row?.lifecycle.role === NodeRole.manager && row.spec.role === NodeRole.worker;
}

/**
 * Builds the change that removes a node; its tasks are then rescheduled. A ready node needs
 * `force`. A manager must first be demoted and have left the Raft group.
 *
 * @throws ShoalError `notFound`, `failedPrecondition {node, state}`
 */
export function removeNodeChange(view: StoreView, ref: string, force: boolean): Change<void> {
  const row = nodeToRemove(view, ref, force);
  const { id, lifecycle, status } = row;
  const reads = [readOf({ ...homeOf.nodeLifecycle, key: id }, row.lifecycleVersion)];
  // The node may reconnect before the change set is applied.
  if (!force) reads.push(readOf({ ...homeOf.nodeStatus, key: id }, row.statusVersion));
  const refuse = (state: string, message: string): ShoalError =>
    new ShoalError('failedPrecondition', message, { fields: { node: id, state } });
  if (lifecycle.role === NodeRole.manager)
    throw refuse('manager', 'the node is a manager and must be demoted before removal');
  if (shownStatus(status).state === NodeState.nodeReady && !force)
    throw refuse('up', 'the node is not down and cannot be removed');
  if (!force && !isFormerNode(view, id)) refuseIfCopyNeeded(view, row);
  const homes = force || healthOf(row) !== 'suspect' ? [] : view.rowsBy(Table.volumes, homeKey(id));
  const discarded = discardedVolumes(view);
  const volume = homes.find((one) => !discarded.has(one.id));
  if (volume !== undefined)
    throw refuse(
      'suspect',
      `node ${nodeName(row)} has the data of ${volume.id}, and may only have paused: try again in half a minute, or run "shoal node rm --force"`,
    );
  const attachments = releaseAttachments(view, view.attachmentsOfNode(id));
  reads.push(readBucket(nodeBucket(id), view.bucketVersion(nodeBucket(id))));
  return {
    reason: reasonWith('node remove', nodeName(row)),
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

/**
 * Returns the managers that remain after `row` is demoted.
 *
 * @throws ShoalError `failedPrecondition` if it is the last manager or quorum would be lost
 */
function managersWithout(
  view: StoreView,
  row: NodeRow,
  canGo: (row: NodeRow) => boolean,
): readonly NodeRow[] {
  const managers = view.nodes().filter(({ spec }) => spec.role === NodeRole.manager);
  if (managers.length <= 1) {
    throw refused('attempting to demote the last manager of the swarm');
  }
  if (!canGo(row)) {
    throw refused("can't remove member from the raft: this would result in a loss of quorum");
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
