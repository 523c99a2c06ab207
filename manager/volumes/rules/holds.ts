import { isBelowFloor } from '../../store/levels.ts';
import { asId } from '../../../common/pure/ids.ts';
import { keepVolumesLabel } from '../../../common/pure/labels/labels.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import {
  Conversion,
  CopyState,
  VolumeOperationKind,
  VolumeOperationState,
  type VolumeCopy,
  type VolumeOperation,
} from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { nodeName, nodeRef, nodeRefOf } from '../../specs/nodes/names.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { newerCopy, twinsOfLostHome, type Adoption } from './adoption.ts';
import { activeOperation, begunOperation } from './changes.ts';
import {
  awaitReturn,
  bringBack,
  copiesOf,
  copyOn,
  homeName,
  homeNode,
  standingOf,
} from './copies.ts';
import { describeVolume, isHostPath } from './policy.ts';
import { asksForReboot } from '../../specs/nodes/reboot.ts';
import { holdsOnlyShipped, isTiedOnlyByShipped } from './shipped-copies.ts';
import { slotsBoundTo } from './users.ts';
import { hasVanished, vanishedText } from './vanished.ts';
import {
  awaitsRestore,
  restoreGap,
  successorOf,
  unrestored,
} from '../../backups/rules/unrestored.ts';
import { pairHold } from '../../standby/rules/hold.ts';
import { isPaired } from '../../standby/rules/pairs.ts';
import { survivorOf } from '../../standby/rules/lost.ts';
import { isOnlyInImages } from '../../standby/rules/stray.ts';
import { hasSurvivingImage, laterPairHold, strayHold } from '../../standby/rules/stray-hold.ts';
import { isDifferent } from '../../standby/rules/trust.ts';
import type { VolumeHold } from './volume-hold.ts';
import { isDisputed } from '../../store/node-machines.ts';
import { nodeIs, isReporting } from '../../store/node-status.ts';
import {
  chooseCopy,
  orMove,
  recoverCommands,
  spareNode,
  backupNote,
  hasSnapshot,
} from './remedies.ts';

/** After so many failed retries of an automatic move, the tasks stop and wait while the leader keeps trying. */
const moveRetries = 5;

/** The hold as one text, for `service ps` and `explain`. */
export function holdText({ reason, remedy }: VolumeHold): string {
  return remedy === '' ? reason : `${reason}: ${remedy}`;
}

export function transientHold(volume: string, predicate: string): VolumeHold {
  const reason = `${describeVolume(volume)} ${predicate}`;
  return { volume, kind: 'transient', reason, remedy: '' };
}

/** Returns why a volume without a home cannot get one from the scheduler. */
export function adoptionHold(
  view: StoreView,
  volume: string,
  adoption: Adoption,
): VolumeHold | undefined {
  const subject = describeVolume(volume);
  switch (adoption.kind) {
    case 'new':
      return undefined;
    case 'adopt':
      return transientHold(volume, `is being adopted on ${nodeName(adoption.node)}`);
    case 'choose': {
      const remedy = chooseCopy(view, volume);
      return { volume, kind: 'needs-adoption', reason: `${subject} ${adoption.why}`, remedy };
    }
    case 'busy':
      return busyHold(volume, adoption.node, adoption.container);
  }
}

/** Returns why the volume's home is out of reach, or is no longer its newest copy. */
export function lostHomeHold(view: StoreView, row: VolumeRow): VolumeHold | undefined {
  const { id: volume } = row;
  const newer = newerCopy(view, row);
  if (newer !== undefined && newer.copy.foreignContainer !== '')
    return busyHold(volume, newer.node, newer.copy.foreignContainer);
  if (newer !== undefined)
    return transientHold(volume, `has its newest copy on ${nodeName(newer.node)}`);
  const node = homeNode(view, row);
  const name = homeName(view, row);
  const hold = (state: string, wait: string): VolumeHold => ({
    volume,
    kind: 'home-unavailable',
    reason: `${describeVolume(volume)} is on ${name}, ${state}`,
    remedy: nodeIs(node, 'suspect')
      ? awaitReturn(name)
      : `${wait}${orAdoptTwin(view, row)}, or ${node !== undefined && nodeIs(node, 'down') ? '' : `shut ${name} down and `}${withoutHome(view, row)}`,
  });
  const ofRestore = clusterRestoreHold(view, row);
  if (ofRestore !== undefined) return ofRestore;
  if (row.home.nodeId === '') return unrestoredHold(view, row);
  if (isOnlyInImages(view, row)) return operationHold(view, row) ?? strayHold(view, row);
  if (isPaired(row)) return pairHold(view, row);
  if (node === undefined) return hold('which was removed', `join ${name} again`);
  if (isBelowFloor(node.status.description))
    return hold('whose release is too old', `upgrade Shoal on ${name}`);
  if (!nodeIs(node, 'connected')) {
    return hold(
      nodeIs(node, 'suspect', 'down') ? 'which is down' : 'which is not connected',
      bringBack(name),
    );
  }
  if (node.status.description?.engineAvailable !== true) {
    // The data is within reach, and its server may still run.
    const remedy = `start or restart the engine on ${name}`;
    return { ...hold('whose Docker Engine does not respond', remedy), remedy };
  }
  return isMovedAway(row, copyOn(node, volume))
    ? hold('but was moved away from there', 'bring back the node that it was moved to')
    : laterPairHold(view, row);
}

