import { isShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type { Wakeup } from '../../common/run/wakeup.ts';
import type { ConnectionActivity } from '../network/connection-activity.ts';

/**
 * How long a busy pooled connection delays the stop of a service's last replica. After this time, a
 * request from before the drain has either been answered or shows as `inFlight`.
 */
const exchangeMs = limits.connectionQuietMs + limits.connectionPollMs;

/** What a drain needs to know about the tasks of this node. */
export interface DrainProbes {
  /**
   * Resolves when the task has no open inbound connections. @throws ShoalError when the connections
   * cannot be counted
   */
  readonly drained: (taskId: string, signal: AbortSignal) => Promise<void>;
  /** True while another replica of the service takes new connections. */
  readonly isServed: (serviceId: string) => boolean;
  /** Inspects the connections of a container's process. @throws ShoalError when that fails */
  readonly activity: (pid: number, signal: AbortSignal) => Promise<ConnectionActivity>;
}

export interface DrainedTask {
  readonly taskId: string;
  readonly serviceId: string;
  readonly pid: number;
}

export interface ConnectionDrainParts extends DrainProbes {
  readonly clock: Clock;
  readonly log: Log;
  /** Notified when the task's assignment or container may have changed. */
  readonly kicked: Wakeup;
}

/**
 * Lets the open connections of one task finish before the task is stopped. While no other replica
 * takes new connections, every moment of the drain is an outage, so it waits only for requests in
 * flight.
 */
export class ConnectionDrain {
  readonly #parts: ConnectionDrainParts;
  #beganAtMs: number | undefined;
  #isOver = false;

  constructor(parts: ConnectionDrainParts) {
    this.#parts = parts;
  }

  /**
   * Waits until the task is drained, for at most `graceMs` counted from the first call.
   *
   * @returns true when the task may be stopped; false when the task changed or `signal` aborted
   *   first, and the caller must re-evaluate
   */
  async wait(task: DrainedTask, graceMs: number, signal: AbortSignal): Promise<boolean> {
    if (this.#isOver) return true;
    const { clock, kicked } = this.#parts;
    const beganAtMs = (this.#beganAtMs ??= clock.nowMs());
    const remainingMs = Math.max(0, beganAtMs + graceMs - clock.nowMs());
    await using group = new TaskGroup(signal);
    const whenFirst = (name: string, job: (inner: AbortSignal) => Promise<void>): void => {
      group.spawn(name, async (inner) => {
        await job(inner);
        group.abort();
      });
    };
    whenFirst('connections', (inner) => this.#untilDrained(task, inner));
    whenFirst('requests', (inner) => this.#untilLastReplicaIdles(task, beganAtMs, inner));
    whenFirst('grace', (inner) => this.#untilGraceEnds(task, remainingMs, inner));
    whenFirst('kick', (inner) => kicked.wait(inner));
    await group.settle();
    return this.#isOver;
  }

  /**
   * Waits for the task's connections to close. If they cannot be counted, the task counts as
   * drained.
   */
  async #untilDrained({ taskId }: DrainedTask, signal: AbortSignal): Promise<void> {
    try {
      await this.#parts.drained(taskId, signal);
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      this.#parts.log.at(
        'warn',
        'cannot count the open connections of a task; stopping it without draining',
        { taskId, error },
      );
    }
    this.#isOver = true;
  }

  async #untilLastReplicaIdles(
    { serviceId, pid }: DrainedTask,
    beganAtMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, isServed } = this.#parts;
    for (;;) {
      await clock.sleep(limits.connectionPollMs, signal);
      if (isServed(serviceId)) continue;
      const isLate = clock.nowMs() - beganAtMs >= exchangeMs;
      const activity = await this.#activity(pid, signal);
      if (activity === 'idle' || (activity === 'exchanging' && isLate)) break;
    }
    this.#isOver = true;
  }

  /** Connections that cannot be inspected count as requests in flight. */
  async #activity(pid: number, signal: AbortSignal): Promise<ConnectionActivity> {
    try {
      return await this.#parts.activity(pid, signal);
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      this.#parts.log.at('debug', 'cannot inspect the connections of a task', { pid, error });
      return 'inFlight';
    }
  }

  async #untilGraceEnds(
    { taskId }: DrainedTask,
    remainingMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#parts.clock.sleep(remainingMs, signal);
    this.#parts.log.at('info', 'task still has open connections after its grace period', {
      taskId,
    });
    this.#isOver = true;
  }
}
