import type { Entry, EntryId } from '../entry.ts';
import { invariant } from '../invariant.ts';
import type { Snapshot } from '../snapshot.ts';
import type { Trace } from '../trace.ts';

/**
 * The tail of the log that is not yet in storage: an optional snapshot, and the entries from
 * `offset` on.
 *
 * Parts of it may already be in the process of being written. Those are not handed to the driver
 * again, but stay here until storage reports them durable.
 */
export class Unstable {
  snapshot: Snapshot | undefined = undefined;
  /** Log index of the first unstable entry. */
  offset: number;
  isSnapshotInProgress = false;
  /**
   * Entries before this index are being written to storage. Invariant: offset ≤ offsetInProgress.
   */
  offsetInProgress: number;
  /**
   * The unstable entries. The array is not shared and grows in place, so an append does not copy
   * it.
   */
  #entries: Entry[] = [];
  readonly #trace: Trace;

  constructor(offset: number, trace: Trace) {
    this.offset = offset;
    this.offsetInProgress = offset;
    this.#trace = trace;
  }

  get entries(): readonly Entry[] {
    return this.#entries;
  }

  /** The log's first index if an unstable snapshot determines it; otherwise undefined. */
  firstIndex(): number | undefined {
    return this.snapshot === undefined ? undefined : this.snapshot.index + 1;
  }

  /** The log's last index if there is an unstable entry or snapshot; otherwise undefined. */
  lastIndex(): number | undefined {
    if (this.#entries.length > 0) return this.offset + this.#entries.length - 1;
    return this.snapshot?.index;
  }

  /** Returns the term at `index`; undefined if the unstable log does not have it. */
  term(index: number): number | undefined {
    if (index < this.offset) {
      return this.snapshot?.index === index ? this.snapshot.term : undefined;
    }
    return this.#entries[index - this.offset]?.term;
  }

  nextEntries(): readonly Entry[] {
    return this.#entries.slice(this.offsetInProgress - this.offset);
  }

  get hasNextEntries(): boolean {
    return this.offset + this.#entries.length > this.offsetInProgress;
  }

  nextSnapshot(): Snapshot | undefined {
    return this.isSnapshotInProgress ? undefined : this.snapshot;
  }

  /** Marks the results of `nextEntries` and `nextSnapshot` as being written. */
  acceptInProgress(): void {
    this.offsetInProgress = this.offset + this.#entries.length;
    if (this.snapshot !== undefined) this.isSnapshotInProgress = true;
  }

  /**
   * Drops the entries up to `id`, which storage has made durable. The term must match, because
   * another leader may have overwritten the entries during the write.
   */
  stableTo(id: EntryId): void {
    const term = this.term(id.index);
    if (term === undefined) {
      this.#trace.info(() => `entry at index ${id.index} missing from unstable log; ignoring`);
      return;
    }
    if (id.index < this.offset) {
      this.#trace.info(() => `entry at index ${id.index} matched unstable snapshot; ignoring`);
      return;
    }
    if (term !== id.term) {
      this.#trace.info(
        () =>
          `entry at (index,term)=(${id.index},${id.term}) mismatched with entry at ` +
          `(${id.index},${term}) in unstable log; ignoring`,
      );
      return;
    }
    this.#entries = this.#entries.slice(id.index + 1 - this.offset);
    this.offset = id.index + 1;
    this.offsetInProgress = Math.max(this.offsetInProgress, this.offset);
  }

  stableSnapshotTo(index: number): void {
    if (this.snapshot?.index !== index) return;
    this.snapshot = undefined;
    this.isSnapshotInProgress = false;
  }

  /** Replaces the unstable log with a snapshot. */
  restore(snapshot: Snapshot): void {
    this.offset = snapshot.index + 1;
    this.offsetInProgress = this.offset;
    this.#entries = [];
    this.snapshot = snapshot;
    this.isSnapshotInProgress = false;
  }

  /** Appends entries, overwriting any existing ones from their first index on. */
  truncateAndAppend(entries: readonly Entry[]): void {
    const from = entries[0]?.index;
    if (from === undefined) return;
    if (from === this.offset + this.#entries.length) {
      for (const entry of entries) this.#entries.push(entry);
    } else if (from <= this.offset) {
      this.#trace.info(() => `replace the unstable entries from index ${from}`);
      this.#entries = [...entries];
      this.offset = from;
      this.offsetInProgress = from;
    } else {
      this.#trace.info(() => `truncate the unstable entries before index ${from}`);
      this.#entries = [...this.slice(this.offset, from), ...entries];
      this.offsetInProgress = Math.min(this.offsetInProgress, from);
    }
  }

  /** Returns the entries in [`from`, `to`), all of which must be unstable. */
  slice(from: number, to: number): readonly Entry[] {
    invariant(
      from >= this.offset && from <= to && to <= this.offset + this.#entries.length,
      'a slice lies within the unstable entries',
    );
    return this.#entries.slice(from - this.offset, to - this.offset);
  }

  clone(trace: Trace): Unstable {
    const copy = new Unstable(this.offset, trace);
    copy.snapshot = this.snapshot;
    copy.#entries = [...this.#entries];
    copy.isSnapshotInProgress = this.isSnapshotInProgress;
    copy.offsetInProgress = this.offsetInProgress;
    return copy;
  }
}
