import type { Clock } from '../../common/ports/clock.ts';
import { limits } from '../../common/pure/limits.ts';
import {
  crashLoopText,
  interruptedCode,
  interruptedRunMs,
  policyDelayMs,
  restartDelayText,
  suspendedError,
} from '../../common/pure/docker/restart-rules.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import {
  EarlyCheck,
  newTaskRestart,
  RestartPhase,
  TaskState,
  type TaskRestart,
  type TaskStatus,
} from '../../proto/gen/objects.ts';
import type { ContainerView } from '../executor/contract.ts';
import { hasData, mayRestart, planRestart } from '../task/restart.ts';
import { stepTask, type StateChange, type TaskStep, type TaskStepInput } from '../task/step.ts';
import { deadlines } from '../deadlines.ts';

/** The shortest pause before a restart, so that a policy without a delay does not spin. */
const pauseMsMin = 100;

const wait: TaskStep = { report: undefined, action: 'none' };

export interface RestartChange extends StateChange {
  readonly restart?: TaskRestart;
}

export interface RestartStep extends TaskStep {
  readonly report: RestartChange | undefined;
  /** When to decide again, even if nothing happens. */
  readonly againInMs?: number;
}

interface Task {
  readonly assignment: Assignment;
  readonly status: TaskStatus;
  readonly container: ContainerView | undefined;
}

/**
 * Extends `stepTask` with the restarts in place of one task. Each run of the container takes the
 * steps of a new task, but the reported state stays: an error marks the time without a healthy container.
 */
