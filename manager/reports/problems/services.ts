import { MoveLabel, ScaleLabel } from '../../../common/pure/labels/labels.ts';
import { mapInSteps, type Steps } from '../../../common/pure/steps.ts';
import { counted } from '../../../common/pure/text/phrases.ts';
import {
  JobRunState,
  Table,
  TaskState,
  UpdateState,
  type ServiceLifecycle,
} from '../../../proto/gen/objects.ts';
import { allocationHold } from '../../allocator/allocation-hold.ts';
import { nodeNameOf } from '../../specs/nodes/names.ts';
import { taskName } from '../../specs/tasks/task-name.ts';
import { endOf, waitScope } from '../explain/waits.ts';
import { slotIdOf, slotName } from '../../orchestrator/slot/slot.ts';
import { isInProgress } from '../../orchestrator/slot/update-state.ts';
import { isPaused, isRollback } from '../../orchestrator/update/update-status.ts';
import { updateHold } from '../../specs/services/dependencies.ts';
import { latestRun } from '../../specs/services/job.ts';
import { dependenciesOf } from '../../store/dependency-label.ts';
import { isActiveRun, isJobSpec } from '../../store/job.ts';
import { isStopped, replicasOf } from '../../store/replicas.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { repeatedCrashes } from './crashes.ts';
import { idOf, serviceSubject, type Finding, type ProblemSources } from './finding.ts';
import { seeExplain, stuckTasks, suggestedChange, type StuckScope } from './stuck-tasks.ts';
import { lastExitOf } from '../../specs/tasks/exits.ts';
import { isServing, hasCrashed, isKnownToWork, lacksEngine } from '../../specs/tasks/serving.ts';
import { isInCrashLoop } from '../../orchestrator/restart/backoff.ts';
import { isFinishedOneShot } from '../../stacks/release/rules/current-condition.ts';
import { isDown } from '../../store/node-status.ts';
import { courseOf, isParked } from '../../lifecycle/course.ts';
import { whyKept } from '../../lifecycle/kept-database.ts';
import { deadlines } from '../../deadlines.ts';
import { drainObstacle } from '../explain/drain-wait.ts';
import { isScheduled } from '../../specs/services/cron-labels.ts';
import { deployedStack } from '../../stacks/rules/deployed.ts';
import { shortName } from '../../stacks/rules/stack.ts';
import { relapseText, hasRelapsed } from '../../specs/tasks/readiness.ts';

const hourMs = 3_600_000;
const slowUpdateMs = hourMs;
const longRunMs = 6 * hourMs;
/** How long an automatic rollback stays a problem, unless the service is updated again. */
const rollbackShownMs = 24 * hourMs;
/** How long the orchestrator and `stack deploy` may take to create a service's tasks and dependencies. */
const creatingMs = 30_000;
/** How long a task may fail its health check after an early one has passed. */
const relapseMs = 30_000;

type ServiceFinding = Omit<Finding, 'subject'>;

/** Missing replicas, failed jobs and updates that do not finish. A normal start or rollout has none. */
export function* serviceFindings(sources: ProblemSources): Steps<readonly Finding[]> {
  const checker = new ServiceChecker(sources);
  const found = yield* mapInSteps(sources.view.eachService(), ({ id }) => {
    // The service may have changed since the first step, and must match its tasks.
    const service = sources.view.service(id);
    // The client of a one-off gets its result.
    return service === undefined || service.current.spec.oneOff ? [] : checker.findingsOf(service);
  });
  return found.flat();
}

/** Checks each service once, and its dependencies before it. */
class ServiceChecker {
  readonly #sources: ProblemSources;
  readonly #known = new Map<ServiceRow, readonly Finding[]>();

  constructor(sources: ProblemSources) {
    this.#sources = sources;
  }

