import { TaskState, VolumeOperationKind } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { nodeNameOf } from '../../specs/nodes/names.ts';
import { taskName } from '../../specs/tasks/task-name.ts';
import { explainService, waitingTasks, type Waiting } from '../explain/explain-service.ts';
import { endOf, isResuming, type WaitScope } from '../explain/waits.ts';
import { stopsTasks } from '../../volumes/rules/changes.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { volumeHoldOf } from '../../volumes/rules/gate.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { hasBackedOff, crashedEarly } from '../../orchestrator/restart/backoff.ts';
import { isStillStopping } from '../../orchestrator/restart/plan-restart.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { isPlaced, taskError, isTerminal } from '../../store/task-state.ts';
import { volumeSubject, type Finding } from './finding.ts';
import {
  awaitsRestart,
  isStoppedForReboot,
  lastExitOf,
  wasInterrupted,
} from '../../specs/tasks/exits.ts';
import { isDeployed } from '../../stacks/rules/deployed.ts';
import { taskCode } from '../../specs/tasks/task-code.ts';
import { hasCrashed, keepsExiting, lacksEngine } from '../../specs/tasks/serving.ts';
import { isDown } from '../../store/node-status.ts';
import { problemId } from '../../../proto/http/problems.ts';
import { lastPlaced } from '../../specs/tasks/succession.ts';

/** How long a task may take to run, when nothing has failed. */
const patienceMs = 300_000;
/** The same for a service without a running task. The alert `ShoalServiceDown` waits as long. */
const downPatienceMs = 120_000;
const startPatienceMs = 60_000;
/** The same once the service is past its first start, so that its clients miss it. */
const outagePatienceMs = 45_000;
/** How long a move or restore of a volume may keep a task stopped. */
const operationPatienceMs = 15_000;
/** How long the scheduler may take to use the room that a stopped task has left. */
const reschedulingMs = 5000;

/** A task that should run and does not, for a reason other than a normal start or rollout. */
export interface StuckTask extends Pick<
  Finding,
  'cause' | 'remedy' | 'suggest' | 'nodeIds' | 'taskIds' | 'awaits'
> {
  readonly task: TaskRow;
  readonly sinceMs: number;
  /** True when the task only lacks a node. */
  readonly lacksNode: boolean;
}

export interface StuckScope extends WaitScope {
  /** The problem of a dependency that keeps the holds from ending. */
  readonly blocker: Pick<Finding, 'remedy' | 'sinceMs' | 'awaits'> | undefined;
  /** True for a service, other than a job, of which no task runs. */
  readonly isOut?: boolean;
}

/** Returns the service's stuck tasks, the longest stuck first. */
export function stuckTasks(scope: StuckScope): readonly StuckTask[] {
  const { view, service, clusterMs } = scope;
  // A task that stops will free its resources and ports.
  const isMakingRoom = view
    .tasksOfService(service.id)
    .some(
      (task) =>
        isStillStopping(view, task) ||
        (task.reportedState === TaskState.shutdown &&
          clusterMs - task.appliedAtMs < reschedulingMs),
    );
  return waitingTasks(scope)
    .flatMap((waiting) => judge(scope, waiting, isMakingRoom) ?? [])
    .toSorted((left, right) => left.sinceMs - right.sinceMs);
}

/** The first change that `shoal explain` suggests for tasks without a node. */
export function suggestedChange({ view, service, clusterMs }: WaitScope): string | undefined {
  // The list of problems asks in a later step than the one that found the problem.
  const row = view.service(service.id);
  if (row === undefined) return undefined;
  const [change] = explainService(view, row, clusterMs).Waiting.flatMap((one) => one.Changes);
  if (change === undefined) return undefined;
  const commands = change.Commands.length === 0 ? '' : `: ${change.Commands.join(' && ')}`;
  return `${change.Description}${commands}`;
}

/** A service that a user has just started gets a minute. It may have served until its restart, so it gets less than a new one. */
export function isJustWritten({ current }: ServiceRow, clusterMs: number): boolean {
  return clusterMs - current.writtenAtMs < startPatienceMs;
}