export class Restarts {
  readonly #clock: Clock;
  readonly #createdAtMs: number;
  #isConfirmed = false;
  #hasStarted = false;
  /** The end of the current delay, on the monotonic clock. */
  #dueMs: number | undefined;
  /** Wall time at which the current run became healthy. */
  #upAtMs: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#createdAtMs = clock.nowMs();
  }

  /** Call this when a manager has sent the assignment. One from the journal may be outdated. */
  confirm(): void {
    this.#isConfirmed = true;
  }

  /** Call this when the engine has started the container, which may exit before it is inspected. */
  started(status: TaskStatus): void {
    this.#hasStarted = isWaiting(status);
  }

  step(task: Task, facts: TaskStepInput): RestartStep {
    const { assignment, status, container } = task;
    if (status.state === TaskState.running && status.error === '')
      this.#upAtMs ??= status.timestampMs;
    if (container === undefined && isWaiting(status)) return stepTask({ ...facts, unfit: '' });
    if (container === undefined || !mayRestart(assignment, status))
      return withInterruption(container, lastStep(status, facts));
    if (status.restart !== undefined && isWaiting(status))
      return this.#stepWaiting(task, status.restart, facts);
    if (container.state === 'created' && this.#unconfirmedMs(task) === Infinity) return wait;
    const { state, error } = currentRun(status);
    const isSuspending = assignment.inPlace?.suspended === true && container.state === 'running';
    if (isSuspending && error === '') {
      const report = { state: TaskState.starting, message: 'stopping', ...suspension(assignment) };
      return { report: verdict(status, report), action: 'stop' };
    }
    const { report, action } = withInterruption(
      container,
      stepTask({ ...facts, state, unfit: error }),
    );
    if (report === undefined) return { report, action };
    // A container that has never run has no files to keep.
    const hasRun = container.state === 'exited' && container.startedAtMs > 0;
    if (hasRun && report.state > TaskState.running) return this.#stepEnded(task, report);
    return { report: verdict(status, report), action };
  }

  #stepEnded({ assignment, status, container }: Task, end: StateChange): RestartStep {
    const atMs = Math.floor(this.#clock.wallMs());
    // A run that has passed only an early health check was never up.
    const hasRelapsed = status.readiness?.earlyCheck === EarlyCheck.earlyFailing;
    const upAtMs = hasRelapsed ? Infinity : (this.#upAtMs ?? Infinity);
    const runMs = Math.max(0, Math.floor((container?.finishedAtMs || atMs) - upAtMs));
    const { errorCode = '' } = end;
    const restart =
      errorCode === 'reboot'
        ? newTaskRestart({ ...status.restart, phase: RestartPhase.restartWaiting, delayMs: 0 })
        : planRestart(assignment, status.restart, {
            exitCode: container?.exitCode ?? 0,
            error: end.error.slice(0, limits.taskTextLength),
            atMs,
            runMs: errorCode === interruptedCode ? interruptedRunMs : runMs,
            hasData: hasData(assignment, container?.imageVolumes),
          });
    if (restart === undefined) return { report: end, action: 'none' };
    this.#upAtMs = undefined;
    this.#dueMs = this.#clock.nowMs() + Math.max(restart.delayMs, pauseMsMin);
    const isLoop = restart.delayMs > policyDelayMs(assignment.spec?.restart);
    const report = {
      state: status.state < TaskState.starting ? TaskState.starting : status.state,
      message: isLoop ? crashLoopText(restart.delayMs) : restartDelayText,
      error: end.error || 'the container exited with code 0',
      errorCode,
      restart: errorCode === 'reboot' ? restart : { ...restart, errorCode },
    };
    return { report, action: 'none', againInMs: 0 };
  }

  #stepWaiting(task: Task, restart: TaskRestart, facts: TaskStepInput): RestartStep {
    const { assignment, status, container } = task;
    const { state, error, errorCode } = status;
    if (this.#hasStarted || container?.state === 'running') {
      this.#hasStarted = false;
      const message = 'waiting for the container to become healthy';
      const starting = { ...restart, phase: RestartPhase.restartStarting };
      const report = { state, message, error, errorCode, restart: starting };
      return { report, action: 'none', againInMs: 0 };
    }
    if (facts.failure !== undefined) {
      const step = stepTask({ ...facts, unfit: '' });
      // A refusal of the start guard is final.
      return step.report?.state === TaskState.failed ? this.#stepEnded(task, step.report) : step;
    }
    if (assignment.inPlace?.suspended === true) {
      // A suspension ends the backoff of a crash loop.
      this.#dueMs = undefined;
      const report = {
        state,
        message: restartDelayText,
        ...suspension(assignment),
        restart: { ...restart, delayMs: 0 },
      };
      return { report: error === report.error ? undefined : report, action: 'none' };
    }
    const unconfirmedMs = this.#unconfirmedMs(task);
    if (unconfirmedMs === Infinity) return wait;
    const nowMs = this.#clock.nowMs();
    this.#dueMs ??=
      nowMs + restart.delayMs - Math.max(0, this.#clock.wallMs() - status.timestampMs);
    const againInMs = Math.ceil(Math.max(unconfirmedMs, this.#dueMs - nowMs));
    return againInMs > 0
      ? { report: undefined, action: 'none', againInMs }
      : { report: undefined, action: 'start' };
  }

  /** How much longer the task waits for a manager. Its data may have got another home while the daemon was down. */
  #unconfirmedMs({ assignment, container }: Task): number {
    if (this.#isConfirmed) return 0;
    if (hasData(assignment, container?.imageVolumes)) return Infinity;
    return this.#createdAtMs + deadlines.restartConfirmationMs - this.#clock.nowMs();
  }
}

/** The status that the container's current run would have as a task of its own. */
export function currentRun(status: TaskStatus): TaskStatus {
  const isStarting = status.restart?.phase === RestartPhase.restartStarting;
  return isStarting && status.state <= TaskState.running
    ? { ...status, state: TaskState.starting, error: '', errorCode: '' }
    : status;
}

function withInterruption(container: ContainerView | undefined, step: TaskStep): TaskStep {
  if (container?.isInterrupted !== true || step.report === undefined) return step;
  return { ...step, report: { ...step.report, errorCode: interruptedCode } };
}

function suspension({ inPlace }: Assignment): Pick<StateChange, 'error' | 'errorCode'> {
  return { error: inPlace?.suspensionCause || suspendedError, errorCode: 'reboot' };
}

function isWaiting({ restart }: TaskStatus): boolean {
  return restart?.phase === RestartPhase.restartWaiting;
}

/** Reports a change of the current run without moving the task's state back. */
function verdict({ state, restart }: TaskStatus, change: StateChange): RestartChange {
  return {
    ...change,
    state: change.state < state ? state : change.state,
    ...(restart && { restart: { ...restart, phase: RestartPhase.restartDone } }),
  };
}

/** A task that is shut down between two runs, as by a rollback, keeps the error of the last one. */
function lastStep(status: TaskStatus, facts: TaskStepInput): TaskStep {
  const { report, action } = stepTask(facts);
  if (report?.state !== TaskState.shutdown || status.restart === undefined || status.error === '')
    return { report, action };
  const { error, errorCode, output } = status;
  return { report: { ...report, error, errorCode, output }, action };
}
