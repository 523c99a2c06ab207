import type { ChangeSet, TimelineLine } from '../../proto/gen/changeset.ts';
import { facetName, Table, tableName } from '../../proto/gen/objects.ts';
import type { Effect, RowChange } from './changes.ts';
import type { Refusal } from './refusal.ts';

/** Changes that one timeline record lists. */
const maxTimelineChanges = 8;

/** The outcome of applying a change set: done or refused. It is the same on every manager. */
export type RecordedOutcome =
  | { readonly kind: 'done'; readonly revision: number }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

/** Returns the change-set outcome recorded in a timeline line. */
export function outcomeOf(line: TimelineLine): RecordedOutcome {
  if (line.applied) return { kind: 'done', revision: line.revision };
  // Only `refusedLine` writes this text.
  return { kind: 'refused', refusal: JSON.parse(line.refusal) as Refusal };
}

/** Builds the timeline line for a change set applied at `revision`. */
export function appliedLine(set: ChangeSet, effect: Effect, revision: number): TimelineLine {
  return lineOf(set, { revision, applied: true, refusal: '', changes: changesOf(effect) });
}

/** Builds the timeline line for a refused change set; `revision` is the store's current one. */
export function refusedLine(set: ChangeSet, refusal: Refusal, revision: number): TimelineLine {
  const text = JSON.stringify(refusal);
  return lineOf(set, { revision, applied: false, refusal: text, changes: [] });
}

type Ending = Pick<TimelineLine, 'revision' | 'applied' | 'refusal' | 'changes'>;

function lineOf(
  { id: setId, wallMs, actor, reason, traceId }: ChangeSet,
  { revision, applied, refusal, changes }: Ending,
): TimelineLine {
  const isArchived = false;
  return { setId, revision, wallMs, actor, reason, traceId, applied, refusal, changes, isArchived };
}

function changesOf({ rows }: Effect): readonly string[] {
  const more = rows.length - maxTimelineChanges;
  if (more <= 0) return rows.map(describe);
  return [...rows.slice(0, maxTimelineChanges).map(describe), `and ${more} more`];
}

/**
 * Formats a row change for the timeline, as in `create tasks/<id>` or `update services/<id> spec`.
 */
function describe({ kind, table, key, facets }: RowChange): string {
  const row = beginnings[kind][table] + key;
  return kind === 'update' ? `${row} ${facets.map(facetName).join(' ')}` : row;
}

/** Precomputed prefixes of timeline changes, shared by the thousands of retained lines. */
const beginnings: Readonly<Record<RowChange['kind'], Readonly<Record<Table, string>>>> = {
  create: beginningsWith('create'),
  update: beginningsWith('update'),
  delete: beginningsWith('delete'),
};

function beginningsWith(verb: string): Readonly<Record<Table, string>> {
  const entries = Object.values(Table).map((table) => [table, `${verb} ${tableName(table)}/`]);
  return Object.fromEntries(entries) as Record<Table, string>;
}
