// Derives from the store what the stacks and their volumes are doing.
import { clusterLockMs, clusterLockName } from '../../common/pure/cluster-lock.ts';
import { asId } from '../../common/pure/ids.ts';
import { shellQuote } from '../../common/pure/shell-quote.ts';
import { DataPhase, type Release, type VolumeOperation, Table } from '../../proto/gen/objects.ts';
import { deadlines } from '../deadlines.ts';
import { isHeldByData } from '../specs/data-hold.ts';
import { asksForReboot, isPatientDrain } from '../specs/reboot.ts';
import {
  activeRelease,
  partsOf,
  releaseTitle,
  servicesOfStack,
  stackOf,
  oneOffsOfStack,
} from '../specs/stack.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StackRow } from '../store/tables/stacks.ts';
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
import { nodeName } from '../volumes/rules/copies.ts';
import { describeVolume } from '../volumes/rules/policy.ts';
import type { Activity } from './activity.ts';
import type { ActivityKind } from './table.ts';
import {
  hasData,
  hasStartingTasks,
  isAtWork,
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
    ...view.rows(Table.volumes).flatMap((row) => ofVolume(view, row, nowMs) ?? []),
    ...view
      .nodes()
      .filter(isPatientDrain)
      .flatMap((node) => waitingDrain(view, node, work) ?? []),
    ...ofMaintenance(view, nowMs),
  ];
}

function ofStack(view: StoreView, row: StackRow): readonly Activity[] {
  const { lock, hold, commands, preview } = row.releases;
  const [stack, release] = [row.id, activeRelease(row)];
  const all: Activity[] = release ? [ofRelease(view, row, release)] : [];
  const add = (kind: ActivityKind, title: string, more?: Partial<Activity>): void =>
    void all.push({
      kind,
      id: '',
      title: `${title} of ${stack}`,
      stack,
      sinceMs: row.updatedAtMs,
      ...more,
    });
  if (preview?.removingSinceMs) add('expiry', 'the expiry');
  if (lock) add((lock.purpose || 'staging') as LockPurpose, 'a change', { id: lock.id });
  const restarts = commands.filter(({ verb }) => verb === 'restart').flatMap(({ steps }) => steps);
  if (commands.some(({ steps }) => steps.length > 0))
    add('command', 'a Compose command', { stops: restarts.map(({ serviceId }) => serviceId) });
  if (hold && !release) {
    const held = [...servicesOfStack(view, stack), ...oneOffsOfStack(view, stack)].filter((one) =>
      isHeldByData(view, one, one.current),
    );
    add('held', 'the unfinished data rollback', { stops: held.map(({ id }) => id) });
  }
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
    stops: stoppedByRelease(view, stack.id, release),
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
  const work = view.tasksOfNode(id).some(isLive)
    ? all.find(({ nodeIds }) => nodeIds?.includes(id))
    : undefined;
  if (work === undefined) return undefined;
  const title = `the drain of node ${nodeName(node)}`;
  const stops = view
    .tasksOfNode(id)
    .filter(isLive)
    .map(({ serviceId }) => serviceId);
  const isOfData = (one: string): boolean => hasData(view, view.service(asId<'service'>(one)));
  return {
    kind: 'waiting',
    id,
    title,
    sinceMs: work.sinceMs,
    stops: stops.filter(isOfData),
    nodeIds: [id],
  };
}

function ofMaintenance(view: StoreView, nowMs: number): readonly Activity[] {
  const [lock] = view.named(Table.configs, clusterLockName);
  // A stack token can deploy a config with that name.
  if (!lock || stackOf(lock.spec) !== '' || nowMs - lock.updatedAtMs > clusterLockMs) return [];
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
