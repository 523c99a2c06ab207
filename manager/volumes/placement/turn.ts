// When a stored move, restore or backup waits for work on its data.
import {
  type Release,
  type VolumeOperation,
  VolumeOperationKind,
  VolumeOperationState,
} from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { deadlines } from '../../deadlines.ts';
import { isExcludedBy } from '../../lifecycle/fitness.ts';
import type { Activity } from '../../operations/activity.ts';
import { onVolumes, readsOf, rulingOn } from '../../operations/ruling.ts';
import { nodesAwaitingWork } from '../../operations/turns.ts';
import { isServing } from '../../operations/work.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { partsOf, serviceOfPart } from '../../stacks/rules/stack.ts';
import { taskCode } from '../../specs/tasks/task-code.ts';
import { isRestoring } from '../../store/cluster-restore.ts';
import type { Draft } from '../../store/decider.ts';
import { awaitsEngine, nodeIs } from '../../store/node-status.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { isUnplaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import {
  activeOperation,
  operationKindOf,
  putOperation,
  stopsTasks,
  volumesOfOperation,
  isScheduledBackup,
} from '../rules/changes.ts';
import { homeNode } from '../rules/copies.ts';
import { homedRows } from '../rules/gate.ts';
import { closedHomeHold } from '../rules/holds.ts';
import { boundUses } from '../rules/mounts.ts';
import { activeStandby, liveReports } from '../../standby/rules/pairs.ts';
import { slotsBoundTo } from '../rules/users.ts';
import { hasVanished } from '../rules/vanished.ts';

/**
 * The work for which the operation waits now.
 * @param stops false before its live copy, which disturbs a checkpoint but no job
 */
function awaitedByOperation(
  view: StoreView,
  operation: VolumeOperation,
  stops: boolean,
): Activity | undefined {
  // A release has begun these for itself.
  if (operation.rollbackOf !== '' || operation.source !== undefined) return undefined;
  const rows = volumesOfOperation(view, operation.id);
  const names = rows.map(({ id }) => id);
  const isUrgent = rows.some((row) => isWayOut(view, row, operation));
  const wanted = onVolumes(view, isUrgent ? 'way-out' : operationKindOf(operation), names);
  const ruling = rulingOn(view, { ...wanted, owns: ({ id }) => id === operation.id });
  // It was accepted already, so it waits for what would refuse it now.
  const awaited = [ruling.refuser ?? [], ruling.awaited].flat();
  const isNeeded = ({ release }: Activity): boolean =>
    release !== undefined && rows.some((row) => isNeededBy(view, release, row));
  if (!awaited.some(isNeeded)) return awaited.find(({ needs }) => stops || !needs);
  // As a part of the release it cuts one-offs. It still waits for the jobs that use a running server, such as the release's own.
  return awaited.find(
    (one) => one.kind === 'job' && stops && rows.some((row) => isServing(view, row)),
  );
}

/** What an operation that is stored as waiting waits for. */
export function awaitedByVolume(view: StoreView, row: VolumeRow | undefined): Activity | undefined {
  const operation = activeOperation(row);
  return operation?.waitingSinceMs
    ? awaitedByOperation(view, operation, operation.wasReady)
    : undefined;
}

/** No work can go on with data that is lost, or whose home is broken. A suspect home is neither. */
function isWayOut(view: StoreView, row: VolumeRow, { kind, toNodeId }: VolumeOperation): boolean {
  if (kind === VolumeOperationKind.operationRestore && toNodeId !== row.home.nodeId) return true;
  const home = homeNode(view, row);
  if (home === undefined || nodeIs(home, 'down') || hasVanished(view, row) || isRestoring(view))
    return true;
  const isBroken = awaitsEngine(home.status) || liveReports(view, row).home?.disk === 'Diskless';
  return isBroken && row.home.standby?.nodeId === toNodeId;
}

