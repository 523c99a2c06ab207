import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import type { ClusterEvent } from '../../../proto/ports/cluster-api.ts';

/** Past events of one type that `GET /events` can replay. The engine keeps the same number. */
export const maxEventMemory = 256;

interface NotedEvent {
  /** Sequence number across all event types, used to restore their order. */
  readonly number: number;
  readonly event: ClusterEvent;
}

/**
 * Buffer of recent cluster events, with live subscribers.
 *
 * It lives as long as the daemon, so a subscriber misses nothing when the node joins or leaves a
 * cluster. It keeps the last `maxEventMemory` events of each type, so frequent task events do
 * not evict user actions.
 */
export class EventHistory {
  readonly #ofType = new Map<ClusterEvent['type'], NotedEvent[]>();
  readonly #readers = new Set<EventQueue>();
  #noted = 0;

  note(event: ClusterEvent): void {
    const kept = this.#ofType.getOrInsert(event.type, []);
    kept.push({ number: this.#noted, event });
    this.#noted += 1;
    if (kept.length > maxEventMemory) kept.shift();
    for (const reader of this.#readers) reader.push(event);
  }

  /**
   * Yields the buffered events as a first batch (possibly empty), then new events until `signal`
   * aborts. Throws `tooBusy` if the subscriber falls too far behind.
   */
  async *read(signal: AbortSignal): AsyncGenerator<readonly ClusterEvent[]> {
    const queue = new EventQueue();
    this.#readers.add(queue);
    try {
      yield this.#past();
      while (!signal.aborted) yield await queue.take(signal);
    } finally {
      this.#readers.delete(queue);
    }
  }

  #past(): readonly ClusterEvent[] {
    const all = [...this.#ofType.values()].flat();
    return all.sort((left, right) => left.number - right.number).map(({ event }) => event);
  }
}

/** Bounded queue of cluster events for one subscriber. */
class EventQueue {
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
