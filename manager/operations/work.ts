// Work on data: a release from its checkpoint to its verdict, and a job or one-off that runs.
import { asId } from '../../common/pure/ids.ts';
import {
  CheckpointState,
  PartAction,
  type Release,
  TaskState,
  Table,
  type JobRun,
} from '../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import { runtimeDependencies } from '../stacks/rules/compose-dependencies.ts';
import { isScheduled } from '../specs/services/cron-labels.ts';
import { isHeldByData } from '../stacks/rules/data-hold.ts';
import { isDeployed } from '../stacks/rules/deployed.ts';
import { isSameVersion } from '../specs/tasks/same-container.ts';
import {
  isChanged,
  partsOf,
  serviceOfPart,
  servicesOfStack,
  stackOf,
} from '../stacks/rules/stack.ts';
import { isActiveRun, isJobSpec } from '../store/job.ts';
import { isDown, nodeIs } from '../store/node-status.ts';
import { isStopped } from '../store/replicas.ts';
import type { ServiceRow, TaskRow } from '../store/rows.ts';
import { stackKey } from '../store/tables/stacks.ts';
import type { VolumeRow } from '../store/tables/volumes.ts';
import { isLive, isPlaced, taskError } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { activeOperation } from '../volumes/rules/changes.ts';
import { homeNode } from '../volumes/rules/copies.ts';
import { isDatabaseServer } from '../volumes/rules/databases/one-offs.ts';
import { slotsUsing, volumeRow, volumesOfService, tasksMounting } from '../volumes/rules/users.ts';
import type { Activity } from './activity.ts';

/** False while the release only fetches images and waits for its turn. A release that was stored before 0.7.0 lacks `beganAtMs`, so its progress counts too. */
export function isAtWork(view: StoreView, release: Release): boolean {
  const { beganAtMs, checkpoint, data } = release;
  if (beganAtMs > 0 || partsOf(view, release).some(({ step }) => step)) return true;
  const isCopying = checkpoint && checkpoint.state !== CheckpointState.checkpointWanted;
  return Boolean(data?.phase) || isCopying === true;
}

/** The nodes that run the stack's tasks, and from which no drain has begun to move them. */
export function nodesOfStack(view: StoreView, stack: string): readonly string[] {
  const ids = servicesOfStack(view, stack).map(({ id }) => id);
  return nodesOf(view, ids);
}

function nodesOf(view: StoreView, serviceIds: readonly string[]): readonly string[] {
  const tasks = serviceIds.flatMap((id) => view.tasksOfService(asId<'service'>(id)));
  const staying = tasks.filter((task) => isPlaced(task) && isLive(task) && task.move === undefined);
  return [...new Set(staying.map(({ nodeId }) => nodeId))];
}

/** True if the step from one spec to the next, or to none, stops tasks. The active runs of a cron job outlast its update. */
export function stopsService(before: ServiceSpec, next: ServiceSpec | undefined): boolean {
  if (next === undefined) return true;
  if (isJobSpec(next)) return !isScheduled(next);
  const constraintsOf = ({ task }: ServiceSpec): string =>
    task?.placement?.constraints.join() ?? '';
  const addsStandby = [...(next.volumes?.standbys.keys() ?? [])].some(
    (name) => !before.volumes?.standbys.has(name),
  );
  return (
    !isSameVersion(before, next) || constraintsOf(before) !== constraintsOf(next) || addsStandby
  );
}

export function stoppedByRelease(
  view: StoreView,
  stack: string,
  release: Release,
): readonly string[] {
  if (release.data) return everyService(view, stack);
  return partsOf(view, release)
    .filter(isChanged)
    .filter(({ before, spec }) => {
      const isKept = spec.action === PartAction.partUpdate;
      return before === undefined
        ? spec.action === PartAction.partRemove
        : stopsService(before, isKept ? spec.service : undefined);
    })
    .flatMap((part) => serviceOfPart(view, part)?.id ?? []);
}

/** The ids of the stack's services and one-offs. */
export function everyService(view: StoreView, stack: string): readonly string[] {
  return view.rowsBy(Table.services, stackKey(stack)).map(({ id }) => id);
}

