import { Wakeup } from '../../../common/run/wakeup.ts';
import type { ExecutorEvent } from '../contract.ts';

/** Executor events queued for the agent. On overflow they are replaced by one `resync` event. */
const maxExecutorQueueEvents = 4096;

/**
 * Queues executor events for the agent. Events of the same task are coalesced, since each only
 * triggers an inspection. On overflow they are replaced by one `resync`.
 */
export class ExecutorEventQueue {
  #tasks = new Set<string>();
  #others: ExecutorEvent[] = [];
  readonly #pushed = new Wakeup();

  pushContainer(taskId: string): void {
    if (this.#tasks.size >= maxExecutorQueueEvents) {
      this.#tasks.clear();
      this.push({ kind: 'resync' });
      return;
    }
    this.#tasks.add(taskId);
    this.#pushed.notify();
  }

  /**
   * Queues an availability or resync event, replacing an undelivered one of the same kind. A resync
   * supersedes all queued container events.
   */
  push(event: Exclude<ExecutorEvent, { kind: 'container' }>): void {
    this.#others = this.#others.filter((other) => other.kind !== event.kind);
    this.#others.push(event);
    if (event.kind === 'resync') this.#tasks.clear();
    this.#pushed.notify();
  }

  /**
   * Removes and returns all queued events, waiting if there are none. Returns an empty list when
   * `signal` has aborted.
   */
  async take(signal: AbortSignal): Promise<readonly ExecutorEvent[]> {
    if (this.#tasks.size === 0 && this.#others.length === 0 && !signal.aborted) {
      await this.#pushed.next(signal).catch(() => undefined);
    }
    if (signal.aborted) return [];
    const taken: ExecutorEvent[] = [...this.#others];
    for (const taskId of this.#tasks) taken.push({ kind: 'container', taskId });
    this.#others = [];
    this.#tasks = new Set();
    return taken;
  }
}
