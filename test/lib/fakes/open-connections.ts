import { Wakeup } from '../../../common/run/wakeup.ts';
import type { ConnectionActivity } from '../../../worker/network/connection-activity.ts';

/** Stands in for the proxy's knowledge of which tasks have open connections. */
export class OpenConnections {
  /** The task ids that callers have passed to `drained`, in order. */
  readonly asked: string[] = [];
  /** Number of callers that wait for connections to close. */
  waiting = 0;
  /** While set, waiting for a task's connections to drain fails with this error. */
  failure: Error | undefined;
  /** What `inspect` returns or throws. */
  activity: ConnectionActivity | Error = 'idle';
  readonly #open = new Set<string>();
  readonly #closed = new Wakeup();

  open(taskId: string): void {
    this.#open.add(taskId);
  }

  close(taskId: string): void {
    this.#open.delete(taskId);
    this.#closed.notify();
  }

  async inspect(): Promise<ConnectionActivity> {
    if (this.activity instanceof Error) throw this.activity;
    return this.activity;
  }

  async drained(taskId: string, signal: AbortSignal): Promise<void> {
    this.asked.push(taskId);
    this.waiting += 1;
    try {
      if (this.failure !== undefined) throw this.failure;
      while (this.#open.has(taskId)) await this.#closed.next(signal);
    } finally {
      this.waiting -= 1;
    }
  }
}
