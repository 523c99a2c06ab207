import type { StoreEvent } from './events.ts';

/** The net effect of a change set on one row. Watchers receive the same object as an event. */
export type RowChange = StoreEvent;

/** The net effect of a change set on one claim. */
export interface ClaimChange {
  readonly space: string;
  readonly key: string;
  /** Owner before the set, undefined when the key was free. */
  readonly before: string | undefined;
  readonly after: string | undefined;
}

/** The net effect of a change set, with one entry per row and per claim. */
export interface Effect {
  readonly rows: readonly RowChange[];
  readonly claims: readonly ClaimChange[];
}
