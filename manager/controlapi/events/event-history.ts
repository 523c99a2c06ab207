import type { ClusterEvent } from '../../../proto/ports/cluster-api.ts';
import { EventQueue } from './event-queue.ts';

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
    const kept = this.#ofType.get(event.type) ?? [];
    this.#ofType.set(event.type, kept);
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
