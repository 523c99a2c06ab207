import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import {
  Conversion,
  Table,
  VolumeOperationKind,
  VolumeOperationState,
  type VolumeOperation,
} from '../../../proto/gen/objects.ts';
import { VolumePolicy } from '../../../proto/gen/specs.ts';
import type { VolumeProblem } from '../../../proto/http/volume-problem.ts';
import { nodeName, nodeRef, nodeRefOf } from '../../specs/nodes/names.ts';
import { adoptionOf } from '../../volumes/rules/adoption.ts';
import { failureCode } from '../../volumes/rules/changes.ts';
import { copiesOf, homeName, standingOf } from '../../volumes/rules/copies.ts';
import { gateOf, volumeHoldOf } from '../../volumes/rules/gate.ts';
import {
  adoptionHold,
  blockedMoveHold,
  evictionHold,
  isStranded,
  lostHomeHold,
  vanishedHold,
} from '../../volumes/rules/holds.ts';
import type { VolumeHold } from '../../volumes/rules/volume-hold.ts';
import { mayHaveHomes, isBound, needsHome } from '../../volumes/rules/mounts.ts';
import {
  describeVolume,
  isHostPath,
  labelledPolicy,
  policyLabel,
  policyOf,
} from '../../volumes/rules/policy.ts';
import { discardedVolumes } from '../../volumes/rules/previews.ts';
import {
  servicesWithMounts,
  slotsUsing,
  slotUsesOf,
  tasksMounting,
  volumeRow,
  slotsBoundTo,
} from '../../volumes/rules/users.ts';
import { leftCopies, type LeftCopy } from '../../standby/rules/figures.ts';
import { taskCode } from '../../specs/tasks/task-code.ts';
import { isAsleep, replicasOf } from '../../store/replicas.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { isLive, isUnplaced, taskError } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { backupProblems } from './backup-problems.ts';
import { writerFindings } from './writers.ts';
import { isOfStopped } from '../../stacks/rules/stopped.ts';
import { isDown, isReporting } from '../../store/node-status.ts';
import { orMove, rejoinRemedy } from '../../volumes/rules/remedies.ts';

/** How long a failed move or restore that a person asked for stays a problem. */
const failureShownMs = 3_600_000;

type VolumeFinding = Omit<VolumeProblem, 'Services'>;

/** Everything that is wrong with the cluster's volumes, each once. `nowMs` is wall-clock time. */
export function volumeProblems(view: StoreView, nowMs: number): readonly VolumeProblem[] {
  const services = servicesWithMounts(view);
  const discarded = discardedVolumes(view);
  const findings = [
    ...view
      .rows(Table.volumes)
      .flatMap((row) => findingsOfVolume(view, row, nowMs))
      .filter(({ Kind, Volume }) => Kind !== 'home-unavailable' || !discarded.has(Volume)),
    ...services.flatMap((service) => findingsOfService(view, service)),
    ...leftCopies(view).flatMap((left) => givenUp(view, left)),
    ...writerFindings(view, services),
  ];
  const distinct = new Map(findings.map((finding) => [finding.Message, finding]));
  return [
    ...[...distinct.values()].map((one) => ({ ...one, Services: usersOf(view, one.Volume) })),
    ...services.flatMap((service) => unprotected(view, service)),
    ...backupProblems(view, nowMs),
  ];
}

function findingsOfVolume(
  view: StoreView,
  row: VolumeRow,
  nowMs: number,
): readonly VolumeFinding[] {
  const vanished = vanishedHold(view, row);
  return [
    ...ofHold(lostHomeHold(view, row) ?? blockedMoveHold(view, row)),
    ...(vanished && slotsBoundTo(view, row.id).length > 0 ? ofHold(vanished) : []),
    ...(isStranded(row) ? ofHold(evictionHold(view, row)) : failedOperation(view, row, nowMs)),
    ...diverged(view, row),
    ...leftBehind(view, row),
  ];
}

