import { isShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type { Wakeup } from '../../common/run/wakeup.ts';
import type { Assignment, RequestDrain } from '../../proto/gen/dispatcher.ts';
import type { ConnectionActivity } from '../network/connection-activity.ts';
import { TaskState, type TaskStatus } from '../../proto/gen/objects.ts';
import { isRouted } from './assignment-facts.ts';

/**
 * How long a busy pooled connection delays the stop of a service's last replica. After this time, a
 * request from before the drain has either been answered or shows as `inFlight`.
 */
const exchangeMs = limits.connectionQuietMs + limits.connectionPollMs;

/** Interval at which a task's requests are inspected after its grace period. */
const requestPollMs = 1_000;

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
  readonly activity: (
    pid: number,
    signal: AbortSignal,
    route?: RequestDrain,
  ) => Promise<ConnectionActivity>;
}

export interface DrainedTask {
  readonly taskId: string;
  readonly serviceId: string;
  readonly pid: number;
  readonly requestDrain: RequestDrain | undefined;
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
 * flight. With a `requestDrain`, the requests of the task's route may outlast the grace period.
 */
export class ConnectionDrain {
  readonly #parts: ConnectionDrainParts;
  #beganAtMs: number | undefined;
  #isOver = false;

  constructor(parts: ConnectionDrainParts) {
    this.#parts = parts;
  }

  /**
   * Waits until the task is drained, for at most `graceMs` counted from the first call, or for the time limit of its route's requests.
   *
   * @returns true when the task may be stopped; false when the task changed or `signal` aborted
   *   first, and the caller must re-evaluate
   */
  async wait(task: DrainedTask, graceMs: number, signal: AbortSignal): Promise<boolean> {
    if (this.#isOver) return true;
    const { clock, kicked, log } = this.#parts;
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
    whenFirst('requests', async (inner) => {
      await this.#untilLastReplicaIdles(task, beganAtMs, inner);
      await this.#untilAnswered(task, beganAtMs, inner);
    });
    whenFirst('grace', async (inner) => {
      await clock.sleep(remainingMs, inner);
      await this.#untilAnswered(task, beganAtMs, inner);
      log.at('info', 'task still has open connections after its grace period', {
        taskId: task.taskId,
      });
    });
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
      if (activity === 'idle' || (activity === 'exchanging' && isLate)) return;
    }
  }

  /** Ends the drain once the route has no request in flight on the task, whichever node's proxy has sent it. */
  async #untilAnswered(
    { pid, requestDrain }: DrainedTask,
    beganAtMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock } = this.#parts;
    const limitMs = requestDrain ? Math.max(limits.httpResponseMs, requestDrain.timeoutMs) : 0;
    const endMs = beganAtMs + limitMs;
    while (clock.nowMs() < endMs && (await this.#activity(pid, signal, requestDrain)) !== 'idle')
      await clock.sleep(requestPollMs, signal);
    this.#isOver = true;
  }

  /** Connections that cannot be inspected count as requests in flight. */
  async #activity(
    pid: number,
    signal: AbortSignal,
    route?: RequestDrain,
  ): Promise<ConnectionActivity> {
    try {
      return await this.#parts.activity(pid, signal, route);
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      this.#parts.log.at('debug', 'cannot inspect the connections of a task', { pid, error });
      return 'inFlight';
    }
  }
}

/**
 * True for a healthy task that is about to stop and may have open connections through published
 * ports or VIPs.
 */
export function needsDrain(assignment: Assignment, status: TaskStatus): boolean {
  const { state, error } = status;
  const isStopping = assignment.desiredState > TaskState.running;
  const isWell = state === TaskState.running && error === '';
  const isPlanned = (isStopping && isWell) || status.errorCode === 'reboot';
  return isPlanned && assignment.networks.some(isRouted);
}