/** True if the release cannot succeed until the volume has another home or a standby. */
function isNeededBy(view: StoreView, release: Release, row: VolumeRow): boolean {
  const home = homeNode(view, row);
  const users = slotsBoundTo(view, row.id).map(({ service }) => service);
  const written = partsOf(view, release).flatMap(
    (part) => (part.step && serviceOfPart(view, part)) ?? [],
  );
  if (home && users.some((one) => written.includes(one) && isExcludedBy(one.current, home)))
    return true;
  const wantsStandby = users.some(({ current }) => current.spec.volumes?.standbys.has(row.id));
  if (wantsStandby && !activeStandby(row)) return true;
  const isIdle = !isServing(view, row);
  const isClosedTo = ({ serviceId }: TaskRow): boolean =>
    closedHomeHold(view, row, nodesAwaitingWork(view, view.service(serviceId))) !== undefined;
  const cannotStart = (task: TaskRow): boolean =>
    isClosedTo(task) || taskCode(task, view) === 'no-node';
  const isSplit = (task: TaskRow): boolean =>
    homedRows(view, boundUses(view, task)).some((one) => one.home.nodeId !== row.home.nodeId);
  return users
    .flatMap(({ id }) => view.tasksOfService(id).filter(isUnplaced))
    .some((task) => isSplit(task) || (isIdle && cannotStart(task)));
}

/** The change set that lets the operation stop its tasks, go on with its copy, or wait. Undefined if the store says so already. */
export function turnChange(
  view: StoreView,
  id: string,
  { stops, nowMs }: { readonly stops: boolean; readonly nowMs: number },
): Draft | undefined {
  const rows = volumesOfOperation(view, id);
  const operation = rows[0]?.operation;
  if (operation === undefined || rows.every(stopsTasks)) return undefined;
  const names = rows.map((row) => row.id);
  const draft = (action: string, fields: Partial<VolumeOperation>, detail = ''): Draft => ({
    reason: reasonWith(action, names.join(', ') + detail),
    reads: readsOf(view, onVolumes(view, operationKindOf(operation), names)),
    claims: [],
    ops: rows.map((row) => putOperation(row.id, { ...(row.operation ?? operation), ...fields })),
  });
  const isWaiting = operation.waitingSinceMs > 0;
  const wasReady = stops || operation.wasReady;
  const awaited = awaitedByOperation(view, operation, wasReady);
  const isLate = awaited && nowMs >= givesUpAtMs(rows[0]);
  const error = isLate
    ? `it gave up waiting for ${awaited.title}, which "${awaited.ending}" ends`
    : !awaited && rows[0] && whyNoBackup(view, rows[0]);
  if (error) {
    const state = VolumeOperationState.operationFailed;
    return draft('volume backup failed', { state, error, errorCode: 'failed', endedAtMs: nowMs });
  }
  if (awaited && isWaiting) return undefined;
  const parked = { waitingSinceMs: nowMs, wasReady };
  if (awaited) return draft('volume waits', parked, ` waits for ${awaited.title}`);
  if (isWaiting) return draft('volume goes on', { waitingSinceMs: 0 });
  const state = VolumeOperationState.operationStopping;
  return stops ? draft('tasks stop for volume', { state, stoppedAtMs: nowMs }) : undefined;
}

function whyNoBackup(view: StoreView, row: VolumeRow): string {
  const isPaused = homeNode(view, row)?.spec.availability === NodeAvailability.pause;
  if (!isPaused || row.operation?.kind !== VolumeOperationKind.operationBackup) return '';
  const text = 'its node is paused, so the tasks that it stops could not start again';
  return isServing(view, row) ? text : '';
}

/** Only a scheduled backup gives up waiting. */
export function givesUpAtMs(row: VolumeRow | undefined): number {
  const sinceMs = isScheduledBackup(row) && row?.operation?.waitingSinceMs;
  return sinceMs ? sinceMs + deadlines.backupWaitMs : Infinity;
}
