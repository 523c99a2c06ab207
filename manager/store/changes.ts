import type { StoreEvent } from './events.ts';

/** What one set does to one row, all of its operations together; watchers get the same object. */
export type RowChange = StoreEvent;

/** What one set does to one key. */
export interface ClaimChange {
  readonly space: string;
  readonly key: string;
  /** Owner before the set, undefined when the key was free. */
  readonly before: string | undefined;
  readonly after: string | undefined;
}

/** Everything that one set does: each row and each key once. */
export interface Effect {
  readonly rows: readonly RowChange[];
  readonly claims: readonly ClaimChange[];
}