export function seeExplain({ service }: WaitScope): string {
  return `see "shoal explain ${service.current.spec.name}"`;
}

function judge(scope: StuckScope, waiting: Waiting, isMakingRoom: boolean): StuckTask | undefined {
  const { view, service, clusterMs, blocker } = scope;
  const { task, wait } = waiting;
  const isStarting = wait?.Cause === 'starting' && !wait.Blocked;
  if (isStarting && isResuming(view, task) && isJustWritten(service, clusterMs)) return undefined;
  const failures = latestFailures(scope, waiting);
  const waitsSinceMs = isStoppedForReboot(task)
    ? task.appliedAtMs
    : (lastExitOf(task)?.appliedAtMs ?? wantedSinceMs(scope, waiting));
  const stuck = (text: string, remedy = seeExplain(scope)): StuckTask => ({
    task,
    sinceMs: startOf(scope, task, failures[0]),
    taskIds: [task.id],
    nodeIds: awaitedNodes(waiting, failures),
    cause: `${taskName(view, task)} ${text}`,
    remedy,
    lacksNode: false,
  });
  const seeLogs = `see "shoal service logs ${service.current.spec.name}"`;
  const isLate = clusterMs - waitsSinceMs > patienceOf(scope, waiting);
  if (wait === undefined) {
    const error = taskError(task, view);
    // Any other text is that of a hold which has just ended.
    if (!isLate && (taskCode(task, view) !== 'no-node' || isMakingRoom)) return undefined;
    const unplaced = stuck(`is pending${error === '' ? '' : `: ${error}`}`);
    return { ...unplaced, lacksNode: true, suggest: () => suggestedChange(scope) };
  }
  if (wait.Cause === 'ended')
    return {
      ...stuck(wait.Message, seeLogs + startAdvice(scope, task)),
      sinceMs: task.updatedAtMs,
    };
  const hold = wait.Cause === 'volume' ? volumeHoldOf(view, task) : undefined;
  if (hold !== undefined && hold.kind !== 'transient') {
    // The volume's own problem has the remedy.
    const awaits = problemId(`volume-${hold.kind}`, volumeSubject(hold.volume));
    return { ...stuck(`waits: ${hold.reason}`), awaits };
  }
  if (wait.Blocked || wasInterrupted(task)) return stuck(wait.Message);
  if (clusterMs - waitsSinceMs > operationPatienceMs && awaitsOperation(scope, task))
    return stuck(wait.Message, 'wait: the task starts by itself afterwards');
  if (wait.Cause === 'dependency') {
    if (blocker !== undefined)
      return { ...stuck(`is ${wait.Message}`, blocker.remedy), awaits: blocker.awaits };
    return isLate ? stuck(`is ${wait.Message}`) : undefined;
  }
  if (keepsExiting(task)) {
    const remedy = `${seeLogs}; its program must stay in the foreground`;
    return stuck('keeps exiting with 0', remedy);
  }
  const last = failures.at(-1);
  if (last !== undefined && hasCrashed(last)) {
    const isLoop = hasBackedOff(task);
    const text = `${isLoop ? 'is in a crash loop, and last ' : ''}${endOf(view, last)}`;
    // A stale PID file or a damaged file system fails every start of the same container.
    const renew = `"shoal service update --force ${service.current.spec.name}" replaces the container, and keeps only its volumes`;
    if (isLoop && task.restart !== undefined) return stuck(text, `${seeLogs}; ${renew}`);
    return stuck(text, last.reportedState === TaskState.failed ? seeLogs : undefined);
  }
  if (last !== undefined)
    return stuck(`was lost with ${nodeNameOf(view, last.nodeId)}, and ${wait.Message}`);
  return isLate ? stuck(wait.Message) : undefined;
}

