// Derives from the store what the stacks and their volumes are doing.
import { shellQuote } from '../../common/pure/text/shell-quote.ts';
import { DataPhase, type Release, type VolumeOperation, Table } from '../../proto/gen/objects.ts';
import { NodeAvailability } from '../../proto/gen/specs.ts';
import { deadlines } from '../deadlines.ts';
import { nodeName } from '../specs/nodes/names.ts';
import { isHeldByData, stopsStack } from '../stacks/rules/data-hold.ts';
import { asksForReboot, isPatientDrain, liveClusterLock } from '../specs/nodes/reboot.ts';
import { activeRelease, partsOf, releaseTitle } from '../stacks/rules/stack.ts';
import type { NodeRow } from '../store/rows.ts';
import { type StackRow, stackKey } from '../store/tables/stacks.ts';
import { type VolumeRow, homeKey } from '../store/tables/volumes.ts';
import { isLive } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import {
  activeOperation,
  begunOperation,
  operationVerb,
  stopsTasks,
  isScheduledBackup,
} from '../volumes/rules/changes.ts';
import { homeNode } from '../volumes/rules/copies.ts';
import { describeVolume } from '../volumes/rules/policy.ts';
import type { Activity } from './activity.ts';
import { heldByMigrations } from './migrations.ts';
import type { ActivityKind } from './table.ts';
import {
  hasData,
  hasStartingTasks,
  isAtWork,
  isServing,
  nodesOfStack,
  runningJobs,
  stoppedByRelease,
  usersOfVolumes,
} from './work.ts';

/** Releases come first, so that a message names the release rather than its migration. */
export function activitiesOf(view: StoreView, nowMs: number): readonly Activity[] {
  const work = [
    ...view.rows(Table.stacks).flatMap((one) => ofStack(view, one)),
    ...runningJobs(view),
  ];
  return [
    ...work,
    ...view
      .rows(Table.volumes)
      .flatMap((row) => ofVolume(view, row, nowMs) ?? ofHome(view, row) ?? []),
    ...view
      .nodes()
      .filter(isPatientDrain)
      .flatMap((node) => waitingDrain(view, node, work) ?? []),
    ...ofMaintenance(view, nowMs),
  ];
}

function ofStack(view: StoreView, row: StackRow): readonly Activity[] {
  const { lock, hold, commands, preview } = row.releases;
  const stack = row.id;
  const release = activeRelease(row);
  const all: Activity[] = release ? [ofRelease(view, row, release)] : [];
  const about = { id: lock?.id ?? '', stack, sinceMs: row.updatedAtMs };
  const add = (kind: ActivityKind, title: string, stops?: readonly string[]): void =>
    void all.push({ ...about, kind, title: `${title} of ${stack}`, ...(stops && { stops }) });
  if (preview?.removingSinceMs) add('expiry', 'the expiry');
  if (lock) add((lock.purpose || 'staging') as LockPurpose, 'a change');
  const restarts = commands.flatMap(({ verb, steps }) => (verb === 'restart' ? steps : []));
  const restarted = restarts.map(({ serviceId }) => serviceId);
  if (commands.some(({ steps }) => steps.length > 0))
    add('command', 'a Compose command', restarted);
  if (!hold && !stopsStack(row)) return all;
  // During a release, only the held jobs meet this row, and the release's row answers the other operations.
  const stops = view
    .rowsBy(Table.services, stackKey(stack))
    .flatMap((one) => (isHeldByData(view, one, one.current) ? one.id : []));
  const title = `the unfinished data rollback of ${stack}`;
  all.push({ ...about, kind: 'held', title, stops, stack: release ? undefined : stack });
  return all;
}

export type LockPurpose = Extract<ActivityKind, 'staging' | 'removal' | 'update-start'>;