/** Returns the hold of a home that has lost its data, with the ways out that exist. */
export function vanishedHold(view: StoreView, row: VolumeRow): VolumeHold | undefined {
  if (!hasVanished(view, row)) return undefined;
  const { id: volume } = row;
  const home = nodeRefOf(view, row.home.nodeId);
  const recover = (node: string, from: string): string =>
    `"shoal volume recover ${shellQuote(volume)} --to ${node} --from ${from}"`;
  const ofCopies = copiesOf(view, volume)
    .filter(({ copy }) => !copy.empty && standingOf(row, copy) !== 'partial')
    .map(({ node, copy }) =>
      standingOf(row, copy) === 'stale'
        ? `use an older copy with ${recover(nodeRef(view, node), 'stale')}`
        : `use the files that ${nodeName(node)} has now with "shoal volume adopt ${shellQuote(volume)} ${nodeRef(view, node)}"`,
    );
  const hasBackup = hasSnapshot(view, row);
  const remedy = [
    ...(isHostPath(volume) ? ['mount its disk or put the files back'] : []),
    ...(hasBackup ? [`restore a backup with ${recover(home, 'backup')}`] : []),
    ...ofCopies,
    ...(isHostPath(volume) || hasBackup
      ? []
      : [`load your own copy with "shoal volume import ${shellQuote(volume)} PATH"`]),
    `start without the data with ${recover(home, 'empty')}`,
  ].join(', or ');
  return {
    volume,
    kind: 'vanished',
    reason: vanishedText(view, row),
    remedy: remedy + backupNote(view, row),
  };
}

function orAdoptTwin(view: StoreView, row: VolumeRow): string {
  const [twin] = twinsOfLostHome(view, row);
  if (twin === undefined) return '';
  const name =
    nodeName(twin.node) === homeName(view, row) ? twin.node.id : nodeRef(view, twin.node);
  return `, or, if ${name} is that machine and not a clone of it, run "shoal volume adopt ${shellQuote(row.id)} ${name}"`;
}

/** Describes a volume that the restore of the cluster has not brought back. */
function clusterRestoreHold(view: StoreView, row: VolumeRow): VolumeHold | undefined {
  const entry = unrestored(view, row);
  if (entry === undefined) return undefined;
  if (activeOperation(row) !== undefined) return operationHold(view, row);
  if (twinsOfLostHome(view, row).length > 0 || survivorOf(view, row)) return undefined;
  if (hasSurvivingImage(view, row)) return strayHold(view, row);
  const error = entry.attempts === 0 ? '' : (row.operation?.error ?? '');
  if (awaitsRestore(view, row))
    return transientHold(
      row.id,
      error ? `waits for another attempt (${error})` : 'waits for its restore',
    );
  const successor = successorOf(view, row);
  const gap = restoreGap(entry, { node: nodeRefOf(view, successor?.id), error });
  return { volume: row.id, kind: 'home-unavailable', ...gap };
}

/** A volume that this cluster knows only from a backup has no node until its restore has succeeded. */
function unrestoredHold(view: StoreView, row: VolumeRow): VolumeHold {
  const { id: volume } = row;
  if (activeOperation(row) !== undefined) return transientHold(volume, 'is being restored');
  return {
    volume,
    kind: 'home-unavailable',
    reason: `${describeVolume(volume)} has no data yet, because its restore failed`,
    remedy: `run "shoal volume recover ${shellQuote(volume)} --to ${spareNode(view, row)} --from backup" again, or start without data with --from empty`,
  };
}

/** True when the home's copy records a move that the row does not know, as after the restore of an old cluster backup. */
export function isMovedAway(row: VolumeRow, copy: VolumeCopy | undefined): boolean {
  const { home } = row;
  const record = copy?.record;
  const isLeft = record?.lineage === home.lineage && record.state !== CopyState.copyLive;
  return isLeft && record.generation >= home.generation && activeOperation(row) === undefined;
}

