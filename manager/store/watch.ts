import { ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { Table } from '../../proto/gen/objects.ts';
import type { StoreEvent } from './events.ts';

/** Watchers of one store. */
export const maxWatchers = 4096;
/** Events keep the data of deleted secrets and configs in memory. After this much, those that all watchers have taken go. */
const deletedBytesMax = 8 * 2 ** 20;

/**
 * The result of `Watcher.take`. `events` holds the changes since the last take, in order and in
 * whole revisions. `resync` means the watcher fell too far behind and must list again; later takes
 * continue after `revision`. `empty` means nothing changed.
 */
export type WatchTake =
  | { readonly kind: 'events'; readonly events: readonly StoreEvent[] }
  | { readonly kind: 'resync'; readonly revision: number }
  | { readonly kind: 'empty' };

export interface Watcher {
  /**
   * Returns the events that the watcher has not seen. The last event's revision is complete, so it
   * is a valid resume point.
   */
  take(): WatchTake;
  /** Stops watching. Idempotent. */
  close(): void;
}

/**
 * Delivers store events to watchers. Each watcher sees every revision after its starting point
 * exactly once, or gets a `resync`.
 *
 * All watchers share one bounded history, so a slow watcher loses its position instead of growing
 * memory.
 */
export class WatchHub {
  /** Retained events; the first has sequence number `#start`. */
  #history: StoreEvent[] = [];
  #start = 0;
  #deletedBytes = 0;
  /** Everything after this revision is in the history. */
  #floor: number;
  #revision: number;
  readonly #watchers = new Set<HubWatcher>();

  constructor(revision: number) {
    this.#floor = revision;
    this.#revision = revision;
  }

  /**
   * Watches changes after `fromRevision`, or from now if it is undefined. `wake` is called once
   * when events are available, and again only after a `take`; it must not throw.
   *
   * @throws ShoalError `limitExceeded` when there are too many watchers
   */
  watch(fromRevision: number | undefined, wake: () => void): Watcher {
    if (this.#watchers.size >= maxWatchers) {
      throw new ShoalError('limitExceeded', 'too many watchers');
    }
    const watcher = new HubWatcher(this, this.#placeAfter(fromRevision), wake);
    this.#watchers.add(watcher);
    return watcher;
  }

  /** Appends the events of one change set. Watchers are woken at the next `flush`. */
  publish(revision: number, events: readonly StoreEvent[]): void {
    this.#revision = revision;
    for (const event of events) {
      this.#history.push(event);
      if (event.kind === 'delete') this.#deletedBytes += dataOf(event)?.length ?? 0;
    }
  }

  /** Trims the history and wakes the watchers that have unseen events. */
  flush(): void {
    this.#trim();
    for (const watcher of this.#watchers) watcher.wakeIfBehind(this.#end);
  }

  /** Clears the history after the state was replaced, so that every watcher gets a `resync`. */
  reset(revision: number): void {
    this.#start = this.#end + 1;
    this.#history = [];
    this.#floor = revision;
    this.#revision = revision;
    this.flush();
  }

  /** Returns the events from sequence number `place` on, and the watcher's next position. */
  takeFrom(place: number): { readonly take: WatchTake; readonly place: number } {
    const end = this.#end;
    if (place < this.#start || end - place > limits.watchQueueEvents) {
      return { take: { kind: 'resync', revision: this.#revision }, place: end };
    }
    if (place === end) return { take: { kind: 'empty' }, place };
    return {
      take: { kind: 'events', events: this.#history.slice(place - this.#start) },
      place: end,
    };
  }

  remove(watcher: HubWatcher): void {
    this.#watchers.delete(watcher);
  }

  get #end(): number {
    return this.#start + this.#history.length;
  }

  /**
   * Returns the sequence number of the first event after `revision`. If the history does not cover
   * it, returns a position that forces a `resync`.
   */
  #placeAfter(revision: number | undefined): number {
    if (revision === undefined || revision === this.#revision) return this.#end;
    if (revision < this.#floor || revision > this.#revision) return this.#start - 1;
    const index = this.#history.findIndex((event) => event.revision > revision);
    return index < 0 ? this.#end : this.#start + index;
  }

  /** Drops the events that no watcher can take any more, in batches of whole revisions. */
  #trim(): void {
    const { length } = this.#history;
    let drop = length > limits.watchHistoryEvents ? length - limits.watchQueueEvents : 0;
    if (this.#deletedBytes > deletedBytesMax) {
      const places = [...this.#watchers].map(({ place }) => place - this.#start);
      drop = Math.max(drop, Math.min(length, ...places.filter((place) => place >= 0)));
      this.#deletedBytes = 0;
    }
    if (drop === 0) return;
    const last = this.#history[drop - 1]?.revision ?? this.#floor;
    while (this.#history[drop]?.revision === last) drop += 1;
    this.#history = this.#history.slice(drop);
    this.#start += drop;
    this.#floor = last;
  }
}

function dataOf({ table, before }: StoreEvent): Uint8Array | undefined {
  if (table === Table.keptObjects) return before?.spec.data;
  return table === Table.secrets || table === Table.configs ? before?.content.data : undefined;
}

class HubWatcher implements Watcher {
  readonly #hub: WatchHub;
  readonly #wake: () => void;
  place: number;
  #wasWoken = false;

  constructor(hub: WatchHub, place: number, wake: () => void) {
    this.#hub = hub;
    this.place = place;
    this.#wake = wake;
  }

  take(): WatchTake {
    this.#wasWoken = false;
    const { take, place } = this.#hub.takeFrom(this.place);
    this.place = place;
    return take;
  }

  wakeIfBehind(end: number): void {
    if (this.#wasWoken || this.place === end) return;
    this.#wasWoken = true;
    this.#wake();
  }

  close(): void {
    this.#hub.remove(this);
  }
}