function ofRelease(view: StoreView, stack: StackRow, release: Release): Activity {
  const parts = partsOf(view, release);
  const isUnchanged = !release.failure && parts.every(({ step }) => !step);
  const ofSchedule = isUnchanged ? 'update-start' : 'update';
  const ofData = release.data?.phase === DataPhase.dataSwapping ? 'swap' : 'data-rollback';
  return {
    kind: release.data ? ofData : release.isScheduled ? ofSchedule : 'release',
    id: release.id,
    title: releaseTitle(stack.id, release),
    ending: `shoal stack rollback ${stack.id}`,
    sinceMs: release.beganAtMs || release.startedAtMs,
    stack: stack.id,
    release,
    stops: [
      ...stoppedByRelease(view, stack.id, release),
      ...heldByMigrations(view, stack.id, release),
    ],
    nodeIds: isAtWork(view, release) ? [...release.nodeIds, ...nodesOfStack(view, stack.id)] : [],
  };
}

function ofVolume(view: StoreView, row: VolumeRow, nowMs: number): Activity | undefined {
  const { id: name, operation } = row;
  const kind = operation && volumeActivity(view, row, operation, nowMs);
  if (!kind) return undefined;
  const verb = operationVerb(operation);
  const command = operation.importSource === '' ? verb : 'restore';
  const isCancellable = kind !== 'resuming' && !stopsTasks(row);
  return {
    kind,
    id: operation.id,
    title: `${kind === 'resuming' ? 'the tasks that start after ' : ''}the ${verb} of ${describeVolume(name)}`,
    ending: isCancellable ? `shoal volume ${command} ${shellQuote(name)} --cancel` : undefined,
    sinceMs: operation.waitingSinceMs || operation.startedAtMs,
    volumes: [name],
    get stops(): readonly string[] {
      return usersOfVolumes(view, [name]).map(({ id }) => id);
    },
  };
}

/** Until a drain has moved the volume, tasks that stop could not start again. */
function ofHome(view: StoreView, row: VolumeRow): Activity | undefined {
  const home = homeNode(view, row);
  const isDrained = home?.spec.availability === NodeAvailability.drain;
  if (!isDrained || activeOperation(row) || !isServing(view, row)) return undefined;
  const title = `the drain of node ${nodeName(home)}`;
  return { kind: 'draining', id: home.id, title, sinceMs: home.updatedAtMs, volumes: [row.id] };
}

function volumeActivity(
  view: StoreView,
  row: VolumeRow,
  { waitingSinceMs, wasReady, stoppedAtMs, endedAtMs }: VolumeOperation,
  nowMs: number,
): ActivityKind | undefined {
  if (begunOperation(row))
    return stopsTasks(row) || wasReady || hasStartingTasks(view, row) ? 'finishing' : 'copying';
  if (activeOperation(row) && waitingSinceMs > 0)
    return isScheduledBackup(row) ? 'waiting-backup' : 'waiting';
  const isRecent = stoppedAtMs > 0 && nowMs < endedAtMs + deadlines.resumeMs;
  return isRecent && hasStartingTasks(view, row) ? 'resuming' : undefined;
}

/** A drain is no row in the store. It waits while a drained node has work, and then stops what that work needs. */
function waitingDrain(
  view: StoreView,
  node: NodeRow,
  all: readonly Activity[],
): Activity | undefined {
  const { id } = node;
  const tasks = view.tasksOfNode(node.id).filter(isLive);
  const work = tasks[0] && all.find(({ nodeIds }) => nodeIds?.includes(id));
  if (work === undefined) return undefined;
  const title = `the drain of node ${nodeName(node)}`;
  const stops = tasks.flatMap(({ serviceId }) =>
    hasData(view, view.service(serviceId)) ? serviceId : [],
  );
  return { kind: 'waiting', id, title, sinceMs: work.sinceMs, stops, nodeIds: [id] };
}

function ofMaintenance(view: StoreView, nowMs: number): readonly Activity[] {
  const lock = liveClusterLock(view, nowMs);
  if (lock === undefined) return [];
  const about = { id: lock.id, sinceMs: lock.createdAtMs };
  const reboots = view
    .nodes()
    .filter(({ spec }) => asksForReboot(spec))
    .map((node): Activity => ({
      ...about,
      kind: 'reboot',
      title: `the reboot of node ${nodeName(node)}`,
      volumes: view.rowsBy(Table.volumes, homeKey(node.id)).map(({ id }) => id),
    }));
  return [...reboots, { ...about, kind: 'maintenance', title: "the cluster's maintenance" }];
}
