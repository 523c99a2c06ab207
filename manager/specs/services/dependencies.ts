import type { ServiceId } from '../../../common/pure/ids.ts';
import { Facet, JobRunState, Table, TaskState, UpdateState } from '../../../proto/gen/objects.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { isHeldByRestore, isRehearsal } from '../../store/cluster-restore.ts';
import { dependenciesOf, dependentsKey, type Dependency } from '../../store/dependency-label.ts';
import type { StoreEvent } from '../../store/events.ts';
import { isJobSpec } from '../../store/job.ts';
import { isAsleep, isStopped } from '../../store/replicas.ts';
import type { ServiceRow, SpecRevisionRow, TaskRow } from '../../store/rows.ts';
import { isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { hasJobCompleted, latestRun } from './job.ts';
import { hasRestoreGaps, lostImage } from '../../images/rules/lost-image.ts';
import { whyNotRehearsed } from './rehearsal-mounts.ts';
import { isSameContainer, isSameVersion } from '../tasks/same-container.ts';
import { isServing, servesTraffic } from '../tasks/serving.ts';
import {
  isHeldByData,
  isHeldByReturn,
  isUpgrading,
  returnOf,
  servicesWithNewHold,
} from '../../stacks/rules/data-hold.ts';

/** Why a service may not start new tasks yet. */
export interface Hold {
  /** The text for users, such as `waiting for shop_db to be healthy`. */
  readonly reason: string;
  /** Milliseconds until the hold ends by itself. Undefined if only a change in the store ends it. */
  readonly restMs: number | undefined;
}

/**
 * `docker stack deploy` updates a stack's services one by one, in no fixed order. A rollout waits
 * this long after its own spec was written, so that it sees the new specs of its dependencies.
 */
const stackDeployMs = 5000;

const outdated: Hold = {
  reason: 'outdated before it started; the update replaces it',
  restMs: undefined,
};

/**
 * Returns why the scheduler may not assign the service's pending tasks of `revision`, or undefined.
 *
 * Every new task waits for the `healthy` dependencies. Only the first tasks of a new task spec, or
 * of a job's run, also wait for jobs and for updates of the dependencies. A migration that fails
 * later therefore does not prevent the replacement of a task whose version already runs.
 *
 * An outdated task never starts during a rollback, nor if its version was still waiting for its
 * dependencies when it became outdated.
 */
export function placementHold(
  view: StoreView,
  service: ServiceRow,
  revision: SpecRevisionRow,
  clusterMs: number,
): Hold | undefined {
  if (isHeldByRestore(view, service.id)) return holdFor(['the restore of the cluster']);
  // The table of operations holds the current tasks of a job.
  if (!(service.job && revision === service.current) && isHeldByData(view, service, revision))
    return holdFor(["the rollback of its stack's data"]);
  if (isUpgrading(returnOf(view, revision))) return holdFor(['the upgrade of its data']);
  if (isHeldByReturn(view, revision)) return holdFor(['the copy of its volumes']);
  const reason = isRehearsal(view) ? whyNotRehearsed(revision.spec) : undefined;
  if (reason !== undefined) return { reason, restMs: undefined };
  const image = lostImage(view, revision.spec);
  if (image !== undefined) return holdFor([`a push of image ${image}, which no node has`]);
  const dependencies = dependenciesOf(service.current.spec);
  if (service.job === undefined && !isSameVersion(revision.spec, service.current.spec)) {
    if (isInRollback(view, service)) return outdated;
    const own = dependenciesOf(revision.spec);
    if (own.length > 0 && !hasRun(view, revision)) return outdated;
    // The old version does not need a dependency that the update adds.
    return healthHold(
      view,
      dependencies.filter(({ name }) => own.some((one) => one.name === name)),
    );
  }
  if (dependencies.length === 0) return undefined;
  return hasBegun(view, service)
    ? healthHold(view, dependencies)
    : rolloutHold(view, service, clusterMs);
}

/**
 * Returns why a rolling update may not replace further tasks, or undefined. A rollback waits only
 * for the `healthy` dependencies, without which its new tasks would not be assigned.
 */
export function updateHold(
  view: StoreView,
  service: ServiceRow,
  clusterMs: number,
): Hold | undefined {
  const dependencies = dependenciesOf(service.current.spec);
  if (dependencies.length === 0) return undefined;
  return isRolledBack(view, service)
    ? healthHold(view, dependencies)
    : rolloutHold(view, service, clusterMs);
}

/** True while a rollback to an earlier version is in progress. */
export function isInRollback(view: StoreView, service: ServiceRow): boolean {
  return (
    service.lifecycle?.updateState === UpdateState.rollbackStarted && isRolledBack(view, service)
  );
}

/** True when a task with the revision's container has been assigned to a node. */
export function hasRun(view: StoreView, { serviceId, spec }: SpecRevisionRow): boolean {
  const specs = new Set(begunTasks(view, serviceId).map(({ revision }) => revision.spec.task));
  return specs.values().some((one) => isSameContainer(one, spec.task));
}

/** Returns the services whose hold the event may begin, change or end. */
export function dependentsAffectedBy(event: StoreEvent, view: StoreView): readonly ServiceRow[] {
  const dependentsOf = (name: string): readonly ServiceRow[] =>
    view.rowsBy(Table.services, dependentsKey(name));
  if (event.table === Table.tasks) {
    const task = event.after ?? event.before;
    const isSame = [servesTraffic, hasStarted].every((is) => is(event.before) === is(event.after));
    if (task === undefined || isSame) return [];
    return dependentsOf(task.revision.spec.name);
  }
  if (event.table === Table.backupRepositories)
    return event.before?.restore === event.after?.restore ? [] : view.services();
  if (event.table === Table.pushedImages) return hasRestoreGaps(view) ? view.services() : [];
  if (event.table !== Table.services) return servicesWithNewHold(view, event);
  const { before, after, facets } = event;
  const dependents = dependentsOf((after ?? before)?.current.spec.name ?? '');
  if (before === undefined || after === undefined || !facets.includes(Facet.spec))
    return dependents;
  const isDependent = [before, after].some((row) => dependenciesOf(row.current.spec).length > 0);
  return isDependent ? [...dependents, after] : dependents;
}

/** True when a task with the current spec's container, or of a job's newest run, has been assigned to a node. */
function hasBegun(view: StoreView, service: ServiceRow): boolean {
  const begun = begunTasks(view, service.id);
  const run = latestRun(service);
  if (run !== undefined) return begun.some(({ jobIteration }) => jobIteration === run.iteration);
  return begun.length > 0 && (isRolledBack(view, service) || hasRun(view, service.current));
}

function begunTasks(view: StoreView, serviceId: ServiceId): readonly TaskRow[] {
  // A restart delay shows that an earlier task ran, even if the history no longer has it.
  return view.tasksOfService(serviceId).filter((task) => isPlaced(task) || task.delayMs > 0);
}

/**
 * True when the current spec was restored by a rollback. A manual rollback to a spec that has never
 * run, such as that of a held update which was then scaled, counts as an update instead. The history
 * shows this: it has tasks that are older than the restored spec, and none of that spec.
 */
function isRolledBack(view: StoreView, { id, current, lifecycle }: ServiceRow): boolean {
  if (lifecycle === undefined || lifecycle.updateState < UpdateState.rollbackStarted) return false;
  if (lifecycle.failedVersion > 0) return true;
  const restored = lifecycle.specVersion - 2;
  const hasOlder = begunTasks(view, id).some(({ revision }) => revision.version < restored);
  return !hasOlder || hasRun(view, current);
}

function healthHold(view: StoreView, dependencies: readonly Dependency[]): Hold | undefined {
  const healthy = dependencies.filter(({ condition }) => condition === 'healthy');
  return holdFor(healthy.flatMap((dependency) => unmet(view, dependency) ?? []));
}

function rolloutHold(view: StoreView, service: ServiceRow, clusterMs: number): Hold | undefined {
  const dependencies = dependenciesOf(service.current.spec);
  const waits = dependencies.flatMap((one) => unmet(view, one) ?? unfinished(view, one) ?? []);
  if (waits.length > 0) return holdFor(waits);
  const { spec, writtenAtMs } = service.current;
  const restMs = Math.min(stackDeployMs, writtenAtMs + stackDeployMs - clusterMs);
  if (restMs <= 0 || !spec.labels.has(stackNamespaceLabel)) return undefined;
  // On a stack's first deployment, no dependency has an older version that could be mistaken for the new one.
  const isNew = ({ name }: Dependency): boolean =>
    service.previous === undefined &&
    (serviceCalled(view, name)?.createdAtMs ?? 0) > writtenAtMs - stackDeployMs;
  if (dependencies.every(isNew)) return undefined;
  return { reason: 'waiting for the rest of the stack to be deployed', restMs };
}

function holdFor(waits: readonly string[]): Hold | undefined {
  if (waits.length === 0) return undefined;
  return { reason: `waiting for ${waits.join(' and ')}`, restMs: undefined };
}

/** Describes the dependency's condition if it is not met. */
function unmet(view: StoreView, { name, condition }: Dependency): string | undefined {
  const service = serviceCalled(view, name);
  if (service === undefined) return `${name} to be created`;
  if (condition !== 'completed' && (isAsleep(service) || isStopped(service.current.spec)))
    return undefined;
  if (condition === 'started') {
    const isStarted = view
      .tasksOfService(service.id)
      .some((task) => hasStarted(task) && isSameVersion(task.revision.spec, service.current.spec));
    return isStarted || hasJobCompleted(service) ? undefined : `${name} to start`;
  }
  if (condition === 'healthy') {
    const isHealthy = view.tasksOfService(service.id).some((task) => isServing(view, task));
    return isHealthy ? undefined : `${name} to be healthy`;
  }
  if (!isJobSpec(service.current.spec)) return `${name} to complete (it is not a job)`;
  if (hasJobCompleted(service)) return undefined;
  const hasFailed = latestRun(service)?.state === JobRunState.runFailed;
  return `${name} to complete${hasFailed ? ' (its last run failed)' : ''}`;
}

/** Describes the dependency's update if it is in progress or paused. */
function unfinished(view: StoreView, { name, condition }: Dependency): string | undefined {
  // An update ends only when its tasks are healthy, which they may need the dependent for.
  if (condition === 'started') return undefined;
  const state = serviceCalled(view, name)?.lifecycle?.updateState;
  if (state === UpdateState.updating || state === UpdateState.rollbackStarted)
    return `${name} to finish its update`;
  if (state === UpdateState.paused || state === UpdateState.rollbackPaused)
    return `${name} to finish its update (it is paused)`;
  return undefined;
}

function serviceCalled(view: StoreView, name: string): ServiceRow | undefined {
  return view.named(Table.services, name)[0];
}

/** A task stays STARTING until its health check passes. One that has exited with 0 has started too. */
function hasStarted(task: TaskRow | undefined): boolean {
  const state = task?.reportedState ?? TaskState.new;
  return state >= TaskState.starting && state <= TaskState.complete;
}
