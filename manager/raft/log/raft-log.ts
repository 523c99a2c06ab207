import { entriesBytes, limitBytes, type Entry, type EntryId } from '../entry.ts';
import { invariant } from '../invariant.ts';
import type { Snapshot } from '../snapshot.ts';
import type { Trace } from '../trace.ts';
import type { Gap, LogStorage } from './storage.ts';
import { Unstable } from './unstable.ts';

/** Determines which committed entries may be handed to the state machine. */
export interface ApplyRule {
  /**
   * Allows applying entries that are not yet durable locally. Safe only if each `Ready` is written
   * before it is applied.
   */
  readonly allowUnstable: boolean;
}

/** The entries of a leader's append, and the id of the entry that precedes them. */
export interface LogSlice {
  readonly previous: EntryId;
  readonly entries: readonly Entry[];
}

/**
 * A member's Raft log: the entries in storage, followed by the unstable ones not yet written.
 *
 * Invariant: applied ≤ applying ≤ committed ≤ lastIndex.
 */
export class RaftLog {
  readonly storage: LogStorage;
  unstable: Unstable;
  /** The highest log index known to be committed. */
  committed: number;
  /** The highest log index handed to the state machine. */
  applying: number;
  /** The highest log index that the state machine has applied. */
  applied: number;
  readonly #applyingBytesMax: number;
  #applyingBytes = 0;
  /** True while no more entries are handed to the state machine until it has applied some. */
  #isApplyingPaused = false;
  readonly #trace: Trace;

  constructor(
    storage: LogStorage,
    options: { readonly applyingBytesMax: number; readonly trace: Trace },
  ) {
    this.storage = storage;
    this.#trace = options.trace;
    this.#applyingBytesMax = options.applyingBytesMax;
    this.unstable = new Unstable(storage.lastIndex() + 1, options.trace);
    const start = storage.firstIndex() - 1;
    this.committed = start;
    this.applying = start;
    this.applied = start;
  }

