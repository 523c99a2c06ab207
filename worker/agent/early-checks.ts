import type { Clock } from '../../common/ports/clock.ts';
import type { TaskSockets } from '../../common/ports/task-sockets.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { awaitWithin } from '../../common/run/deadline.ts';
import { errorOf } from '../../common/run/failures.ts';
import type { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import {
  EarlyCheck,
  newTaskReadiness,
  RestartPhase,
  TaskState,
  type TaskStatus,
} from '../../proto/gen/objects.ts';
import type { ContainerView, Executor } from '../executor/contract.ts';
import { untilListening } from './open-port.ts';
import { currentRun } from './restarts.ts';

/** The pause grows by `stepMs` with each failed check. All checks together take about a minute. */
const paces = { waking: { stepMs: 25, checks: 70 }, deployed: { stepMs: 100, checks: 35 } };
/** The pauses before the checks that repeat a passed one. Two of them end within the default watch of 5 s, even if they hang. */
const repeatPausesMs = [1500, 2000, 4500, 8000, 16_000];
/** A repeated check counts as failed from this time on, plus twice that of the one that passed, until it ends. */
const repeatSlackMs = 500;

export interface EarlyChecksParts {
  readonly executor: Executor;
  /** Without it, only a service that wakes is checked early. */
  readonly sockets?: TaskSockets | undefined;
  readonly clock: Clock;
  readonly group: TaskGroup;
}

/** `missed`: the container is paused, or the engine is down. `lost`: the check's process may still run, so no other may follow. */
type Outcome = 'passed' | 'failed' | 'missed' | 'lost';

/**
 * Runs the health check of one task ahead of the engine, whose first check may come only after a whole interval.
 * The checks run one at a time beside the task's runner. Their result holds for one run of the container, until a check of the engine passes.
 */
export class EarlyChecks {
  readonly #parts: EarlyChecksParts;
  readonly #changed: () => void;
  readonly #seen = new Wakeup();
  #container: ContainerView | undefined;
  #result: EarlyCheck = EarlyCheck.earlyNone;
  /** The engine's failed checks before the early one passed. */
  #excused: number | undefined;
  #job: AbortController | undefined;
  #pausedViews = 0;
  #checkMs = 0;

  /** @param changed is called when the result has changed */
  constructor(parts: EarlyChecksParts, status: TaskStatus, changed: () => void) {
    this.#parts = parts;
    this.#changed = changed;
    if (!hasBeenReady(status) || !status.readiness?.earlyCheck) return;
    this.#result = status.readiness.earlyCheck;
    this.#excused = status.readiness.excusedChecks;
  }

  /** Starts and ends the checks. Returns the container with the health that counts for the task. */
  follow(
    assignment: Assignment,
    status: TaskStatus,
    container: ContainerView | undefined,
  ): ContainerView | undefined {
    const { state, error, readiness } = currentRun(status);
    const isOver = assignment.desiredState > TaskState.running || state > TaskState.running;
    if (container?.state !== 'running' || isOver || error !== '') {
      this.end();
      return container;
    }
    const isNewRun = container.startedAtMs !== (this.#container ?? container).startedAtMs;
    const isSettled = container.health === 'healthy' || container.health === 'none';
    this.#container = container;
    this.#pausedViews += Number(container.isPaused === true);
    this.#seen.notify();
    if (isNewRun || isSettled) this.forget();
    if (isSettled) return container;
    const isStarting = state < TaskState.running;
    if (!readiness?.pendingHooks && (isStarting || this.#result !== EarlyCheck.earlyNone))
      this.#job ??= this.#start(assignment, container);
    return { ...container, health: this.#healthOf(container, isStarting) };
  }

  /** Writes the result into a status, for the managers and the next daemon. Returns `status` itself if that is current. */
  mark(status: TaskStatus): TaskStatus {
    const earlyCheck = hasBeenReady(status) ? this.#result : EarlyCheck.earlyNone;
    if (earlyCheck === (status.readiness?.earlyCheck ?? EarlyCheck.earlyNone)) return status;
    const excusedChecks = this.#excused ?? 0;
    return {
      ...status,
      readiness: newTaskReadiness({ ...status.readiness, earlyCheck, excusedChecks }),
    };
  }

  /** Ends the checks, and keeps their result. */
  end(): void {
    this.#job?.abort();
  }

  /** Ends the checks, and drops their result. */
  forget(): void {
    this.end();
    [this.#job, this.#excused, this.#result] = [undefined, undefined, EarlyCheck.earlyNone];
  }

  #healthOf({ health, checks }: ContainerView, isStarting: boolean): ContainerView['health'] {
    if (this.#result === EarlyCheck.earlyNone) return health;
    const { failures = 0, retries = 0 } = checks ?? {};
    this.#excused ??= failures;
    // One failure may come from a check that began before the early one.
    const hasFailed = !checks || failures >= this.#excused + Math.max(2, retries);
    if (health === 'unhealthy' && hasFailed) return health;
    if (isStarting) return this.#result === EarlyCheck.earlyPassed ? 'healthy' : 'starting';
    return health === 'unhealthy' ? 'unknown' : health;
  }

  #start(assignment: Assignment, container: ContainerView): AbortController | undefined {
    if (!assignment.checksEarly && !assignment.readiness?.checksWhenListening) return undefined;
    const { startIntervalMs = 0, startPeriodMs = 0 } = container.checks ?? {};
    if (!assignment.checksEarly && startIntervalMs > 0 && startPeriodMs > 0) return undefined;
    // The engine ignores a start interval before version 25, and without a start period.
    const writtenMs = (assignment.spec?.container?.healthcheck?.startIntervalNs ?? 0) / 1e6;
    const gapMs = assignment.checksEarly ? 0 : Math.ceil(writtenMs || startIntervalMs);
    const job = new AbortController();
    this.#parts.group.spawn('early checks', async () => {
      const { signal } = job;
      try {
        const hasPassed = this.#result !== EarlyCheck.earlyNone;
        if (hasPassed || (await this.#untilPassed(assignment, container.pid, gapMs, signal)))
          await this.#repeat(assignment.taskId, gapMs, signal);
      } catch (error) {
        if (!signal.aborted) throw error;
      }
    });
    return job;
  }

  /** Returns false once only the engine checks the container. */
  async #untilPassed(
    { taskId, checksEarly, readiness }: Assignment,
    pid: number,
    gapMs: number,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { clock, sockets } = this.#parts;
    if (gapMs > 0) await clock.sleep(gapMs, signal);
    if (!checksEarly) {
      if (sockets === undefined || readiness === undefined) return false;
      // A check may pass too soon: `pg_isready` does while the image still initialises its database.
      await untilListening({ clock, sockets }, readiness, pid, signal);
    }
    const { stepMs, checks } = checksEarly ? paces.waking : paces.deployed;
    for (let count = 1; count <= checks; count += 1) {
      await this.#untilResumed(signal);
      const sinceMs = clock.nowMs();
      const outcome = await this.#check(taskId, signal);
      signal.throwIfAborted();
      this.#checkMs = Math.ceil(clock.nowMs() - sinceMs);
      if (outcome === 'passed') this.#note(EarlyCheck.earlyPassed);
      if (outcome === 'passed' || outcome === 'lost') return outcome === 'passed';
      // An expensive check leaves the starting program at least half of the time.
      await clock.sleep(Math.max(count * stepMs, gapMs, checksEarly ? 0 : this.#checkMs), signal);
    }
    return false;
  }

  /** Finds a program that passes only at first. A failure stops nothing: the managers then wait for the engine's verdict. */
  async #repeat(taskId: string, gapMs: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    const limit = { clock, durationMs: repeatSlackMs + 2 * this.#checkMs, signal };
    for (const pauseMs of repeatPausesMs) {
      await clock.sleep(Math.max(pauseMs, gapMs), signal);
      await this.#untilResumed(signal);
      const pausedViews = this.#pausedViews;
      const before = this.#result;
      const check = this.#check(taskId, signal);
      const isLate = (await errorOf(awaitWithin(limit, check), signal)) !== undefined;
      if (isLate && pausedViews === this.#pausedViews) this.#note(EarlyCheck.earlyFailing);
      const outcome = await check;
      signal.throwIfAborted();
      if (outcome === 'missed' || pausedViews !== this.#pausedViews) this.#note(before);
      else this.#note(outcome === 'passed' ? EarlyCheck.earlyPassed : EarlyCheck.earlyFailing);
      if (outcome === 'lost') return;
    }
  }

  async #check(taskId: string, signal: AbortSignal): Promise<Outcome> {
    try {
      const result = await this.#parts.executor.checkHealth(taskId, signal);
      if (result === undefined) return 'lost';
      return result ? 'passed' : 'failed';
    } catch (error) {
      if (!isShoalError(error)) throw error;
      return error.code === 'conflict' || error.code === 'engineUnavailable' ? 'missed' : 'lost';
    }
  }

  async #untilResumed(signal: AbortSignal): Promise<void> {
    while (this.#container?.isPaused) await this.#seen.next(signal);
  }

  #note(result: EarlyCheck): void {
    if (result === this.#result) return;
    this.#result = result;
    this.#changed();
  }
}

/** True if the status is about a run of the container that has been reported as RUNNING, or has ended the task. */
function hasBeenReady({ state, restart }: TaskStatus): boolean {
  return state >= TaskState.running && (!restart || restart.phase === RestartPhase.restartDone);
}
