// The change sets that take the restore of a cluster from one stage to the next.
import { backoffMs } from '../../../common/pure/backoff.ts';
import { asId } from '../../../common/pure/ids.ts';
import {
  newLogReplay,
  type LogReplay,
  NodeState,
  RestoreStage,
  Table,
  VolumeOperationKind,
  type ClusterRestore,
  type PartDependency,
  type RestoredVolume,
} from '../../../proto/gen/objects.ts';
import { removeNodeChange } from '../../controlapi/nodes/node.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import { hasFeature } from '../../store/levels.ts';
import { beginSeries } from '../rules/backups.ts';
import { activeOperation, beginOperation, readVolume } from '../../volumes/rules/changes.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { isBound } from '../../volumes/rules/mounts.ts';
import { attemptsMax, awaitsRestore, successorOf } from '../rules/unrestored.ts';
import { slotsBoundTo, slotsUsing, volumeRow } from '../../volumes/rules/users.ts';
import { conditionOf, satisfies } from '../../stacks/release/rules/condition.ts';
import { companionsOfDump, unloadedDumps } from '../rules/dumps.ts';
import {
  presentNodes,
  restoreProgress,
  serviceVerdict,
  volumeVerdict,
  type RestoreScope,
} from './rules/restore-progress.ts';
import {
  currentRelease,
  isMember,
  partsOf,
  serviceOfPart,
  stackOf,
} from '../../stacks/rules/stack.ts';
import { loadOf, whyNotDestination } from '../../volumes/placement/destination.ts';
import { putRestore, readRestore } from '../../store/cluster-restore.ts';
import { homeOf, putOp, readOf } from '../../store/ops.ts';
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import type { Write } from '../../leader/leader-writer.ts';
import { chooseSuccessors, inheritedSpec } from './successors.ts';
import { tiedVolumes } from '../../volumes/rules/groups/group-volumes.ts';
import { setPlainHome } from '../../standby/rules/lost.ts';
import { deadlines } from '../../deadlines.ts';

const retryBackoff = { firstMs: 5000, maxMs: 60_000 };
/** A service counts as failed only after this time, because the scheduler may not have seen it yet. */
const settleMs = 5000;

/** The next change set, or undefined while the restore waits. The driver itself ends `stageContents`. */
export function nextRestoreStep(scope: RestoreScope, newId: () => string): Write | undefined {
  const { stage } = scope.restore;
  const settled = dropSettledLoads(scope);
  if (settled !== undefined) return settled;
  if (stage === RestoreStage.stageEnded)
    return scope.restore.heldServiceIds.length === 0 ? undefined : startServices(scope);
  if (stage === RestoreStage.stageNodes) return nameSuccessors(scope);
  const step = replaceNode(scope) ?? beginVolume(scope, newId);
  if (step !== undefined || stage === RestoreStage.stageContents) return step;
  return startServices(scope) ?? endStage(scope);
}

export function changeRestore(
  { view, restore, nowMs }: RestoreScope,
  reason: string,
  change: Partial<ClusterRestore>,
): Write {
  const ops = [putRestore({ ...restore, changedAtMs: nowMs, ...change })];
  return { reason, reads: [readRestore(view)], ops };
}

/** Forgets the loads of 0.7.0 that have not begun, or whose volume has data again. */
function dropSettledLoads(scope: RestoreScope): Write | undefined {
  const unloaded = unloadedDumps(scope.view);
  const isSettled = (one: RestoredVolume): boolean =>
    one.load !== undefined && !unloaded.includes(one);
  if (!scope.restore.volumes.some(isSettled)) return undefined;
  const volumes = scope.restore.volumes.map((one) =>
    isSettled(one) ? { ...one, load: undefined } : one,
  );
  return changeRestore(scope, 'the restore no longer waits for a dump', { volumes });
}

function nameSuccessors(scope: RestoreScope): Write | undefined {
  const { view, restore, nowMs } = scope;
  const present = presentNodes(view);
  if (present.length < restore.nodes || nowMs < restore.graceUntilMs) return undefined;
  const lost = restore.formerNodes.flatMap(({ id, wasManager }) => {
    const row = view.node(asId<'node'>(id));
    return row === undefined || isConnected(row) ? [] : [{ row, wasManager }];
  });
  const chosen = chooseSuccessors(
    lost,
    present,
    restore.formerNodes.map(({ id }) => id),
  );
  // A node that is no longer listed still needs a successor for its volumes.
  const formerNodes = restore.formerNodes.map((one) => ({
    ...one,
    successorId: isConnected(view.node(asId<'node'>(one.id)))
      ? ''
      : (chosen.get(one.id) ?? present[0]?.id ?? ''),
  }));
  const heldServiceIds = view.services().map(({ id }) => id);
  const change = { stage: RestoreStage.stageContents, formerNodes, heldServiceIds };
  return changeRestore(scope, 'the restore chose successors for the lost nodes', change);
}