  findingsOf(service: ServiceRow): readonly Finding[] {
    const known = this.#known.get(service);
    if (known !== undefined) return known;
    if (isStopped(service.current.spec)) return [];
    // The empty entry ends a cycle of dependencies.
    this.#known.set(service, []);
    const { view, nowMs: clusterMs } = this.#sources;
    const scope = { ...waitScope(view, service, clusterMs), blocker: this.#blockerOf(service) };
    const found = isJobSpec(service.current.spec)
      ? [failedJob(scope), stuckJob(scope)]
      : [
          (one: StuckScope) => missingReplicas(one) ?? relapsedTasks(one),
          repeatedCrashes,
          troubledUpdate,
          missingEndpoint,
          atMaximum,
          blockedDrain,
        ].map((check) => check(scope));
    const findings = found.flatMap((one) =>
      one === undefined || isFinishedOneShot(view, service, clusterMs)
        ? []
        : [{ ...one, subject: serviceSubject(service) }],
    );
    this.#known.set(service, findings);
    return findings;
  }

  /** The first problem of a dependency that keeps it from meeting its condition. */
  #blockerOf(service: ServiceRow): StuckScope['blocker'] {
    const { view, nowMs } = this.#sources;
    for (const { name } of dependenciesOf(service.current.spec)) {
      const [other] = view.named(Table.services, name);
      if (other === undefined) {
        if (nowMs - service.current.writtenAtMs < creatingMs) continue;
        return {
          remedy: `create the service ${name}, or remove it from the label shoal.depends-on`,
        };
      }
      const blocker = this.findingsOf(other).find(({ kind }) =>
        kind === 'job-failed'
          ? latestRun(other)?.state === JobRunState.runFailed
          : ['job-stuck', 'service-down', 'update-paused', 'update-held'].includes(kind),
      );
      if (blocker !== undefined)
        return { ...blocker, awaits: idOf(blocker), remedy: `fix ${name}: ${blocker.remedy}` };
    }
    return undefined;
  }
}

function missingReplicas(scope: StuckScope): ServiceFinding | undefined {
  const { view, service, clusterMs } = scope;
  const { name } = service.current.spec;
  const tasks = view.tasksOfService(service.id);
  const working = tasks.filter((task) => isKnownToWork(view, task, clusterMs));
  const served = new Set(working.filter((task) => !isInCrashLoop(task, clusterMs)).map(slotOf));
  const replicas = replicasOf(service);
  if (replicas !== undefined && served.size >= replicas) return undefined;
  const stuck = stuckTasks({ ...scope, isOut: served.size === 0 }).filter(
    ({ task }) => !served.has(slotOf(task)),
  );
  const wanted =
    replicas ??
    new Set(
      [
        ...tasks.filter((task) => task.desiredState <= TaskState.running && !isParked(view, task)),
        ...stuck.map(({ task }) => task),
      ].map(slotOf),
    ).size;
  const [first] = stuck;
  if (first === undefined)
    return replicas === undefined && wanted === 0 ? emptyGlobal(scope) : undefined;
  const runs = stuck.some(({ task }) => lacksEngine(view, task)) ? 'is known to run' : 'runs';
  // A task in a crash loop counts in the text while it runs, but the problem keeps its kind and id.
  const running = new Set(working.map(slotOf)).size;
  const doubt = running > served.size ? ', but not steadily' : '';
  return {
    ...first,
    taskIds: stuck.map(({ task }) => task.id),
    // An outage begins with the loss of the last replica.
    sinceMs: (served.size === 0 ? stuck.at(-1) : first)?.sinceMs,
    kind: served.size === 0 ? 'service-down' : 'service-degraded',
    cause: `service ${name} ${runs} ${running} of ${counted(wanted, 'task')}${doubt}: ${first.cause}`,
  };
}

/** The engine counts no failed check during the start period, however long that is. */
function relapsedTasks({ view, service, clusterMs }: StuckScope): ServiceFinding | undefined {
  const { name } = service.current.spec;
  const tasks = view
    .tasksOfService(service.id)
    .filter((task) => isServing(view, task) && hasRelapsed(task))
    .filter(({ appliedAtMs }) => clusterMs - appliedAtMs >= relapseMs);
  if (tasks[0] === undefined) return undefined;
  return {
    kind: 'service-degraded',
    taskIds: tasks.map(({ id }) => id),
    cause: `a task of service ${name} gets traffic, although ${relapseText}`,
    remedy: `see "shoal service logs ${name}"`,
    sinceMs: tasks[0].appliedAtMs,
  };
}

function emptyGlobal(scope: StuckScope): ServiceFinding | undefined {
  const { spec, writtenAtMs } = scope.service.current;
  if (spec.mode?.mode?.kind !== 'global' || scope.clusterMs - writtenAtMs < creatingMs)
    return undefined;
  return {
    kind: 'global-service-empty',
    nodeIds: scope.view.tasksOfService(scope.service.id).map(({ nodeId }) => nodeId),
    cause: `global service ${spec.name} has no task, because no node is eligible`,
    remedy: seeExplain(scope),
    suggest: () => suggestedChange(scope),
  };
}

