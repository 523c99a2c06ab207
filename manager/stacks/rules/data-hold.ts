// Keeps the tasks of a stack from running on data that is not theirs, during `stack rollback --data`, after its failure, and around a database's one-way step.
import { asId } from '../../../common/pure/ids.ts';
import {
  DataPhase,
  ReturnPhase,
  Table,
  type DatabaseReturn,
  type Release,
} from '../../../proto/gen/objects.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { ServiceRow, SpecRevisionRow, TaskRow } from '../../store/rows.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { deployedStack } from './deployed.ts';
import { imageOf } from '../../images/rules/image-fetch.ts';
import { isSameVersion } from '../../specs/tasks/same-container.ts';

/** How far the stack's data rollback has come; undefined unless one is running. */
export function dataPhaseOf(stack: StackRow | undefined): DataPhase | undefined {
  const release = stack?.releases.history.at(-1);
  return release?.endedAtMs === 0 && !release.failure ? release.data?.phase : undefined;
}

/** True while no task of the stack may run, whether or not it mounts a volume. */
export function stopsStack(stack: StackRow | undefined): boolean {
  const isMixed = (stack?.releases.hold?.mixedVolumes.length ?? 0) > 0;
  return isMixed || dataPhaseOf(stack) === DataPhase.dataStopping;
}

function activeReturns(stack: StackRow | undefined): readonly DatabaseReturn[] {
  const release = stack?.releases.history.at(-1);
  return release?.endedAtMs === 0 ? release.returns : [];
}

/** The way back from the one-way step that the revision's service is taking. */
export function returnOf(
  view: StoreView,
  { serviceId, spec }: SpecRevisionRow,
): DatabaseReturn | undefined {
  return activeReturns(deployedStack(view, spec)).find((one) => one.serviceId === serviceId);
}

/** True if that version of a database, or another service with a volume that is being upgraded, may not run now. */
export function isHeldByReturn(view: StoreView, revision: SpecRevisionRow): boolean {
  const way = returnOf(view, revision);
  if (way === undefined) {
    const { mounts = [] } = revision.spec.task?.container ?? {};
    return activeReturns(deployedStack(view, revision.spec))
      .filter(isUpgrading)
      .some(({ volumes }) => mounts.some(({ source }) => source === volumes[0]?.name));
  }
  const isNew = imageOf(revision.spec) === way.image;
  return way.phase !== (isNew ? ReturnPhase.returnReady : ReturnPhase.returnDone);
}

/** True until the volume has the files of the new version, or the upgrade has failed. */
export function isUpgrading(way: DatabaseReturn | undefined): boolean {
  return way !== undefined && way.phase >= ReturnPhase.returnUpgradeWanted;
}

/** The tasks that the release has created with the database's new version. */
export function newTasksOf(view: StoreView, release: Release, way: DatabaseReturn): TaskRow[] {
  return view
    .tasksOfService(asId(way.serviceId))
    .filter((task) => task.createdAtMs >= release.startedAtMs)
    .filter((task) => imageOf(task.revision.spec) === way.image);
}

/** True once the new version may have had a client. Its service's names lead to a task only after one of these reports. */
export function hasMetClients(view: StoreView, release: Release, way: DatabaseReturn): boolean {
  return newTasksOf(view, release, way).some(
    (task) => task.runningSinceMs > 0 || task.readiness?.hasListened,
  );
}

/** True if the service's tasks of that revision get no node. */
export function isHeldByData(
  view: StoreView,
  service: ServiceRow,
  { spec }: SpecRevisionRow,
): boolean {
  const stack = deployedStack(view, spec);
  const hold = stack?.releases.hold;
  if (stopsStack(stack) || hold?.serviceIds.includes(service.id)) return true;
  return hold !== undefined && !isSameVersion(spec, service.current.spec);
}

/** The services whose hold the event may begin or end. */
export function servicesWithNewHold(view: StoreView, event: StoreEvent): readonly ServiceRow[] {
  if (event.table !== Table.stacks) return [];
  const holds = (one: StackRow | undefined): boolean =>
    one?.releases.hold !== undefined || stopsStack(one) || activeReturns(one).length > 0;
  if (![event.before, event.after].some(holds)) return [];
  return view
    .services()
    .filter(({ current }) => deployedStack(view, current.spec)?.id === event.key);
}
