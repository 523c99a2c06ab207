import type { ApiRole } from '../pure/access/api-roles.ts';
import type { StackScope } from '../pure/access/stack-scope.ts';
import type { Actor } from './identity.ts';

/** The context of an API request: its caller, its trace id for the logs, and its abort signal. */
export interface RequestContext {
  readonly actor: Actor;
  /** The caller's role, for checks that depend on stored state. Without it, such a check refuses. */
  readonly role?: ApiRole;
  /** Set for a stack token. */
  readonly scope?: StackScope | undefined;
  readonly traceId: string;
  /** Aborts when the client is gone or the request's deadline passed. */
  readonly signal: AbortSignal;
  /** Reports progress, such as a commit, which starts the request's deadline again. */
  readonly advanced?: (() => void) | undefined;
}

/**
 * A list result at one store revision. Rows are built lazily, so a list that waits for a slow
 * client holds little more than references.
 */
export interface RowList<Row> extends Iterable<Row> {
  readonly length: number;
  slice(start?: number, end?: number): readonly Row[];
  map<Value>(valueOf: (row: Row) => Value): Value[];
}

/**
 * An object's id, version and timestamps. `version` is that of its newest spec facet (for tasks, of
 * the newest of all facets). Times are milliseconds since the Unix epoch.
 */
export interface ObjectMeta {
  readonly id: string;
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
}

/** List filters by key. An object must match every key, and any one of a key's values. */
export type Filters = ReadonlyMap<string, readonly string[]>;
