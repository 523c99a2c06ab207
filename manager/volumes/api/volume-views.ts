import { asId } from '../../../common/pure/ids.ts';
import { replacedAtMs } from '../../../common/pure/backups/replaced-content.ts';
import { optionalTime, formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import {
  Conversion,
  Table,
  VolumeOperationState,
  type VolumeCopy,
  type VolumeOperation,
} from '../../../proto/gen/objects.ts';
import type { CopyDetails, ReplacedContent } from '../../../proto/gen/volumes.ts';
import type {
  ClusterVolume,
  CopyStanding,
  ReplacedContentInfo,
  VolumeCopyInfo,
  VolumeHomeInfo,
  VolumeOperationInfo,
} from '../../../proto/http/volumes.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { copyOn, homeName, homeNode, standingOf } from '../rules/copies.ts';
import { isMovedAway } from '../rules/holds.ts';
import { usesOfTask, type VolumeUse } from '../rules/mounts.ts';
import { servicesWithMounts, slotUsesOf, volumeRow } from '../rules/users.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { isPlaced, isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';

/** The copies that a node has now, or the reason why it could not be asked. */
export type NodeAnswer = readonly CopyDetails[] | string;
import { backupStatus } from '../../backups/volumes/backup-views.ts';
import { lacksData } from '../../../common/pure/volumes/vanished-data.ts';
import { leftCheckpointNotes } from '../../stacks/checkpoints/rules/advice.ts';
import { undoneJobNotes } from '../../stacks/data/rules/missed-jobs.ts';
import { restoredBackup } from '../../backups/rules/backup-coverage.ts';
import { lacksFiles } from '../../backups/rules/backup-method.ts';
import { lostBackup } from '../../backups/rules/lost-backup.ts';
import { leftCopies } from '../../standby/rules/figures.ts';
import { isPaired, pairReportOf } from '../../standby/rules/pairs.ts';
import { leftCopyView, standbyView } from '../../standby/api/standby-views.ts';
import { isDown } from '../../store/node-status.ts';
import { awaitedByVolume } from '../placement/turn.ts';
import { operationKindOf } from '../rules/changes.ts';
import { copiedBy } from '../../backups/rules/node-copies.ts';
import { volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';
import { replayView, windowView } from '../../backups/rules/log-reports.ts';

const conversionNames: Readonly<Record<Conversion, VolumeOperationInfo['Conversion']>> = {
  [Conversion.conversionNone]: undefined,
  [Conversion.conversionToPair]: 'to-standby',
  [Conversion.conversionToPlain]: 'to-plain',
};

const stateNames: Readonly<Record<VolumeOperationState, VolumeOperationInfo['State']>> = {
  [VolumeOperationState.operationPreparing]: 'preparing',
  [VolumeOperationState.operationStopping]: 'stopping',
  [VolumeOperationState.operationDone]: 'done',
  [VolumeOperationState.operationFailed]: 'failed',
};

/** A service that mounts a volume. */
interface User {
  readonly service: string;
  readonly bond: VolumeUse['bond'];
  /** The node of a task that mounts the volume. Empty for a mount in the service's spec. */
  readonly nodeId: string;
}

interface FoundCopy extends Pick<CopyDetails, 'usage' | 'activity'> {
  readonly replaced?: CopyDetails['replaced'];
  readonly node: NodeRow;
  readonly copy: VolumeCopy;
  readonly unreachable: string | undefined;
}

/**
 * Describes the volumes that have a home or a copy, in order of name: all, or those in `only`.
 * A node without an entry in `answers` contributes its last report.
 * @param withKept adds the data that pairs have left, so that a node may have several copies
 */
export function volumeViews(
  view: StoreView,
  answers: ReadonlyMap<string, NodeAnswer>,
  only: readonly string[] | undefined,
  withKept = false,
): readonly ClusterVolume[] {
  const copies = Map.groupBy(
    view.nodes().flatMap((node) => copiesAt(node, answers.get(node.id))),
    ({ copy }) => copy.name,
  );
  const users = usersByVolume(view);
  const kept = Map.groupBy(withKept ? leftCopies(view) : [], ({ copy }) => copy.name);
  const homed = view.rows(Table.volumes).map(({ id }) => id);
  // A device has no copy in the inventory, so only the whole list has it.
  const copied = only ? [] : view.rows(Table.nodeCopies).map(({ id }) => volumeOfCopy(id));
  return [...new Set([...homed, ...copied, ...copies.keys(), ...kept.keys()])]
    .filter((name) => only?.includes(name) ?? true)
    .toSorted()
    .map((name) => volumeView(view, name, copies.get(name) ?? [], users.get(name) ?? []))
    .map((volume) => ({
      ...volume,
      Copies: [...volume.Copies, ...(kept.get(volume.Name) ?? []).map(leftCopyView)],
    }));
}

function copiesAt(node: NodeRow, answer: NodeAnswer | undefined): readonly FoundCopy[] {
  if (typeof answer === 'object')
    return answer.flatMap(({ copy, ...details }) =>
      copy === undefined ? [] : [{ ...details, node, copy, unreachable: undefined }],
    );
  const unreachable = answer ?? (isDown(node) ? 'it is down' : undefined);
  return (node.status.description?.volumes?.copies ?? []).map((copy) => ({
    node,
    copy,
    usage: undefined,
    activity: undefined,
    unreachable,
  }));
}

/** Counts both a service's spec and its tasks, which during an update may mount other volumes. */
function usersByVolume(view: StoreView): ReadonlyMap<string, readonly User[]> {
  const users = servicesWithMounts(view).flatMap((row) => {
    const service = row.current.spec.name;
    const tasks = view.tasksOfService(row.id).filter((task) => isPlaced(task) && !isTerminal(task));
    const copied = copiedBy(view, row).map((name) => ({ name, bond: 'per-node' as const }));
    return [
      { uses: copied, nodeId: '' },
      ...slotUsesOf(view, row).map(({ uses }) => ({ uses, nodeId: '' })),
      ...tasks.map((task) => ({ uses: usesOfTask(view, task), nodeId: task.nodeId })),
    ].flatMap(({ uses, nodeId }) =>
      uses.map(({ name, bond }) => ({ name, service, bond, nodeId })),
    );
  });
  return Map.groupBy(users, ({ name }) => name);
}

function volumeView(
  view: StoreView,
  name: string,
  found: readonly FoundCopy[],
  users: readonly User[],
): ClusterVolume {
  const row = volumeRow(view, name);
  const Copies = found
    .filter((each) => !isFormerHome(row, each))
    .map((each) => copyView(each, standing(row, each, users)))
    .toSorted((left, right) => (sortKey(left) < sortKey(right) ? -1 : 1));
  const counted = Copies.filter(({ State }) => row === undefined || State === 'home');
  const sizes = counted.flatMap(({ Size }) => Size ?? []);
  const lastMs = ({ backups }: VolumeRow): number => backups?.success?.atMs ?? 0;
  const [oldest] = view
    .rowsBy(Table.nodeCopies, name)
    .toSorted((left, right) => lastMs(left) - lastMs(right));
  const { Last, Verification } = backupStatus(
    row && lacksFiles(view, row) ? undefined : (row ?? oldest)?.backups,
    row && restoredBackup(view, row),
  );
  const isMeasured = sizes.length > 0 && sizes.length === counted.length;
  return {
    Name: name,
    Home: row && homeView(view, row, found.find(({ node }) => node.id === row.home.nodeId)?.copy),
    Standby: row && standbyView(view, row),
    Policy: policyName(row, users),
    Services: [...new Set(users.map(({ service }) => service))].toSorted(),
    Size: isMeasured ? sizes.reduce((sum, size) => sum + size) : undefined,
    Copies,
    Operation: row?.operation && operationView(view, row, row.operation),
    Log: windowView(view, row),
    LastBackup: Last && { ...Last, Unavailable: lostBackup(view, row)?.place },
    Verification,
  };
}

/** True for a standby that last reported as the home. Its copy is the pair's. */
function isFormerHome(row: VolumeRow | undefined, { node, copy }: FoundCopy): boolean {
  if (row?.home.standby?.nodeId !== node.id) return false;
  // A node without its engine still reports its pairs, but cannot renew its list of volumes.
  const isOutdated =
    isDown(node) && copy.record !== undefined && standingOf(row, copy) === 'diverged';
  return isOutdated || pairReportOf(node, row)?.isServing === true;
}

function sortKey({ State, Node }: VolumeCopyInfo): string {
  return State === 'home' ? '' : Node;
}

function policyName(row: VolumeRow | undefined, users: readonly User[]): ClusterVolume['Policy'] {
  const bonds = new Set(users.map(({ bond }) => bond));
  if (bonds.has('exclusive')) return 'exclusive';
  if (bonds.has('shared') || (bonds.has('follows') && row !== undefined)) return 'shared';
  return bonds.size === 0 ? '' : 'per-node';
}

function standing(
  row: VolumeRow | undefined,
  { node, copy, usage }: FoundCopy,
  users: readonly User[],
): CopyStanding {
  if (row === undefined)
    return users.some(({ bond }) => bond === 'per-node' || bond === 'follows')
      ? 'per-node'
      : 'local';
  if (row.home.nodeId === node.id) return 'home';
  const perNode = users.filter(({ bond }) => bond === 'per-node');
  if (perNode.some(({ nodeId }) => nodeId === node.id || copy.record === undefined))
    return 'per-node';
  // Only the inventory looks at a copy's contents.
  const isReplaceable = copyOn(node, row.id)?.isReplaceable === true;
  return usage?.changedSinceSeal === true
    ? 'diverged'
    : standingOf(row, { ...copy, isReplaceable });
}

function copyView(found: FoundCopy, State: CopyStanding): VolumeCopyInfo {
  const { node, copy, usage, activity, replaced = [] } = found;
  return {
    NodeID: node.id,
    Node: nodeName(node),
    State,
    Unreachable: found.unreachable,
    Empty: copy.empty,
    Size: usage?.sizeBytes,
    ChangedAt: optionalTime(usage?.changedAtMs ?? 0),
    Container: copy.foreignContainer || undefined,
    Replaced: replaced.length === 0 ? undefined : replaced.map(replacedView),
    Activity: activity && {
      Text: activity.text,
      DoneBytes: activity.doneBytes,
      TotalBytes: activity.totalBytes,
      Waiting: activity.isWaiting || undefined,
    },
  };
}

function replacedView({ id, usage }: ReplacedContent): ReplacedContentInfo {
  return {
    ID: id,
    Time: formatRfc3339(replacedAtMs(id) ?? 0),
    Size: usage?.sizeBytes,
    ChangedAt: optionalTime(usage?.changedAtMs ?? 0),
  };
}

function homeView(view: StoreView, row: VolumeRow, copy: VolumeCopy | undefined): VolumeHomeInfo {
  return {
    NodeID: row.home.nodeId,
    Node: homeName(view, row),
    State: homeState(homeNode(view, row), row, copy),
    Generation: row.home.generation,
    Since: formatRfc3339(row.home.sinceMs),
  };
}

function homeState(
  node: NodeRow | undefined,
  row: VolumeRow,
  copy: VolumeCopy | undefined,
): VolumeHomeInfo['State'] {
  if (node === undefined) return 'removed';
  if (isDown(node)) return 'down';
  // A pair is in the inventory only while it is mounted.
  if (isPaired(row)) return pairReportOf(node, row)?.wait === 'copy-missing' ? 'missing' : 'ready';
  const isStillGone = row.home.vanishedAtMs > 0 && copy?.empty === true;
  if (copy === undefined || isStillGone || lacksData(row.home, copy)) return 'missing';
  return isMovedAway(row, copy) ? 'outdated' : 'ready';
}

function operationView(
  view: StoreView,
  row: VolumeRow,
  operation: VolumeOperation,
): VolumeOperationInfo {
  const Notes = [...leftCheckpointNotes(view, row), ...undoneJobNotes(view, row)];
  const toNodeId = operation.conversion === Conversion.conversionNone ? operation.toNodeId : '';
  const to = view.node(asId<'node'>(toNodeId));
  return {
    ID: operation.id,
    Follows: operation.followsId || undefined,
    Kind: operationKindOf(operation),
    Import: operation.importSource === '' ? undefined : true,
    Conversion: conversionNames[operation.conversion],
    State: stateNames[operation.state],
    To: to === undefined ? toNodeId : nodeName(to),
    Replay: operation.replay?.untilMs ? replayView(operation.replay) : undefined,
    Automatic: operation.automatic,
    StartedAt: formatRfc3339(operation.startedAtMs),
    StoppedAt: optionalTime(operation.stoppedAtMs),
    EndedAt: optionalTime(operation.endedAtMs),
    Error: operation.error,
    Awaits: awaitedByVolume(view, row)?.title,
    Notes: Notes.length > 0 ? Notes : undefined,
  };
}
