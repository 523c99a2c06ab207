import { limits } from '../../../common/pure/limits.ts';
import type { ExecutorEvent } from '../contract.ts';

/**
 * Queues executor events for the agent. Events of the same task are coalesced, since each only
 * triggers an inspection. On overflow they are replaced by one `resync`.
 */
export class ExecutorEventQueue {
  #tasks = new Set<string>();
  #others: ExecutorEvent[] = [];
  #wake: (() => void) | undefined;

  pushContainer(taskId: string): void {
    if (this.#tasks.size >= limits.executorQueueEvents) {
      this.#tasks.clear();
      this.push({ kind: 'resync' });
      return;
    }
    this.#tasks.add(taskId);
    this.#wake?.();
  }

  /**
   * Queues an availability or resync event, replacing an undelivered one of the same kind. A resync
   * supersedes all queued container events.
   */
  push(event: Exclude<ExecutorEvent, { kind: 'container' }>): void {
    this.#others = this.#others.filter((other) => other.kind !== event.kind);
    this.#others.push(event);
    if (event.kind === 'resync') this.#tasks.clear();
    this.#wake?.();
  }

  /**
   * Removes and returns all queued events, waiting if there are none. Returns an empty list when
   * `signal` has aborted.
   */
  async take(signal: AbortSignal): Promise<readonly ExecutorEvent[]> {
    if (this.#tasks.size === 0 && this.#others.length === 0 && !signal.aborted) {
      await this.#somethingComes(signal);
    }
    if (signal.aborted) return [];
    const taken: ExecutorEvent[] = [...this.#others];
    for (const taskId of this.#tasks) taken.push({ kind: 'container', taskId });
    this.#others = [];
    this.#tasks = new Set();
    return taken;
  }

  async #somethingComes(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    const onAbort = (): void => {
      resolve();
    };
    signal.addEventListener('abort', onAbort, { once: true });
    try {
      await promise;
    } finally {
      signal.removeEventListener('abort', onAbort);
      this.#wake = undefined;
    }
  }
}
