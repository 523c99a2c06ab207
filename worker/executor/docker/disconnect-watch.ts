import type { Clock } from '../../../common/ports/clock.ts';
import type { EngineEvent } from '../../../common/ports/engine-api.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import type { ContainerTable } from './container-table.ts';
import type { ExecutorEventQueue } from './executor-event-queue.ts';

/**
 * How long the executor waits for a container to exit after it left a network, the usual cause.
 */
export const engineSettleMs = 1000;

export interface DisconnectWatchParts {
  readonly clock: Clock;
  readonly table: ContainerTable;
  readonly queue: ExecutorEventQueue;
}

/**
 * Detects running containers that were disconnected from a network, for example by `docker network
 * disconnect`.
 *
 * Almost all `disconnect` events come from containers that exit, and the exit event arrives shortly
 * before or after. So the watch waits briefly and reports only the containers that still appear to
 * run.
 */
export class DisconnectWatch {
  readonly #parts: DisconnectWatchParts;
  /** The change sequence number of each container when it was disconnected, by container id. */
  readonly #left = new Map<string, number>();
  readonly #someLeft = new Wakeup();

  constructor(parts: DisconnectWatchParts) {
    this.#parts = parts;
  }

  /** Records a `disconnect` event from the engine. */
  note({ Actor: actor }: EngineEvent): void {
    const containerId = actor.Attributes['container'] ?? '';
    const taskId = this.#parts.table.taskOf(containerId);
    if (taskId === undefined) return;
    this.#left.set(containerId, this.#parts.table.changes(taskId));
    this.#someLeft.notify();
  }

  /**
   * Queues an event for each container that still runs after its disconnect, until `signal` aborts.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, table, queue } = this.#parts;
    while (!signal.aborted) {
      await this.#someLeft.wait(signal);
      await clock.sleep(engineSettleMs, signal).catch(() => undefined);
      if (signal.aborted) return;
      for (const [containerId, changes] of this.#left) {
        const taskId = table.taskOf(containerId);
        if (taskId === undefined || table.changes(taskId) !== changes) continue;
        const status = table.details(taskId)?.State.Status ?? 'running';
        if (status !== 'running') continue;
        table.touch(taskId);
        queue.pushContainer(taskId);
      }
      this.#left.clear();
    }
  }
}