/** The jobs and one-offs that have a task at work. */
export function runningJobs(view: StoreView): readonly Activity[] {
  return view.services().flatMap((service): Activity | [] => {
    const { id, current, job } = service;
    const run = job?.runs.find((one) => isActiveRun(one) && isRunAtWork(view, service, one));
    if (!run) return [];
    const { name, oneOff } = current.spec;
    let known: readonly string[] | undefined;
    const needs = (): readonly string[] => (known ??= needsOf(view, service));
    return {
      kind: oneOff ? 'one-off' : 'job',
      id,
      title: `${oneOff ? 'one-off' : 'job'} ${name}`,
      ending: `shoal job stop ${name}`,
      sinceMs: run.startedAtMs,
      // Most questions concern no job, and these take long to compute.
      get needs(): readonly string[] {
        return needs();
      },
      get nodeIds(): readonly string[] {
        return isDeployed(view, current.spec) ? nodesOfJob(view, needs()) : [];
      },
    };
  });
}

/** A database that crashes while its move waits must start again where it was, so that home counts too. */
function nodesOfJob(view: StoreView, needs: readonly string[]): readonly string[] {
  const rows = needs
    .flatMap((id) => volumesOfService(view, view.service(asId<'service'>(id))))
    .flatMap((name) => volumeRow(view, name) ?? []);
  return [...nodesOf(view, needs), ...rows.filter(activeOperation).map(({ home }) => home.nodeId)];
}

/** A new run gets its task in a moment. A global one may find no node, and then has none for good. */
function isRunAtWork(view: StoreView, { id, current }: ServiceRow, { iteration }: JobRun): boolean {
  const tasks = view.tasksOfService(id).filter((task) => task.jobIteration === iteration);
  return tasks.length === 0
    ? current.spec.mode?.mode?.kind === 'replicatedJob'
    : tasks.some((task) => isWorking(view, task));
}

/** A task that the scheduler has not judged yet counts, because it may get its node at any moment. One in its restart delay does not. */
function isWorking(view: StoreView, task: TaskRow): boolean {
  if (!isLive(task) || (task.desiredState !== TaskState.running && !task.revision.spec.oneOff))
    return false;
  if (!isPlaced(task)) return taskError(task, view) === '';
  const node = view.node(task.nodeId);
  return node !== undefined && !isDown(node);
}

/**
 * The ids of a job and of the services that hold its data: its dependencies with volumes, and the stack's database servers.
 * A job that mounts nothing and has neither may use any service with a volume.
 */
export function needsOf(view: StoreView, job: ServiceRow): readonly string[] {
  const { spec } = job.current;
  // A one-off is named after its service, unless the user has chosen a name.
  const clients = new Map([
    [spec.name, spec.oneOff ? { ...spec, name: spec.name.replace(/-run-\w+$/, '') } : spec],
  ]);
  const reached = new Set<ServiceRow>();
  for (const client of clients.values())
    for (const { name } of runtimeDependencies(view, client))
      for (const row of view.named(Table.services, name)) {
        reached.add(row);
        clients.set(name, row.current.spec);
      }
  const siblings = stackOf(spec) === '' ? [] : servicesOfStack(view, stackOf(spec));
  const stores = [...new Set([...reached, ...siblings])].filter((one) => hasData(view, one));
  const known = stores.filter(
    (one) => reached.has(one) || isDatabaseServer(view, one.current.spec),
  );
  const isUnknown = known.length === 0 && volumesOfService(view, job).length === 0;
  return [job, ...(isUnknown ? stores : known)].map(({ id }) => id);
}

/** True for a service that is no job, and writes to a volume. */
export function hasData(view: StoreView, service: ServiceRow | undefined): boolean {
  return service?.job === undefined && volumesOfService(view, service).length > 0;
}

/** The services and one-offs whose tasks an operation on the volumes stops. */
export function usersOfVolumes(view: StoreView, names: readonly string[]): readonly ServiceRow[] {
  return names.flatMap((name) => slotsUsing(view, name).map(({ service }) => service));
}

/** True while a task that the volume's last operations have replaced is on its first way up, and nothing else holds it. */
export function hasStartingTasks(view: StoreView, row: VolumeRow): boolean {
  const { startedAtMs = 0, endedAtMs = 0 } = row.operation ?? {};
  if (nodeIs(homeNode(view, row), 'suspect', 'down')) return false;
  const isStarting = (task: TaskRow): boolean =>
    isLive(task) &&
    task.reportedState < TaskState.running &&
    !task.restart &&
    task.createdAtMs <= Math.max(startedAtMs, endedAtMs);
  return usersOfVolumes(view, [row.id])
    .filter(
      (one) => !one.job && !isStopped(one.current.spec) && !isHeldByData(view, one, one.current),
    )
    .some(({ id }) => view.tasksOfService(id).some(isStarting));
}

export function isServing(view: StoreView, row: VolumeRow): boolean {
  return tasksMounting(view, row.id, row.home.nodeId).some(isLive);
}
