import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { commandOpening } from '../../common/pure/access/private-text.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import { newTaskReadiness, TaskState, type TaskStatus } from '../../proto/gen/objects.ts';
import type { LogShippers } from '../backups/rewind/shippers.ts';
import type { Executor } from '../executor/contract.ts';

/** The `pre_stop` commands get the stop grace period, and at least this long. */
const preStopMsMin = 10_000;
/** A command dies with its container, whose own exit the engine reports a moment later. */
const exitLagMs = 1000;

interface HookParts {
  readonly executor: Executor;
  readonly clock: Clock;
  readonly log: Log;
  readonly logShippers?: Pick<LogShippers, 'ofService'> | undefined;
}

/** Runs a task's hooks. The progress of `post_start` is part of the status, so the journal keeps it across a restart of the daemon. */
export class Hooks {
  readonly #parts: HookParts;
  #pending: number;
  #execId: string;
  #fault: string;
  #hasRunPreStop = false;
  #stopFault: string;

  constructor(parts: HookParts, { readiness = newTaskReadiness() }: TaskStatus) {
    this.#parts = parts;
    this.#pending = readiness.pendingHooks;
    this.#execId = readiness.hookExecId;
    this.#stopFault = readiness.stopFault;
    this.#fault = this.#pending > 0 && readiness.isLasting ? readiness.detail : '';
  }

  get isPending(): boolean {
    return this.#pending > 0;
  }

  /** How a `post_start` command of the current run has failed; otherwise empty. */
  get fault(): string {
    return this.#fault;
  }

  /** Call this before each start. As under Compose, a restart after a crash does not repeat commands that have all succeeded. */
  beforeStart(assignment: Assignment, { restart }: TaskStatus): void {
    if (restart === undefined || restart.isSuspended || this.isPending) this.reset(assignment);
    this.#hasRunPreStop = false;
    this.#stopFault = '';
  }

  /** Makes every `post_start` command due. */
  reset(assignment: Assignment): void {
    this.#pending = countOf(assignment, 'post_start');
    this.#execId = '';
    this.#fault = '';
  }

  /** `status` with the progress of `post_start` and the failure of `pre_stop`. */
  mark(given: TaskStatus): TaskStatus {
    const status = this.#withProgress(given);
    if (this.#stopFault === (status.readiness?.stopFault ?? '')) return status;
    return {
      ...status,
      readiness: newTaskReadiness({ ...status.readiness, stopFault: this.#stopFault }),
    };
  }

  #withProgress(status: TaskStatus): TaskStatus {
    if (!this.isPending && !status.readiness?.pendingHooks) return status;
    if (status.readiness?.obstacle === 'share')
      return { ...status, readiness: { ...status.readiness, pendingHooks: this.#pending } };
    const isShown = this.#fault !== '' || (this.isPending && status.state <= TaskState.running);
    const readiness = newTaskReadiness({
      openPorts: status.readiness?.openPorts ?? [],
      pendingHooks: this.#pending,
      hookExecId: this.#execId,
      ...(isShown && {
        obstacle: 'hook',
        detail: this.#fault || 'its post_start command has not finished',
        isLasting: this.#fault !== '',
      }),
    });
    return { ...status, readiness };
  }

  /** Runs the next `post_start` command, or waits for the one that an earlier daemon has started. */
  async postStart(assignment: Assignment, save: () => void, signal: AbortSignal): Promise<void> {
    const { executor, clock } = this.#parts;
    const index = countOf(assignment, 'post_start') - this.#pending;
    let fault = '';
    try {
      this.#execId ||= await executor.createHook(assignment, 'post_start', index, signal);
      save();
      const { exitCode, output } = await executor.finishHook(this.#execId, signal);
      if (exitCode !== 0)
        fault = [commandOpening('post_start', exitCode), output].filter(Boolean).join(': ');
    } catch (error) {
      // The engine has forgotten the command, so its result is unknown.
      if (isShoalError(error, 'notFound')) this.#execId = '';
      if (!isShoalError(error, 'engineRefused') && !isShoalError(error, 'invalidArgument'))
        throw error;
      fault = `${commandOpening('post_start', 'did not start')}: ${error.message}`;
    }
    if (fault === '') {
      this.#pending -= 1;
      this.#execId = '';
    } else {
      await clock.sleep(exitLagMs, signal);
      if ((await executor.inspect(assignment.taskId, signal))?.state === 'running')
        this.#fault = fault;
    }
    save();
  }

  /** Runs the `pre_stop` commands once for each run of the container, and then stores a database's log. */
  async preStop(assignment: Assignment, graceMs: number, signal: AbortSignal): Promise<void> {
    if (!this.#hasRunPreStop && countOf(assignment, 'pre_stop') > 0)
      await this.#runPreStop(assignment, graceMs, signal);
    for (const shipper of this.#parts.logShippers?.ofService(assignment.serviceId) ?? [])
      await shipper.beforeStop(signal);
  }

  async postStop({ serviceId }: Assignment, signal: AbortSignal): Promise<void> {
    for (const shipper of this.#parts.logShippers?.ofService(serviceId) ?? [])
      await shipper.afterStop(signal);
  }

  /** A command that fails or hangs does not prevent the stop. */
  async #runPreStop(assignment: Assignment, graceMs: number, signal: AbortSignal): Promise<void> {
    const { executor, clock, log } = this.#parts;
    const { taskId, serviceName } = assignment;
    const count = countOf(assignment, 'pre_stop');
    this.#hasRunPreStop = true;
    try {
      await withDeadline(
        { clock, durationMs: Math.max(graceMs, preStopMsMin), signal },
        async (inner) => {
          for (let index = 0; index < count; index += 1) {
            const execId = await executor.createHook(assignment, 'pre_stop', index, inner);
            const { exitCode } = await executor.finishHook(execId, inner);
            if (exitCode === 0) continue;
            this.#stopFault = `a pre_stop command failed with exit code ${exitCode}`;
            log.at('warn', 'a pre_stop command failed; stopping the container', {
              taskId,
              serviceName,
              exitCode,
            });
            return;
          }
        },
      );
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      this.#stopFault =
        error.code === 'timeout'
          ? 'a pre_stop command did not finish within stop_grace_period'
          : 'a pre_stop command could not run';
      log.at('warn', 'a pre_stop command did not finish; stopping the container', {
        taskId,
        serviceName,
        error,
      });
    }
  }
}

function countOf({ spec }: Assignment, event: string): number {
  return spec?.container?.hooks.filter((hook) => hook.event === event).length ?? 0;
}
