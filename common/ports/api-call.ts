import type { Actor } from './identity.ts';

/** Who asks, and how a request is followed through the logs. */
export interface RequestContext {
  readonly actor: Actor;
  readonly traceId: string;
  /** Aborts when the client is gone or the request's deadline passed. */
  readonly signal: AbortSignal;
}

/** Rows of a list at one revision. Each is made when it is read, so that a list which waits for its reader holds little more than pointers. */
export interface RowList<Row> extends Iterable<Row> {
  readonly length: number;
  slice(start?: number, end?: number): readonly Row[];
  map<Value>(valueOf: (row: Row) => Value): Value[];
}

/** `version` is the newest spec facet's (of tasks: the newest of all). Times are milliseconds since the Unix epoch. */
export interface ObjectMeta {
  readonly id: string;
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
}

/** Values of one filter: any of them matches. All filters of a list must match. */
export type Filters = ReadonlyMap<string, readonly string[]>;
