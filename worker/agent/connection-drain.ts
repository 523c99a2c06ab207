import { isShoalError } from '../../common/pure/errors.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type { Wakeup } from '../../common/run/wakeup.ts';

export interface ConnectionDrainParts {
  /**
   * Resolves when the task has no open inbound connections. @throws ShoalError when the connections
   * cannot be counted
   */
  readonly drained: (taskId: string, signal: AbortSignal) => Promise<void>;
  readonly clock: Clock;
  readonly log: Log;
  /** Notified when the task's assignment or container may have changed. */
  readonly kicked: Wakeup;
}

/** Lets the open connections of one task finish before the task is stopped. */
export class ConnectionDrain {
  readonly #parts: ConnectionDrainParts;
  readonly #taskId: string;
  #endsAtMs: number | undefined;
  #isOver = false;

  constructor(parts: ConnectionDrainParts, taskId: string) {
    this.#parts = parts;
    this.#taskId = taskId;
  }

  /**
   * Waits until the task has no open connections, for at most `graceMs` counted from the first
   * call.
   *
   * @returns true when the task may be stopped; false when the task changed or `signal` aborted
   *   first, and the caller must re-evaluate
   */
  async wait(graceMs: number, signal: AbortSignal): Promise<boolean> {
    if (this.#isOver) return true;
    const { clock, kicked } = this.#parts;
    this.#endsAtMs ??= clock.nowMs() + graceMs;
    const remainingMs = this.#endsAtMs - clock.nowMs();
    await using group = new TaskGroup(signal);
    const whenFirst = (name: string, job: (inner: AbortSignal) => Promise<void>): void => {
      group.spawn(name, async (inner) => {
        await job(inner);
        group.abort();
      });
    };
    whenFirst('connections', (inner) => this.#untilDrained(inner));
    whenFirst('grace', (inner) => this.#untilGraceEnds(remainingMs, inner));
    whenFirst('kick', (inner) => kicked.wait(inner));
    await group.settle();
    return this.#isOver;
  }

  /**
   * Waits for the task's connections to close. If they cannot be counted, the task counts as
   * drained.
   */
  async #untilDrained(signal: AbortSignal): Promise<void> {
    try {
      await this.#parts.drained(this.#taskId, signal);
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      this.#parts.log.at(
        'warn',
        'cannot count the open connections of a task; stopping it without draining',
        {
          taskId: this.#taskId,
          error,
        },
      );
    }
    this.#isOver = true;
  }

  async #untilGraceEnds(remainingMs: number, signal: AbortSignal): Promise<void> {
    await this.#parts.clock.sleep(remainingMs, signal);
    this.#parts.log.at('info', 'task still has open connections after its grace period', {
      taskId: this.#taskId,
    });
    this.#isOver = true;
  }
}