function isConnected(node: NodeRow | undefined): boolean {
  return node?.status.state === NodeState.nodeReady;
}

/** Removes one lost node, and passes on its labels. Namesakes go first, so that their labels win. */
function replaceNode({ view, restore }: RestoreScope): Write | undefined {
  const pairs = restore.formerNodes.flatMap(({ id, successorId }) => {
    const [lost, successor] = [id, successorId].map((one) => view.node(asId<'node'>(one)));
    const isRemovable = lost !== undefined && !isConnected(lost) && lost.lifecycle.raftId === 0;
    return isRemovable && successor ? [{ lost, successor }] : [];
  });
  const pair = pairs.find((one) => nodeName(one.lost) === nodeName(one.successor)) ?? pairs[0];
  if (pair === undefined) return undefined;
  const { lost, successor } = pair;
  const { reason, reads, claims, ops } = removeNodeChange(view, lost.id, false);
  const facet = { ...homeOf.nodeSpec, key: successor.id };
  return {
    reason,
    claims,
    reads: [...reads, readOf(facet, successor.specVersion)],
    ops: [...ops, putOp(facet, { kind: 'nodeSpec', value: inheritedSpec(successor, lost) })],
  };
}

function beginVolume(scope: RestoreScope, newId: () => string): Write | undefined {
  const { view, restore, nowMs } = scope;
  for (const entry of restore.volumes) {
    const row = volumeRow(view, entry.name);
    if (row === undefined || !awaitsRestore(view, row)) continue;
    const companions = entry.isDump ? companionsOfDump(view, entry.name) : [];
    if (entry.isDump && !mayLoad(scope, entry, companions)) continue;
    const failedAtMs = row.operation?.endedAtMs ?? 0;
    if (entry.attempts > 0 && nowMs < failedAtMs + backoffMs(retryBackoff, entry.attempts - 1))
      continue;
    const node = destinationOf(view, row);
    if (!isReporting(node)) {
      if (nowMs < Math.max(failedAtMs, restore.changedAtMs) + deadlines.restoreNodeMs) continue;
      const volumes = restore.volumes.map((one) =>
        one === entry ? { ...one, attempts: attemptsMax } : one,
      );
      return changeRestore(scope, reasonWith('volume restore failed', entry.name), { volumes });
    }
    return entry.wasEmpty
      ? startEmpty(scope, row, node)
      : restoreVolume(scope, { entry, row, companions, node }, newId());
  }
  return undefined;
}

/** A load needs the service's image and files. Of the dumps of one database, the newest is loaded. */
function mayLoad(
  { view, restore }: RestoreScope,
  entry: RestoredVolume,
  companions: readonly VolumeRow[],
): boolean {
  const goesFirst = (row: VolumeRow): boolean => {
    const other = restore.volumes.find(({ name }) => name === row.id);
    return other?.isDump === true && other.timeMs > entry.timeMs && awaitsRestore(view, row);
  };
  return (
    restore.stage !== RestoreStage.stageContents &&
    !companions.some((row) => activeOperation(row) !== undefined || goesFirst(row))
  );
}

function startEmpty({ view, nowMs }: RestoreScope, { id }: VolumeRow, node: NodeRow): Write {
  const series = beginSeries(view, id, nowMs);
  return {
    reason: reasonWith('volume recover', `${id} on ${nodeName(node)}, empty`),
    reads: [...readVolume(view, id), ...series.reads],
    ops: [setPlainHome(view, id, node, nowMs), ...series.ops],
  };
}

function restoreVolume(
  scope: RestoreScope,
  {
    entry,
    row,
    companions,
    node,
  }: Readonly<{
    entry: RestoredVolume;
    row: VolumeRow;
    companions: readonly VolumeRow[];
    node: NodeRow;
  }>,
  id: string,
): Write {
  const { name, snapshot, attempts } = entry;
  const names = [row, ...companions].map((one) => one.id);
  const volumes = scope.restore.volumes.map((one) =>
    names.includes(one.name)
      ? { ...one, attempts: attempts + 1, operationId: id, load: undefined }
      : one,
  );
  const reason = reasonWith('volume restore', `${name} from snapshot ${snapshot.slice(0, 8)}`);
  const { reads, ops } = changeRestore(scope, reason, { volumes });
  const kind = VolumeOperationKind.operationRestore;
  const operation = { id, kind, snapshot, toNodeId: node.id, startedAtMs: scope.nowMs };
  return {
    reason,
    reads: [...reads, ...names.flatMap((one) => readVolume(scope.view, one))],
    ops: [
      ...ops,
      ...beginOperation([row], { ...operation, replay: replayToEnd(scope.view, row) }),
      ...beginOperation(companions, { ...operation, snapshot: '' }),
    ],
  };
}

