import type { Read } from '../../../proto/gen/changeset.ts';
import {
  Facet,
  JobRunState,
  Table,
  TaskState,
  type JobRun,
  type ServiceJob,
} from '../../../proto/gen/objects.ts';
import { isScheduled } from '../../specs/services/cron-labels.ts';
import { latestRun } from '../../specs/services/job.ts';
import { isSameVersion } from '../../specs/tasks/same-container.ts';
import {
  noDecision,
  placeholderId,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
} from '../../store/decider.ts';
import { taskOf, type StoreEvent } from '../../store/events.ts';
import { isActiveRun, isJobSpec } from '../../store/job.ts';
import { keyPages } from '../../store/key-pages.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { isPlaced, isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { stopMsMax } from '../restart/plan-restart.ts';
import { inChunks, scanCost, type Step } from '../slot/chunks.ts';
import { earlier, remainingMs } from '../slot/decision-time.ts';
import {
  createTask,
  putDesired,
  readDesired,
  readNode,
  readPlacement,
  readServiceSpec,
  readSlotNode,
} from '../slot/drafts.ts';
import { GlobalServices } from '../slot/global-services.ts';
import { parseKey, serviceKey } from '../slot/keys.ts';
import { isWanted, slotIdOf, slotIn } from '../slot/slot.ts';
import { planRun, type RunPlan, type RunInput } from './plan-run.ts';
import { putJob, readJob, withoutOldRuns } from './runs.ts';
import { mustStop } from '../../lifecycle/overlap.ts';

/**
 * Decider that carries out the runs of jobs. It creates their tasks, records how each run ended,
 * and removes the tasks of runs that are no longer kept. The API and the cron decider start runs,
 * and the restart decider retries failed tasks.
 */
export class JobDecider implements Decider {
  readonly name = 'job';
  readonly derivedIndex: GlobalServices = new GlobalServices('globalJob');

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table === Table.nodes) {
      return this.derivedIndex.in(view).map(({ id }) => serviceKey(id));
    }
    if (event.table === Table.services) {
      return event.after?.job === undefined ? [] : [serviceKey(event.key)];
    }
    const task = taskOf(event);
    if (task === undefined || !isJobSpec(task.revision.spec)) return [];
    const isProgress =
      event.kind !== 'update' || event.facets.includes(Facet.desired) || isTerminal(task);
    return isProgress ? [serviceKey(task.serviceId)] : [];
  }

  allKeys(view: StoreView): Iterable<readonly string[]> {
    return keyPages(view.eachService(), ({ id, job }) => job && serviceKey(id));
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    const scope = parseKey(key);
    const service = scope && view.service(scope.serviceId);
    if (service?.job === undefined) return noDecision;
    const tasks = view.tasksOfService(service.id);
    budget.spend(scanCost(tasks.length) + 1);
    return decideJob({ view, service, job: service.job, tasks, now }, budget);
  }
}

interface JobScope extends RunInput {
  readonly job: ServiceJob;
  readonly now: DecideTime;
}

function decideJob(scope: JobScope, budget: Budget): Decision {
  const { view, service, job, tasks } = scope;
  const reads = [readServiceSpec(service.id, service), ...readJob(service), ...readInFlight(scope)];
  const steps: Step[] = [];
  let wakeAtMs: number | undefined;
  let more = false;
  const add = (candidates: Iterable<Step>): void => {
    for (const step of more ? [] : candidates) {
      steps.push(step);
      more = !budget.spend(1);
      if (more) return;
    }
  };
  add(retirements(scope));
  for (const run of job.runs.filter((kept) => isOpen(service, kept))) {
    const ofRun = tasks.filter((task) => task.jobIteration === run.iteration);
    const plan = planRun({ view, service, tasks: ofRun });
    const recorded = withResult(run, plan);
    if (recorded !== run) {
      const runs = job.runs.map((other) => (other === run ? recorded : other));
      const ops = [putJob(service, withoutOldRuns({ ...job, runs }))];
      const sets = [{ reason: reasonOf(recorded), reads, claims: [], ops }];
      return { sets, wakeAtMs: undefined, more: true };
    }
    const waitMs = msUntilReplacedStop(scope, run);
    if (waitMs > 0) wakeAtMs = earlier(wakeAtMs, scope.now.nowMs + waitMs);
    else add(stepsOfRun(scope, { run, plan, firstId: steps.length }));
  }
  // Other steps may concern the same tasks.
  if (steps.length === 0) add(renewals(scope));
  return { sets: inChunks(steps, { reason: 'job', reads }), wakeAtMs, more };
}

/**
 * A task whose shutdown is still in flight counts as given up, but that change may be refused. This
 * precondition makes the control loop wait for its outcome and decide again.
 */
