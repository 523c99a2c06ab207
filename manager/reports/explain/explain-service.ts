import { shortList, counted } from '../../../common/pure/text/phrases.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { JobRunState, NodeState, TaskState, UpdateState } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { ServiceExplanation, WaitingTasks } from '../../../proto/http/explanation.ts';
import { Freshness } from '../../orchestrator/slot/freshness.ts';
import { isWanted, slotsOf, type Slot } from '../../orchestrator/slot/slot.ts';
import { isInProgress } from '../../orchestrator/slot/update-state.ts';
import { isNearlyFull } from '../../scheduler/node-score.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { latestRun } from '../../specs/services/job.ts';
import { taskName } from '../../specs/tasks/task-name.ts';
import { isJobSpec } from '../../store/job.ts';
import { isStopped, replicasOf } from '../../store/replicas.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { dataPlaceOf, homeNotes } from './data-place.ts';
import { explainPlacement } from './placement.ts';
import {
  crashLoopWait,
  endedWait,
  volumeWait,
  waitOf,
  waitScope,
  type Wait,
  type WaitScope,
  nodeWait,
} from './waits.ts';
import { maxExplainGroups, maxExplainTasks } from './limits.ts';
import { isKnownToWork, isWorking, servesTraffic } from '../../specs/tasks/serving.ts';
import {
  isFinishedOneShot,
  serviceCondition,
} from '../../stacks/release/rules/current-condition.ts';
import { shortName, stackOf } from '../../stacks/rules/stack.ts';
import { isOfStopped } from '../../stacks/rules/stopped.ts';
import { nodeList, pathWarning } from '../../specs/nodes/path-warning.ts';
import { unreachedNodes } from '../../specs/nodes/paths.ts';
import { portWarning } from '../../specs/ports/port-warning.ts';
import { isParked } from '../../lifecycle/course.ts';

/** A task that does not run. `wait` is its reason, or undefined if it only lacks a node. */
export interface Waiting {
  readonly task: TaskRow;
  /** All tasks of its slot, oldest first. */
  readonly slot: readonly TaskRow[];
  readonly wait: Wait | undefined;
}

/** Explains why each task of the service that should run does not. */
export function explainService(
  view: StoreView,
  service: ServiceRow,
  clusterMs: number,
): ServiceExplanation {
  const scope = waitScope(view, service, clusterMs);
  const slots = currentSlots(scope);
  const { State: state, Cause: cause } = serviceCondition(view, service, clusterMs);
  const isFinished = state === 'done' && isFinishedOneShot(view, service, clusterMs);
  const waiting = isFinished ? [] : slots.flatMap((slot) => waitingIn(scope, slot));
  const isNowhere = slots.length === 0 && service.current.spec.mode?.mode?.kind === 'global';
  const groups = (isNowhere ? [withoutNodes(scope)] : groupsOf(scope, waiting)).toSorted(
    (left, right) => Number(right.Blocked) - Number(left.Blocked),
  );
  const { isDone, text } = isFinished
    ? { isDone: true, text: `${counted(slots.length, 'task')} completed` }
    : progressOf(scope, slots);
  const { updateState, message = '' } = service.lifecycle ?? {};
  const isPaused =
    !isFinished &&
    (updateState === UpdateState.paused || updateState === UpdateState.rollbackPaused);
  const isUpdating = isInProgress(service.lifecycle);
  const endpointError = service.endpoint?.error ?? '';
  const hasFailed = cause === 'run-failed';
  const isBlocked =
    isPaused || hasFailed || endpointError !== '' || groups.some(({ Blocked }) => Blocked);
  const isConverged = isDone && !isUpdating && groups.length === 0;
  const State = isBlocked ? 'blocked' : isConverged ? 'converged' : 'converging';
  const { spec } = service.current;
  const { name } = spec;
  const omitted = groups.length - maxExplainGroups;
  const hasRolledBack = updateState === UpdateState.rollbackCompleted;
  return {
    ID: service.id,
    Name: name,
    State,
    Summary:
      State === 'converged' && isStopped(spec)
        ? stoppedText(spec)
        : `${name} ${State === 'converged' ? 'has' : 'is'} ${State}: ${text}`,
    Notes: [
      isPaused || isUpdating || hasRolledBack ? message : '',
      endpointError,
      ...homeNotes(view, service),
      fullDiskNote(view, service),
      unreachedNote(view, service),
      pathWarning(view, service) ?? '',
      portWarning(view, service) ?? '',
      omitted > 0 ? `not shown: ${counted(omitted, 'more group')} of tasks` : '',
    ].filter(Boolean),
    Waiting: groups.slice(0, maxExplainGroups),
  };
}

function stoppedText(spec: ServiceSpec): string {
  const stack = stackOf(spec);
  return `${spec.name} is stopped: to start it, run "shoal compose -p ${stack} start ${shortName(stack, spec)}"`;
}

/** A global service has no choice of nodes. */
function fullDiskNote(view: StoreView, { current }: ServiceRow): string {
  const full = view
    .nodes()
    .filter((node) => isNearlyFull(node) && node.status.state === NodeState.nodeReady);
  if (full.length === 0 || current.spec.mode?.mode?.kind.startsWith('global') === true) return '';
  const names = shortList(full.map(nodeName).toSorted());
  return `the disk is nearly full on ${names}: a new task goes there only if it can run nowhere else`;
}