/** The snapshot may be newer than the state, so the node decides whether it has a log. */
function replayToEnd(view: StoreView, { backups }: VolumeRow): LogReplay | undefined {
  const { chain = '', position = 0 } = backups?.log ?? {};
  return hasFeature(view, 'rewind') ? newLogReplay({ chain, position }) : undefined;
}

/** The node of the services' other volumes; or else the successor, unless only another node suits the services. */
function destinationOf(view: StoreView, row: VolumeRow): NodeRow | undefined {
  const group = tiedVolumes(view, row);
  const [tied] = group
    .flatMap(({ id }) => slotsBoundTo(view, id))
    .flatMap(({ uses }) => uses.filter(isBound))
    .flatMap(({ name }) => volumeRow(view, name) ?? [])
    .flatMap(
      (one) =>
        view.node(asId<'node'>(activeOperation(one)?.toNodeId ?? '')) ?? homeNode(view, one) ?? [],
    );
  if (tied !== undefined) return tied;
  const others = presentNodes(view).toSorted(
    (left, right) => loadOf(view, left) - loadOf(view, right),
  );
  const nodes = [successorOf(view, row) ?? [], others].flat();
  return nodes.find((node) => whyNotDestination(view, group, node) === undefined) ?? nodes[0];
}

function busyVolumes({ view, restore }: RestoreScope): readonly RestoredVolume[] {
  return restore.volumes.filter((one) => volumeVerdict(view, one).State === 'working');
}

/** Lets the services go whose stack has its volumes, in the order of `depends_on`. */
function startServices(scope: RestoreScope): Write | undefined {
  const { view, restore } = scope;
  const groupOf = ({ id, current }: ServiceRow): string => stackOf(current.spec) || id;
  if (unloadedDumps(view).length > 0) return undefined;
  const users = busyVolumes(scope).flatMap(({ name }) => slotsUsing(view, name));
  const busy = new Set(users.map(({ service }) => groupOf(service)));
  const heldServiceIds = restore.heldServiceIds.filter((id) => {
    const service = view.service(asId<'service'>(id));
    return service !== undefined && (busy.has(groupOf(service)) || awaitsOthers(scope, service));
  });
  if (heldServiceIds.length === restore.heldServiceIds.length) return undefined;
  return changeRestore(scope, 'the restore let services start', { heldServiceIds });
}

/** A job that has completed does not run again, but passes on the wait for its own dependencies. */
function awaitsOthers(scope: RestoreScope, service: ServiceRow): boolean {
  const { view, restore, nowMs } = scope;
  const { spec } = service.current;
  const release = currentRelease(view.row(Table.stacks, stackOf(spec)));
  const parts = release === undefined ? [] : partsOf(view, release).filter(isMember);
  const isAwaited = ({ name, condition }: PartDependency): boolean => {
    const part = parts.find((one) => one.spec.name === name);
    const other = part && serviceOfPart(view, part);
    if (other === undefined) return false;
    if (restore.heldServiceIds.includes(other.id)) return true;
    const state = conditionOf(view, other, {
      sinceRevision: restore.revision,
      nowMs,
    });
    return !satisfies(state, condition) && serviceVerdict(scope, other).State === 'working';
  };
  const own = parts.find((part) => part.spec.service?.name === spec.name);
  return own?.spec.dependsOn.some(isAwaited) === true;
}

function endStage(scope: RestoreScope): Write | undefined {
  const { restore, nowMs } = scope;
  if (busyVolumes(scope).length > 0) return undefined;
  if (restore.stage === RestoreStage.stageVolumes)
    return changeRestore(scope, 'the restore of the volumes ended', {
      stage: RestoreStage.stageServices,
    });
  const states = new Set(restoreProgress(scope).Steps.map(({ State }) => State));
  const waitedMs = nowMs - restore.changedAtMs;
  if (
    (states.has('working') && waitedMs < deadlines.restoreStartStallMs) ||
    (states.has('failed') && waitedMs < settleMs)
  )
    return undefined;
  const heldServiceIds = unloadedDumps(scope.view).length > 0 ? restore.heldServiceIds : [];
  const change = { stage: RestoreStage.stageEnded, heldServiceIds };
  return changeRestore(scope, 'the restore of the cluster ended', change);
}