  /**
   * Bytes handed to the state machine and not yet applied, and whether that pauses further entries.
   */
  get applyingNow(): { readonly bytes: number; readonly isPaused: boolean } {
    return { bytes: this.#applyingBytes, isPaused: this.#isApplyingPaused };
  }

  firstIndex(): number {
    return this.unstable.firstIndex() ?? this.storage.firstIndex();
  }

  lastIndex(): number {
    return this.unstable.lastIndex() ?? this.storage.lastIndex();
  }

  lastId(): EntryId {
    const index = this.lastIndex();
    return { term: this.termOrZero(index), index };
  }

  term(index: number): number | Gap {
    const unstable = this.unstable.term(index);
    if (unstable !== undefined) return unstable;
    // The term of the last compacted entry is kept, because log matching needs it.
    if (index + 1 < this.firstIndex()) return 'compacted';
    if (index > this.lastIndex()) return 'unavailable';
    return this.storage.term(index);
  }

  /** Returns the term of the entry at `index`, or 0 if it is compacted or unavailable. */
  termOrZero(index: number): number {
    const term = this.term(index);
    return typeof term === 'number' ? term : 0;
  }

  matchesTerm(id: EntryId): boolean {
    return this.term(id.index) === id.term;
  }

  /** True if a log that ends at `theirs` is at least as up to date as this one (paper, §5.4.1). */
  isUpToDate(theirs: EntryId): boolean {
    const ours = this.lastId();
    return theirs.term > ours.term || (theirs.term === ours.term && theirs.index >= ours.index);
  }

  /**
   * Appends a leader's entries if the preceding entry matches. Returns the index of the last of
   * them, or undefined on a mismatch.
   */
  maybeAppend(slice: LogSlice, committed: number): number | undefined {
    if (!this.matchesTerm(slice.previous)) return undefined;
    const last = slice.previous.index + slice.entries.length;
    const conflict = this.#findConflict(slice.entries);
    if (conflict !== 0) {
      invariant(conflict > this.committed, 'no leader contradicts a committed entry');
      this.append(slice.entries.slice(conflict - (slice.previous.index + 1)));
    }
    // Commit no further than the append reaches: later local entries may differ from the leader's.
    this.commitTo(Math.min(committed, last));
    return last;
  }

  /** Appends entries, overwriting from their first index on. Returns the log's new last index. */
  append(entries: readonly Entry[]): number {
    const first = entries[0];
    if (first !== undefined) {
      invariant(first.index > this.committed, 'committed entries are never replaced');
      this.unstable.truncateAndAppend(entries);
    }
    return this.lastIndex();
  }

  /**
   * Returns the index of the first entry that conflicts with the log or lies beyond its end; 0 if
   * none.
   */
  #findConflict(entries: readonly Entry[]): number {
    for (const entry of entries) {
      if (this.matchesTerm(entry)) continue;
      if (entry.index <= this.lastIndex()) {
        this.#trace.info(
          () =>
            `found conflict at index ${entry.index} [existing term: ${this.termOrZero(entry.index)}, ` +
            `conflicting term: ${entry.term}]`,
        );
      }
      return entry.index;
    }
    return 0;
  }

  /**
   * Finds the highest index, at most `index`, at which this log could match one that has `term` at
   * `index`. Returns it with its term (0 if unknown). This avoids probing a diverged tail one entry
   * at a time.
   */
  findConflictByTerm(index: number, term: number): EntryId {
    for (let at = index; at > 0; at -= 1) {
      const ours = this.term(at);
      if (typeof ours !== 'number') return { index: at, term: 0 };
      if (ours <= term) return { index: at, term: ours };
    }
    return { index: 0, term: 0 };
  }

  commitTo(index: number): void {
    if (index <= this.committed) return;
    invariant(index <= this.lastIndex(), 'only what is in the log is committed');
    this.committed = index;
  }

  /**
   * Commits up to entry `id` if it is beyond the commit index and the log has it with that term.
   */
  maybeCommit(id: EntryId): boolean {
    if (id.term === 0 || id.index <= this.committed || !this.matchesTerm(id)) return false;
    this.commitTo(id.index);
    return true;
  }

  appliedTo(index: number, bytes: number): void {
    invariant(index <= this.committed, 'only what is committed is applied');
    invariant(index >= this.applied, 'what is applied stays applied');
    this.applied = index;
    this.applying = Math.max(this.applying, index);
    this.#applyingBytes = Math.max(0, this.#applyingBytes - bytes);
    this.#isApplyingPaused = this.#applyingBytes >= this.#applyingBytesMax;
  }

  /** Records that entries up to `index` were handed to the state machine. */
  acceptApplying(index: number, bytes: number, rule: ApplyRule): void {
    invariant(index <= this.committed, 'only what is committed is handed out');
    this.applying = index;
    this.#applyingBytes += bytes;
    // If the size limit cut the batch short, pause too; otherwise the rest would bypass the limit.
    this.#isApplyingPaused =
      this.#applyingBytes >= this.#applyingBytesMax || index < this.#maxAppliable(rule);
  }

  /** Returns the next committed entries to apply, within the size limit. */
  nextCommitted(rule: ApplyRule): readonly Entry[] {
    if (!this.hasNextCommitted(rule)) return [];
    const room = this.#applyingBytesMax - this.#applyingBytes;
    invariant(room > 0, 'a pause was made when there was no more room');
    const entries = this.slice(this.applying + 1, this.#maxAppliable(rule) + 1, room);
    invariant(typeof entries !== 'string', 'what is to be applied is in the log');
    return entries;
  }

  hasNextCommitted(rule: ApplyRule): boolean {
    // A pending snapshot must be applied first, since it may cover these entries.
    if (this.#isApplyingPaused || this.unstable.snapshot !== undefined) return false;
    return this.applying < this.#maxAppliable(rule);
  }

  #maxAppliable(rule: ApplyRule): number {
    return rule.allowUnstable ? this.committed : Math.min(this.committed, this.unstable.offset - 1);
  }

  get hasUnstableEntries(): boolean {
    return this.unstable.entries.length > 0;
  }

  snapshot(): Snapshot | undefined {
    return this.unstable.snapshot ?? this.storage.snapshot();
  }

  /** Resets the log to start after a snapshot. */
  restore(snapshot: Snapshot): void {
    this.#trace.info(
      () =>
        `log [${describeLog(this)}] starts to restore snapshot ` +
        `[index: ${snapshot.index}, term: ${snapshot.term}]`,
    );
    this.committed = snapshot.index;
    this.unstable.restore(snapshot);
  }

  /** Returns the entries from index `from` to the end of the log, limited to `maxBytes`. */
  entriesFrom(from: number, maxBytes: number): readonly Entry[] | Gap {
    return from > this.lastIndex() ? [] : this.slice(from, this.lastIndex() + 1, maxBytes);
  }

  /** Returns the entries in [`from`, `to`), limited to `maxBytes` but at least one. */
  slice(from: number, to: number, maxBytes: number): readonly Entry[] | Gap {
    invariant(from <= to && to <= this.lastIndex() + 1, 'a slice lies within the log');
    if (from < this.firstIndex()) return 'compacted';
    if (from === to) return [];
    const { unstable } = this;
    if (from >= unstable.offset) return limitBytes(unstable.slice(from, to), maxBytes);
    const cut = Math.min(to, unstable.offset);
    const stable = this.storage.entries(from, cut, maxBytes);
    if (typeof stable === 'string' || to <= unstable.offset) return stable;
    if (stable.length < cut - from) return stable;
    const bytes = entriesBytes(stable);
    if (bytes >= maxBytes) return stable;
    const rest = limitBytes(unstable.slice(unstable.offset, to), maxBytes - bytes);
    if (rest.length === 1 && bytes + entriesBytes(rest) > maxBytes) return stable;
    return [...stable, ...rest];
  }

  clone(storage: LogStorage, trace: Trace): RaftLog {
    const copy = new RaftLog(storage, { applyingBytesMax: this.#applyingBytesMax, trace });
    copy.unstable = this.unstable.clone(trace);
    copy.committed = this.committed;
    copy.applying = this.applying;
    copy.applied = this.applied;
    copy.#applyingBytes = this.#applyingBytes;
    copy.#isApplyingPaused = this.#isApplyingPaused;
    return copy;
  }
}

function describeLog(log: RaftLog): string {
  const { unstable } = log;
  return (
    `committed=${log.committed}, applied=${log.applied}, applying=${log.applying}, ` +
    `unstable.offset=${unstable.offset}, unstable.offsetInProgress=${unstable.offsetInProgress}, ` +
    `len(unstable.Entries)=${unstable.entries.length}`
  );
}
