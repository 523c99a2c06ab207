import { countWithin, type Entry } from '../entry.ts';
import { invariant } from '../invariant.ts';
import {
  emptyConfState,
  emptyHardState,
  type ConfState,
  type HardState,
  type Snapshot,
} from '../snapshot.ts';
import type { Gap, LogStorage } from './storage.ts';

const emptySnapshot: Snapshot = {
  data: new Uint8Array(0),
  index: 0,
  term: 0,
  confState: emptyConfState,
};

/**
 * An in-memory `LogStorage`. The driver uses it as a cache of the log on disk, and tests as their
 * only storage.
 *
 * Its entries start after the snapshot's index or, once compacted, after a later one.
 */
export class MemoryStorage implements LogStorage {
  #hardState: HardState = emptyHardState;
  #snapshot: Snapshot = emptySnapshot;
  /**
   * Index and term of the last compacted entry. They are two fields because one object, read for
   * every entry, made V8 deoptimize repeatedly.
   */
  #indexBefore = 0;
  #termBefore = 0;
  #entries: Entry[] = [];

  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return { hardState: this.#hardState, confState: this.#snapshot.confState };
  }

  firstIndex(): number {
    return this.#indexBefore + 1;
  }

  lastIndex(): number {
    return this.#indexBefore + this.#entries.length;
  }

  term(index: number): number | Gap {
    if (index < this.#indexBefore) return 'compacted';
    if (index === this.#indexBefore) return this.#termBefore;
    return this.#entries[index - this.#indexBefore - 1]?.term ?? 'unavailable';
  }

  entries(from: number, to: number, maxBytes: number): readonly Entry[] | Gap {
    if (from <= this.#indexBefore) return 'compacted';
    if (to > this.lastIndex() + 1) return 'unavailable';
    const start = from - this.#indexBefore - 1;
    const range = { start, end: start + to - from };
    return this.#entries.slice(start, start + countWithin(this.#entries, range, maxBytes));
  }

  snapshot(): Snapshot | undefined {
    return this.#snapshot;
  }

  setHardState(state: HardState): void {
    this.#hardState = state;
  }

  /**
   * Replaces the whole log with a snapshot. Returns false, changing nothing, unless it is newer
   * than the current one.
   */
  applySnapshot(snapshot: Snapshot): boolean {
    if (snapshot.index <= this.#snapshot.index && this.#snapshot.index > 0) return false;
    this.#snapshot = snapshot;
    this.#indexBefore = snapshot.index;
    this.#termBefore = snapshot.term;
    this.#entries = [];
    return true;
  }

  /** Records a snapshot of an index that is in the log, without compacting the log. */
  noteSnapshot(snapshot: Snapshot): void {
    invariant(this.term(snapshot.index) === snapshot.term, 'a snapshot is of a state in the log');
    this.#snapshot = snapshot;
  }

  /** Discards all entries up to and including `index`. */
  compact(index: number): void {
    invariant(index > this.#indexBefore && index <= this.lastIndex(), 'what is compacted is there');
    const term = this.term(index);
    invariant(typeof term === 'number', 'an entry that is there has a term');
    this.#entries = this.#entries.slice(index - this.#indexBefore);
    this.#indexBefore = index;
    this.#termBefore = term;
  }

  /** Appends entries, overwriting any existing ones from their first index on. */
  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const at = entry.index - this.#indexBefore - 1;
      if (at < 0) continue;
      invariant(at <= this.#entries.length, 'entries follow on one another');
      if (at < this.#entries.length) this.#entries.length = at;
      this.#entries.push(entry);
    }
  }

  clone(): MemoryStorage {
    return this.copyTo(new MemoryStorage());
  }

  /** Copies this storage's state into `copy`, so that subclasses can implement `clone`. */
  protected copyTo<Copy extends MemoryStorage>(copy: Copy): Copy {
    copy.#hardState = this.#hardState;
    copy.#snapshot = this.#snapshot;
    copy.#indexBefore = this.#indexBefore;
    copy.#termBefore = this.#termBefore;
    copy.#entries = [...this.#entries];
    return copy;
  }
}