function atMaximum({ service: { current, scale } }: StuckScope): ServiceFinding | undefined {
  const { name, scaling } = current.spec;
  if (scaling === undefined || scale === undefined || scale.limitedSinceMs === 0) return undefined;
  return {
    kind: 'scale-at-maximum',
    cause: `service ${name} needs more than its maximum of ${counted(scaling.max, 'replica')}: it reached ${scale.limitedBy}`,
    remedy: `raise the label ${ScaleLabel.max}, or the target if a replica can take more`,
    sinceMs: scale.limitedSinceMs,
  };
}

function blockedDrain({ view, service, clusterMs }: StuckScope): ServiceFinding | undefined {
  const { name } = service.current.spec;
  for (const task of view.tasksOfService(service.id)) {
    const kept = whyKept(view, task);
    if (kept && courseOf(view, task).cause === 'database')
      return {
        kind: 'drain-blocked',
        cause: `a task cannot leave ${nodeNameOf(view, task.nodeId)}, because ${kept}`,
        remedy: 'to keep the data, move it into a volume: see "shoal risk ls"',
      };
    const sinceMs = task.move?.sinceMs ?? clusterMs;
    const obstacle =
      clusterMs - sinceMs > deadlines.drainReplacementMs && drainObstacle(view, task, clusterMs);
    if (!obstacle) continue;
    const node = nodeNameOf(view, task.nodeId);
    return {
      kind: 'drain-blocked',
      cause: `the drain of ${node} keeps the last serving replica of service ${name}: ${obstacle}`,
      remedy: `keep ${node} on, and remove that cause; to stop the replica anyway, run "shoal service update --detach --label-add ${MoveLabel.drain}=stop-first ${name}"`,
      sinceMs,
    };
  }
  return undefined;
}

function missingEndpoint(scope: StuckScope): ServiceFinding | undefined {
  const { endpoint, current } = scope.service;
  if (!endpoint?.error) return undefined;
  const cause = `service ${current.spec.name} lacks a port or an address: ${endpoint.error}`;
  return {
    kind: 'allocation-failed',
    cause,
    remedy: seeExplain(scope),
    sinceMs: current.writtenAtMs,
  };
}

/** The time that a canary was given does not count. */
function isSlow(status: ServiceLifecycle, clusterMs: number): boolean {
  const { startedAtMs, traffic } = status;
  const allowedMs = slowUpdateMs + (traffic?.canary?.durationMs ?? 0);
  return isInProgress(status) && startedAtMs > 0 && clusterMs - startedAtMs > allowedMs;
}

function troubledUpdate(scope: StuckScope): ServiceFinding | undefined {
  const { service, clusterMs } = scope;
  const { lifecycle, current } = service;
  if (lifecycle === undefined) return undefined;
  const { name } = current.spec;
  const { updateState, startedAtMs, failedVersion } = lifecycle;
  const what = `the ${isRollback(lifecycle) ? 'rollback' : 'update'} of service ${name}`;
  const stored = lifecycle.imageFault || lifecycle.traffic?.fault;
  const fault = stored ? `: ${stored}` : '';
  if (isPaused(lifecycle)) {
    const { text, atMs } = lastFailure(
      scope,
      (task) => task.revision.version >= lifecycle.specVersion,
    );
    // A database that a release has left on its new version must not go back unasked.
    const stack = deployedStack(scope.view, current.spec);
    const isKept = stack?.releases.history
      .at(-1)
      ?.keptImages.has(shortName(stack.id, current.spec));
    const orBack =
      updateState === UpdateState.paused && !isKept
        ? `, or run "shoal service rollback ${name}"`
        : '';
    const remedy = `remove the cause and update the service again${orBack}`;
    return {
      kind: 'update-paused',
      cause: `${what} is paused${fault || text}`,
      remedy,
      sinceMs: atMs ?? startedAtMs,
    };
  }
  const held = isInProgress(lifecycle) ? heldUpdate(scope, what) : undefined;
  if (held !== undefined) return held;
  if (isSlow(lifecycle, clusterMs)) {
    const cause = `${what} has run for over an hour: ${lifecycle.message}`;
    return {
      kind: 'update-slow',
      cause,
      remedy: seeExplain(scope),
      sinceMs: startedAtMs + slowUpdateMs,
    };
  }
  if (failedVersion === 0 || clusterMs - startedAtMs > rollbackShownMs) return undefined;
  const text = fault || lastFailure(scope, (task) => task.revision.version === failedVersion).text;
  return {
    kind: 'update-rolled-back',
    cause: `the update of service ${name} was rolled back${text}`,
    remedy: `remove the cause and update the service again, or keep this version with "shoal service update ${name}"`,
    sinceMs: startedAtMs,
  };
}