function findingsOfService(view: StoreView, service: ServiceRow): readonly VolumeFinding[] {
  if (!mayHaveHomes(view, service.current.spec)) return [];
  const homeless = slotUsesOf(view, service)
    .flatMap(({ uses }) => uses)
    .filter((use) => needsHome(use) && volumeRow(view, use.name) === undefined);
  const tasks = view
    .tasksOfService(service.id)
    .filter((task) => isLive(task) && !isOfStopped(view, task));
  return [
    ...homeless.flatMap(({ name }) => ofHold(adoptionHold(view, name, adoptionOf(view, name)))),
    ...tasks.flatMap((task) => ofHold(volumeHoldOf(view, task) ?? refusedAtHome(view, task))),
  ];
}

function ofHold(hold: VolumeHold | undefined): readonly VolumeFinding[] {
  if (hold === undefined || hold.kind === 'transient') return [];
  return [{ Kind: hold.kind, Volume: hold.volume, Message: hold.reason, Remedy: hold.remedy }];
}

/** A task that the scheduler's filters keep off its home, for example for lack of memory. */
function refusedAtHome(view: StoreView, task: TaskRow): VolumeHold | undefined {
  const row = isUnplaced(task) ? gateOf(view, task).anchor : undefined;
  const reason = taskError(task, view);
  if (row === undefined || taskCode(task, view) !== 'no-node') return undefined;
  const remedy = `see "shoal explain ${task.revision.spec.name}"${orMove(view, row)}`;
  return { volume: row.id, kind: 'waiting', reason, remedy };
}

/** Failed backups are reported with the other backup problems. */
function failedOperation(
  view: StoreView,
  { id, operation }: VolumeRow,
  nowMs: number,
): readonly VolumeFinding[] {
  if (operation?.state !== VolumeOperationState.operationFailed) return [];
  const { kind, error, endedAtMs } = operation;
  if (kind === VolumeOperationKind.operationBackup || nowMs - endedAtMs > failureShownMs) return [];
  // A person who has cancelled the operation knows of it, and a release reports its own.
  if (failureCode(operation) === 'cancelled' || operation.rollbackOf !== '') return [];
  if (operation.conversion !== Conversion.conversionNone) {
    const isAdd = operation.conversion === Conversion.conversionToPair;
    const Message = `the standby of volume ${id} could not be ${isAdd ? 'added' : 'removed'}: ${error}`;
    const Remedy = `the data is unchanged; remove the cause, and repeat "shoal volume ${isAdd ? 'standby add' : 'standby rm'} ${shellQuote(id)}${isAdd ? ' --size SIZE' : ''}"`;
    return [{ Kind: 'operation-failed', Volume: id, Message, Remedy }];
  }
  const refill = operation.importSource === '' ? 'restore' : 'import';
  const verb = kind === VolumeOperationKind.operationMove ? 'move' : refill;
  const Message = `the ${verb} of ${describeVolume(id)} failed: ${error}`;
  const Remedy =
    failureCode(operation) === 'damaged'
      ? `run "shoal volume verify ${shellQuote(id)}" to find the damage, and restore a snapshot that "shoal volume snapshots ${shellQuote(id)}" does not mark as damaged; if there is none, "shoal volume repair ${shellQuote(id)}" backs up the present data. The failed restore changed no data, and this problem ends an hour after it, or with the next restore`
      : `repeat the ${verb} with ${operation.source ? 'the same deploy' : `"shoal volume ${repeatCommand(view, id, operation)}"`} once the cause is removed; otherwise this problem ends an hour after the failure`;
  return [{ Kind: 'operation-failed', Volume: id, Message, Remedy }];
}

/** Only the client knows the path of an import. */
function repeatCommand(view: StoreView, id: string, operation: VolumeOperation): string {
  const { kind, importSource, replacedId, snapshot, toNodeId } = operation;
  const name = shellQuote(id);
  const node = nodeRefOf(view, toNodeId);
  if (kind === VolumeOperationKind.operationMove) return `move ${name} ${node}`;
  if (importSource !== '') return `import ${name} PATH`;
  if (replacedId !== '') return `restore --undo ${name} ${replacedId}`;
  return volumeRow(view, id)?.home.nodeId === toNodeId
    ? `restore ${name} ${snapshot}`
    : `recover ${name} --to ${node} --from backup --snapshot ${snapshot}`;
}