/** Returns why a home that responds takes no new task. */
export function closedHomeHold(
  view: StoreView,
  row: VolumeRow,
  drainedIds: readonly string[],
): VolumeHold | undefined {
  const node = homeNode(view, row);
  if (node !== undefined && isDisputed(node)) {
    const reason = `${describeVolume(row.id)} is on ${nodeName(node)}, which two machines claim`;
    const remedy = 'choose one with "shoal node keep", as "shoal status" shows';
    return { volume: row.id, kind: 'waiting', reason, remedy };
  }
  if (!isReporting(node) || node.spec.availability === NodeAvailability.active) return undefined;
  if (drainedIds.includes(node.id)) return undefined;
  const name = nodeName(node);
  const isPaused = node.spec.availability === NodeAvailability.pause;
  if (!isPaused && !keepsVolumes(node))
    return evictionHold(view, row) ?? transientHold(row.id, `is about to leave ${name}`);
  return {
    volume: row.id,
    kind: 'waiting',
    reason: `${describeVolume(row.id)} is on ${name}, which is ${isPaused ? 'paused' : 'drained'}`,
    remedy: `run "shoal node update --availability active ${nodeRef(view, node)}"${orMove(view, row)}`,
  };
}

/** Describes the move, or the failed move, of a volume that has to leave its home. */
export function evictionHold(view: StoreView, row: VolumeRow): VolumeHold | undefined {
  const { id: volume, operation } = row;
  if (operation === undefined || !isStranded(row)) return operationHold(view, row);
  const name = homeName(view, row);
  const isDrained = homeNode(view, row)?.spec.availability === NodeAvailability.drain;
  const back = isDrained
    ? `run "shoal node update --availability active ${nodeRefOf(view, row.home.nodeId)}"`
    : `let the constraints allow ${name}`;
  return {
    volume,
    kind: 'waiting',
    reason: `${describeVolume(volume)} cannot leave ${name} (${operation.error})`,
    remedy: `${back}${isDifferent(row) ? '' : orMove(view, row)}`,
  };
}

/** Describes the volume's active operation. */
export function operationHold(view: StoreView, row: VolumeRow): VolumeHold | undefined {
  const operation = begunOperation(row);
  return operation && transientHold(row.id, `is being ${participleOf(view, operation)}`);
}

/** Returns the container that is not a task and for which the volume's move waits. */
export function blockedMoveHold(view: StoreView, row: VolumeRow): VolumeHold | undefined {
  const operation = begunOperation(row);
  if (operation?.kind !== VolumeOperationKind.operationMove) return undefined;
  const ends = [row.home.nodeId, operation.toNodeId];
  const busy = copiesOf(view, row.id).find(
    ({ node, copy }) => ends.includes(node.id) && copy.foreignContainer !== '',
  );
  const hold = busy && busyHold(row.id, busy.node, busy.copy.foreignContainer);
  return hold && { ...hold, reason: `a move waits: ${hold.reason}` };
}

/** True when the automatic move off a drained or unsuitable home has failed. */
export function isStranded({ operation }: VolumeRow): boolean {
  return operation?.automatic === true && operation.state === VolumeOperationState.operationFailed;
}

/** True when the tasks of a stranded volume stop and wait: no node fits, or its move keeps failing. */
export function cannotLeave(row: VolumeRow): boolean {
  const { toNodeId = '', failedNodeIds = [] } = row.operation ?? {};
  return isStranded(row) && (toNodeId === '' || failedNodeIds.length >= moveRetries);
}

/** True when the node is drained with `--keep-volumes`, or for a reboot. */
export function keepsVolumes({ spec }: NodeRow): boolean {
  const isAsked = spec.labels.get(keepVolumesLabel)?.trim().toLowerCase() === 'true';
  return (isAsked && spec.availability === NodeAvailability.drain) || asksForReboot(spec);
}

function busyHold(volume: string, node: NodeRow, container: string): VolumeHold {
  return {
    volume,
    kind: 'waiting',
    reason: `${describeVolume(volume)} is mounted on ${nodeName(node)} by the container ${container}, which is not a task`,
    remedy: 'stop that container',
  };
}

/** The way out that does not need the lost home. */
function withoutHome(view: StoreView, row: VolumeRow): string {
  if (!holdsOnlyShipped(view, row)) return `give up its data with ${recoverCommands(view, row)}`;
  const recover = `replace that copy by the shipped files with "shoal volume recover ${shellQuote(row.id)} --to ${spareNode(view, row)} --from empty"`;
  return slotsBoundTo(view, row.id).every((slot) => isTiedOnlyByShipped(view, slot))
    ? `${recover}; if the service only reads them, mounting them with :ro lets it run on any node`
    : recover;
}

function participleOf(view: StoreView, { kind, toNodeId, conversion }: VolumeOperation): string {
  if (conversion === Conversion.conversionToPair) return 'given a standby';
  if (conversion === Conversion.conversionToPlain) return 'turned into a plain volume';
  if (kind === VolumeOperationKind.operationBackup) return 'backed up';
  const node = view.node(asId<'node'>(toNodeId));
  const verb = kind === VolumeOperationKind.operationMove ? 'moved to' : 'restored on';
  return `${verb} ${node === undefined ? 'a removed node' : nodeName(node)}`;
}
