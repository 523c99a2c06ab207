import type { TimelineLine } from '../../../proto/gen/changeset.ts';
import { parseReason } from './reasons.ts';

/** One row that a change set wrote. */
export interface RowNote {
  readonly verb: string;
  /** The table's name, such as `services`. */
  readonly table: string;
  readonly id: string;
  readonly facets: readonly string[];
}

/** A stored timeline line, parsed. */
export interface TimelineRecord {
  readonly line: TimelineLine;
  readonly action: string;
  readonly detail: string;
  /** Cluster time when the change set was applied. */
  readonly clusterMs: number;
  readonly rows: readonly RowNote[];
  /** Number of further rows that the line does not list. */
  readonly unlisted: number;
}

/**
 * Parses the lines of applied change sets; refused ones changed nothing. Before `sinceMs` it skips the
 * lines about tasks, which are most, and keeps the others for their names.
 */
export function parseLines(
  lines: readonly TimelineLine[],
  sinceMs: number,
): readonly TimelineRecord[] {
  const records: TimelineRecord[] = [];
  let clusterMs = 0;
  for (const line of lines) {
    clusterMs = Math.max(clusterMs, line.wallMs);
    if (!line.applied) continue;
    if (line.wallMs < sinceMs && line.changes.every((text) => text.includes(' tasks/'))) continue;
    const unlisted = Number(/^and (\d+) more$/.exec(line.changes.at(-1) ?? '')?.[1] ?? 0);
    const rows = (unlisted > 0 ? line.changes.slice(0, -1) : line.changes).map(parseChange);
    const { action, detail } = parseReason(line.reason);
    records.push({ line, action, detail, clusterMs, rows, unlisted });
  }
  return records;
}

/** Parses `create tasks/<id>` or `update services/<id> spec lifecycle`. */
function parseChange(text: string): RowNote {
  const [verb = '', row = '', ...facets] = text.split(' ');
  const at = row.indexOf('/');
  return { verb, table: row.slice(0, at), id: row.slice(at + 1), facets };
}