function unreachedNote(view: StoreView, { current: { spec } }: ServiceRow): string {
  const ids = unreachedNodes(view, spec);
  if (ids.size === 0 || spec.mode?.mode?.kind.startsWith('global') === true) return '';
  const names = nodeList(view.nodes().filter(({ id }) => ids.has(id)));
  return `other nodes have no working path to ${names}: a new task goes there only if it can run nowhere else`;
}

/** The service's tasks that should run and do not. Unlike `explainService`, it judges no node. */
export function waitingTasks(scope: WaitScope): readonly Waiting[] {
  return currentSlots(scope).flatMap((slot) => waitingIn(scope, slot));
}

/** The slots that should have a running task. For a job, they are those of the newest run. */
function currentSlots({ view, service }: WaitScope): readonly Slot[] {
  const iteration = latestRun(service)?.iteration ?? 0;
  const tasks = view
    .tasksOfService(service.id)
    .filter((task) => task.jobIteration === iteration && task.desiredState !== TaskState.remove);
  // A global service keeps the history of nodes that are no longer eligible.
  const hasLeftNode = (slot: Slot): boolean => {
    if (slot.tasks.some((task) => isParked(view, task) || isOfStopped(view, task))) return true;
    const last = slot.tasks.at(-1);
    if (slot.nodeId === '' || last === undefined || slot.tasks.some(isWanted)) return false;
    return !isTerminal(last) || last.reportedState === TaskState.shutdown;
  };
  return slotsOf(tasks).filter((slot) => !hasLeftNode(slot));
}

function waitingIn(scope: WaitScope, { tasks }: Slot): readonly Waiting[] {
  const last = tasks.at(-1);
  if (last === undefined) return [];
  if (tasks.some(isWanted)) {
    return tasks.filter(isWanted).flatMap((task) => {
      if (isComplete(task) && isJobSpec(task.revision.spec)) return [];
      if (!servesTraffic(task) && !isWorking(scope.view, task, scope.clusterMs))
        return [{ task, slot: tasks, wait: waitOf(scope, task, tasks) }];
      const wait =
        volumeWait(scope.view, task) ??
        nodeWait(scope.view, task) ??
        crashLoopWait(scope, task, tasks);
      return wait === undefined ? [] : [{ task, slot: tasks, wait }];
    });
  }
  const isDone = isJobSpec(last.revision.spec) && tasks.some(isComplete);
  return isDone ? [] : [{ task: last, slot: tasks, wait: endedWait(scope.view, last) }];
}

/** Groups tasks with the same wait. Tasks of one spec that wait for a node share one verdict. */
function groupsOf(scope: WaitScope, waiting: readonly Waiting[]): readonly WaitingTasks[] {
  const { view, service } = scope;
  const freshness = new Freshness(view, service);
  const keyOf = ({ task, wait }: Waiting): string =>
    wait?.Message ??
    `${freshness.isStale(task) ? task.revision.version : 0}/${task.nodeId === ''}/${dataPlaceOf(view, task).nodeIds.join()}`;
  return [...Map.groupBy(waiting, keyOf).values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    const tasks = group.map(({ task }) => task);
    const Tasks = tasks.slice(0, maxExplainTasks).map((task) => ({
      ID: task.id,
      Name: taskName(view, task),
      CreatedAt: formatRfc3339(task.createdAtMs),
    }));
    const members = { TaskCount: tasks.length, Tasks };
    if (first.wait !== undefined) return [{ ...first.wait, ...members, Nodes: [], Changes: [] }];
    const { revision, nodeId } = first.task;
    const own = new Set(tasks.map((task) => task.nodeId));
    const data = dataPlaceOf(view, first.task);
    const nodes = view
      .nodes()
      .filter(({ id }) => nodeId === '' || own.has(id))
      .filter(({ id }) => data.home === undefined || data.nodeIds.includes(id));
    const isStale = freshness.isStale(first.task);
    return [{ ...explainPlacement(view, { revision, isStale, nodes, data }), ...members }];
  });
}

/** A global service gets no task on a node that is not eligible, so the nodes are judged without one. */
function withoutNodes({ view, service }: WaitScope): WaitingTasks {
  const question = { revision: service.current, isStale: false, nodes: view.nodes() };
  return { ...explainPlacement(view, question), TaskCount: 0, Tasks: [] };
}

function progressOf(
  { view, service, clusterMs }: WaitScope,
  slots: readonly Slot[],
): { readonly isDone: boolean; readonly text: string } {
  const { spec } = service.current;
  const mode = spec.mode?.mode;
  const count = (test: (task: TaskRow) => boolean): number =>
    slots.filter(({ tasks }) => tasks.some(test)).length;
  if (!isJobSpec(spec)) {
    const wanted = replicasOf(service) ?? slots.length;
    const running = count(
      (task) => isKnownToWork(view, task, clusterMs) && volumeWait(view, task) === undefined,
    );
    return { isDone: running === wanted, text: `${running} of ${counted(wanted, 'task')} running` };
  }
  const run = latestRun(service);
  if (run === undefined) return { isDone: true, text: 'the job has not run yet' };
  const wanted = mode?.kind === 'replicatedJob' ? mode.value.totalCompletions : slots.length;
  const text = `${count(isComplete)} of ${counted(wanted, 'task')} completed`;
  return { isDone: run.state !== JobRunState.runActive, text };
}

function isComplete(task: TaskRow): boolean {
  return task.reportedState === TaskState.complete;
}
