import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { ClusterEvent } from '../../../proto/ports/cluster-api.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';

/** Bounded queue of cluster events for one subscriber. */
export class EventQueue {
  readonly #pushed = new Wakeup();
  #events: ClusterEvent[] = [];
  #hasOverflowed = false;

  push(event: ClusterEvent): void {
    if (this.#events.length >= limits.watchQueueEvents) this.#hasOverflowed = true;
    else this.#events.push(event);
    this.#pushed.notify();
  }

  /**
   * Waits for events and returns all queued ones, or none if `signal` aborts.
   *
   * @throws ShoalError `tooBusy` if the queue overflowed
   */
  async take(signal: AbortSignal): Promise<readonly ClusterEvent[]> {
    while (this.#events.length === 0 && !signal.aborted) await this.#pushed.wait(signal);
    if (this.#hasOverflowed)
      throw new ShoalError(
        'tooBusy',
        'the client reads events too slowly: its event queue overflowed',
      );
    const events = this.#events;
    this.#events = [];
    return events;
  }
}
