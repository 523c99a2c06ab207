/** Chooses the spec of a task that no update creates, so that a held or paused update leaves the old version whole. */
import { Table, TaskState, UpdateState } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { allocationHold } from '../../allocator/allocation-hold.ts';
import { attachmentsOf } from '../../allocator/attachments.ts';
import { firstSlotOf, isBound, usesOfSlot, usesOfSpec } from '../../volumes/rules/mounts.ts';
import { hasRun, isInRollback, updateHold } from '../../specs/services/dependencies.ts';
import { openCanary } from '../../specs/services/open-canary.ts';
import { isSameVersion } from '../../specs/tasks/same-container.ts';
import { lastPlaced } from '../../specs/tasks/succession.ts';
import type { ServiceRow, SpecRevisionRow, TaskRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import type { Slot } from './slot.ts';
import { nodeHold } from '../../lifecycle/update-hold.ts';

/** Returns the outdated `revision` if a replacement of its tasks keeps it, or undefined if that gets the current spec. */
export function keptRevision(
  view: StoreView,
  service: ServiceRow,
  revision: SpecRevisionRow,
): SpecRevisionRow | undefined {
  const isKept =
    isOutdated(service, revision) &&
    (isStopped(service) || isHeld(view, service)) &&
    !isInRollback(view, service) &&
    hasRun(view, revision) &&
    isComplete(view, revision.spec) &&
    keepsVolumes(service, revision.spec);
  return isKept ? revision : undefined;
}

/** Returns the outdated revision that a new replica gets; undefined for the current spec. */
export function revisionOfNewSlots(
  view: StoreView,
  service: ServiceRow,
): SpecRevisionRow | undefined {
  if (service.previous === undefined) return undefined;
  const isWaiting = isStopped(service);
  if (!isWaiting && !isHeld(view, service)) return undefined;
  const tasks = view.tasksOfService(service.id);
  const isCurrent = (task: TaskRow): boolean => !isOutdated(service, task.revision);
  if (!isWaiting && tasks.some((task) => task.runningSinceMs > 0 && isCurrent(task)))
    return undefined;
  const old = tasks.filter((task) => task.desiredState < TaskState.remove && !isCurrent(task));
  const running = old.filter((task) => isLive(task) && task.reportedState === TaskState.running);
  const model = lastPlaced(running) ?? lastPlaced(old);
  return model && keptRevision(view, service, model.revision);
}

/** As `revisionOfNewSlots`, for a global service. A node that has run the current spec keeps it, because its data may have been migrated. */
export function revisionOnNode(
  view: StoreView,
  service: ServiceRow,
  { tasks }: Slot,
): SpecRevisionRow | undefined {
  const last = lastPlaced(tasks);
  const isUpdated = last !== undefined && !isOutdated(service, last.revision);
  return isUpdated ? undefined : revisionOfNewSlots(view, service);
}

function isOutdated({ job, current }: ServiceRow, { spec }: SpecRevisionRow): boolean {
  return job === undefined && !isSameVersion(spec, current.spec);
}

/** True while the update is paused or waits for its canary, also before the update decider has written its first status. */
function isStopped({ lifecycle, current }: ServiceRow): boolean {
  if (lifecycle === undefined) return (current.spec.rollout?.canaryShare ?? 0) > 0;
  return lifecycle.updateState === UpdateState.paused || openCanary(lifecycle) !== undefined;
}

/** The store's cluster time may lag. A task then keeps its spec a little longer, and the update replaces it. */
function isHeld(view: StoreView, service: ServiceRow): boolean {
  return (
    (updateHold(view, service, view.clusterMs) ??
      allocationHold(view, service) ??
      nodeHold(view, service)) !== undefined
  );
}

/** False when a secret, config or network that only the outdated spec names has been removed. */
function isComplete(view: StoreView, spec: ServiceSpec): boolean {
  const { secrets = [], configs = [] } = spec.task?.container ?? {};
  return (
    secrets.every(({ id }) => view.row(Table.secrets, id) !== undefined) &&
    configs.every(({ id }) => view.row(Table.configs, id) !== undefined) &&
    attachmentsOf(view, spec).kind === 'networks'
  );
}

/**
 * Tasks get their volume policy and their number from the current spec. Those say nothing about a
 * volume that it mounts differently or not at all, so old tasks could leave the home or share it.
 */
function keepsVolumes(service: ServiceRow, spec: ServiceSpec): boolean {
  const slot = firstSlotOf(spec) ?? 1;
  const current = usesOfSlot(service, slot);
  return usesOfSpec({ serviceId: service.id, spec, slot }, spec)
    .filter(isBound)
    .every(({ name, isOfSlot, isReadOnly }) =>
      current.some(
        (use) => use.name === name && use.isOfSlot === isOfSlot && (isReadOnly || !use.isReadOnly),
      ),
    );
}