/** Copies beside the home that hold data of their own, except those of `per-node` services. */
function diverged(view: StoreView, row: VolumeRow): readonly VolumeFinding[] {
  const { id, home } = row;
  const hasPerNodeUser = slotsUsing(view, id).some(({ uses }) =>
    uses.some((use) => use.name === id && !isBound(use)),
  );
  return copiesOf(view, id)
    .filter(({ node, copy }) => node.id !== home.nodeId && isReporting(node) && !copy.empty)
    .filter(({ copy }) => standingOf(row, copy) === 'diverged')
    .filter(({ copy }) => copy.record !== undefined || !hasPerNodeUser)
    .filter(({ node }) => tasksMounting(view, id, node.id).length === 0)
    .map(({ node }) => ({
      Kind: 'diverged',
      Volume: id,
      Message: `${describeVolume(id)} has a diverged copy on ${nodeName(node)}, which may hold writes that its home ${homeName(view, row)} lacks`,
      Remedy:
        rejoinRemedy(view, row, node) ??
        `save what you need from it${withExport(id, nodeRef(view, node))}, then run "shoal volume rm ${shellQuote(id)} --node ${nodeRef(view, node)}"${home.standby ? '' : `; to use that copy instead, run "shoal volume adopt ${shellQuote(id)} ${nodeRef(view, node)}"`}`,
    }));
}

function withExport(name: string, node: string): string {
  if (isHostPath(name)) return '';
  return ` with "shoal volume export ${shellQuote(name)} ${shellQuote(`${name}.tar`)} --node ${node}"`;
}

/** A pair's former copy with writes of its own. */
function givenUp(view: StoreView, { node, copy, standing }: LeftCopy): readonly VolumeFinding[] {
  if (standing !== 'diverged' || !isReporting(node)) return [];
  const path = shellQuote(copy.path);
  const read = copy.isImage
    ? ` after "mount -o loop,ro,noload ${path} /mnt" there, unmount it`
    : '';
  const Message = `volume ${copy.name} has a diverged copy on ${nodeName(node)}, in ${copy.path}, which may hold writes that no other copy has`;
  const Remedy = `save what you need from it${read}, then run "shoal volume rm ${shellQuote(copy.name)} --node ${nodeRef(view, node)}"`;
  return [{ Kind: 'diverged', Volume: copy.name, Message, Remedy }];
}

/** The copies from which the volume has failed over, until their node can say whether its task wrote to them. */
function leftBehind(view: StoreView, row: VolumeRow): readonly VolumeFinding[] {
  const { id, home } = row;
  return copiesOf(view, id)
    .filter(({ node, copy }) => node.id !== home.nodeId && isDown(node) && copy.isReplaceable)
    .filter(
      ({ node, copy }) =>
        standingOf(row, copy) === 'stale' && tasksMounting(view, id, node.id).length > 0,
    )
    .map(({ node }) => ({
      Kind: 'diverged',
      Volume: id,
      Message: `${describeVolume(id)} has started again from the project's files on ${homeName(view, row)}, and lacks anything that was written on ${nodeName(node)} after that node's last report`,
      Remedy: `bring ${nodeName(node)} back, and Shoal keeps its copy if it has changed; if the service only reads these files, mount them with :ro`,
    }));
}

/** A single replica that fails over onto another copy, although no label asked for that. */
function unprotected(view: StoreView, service: ServiceRow): readonly VolumeProblem[] {
  const { spec } = service.current;
  if (replicasOf(service) !== 1 && !isAsleep(service)) return [];
  if (labelledPolicy(spec) !== undefined || policyOf(spec) !== VolumePolicy.volumesPerNode)
    return [];
  const use = slotUsesOf(view, service)[0]?.uses.find((one) => !one.isReadOnly && !isBound(one));
  if (use === undefined) return [];
  const flags = spec.labels.has(policyLabel)
    ? `shoal service update --label-rm ${policyLabel} ${spec.name}" and then "`
    : '';
  const Message = `service ${spec.name} may start on another node with an empty or old copy of ${describeVolume(use.name)}`;
  const Remedy = `run "${flags}shoal service update --label-add ${policyLabel}=exclusive ${spec.name}", which restarts nothing, or set the label to per-node to keep this`;
  return [{ Kind: 'unprotected', Volume: use.name, Services: [spec.name], Message, Remedy }];
}

function usersOf(view: StoreView, volume: string): readonly string[] {
  const names = slotsUsing(view, volume).map(({ service }) => service.current.spec.name);
  return [...new Set(names)].toSorted();
}
