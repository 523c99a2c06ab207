import { Wakeup } from '../../../common/run/wakeup.ts';

/**
 * Log subscriptions to start and stop that are not yet sent to one node, by id. A stop cancels an
 * unsent start, so a node that does not read its stream costs at most one id per subscription.
 */
export class SubscriptionChanges {
  readonly #starts = new Set<string>();
  readonly #stops = new Set<string>();
  readonly #resumed = new Set<string>();
  readonly #changed = new Wakeup();

  start(readId: string): void {
    this.#starts.add(readId);
    this.#changed.notify();
  }

  stop(readId: string): void {
    if (!this.#starts.delete(readId)) this.#stops.add(readId);
    this.#changed.notify();
  }

  /** Lets a subscription that another manager relays send its next batch. */
  resume(readId: string): void {
    this.#resumed.add(readId);
    this.#changed.notify();
  }

  /** Returns and clears the pending changes. */
  take(): Readonly<Record<'starts' | 'stops' | 'resumed', readonly string[]>> {
    const taken = {
      starts: [...this.#starts],
      stops: [...this.#stops],
      resumed: [...this.#resumed],
    };
    this.#resumed.clear();
    this.#starts.clear();
    this.#stops.clear();
    return taken;
  }

  /** Resolves when a change is pending, or `signal` aborts. */
  async wait(signal: AbortSignal): Promise<void> {
    while (this.#starts.size + this.#stops.size + this.#resumed.size === 0 && !signal.aborted) {
      await this.#changed.wait(signal);
    }
  }
}