/** A deploy takes an unchanged service that has exited with 0 as done, and does not start it. */
function startAdvice({ view, service }: WaitScope, task: TaskRow): string {
  const { spec } = service.current;
  if (task.reportedState !== TaskState.complete || !isDeployed(view, spec)) return '';
  return `; "shoal service update --force ${spec.name}" starts it again, and "restart: always" in the Compose file keeps it running`;
}

/** An update that replaces a task which has not run yet continues that task's outage. */
function wantedSinceMs({ isOut }: StuckScope, { task, slot }: Waiting): number {
  let sinceMs = task.createdAtMs;
  for (const one of isOut === true ? slot.toReversed() : [])
    if (one.runningSinceMs === 0 && one.updatedAtMs >= sinceMs)
      sinceMs = Math.min(sinceMs, one.createdAtMs);
  return sinceMs;
}

/** The start of this outage. A container that restarts in place is older, and so may be its last exit. */
function startOf({ view }: WaitScope, task: TaskRow, failure: TaskRow | undefined): number {
  const node = view.node(task.nodeId);
  if (isStoppedForReboot(task)) return task.appliedAtMs;
  if (node !== undefined && (isDown(node) || lacksEngine(view, task))) return node.updatedAtMs;
  const ownMs = task.runningSinceMs === 0 ? task.createdAtMs : task.appliedAtMs;
  return Math.min(ownMs, failure?.updatedAtMs ?? Infinity);
}

/** The task's node, and the node that its slot has left, unless a crash was the reason. */
function awaitedNodes({ task, slot }: Waiting, failures: readonly TaskRow[]): readonly string[] {
  const isSuccessor = task.runningSinceMs === 0 && !failures.some(hasCrashed);
  const left = isSuccessor ? lastPlaced(slot.filter((one) => one !== task)) : undefined;
  return [task.nodeId, left?.nodeId ?? ''];
}

function patienceOf(
  { service, clusterMs, isOut }: StuckScope,
  { task, slot, wait }: Waiting,
): number {
  if (isOut !== true) return patienceMs;
  const isFirstStart =
    clusterMs - service.createdAtMs < downPatienceMs &&
    slot.every((one) => one.runningSinceMs === 0);
  // The user has asked for the stop of a backup, and for a restart delay.
  if (isFirstStart || wait?.Cause === 'volume') return downPatienceMs;
  return Math.min(downPatienceMs, outagePatienceMs + task.delayMs);
}

/** A backup does not count, because its schedule would raise an alert every night. On a drained node the task has stopped for the move. */
function awaitsOperation({ view }: WaitScope, task: TaskRow): boolean {
  const hold = volumeHoldOf(view, task);
  const row = hold && volumeRow(view, hold.volume);
  if (row && homeNode(view, row)?.spec.availability === NodeAvailability.drain) return true;
  return stopsTasks(row) && row?.operation?.kind !== VolumeOperationKind.operationBackup;
}

/** The tasks of the slot that failed or were lost since it last ran steadily, oldest first. */
function latestFailures({ view }: WaitScope, { task, slot }: Waiting): readonly TaskRow[] {
  const exit = isTerminal(task) ? undefined : lastExitOf(task);
  if (exit !== undefined) {
    const updatedAtMs = exit.updatedAtMs - (task.restart?.loopMs ?? 0);
    // The task has run since an older exit, and then stopped for another reason, such as a reboot.
    const isCurrent = awaitsRestart(task) || task.appliedAtMs - exit.appliedAtMs < patienceMs;
    return hasCrashed(exit) && isCurrent ? [{ ...exit, updatedAtMs }] : [];
  }
  const isLost = (one: TaskRow): boolean =>
    isPlaced(one) && one.reportedState <= TaskState.running && isDown(view.node(one.nodeId));
  const earlier = slot.filter((one) => one !== task || hasCrashed(one));
  const failures: TaskRow[] = [];
  for (const one of earlier.toReversed()) {
    if (!hasCrashed(one) && !isLost(one)) break;
    failures.unshift(one);
    if (!crashedEarly(one)) break;
  }
  return failures;
}
