import { MemoryStorage } from '../raft/log/memory-storage.ts';
import type { Entry } from '../raft/entry.ts';
import type { Snapshot } from '../raft/snapshot.ts';

/** A sole voter drops applied entries from memory in batches of this size. */
const forgetEntries = 256;

/**
 * The Raft library's in-memory view of the persisted log: the entries that followers may still
 * need, and the latest snapshot's metadata.
 */
export class LogWindow extends MemoryStorage {
  /** Log index of the latest configuration change. */
  configIndex = 0;
  #isSnapshotMissed = false;
  #waitingBytes = 0;
  #appliedIndex = 0;

  /** Payload bytes of the entries that the main thread has not applied. */
  get waitingBytes(): number {
    return this.#waitingBytes;
  }

  /** Records that the main thread has applied the log up to `index`. */
  noteApplied(index: number): void {
    if (index <= this.#appliedIndex) return;
    this.#waitingBytes -= this.#bytesOf(this.#appliedIndex + 1, index + 1);
    this.#appliedIndex = index;
  }

  override append(entries: readonly Entry[]): void {
    const first = entries[0]?.index;
    if (first === undefined) return;
    if (first <= this.lastIndex()) this.#waitingBytes -= this.#bytesOf(first, this.lastIndex() + 1);
    super.append(entries);
    this.#waitingBytes += this.#bytesOf(first, this.lastIndex() + 1);
  }

  override applySnapshot(snapshot: Snapshot): boolean {
    const isNewer = super.applySnapshot(snapshot);
    if (isNewer) {
      this.#waitingBytes = 0;
      this.#appliedIndex = snapshot.index;
    }
    return isNewer;
  }

  /**
   * Returns the latest snapshot. If there is a gap between it and the entries in memory, or it
   * predates the last configuration change, returns undefined and notes that a new one is needed.
   */
  override snapshot(): Snapshot | undefined {
    const snapshot = super.snapshot();
    const isOld =
      snapshot === undefined ||
      snapshot.index < this.firstIndex() - 1 ||
      snapshot.index < this.configIndex;
    if (isOld) this.#isSnapshotMissed = true;
    return isOld ? undefined : snapshot;
  }

  /** Returns and clears the flag that Raft needed a newer snapshot than the latest. */
  takeMissed(): boolean {
    const isMissed = this.#isSnapshotMissed;
    this.#isSnapshotMissed = false;
    return isMissed;
  }

  /** Payload bytes of the unapplied entries with an index in [`from`, `to`). */
  #bytesOf(from: number, to: number): number {
    const start = Math.max(from, this.#appliedIndex + 1, this.firstIndex());
    if (start >= to) return 0;
    const entries = this.entries(start, to, Number.POSITIVE_INFINITY);
    return typeof entries === 'string'
      ? 0
      : entries.reduce((sum, { data }) => sum + data.length, 0);
  }

  /** Drops the entries up to `index` from memory. */
  forget(index: number): void {
    if (index >= this.firstIndex()) this.compact(index);
  }

  /** Like `forget`, but only once at least `forgetEntries` entries can be dropped. */
  forgetInPieces(index: number): void {
    if (index - this.firstIndex() >= forgetEntries) this.compact(index);
  }
}
