import type { Entry } from '../entry.ts';
import type { ConfState, HardState, Snapshot } from '../snapshot.ts';

/** Why the log has no entry at an index: it was compacted, or it lies beyond the end. */
export type Gap = 'compacted' | 'unavailable';

/**
 * The Raft library's synchronous, read-only view of the persisted log. Entries appear here only
 * after the driver has written them.
 */
export interface LogStorage {
  initialState(): { readonly hardState: HardState; readonly confState: ConfState };
  /** Index of the first available entry. Earlier ones were compacted into a snapshot. */
  firstIndex(): number;
  /** Index of the last entry; `firstIndex` - 1 if there is none. */
  lastIndex(): number;
  /** Returns an entry's term. It is available from `firstIndex` - 1 to `lastIndex`. */
  term(index: number): number | Gap;
  /** Returns the entries in [`from`, `to`), limited to `maxBytes` but at least one. */
  entries(from: number, to: number, maxBytes: number): readonly Entry[] | Gap;
  /**
   * Returns the latest snapshot, or undefined if it is temporarily unavailable. The library retries
   * later.
   */
  snapshot(): Snapshot | undefined;
}
