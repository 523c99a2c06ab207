// A service that is exclusive by default can be scaled. Only its first slot may use the home's copy.
import type { ServiceSpec } from '../../../../proto/gen/specs.ts';
import type { TaskRow } from '../../../store/rows.ts';
import type { VolumeRow } from '../../../store/tables/volumes.ts';
import { isLive, whyUnplaced } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';
import { homeName } from '../copies.ts';
import { transientHold } from '../holds.ts';
import type { VolumeHold } from '../volume-hold.ts';
import { firstSlotOf, isBound, usesOfTask, withoutDevices, type VolumeUse } from '../mounts.ts';
import { describeVolume, policyLabel } from '../policy.ts';
import { tasksMounting, volumeRow } from '../users.ts';
import { commonMounts, databaseIn, volumeOf } from './writers.ts';

/** Returns why a replica of such a service starts on no node. */
export function replicaHold(view: StoreView, task: TaskRow): VolumeHold | undefined {
  if (!isGuarded(view, task)) return undefined;
  const extra = extraUses(view, task);
  if (extra.length === 0) return occupiedHomeHold(view, task);
  // Without a home, the first replica could still follow this one to its node.
  const homeless = withoutDevices(
    view,
    extra.map((use) => ({ ...use, bond: 'exclusive' })),
  ).find(({ name }) => volumeRow(view, name) === undefined);
  return (
    databaseHold(view, task.revision.spec) ??
    (homeless && transientHold(homeless.name, 'gets its home from the first replica'))
  );
}

/** On another node, a second server would acknowledge writes to a copy that nobody keeps. */
export function databaseHold(view: StoreView, spec: ServiceSpec): VolumeHold | undefined {
  for (const mount of commonMounts(spec)) {
    const volume = volumeOf(spec, mount);
    const database = databaseIn(view, spec, mount);
    if (database === undefined) continue;
    const why = `${describeVolume(volume)} holds ${database} data, which a second replica would damage or split`;
    return extraReplicaHold(spec, volume, why);
  }
  return undefined;
}

/** Returns why an extra replica does not start on this node. */
export function homeRefusal(
  view: StoreView,
  task: TaskRow,
  nodeId: string,
): VolumeHold | undefined {
  const row = closedHomes(view, task).find(({ home }) => home.nodeId === nodeId);
  return row && refusalAt(view, task, row);
}

/** The `homeRefusal` that the scheduler has recorded for the task. */
export function recordedRefusal(view: StoreView, task: TaskRow): VolumeHold | undefined {
  if (whyUnplaced(task, view)?.explanationCode !== 'extra-replica') return undefined;
  const [row] = closedHomes(view, task);
  return row && refusalAt(view, task, row);
}

function refusalAt(view: StoreView, task: TaskRow, row: VolumeRow): VolumeHold {
  const why = `it fits only ${homeName(view, row)}, where it would be a second writer of ${describeVolume(row.id)}`;
  return extraReplicaHold(task.revision.spec, row.id, why);
}

/** An extra replica is at the home if an older release placed it, or if its copy was adopted. */
function occupiedHomeHold(view: StoreView, task: TaskRow): VolumeHold | undefined {
  for (const { name } of usesOfTask(view, task).filter(({ bond }) => bond === 'exclusive')) {
    const other = tasksMounting(view, name, volumeRow(view, name)?.home.nodeId ?? '').find(
      (one) => one.serviceId === task.serviceId && one.slot !== task.slot && isLive(one),
    );
    if (other === undefined) continue;
    const reason = `replica ${other.slot} already writes to ${describeVolume(name)} at its home`;
    return waiting(task.revision.spec, name, reason);
  }
  return undefined;
}

function extraReplicaHold(spec: ServiceSpec, volume: string, why: string): VolumeHold {
  const reason = `an extra replica does not start, because ${why}`;
  return { ...waiting(spec, volume, reason), isExtraReplica: true };
}

function waiting({ name }: ServiceSpec, volume: string, reason: string): VolumeHold {
  const remedy = `run "shoal service scale ${name}=1", or set the label ${policyLabel} to shared or per-node if that is safe`;
  return { volume, kind: 'waiting', reason, remedy };
}

function closedHomes(view: StoreView, task: TaskRow): readonly VolumeRow[] {
  if (!isGuarded(view, task)) return [];
  return extraUses(view, task).flatMap(({ name }) => volumeRow(view, name) ?? []);
}

function extraUses(view: StoreView, task: TaskRow): readonly VolumeUse[] {
  return usesOfTask(view, task).filter((use) => !isBound(use) && !use.isReadOnly);
}

function isGuarded(view: StoreView, { serviceId }: TaskRow): boolean {
  const spec = view.service(serviceId)?.current.spec;
  return spec !== undefined && firstSlotOf(spec) !== undefined;
}