/** An update that waits for a dependency with a problem or for an allocation, or whose new tasks are stuck beside the old ones. */
function heldUpdate(scope: StuckScope, what: string): ServiceFinding | undefined {
  const { view, service, clusterMs, blocker } = scope;
  const hold = blocker && updateHold(view, service, clusterMs);
  if (blocker !== undefined && hold !== undefined) {
    const sinceMs = Math.max(service.current.writtenAtMs, blocker.sinceMs ?? 0);
    return {
      kind: 'update-held',
      cause: `${what} is ${hold.reason}`,
      remedy: blocker.remedy,
      awaits: blocker.awaits,
      sinceMs,
    };
  }
  const lack = allocationHold(view, service);
  if (lack !== undefined) {
    const remedy = `free what it waits for, or change service ${service.current.spec.name}`;
    const sinceMs = service.current.writtenAtMs;
    return { kind: 'update-held', cause: `${what} is ${lack.reason}`, remedy, sinceMs };
  }
  const specVersion = service.lifecycle?.specVersion ?? 0;
  const stuck = stuckTasks(scope).find(({ task }) => task.revision.version >= specVersion);
  return (
    stuck && { ...stuck, kind: 'update-held', cause: `${what} does not advance: ${stuck.cause}` }
  );
}

/** A job stays failed until a later run completes, or a data rollback undoes the run. */
function failedJob(scope: StuckScope): ServiceFinding | undefined {
  const { job, current } = scope.service;
  const runs = job?.runs ?? [];
  const failed = runs
    .slice(runs.findLastIndex(({ state }) => state === JobRunState.runComplete) + 1)
    .filter(({ state }) => state === JobRunState.runFailed);
  const last = failed.at(-1);
  if (last === undefined) return undefined;
  const isUndone = deployedStack(scope.view, current.spec)?.releases.history.some(
    ({ data }) => data && data.atMs <= last.endedAtMs && last.endedAtMs <= data.stoppedAtMs,
  );
  if (isUndone && !isScheduled(current.spec)) return undefined;
  const { name } = current.spec;
  const { text } = lastFailure(scope, ({ jobIteration }) => jobIteration === last.iteration);
  // An update does not run a scheduled job.
  const next = isScheduled(current.spec) ? 'fix the job and' : 'update the job or';
  return {
    kind: 'job-failed',
    cause: `the last run of job ${name} failed${text}`,
    remedy: `see "shoal service logs ${name}", then ${next} run "shoal job run ${name}"`,
    sinceMs: failed[0]?.endedAtMs,
  };
}

/** By default a job's failing task is retried without limit, so its run never fails. */
function stuckJob(scope: StuckScope): ServiceFinding | undefined {
  const { view, service, clusterMs } = scope;
  const oldest = service.job?.runs.find(isActiveRun);
  if (oldest === undefined) return undefined;
  const { name } = service.current.spec;
  // Tasks may queue for the resources of those that run.
  const isBusy = view
    .tasksOfService(service.id)
    .some((task) => task.reportedState === TaskState.running && !isDown(view.node(task.nodeId)));
  const stuck = stuckTasks(scope).find(({ lacksNode }) => !(lacksNode && isBusy));
  if (stuck !== undefined)
    return { ...stuck, kind: 'job-stuck', cause: `job ${name} does not finish: ${stuck.cause}` };
  const sinceMs = oldest.startedAtMs + longRunMs;
  if (clusterMs < sinceMs) return undefined;
  const cause = `a run of job ${name} has been active for over 6 hours`;
  return { kind: 'job-stuck', cause, remedy: `see "shoal job history ${name}"`, sinceMs };
}

/** Describes the newest failed task among some, as the end of a sentence. The history may have none left. */
function lastFailure(
  { view, service }: StuckScope,
  isAmong: (task: TaskRow) => boolean,
): { readonly text: string; readonly atMs?: number } {
  const [task] = view
    .tasksOfService(service.id)
    .map((one) => (hasCrashed(one) ? one : (lastExitOf(one) ?? one)))
    .filter((one) => hasCrashed(one) && isAmong(one))
    .toSorted((left, right) => right.createdAtMs - left.createdAtMs);
  if (task === undefined) return { text: '' };
  return { text: `: ${taskName(view, task)} ${endOf(view, task)}`, atMs: task.appliedAtMs };
}

function slotOf(task: TaskRow): string {
  return slotName(slotIdOf(task));
}