function readInFlight({ view, tasks }: JobScope): readonly Read[] {
  const task = tasks.find(
    ({ id, desiredState, reportedState }) =>
      desiredState >= TaskState.shutdown &&
      reportedState !== TaskState.complete &&
      view.isInFlight({ table: Table.tasks, key: id, facet: Facet.desired }),
  );
  return task === undefined ? [] : [readDesired(task)];
}

/** The newest run of a global job without a schedule stays open for nodes that join later. */
function isOpen(service: ServiceRow, run: JobRun): boolean {
  if (isActiveRun(run)) return true;
  const { spec } = service.current;
  return spec.mode?.mode?.kind === 'globalJob' && !isScheduled(spec) && run === latestRun(service);
}

/** Returns `run` itself when it already records what the plan found. */
function withResult(run: JobRun, { isOver, completed, total }: RunPlan): JobRun {
  if (!isOver) {
    return isActiveRun(run) ? run : { ...run, state: JobRunState.runActive };
  }
  const state = completed === total ? JobRunState.runComplete : JobRunState.runFailed;
  return state === run.state ? run : { ...run, state };
}

function reasonOf({ state }: JobRun): string {
  if (state === JobRunState.runActive) return 'job resumes';
  return state === JobRunState.runComplete ? 'job completed' : 'job failed';
}

/** Stops the tasks of runs that are over, and removes those of runs that are no longer kept. */
function* retirements({ service, job, tasks }: JobScope): Iterable<Step> {
  const runs = new Map(job.runs.map((run) => [run.iteration, run]));
  // Swarm mode removes the unfinished tasks of an updated job. A cron job keeps them for their logs.
  const unfinished = isScheduled(service.current.spec) ? TaskState.shutdown : TaskState.remove;
  for (const task of tasks) {
    const run = runs.get(task.jobIteration);
    if (run === undefined ? task.desiredState === TaskState.remove : isActiveRun(run)) continue;
    if (run !== undefined && !isWanted(task)) continue;
    const ofKeptRun = isTerminal(task) ? TaskState.shutdown : unfinished;
    const state = run === undefined ? TaskState.remove : ofKeptRun;
    yield { ops: [putDesired(task, { state })], reads: [] };
  }
}

/** Replaces the tasks that have waited for a node while their job was updated, so that a run starts with the current version. */
function* renewals({ view, service, tasks, now: { clusterMs } }: JobScope): Iterable<Step> {
  const outdated = tasks.filter(
    (task) =>
      isWanted(task) && !isPlaced(task) && !isSameVersion(task.revision.spec, service.current.spec),
  );
  for (const [index, task] of outdated.entries()) {
    const { desiredState: state, delaySinceMs, delayMs, jobIteration } = task;
    const slot = { ...slotIn(view, service.id, slotIdOf(task)), jobIteration };
    const desired = { state, delaySinceMs, delayMs };
    const create = createTask({ id: placeholderId(index), service, slot, clusterMs, desired });
    yield {
      ops: [putDesired(task, { state: TaskState.remove }), create],
      reads: [readDesired(task), readPlacement(task), ...readSlotNode(view, slot)],
    };
  }
}

/** How long a run still waits for the tasks of the runs that it replaced, so that they do not overlap. */
function msUntilReplacedStop({ view, job, tasks, now }: JobScope, run: JobRun): number {
  const active = new Set(job.runs.filter(isActiveRun).map(({ iteration }) => iteration));
  const timeoutMs = tasks
    .filter((task) => task.jobIteration < run.iteration && !active.has(task.jobIteration))
    .filter((task) => mustStop(view, task))
    .reduce((longest, task) => Math.max(longest, stopMsMax(task)), 0);
  return remainingMs({ sinceMs: run.startedAtMs, delayMs: timeoutMs }, now);
}

function* stepsOfRun(
  { view, service, now: { clusterMs } }: JobScope,
  { run, plan, firstId }: { run: JobRun; plan: RunPlan; firstId: number },
): Iterable<Step> {
  for (const { task, to } of plan.stops) {
    const reads = [...readNode(task.nodeId, view.node(task.nodeId)), readDesired(task)];
    yield { ops: [putDesired(task, { state: to })], reads };
  }
  let nextId = firstId;
  for (const { slot, isWaiting } of plan.starts) {
    const create = createTask({
      id: placeholderId(nextId),
      service,
      slot: { ...slot, jobIteration: run.iteration },
      clusterMs,
      desired:
        isWaiting || service.current.spec.oneOff?.isAttached === true
          ? { state: TaskState.ready, delaySinceMs: clusterMs }
          : { state: TaskState.running },
    });
    nextId += 1;
    yield { ops: [create], reads: [...readSlotNode(view, slot), ...slot.tasks.map(readDesired)] };
  }
}
