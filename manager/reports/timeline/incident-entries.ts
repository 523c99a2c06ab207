// The timeline's entries for crashes, restarts, kills and problems. They come from records that hold all their words.
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { IncidentKind, Table, type IncidentRecord } from '../../../proto/gen/objects.ts';
import { parseProblemId } from '../../../proto/http/problems.ts';
import type { TimelineEntry } from '../../../proto/http/timeline.ts';
import type { IncidentRow } from '../../store/tables/incidents.ts';
import type { StoreView } from '../../store/view.ts';
import type { Sentence } from './codes.ts';

export interface IncidentEntry {
  readonly record: IncidentRecord;
  readonly atMs: number;
  /** The last occurrence in a folded loop, and otherwise `atMs`. */
  readonly lastMs: number;
  readonly entry: TimelineEntry;
}

const predicates: Readonly<Partial<Record<IncidentKind, Sentence>>> = {
  [IncidentKind.incidentCrash]: { code: 'task-failed', text: 'failed' },
  [IncidentKind.incidentRestart]: { code: 'task-restart', text: 'was restarted' },
  [IncidentKind.incidentKill]: { code: 'task-out-of-memory', text: 'ran out of memory' },
};

/** Oldest first. */
export function incidentEntries(view: StoreView): readonly IncidentEntry[] {
  return view
    .rows(Table.incidents)
    .flatMap((row) => {
      // The recovery that caused a loss has its own entry.
      if (row.record.kind === IncidentKind.incidentLoss) return [];
      const predicate = predicates[row.record.kind];
      return predicate ? [taskEntry(row, predicate)] : problemEntries(row);
    })
    .toSorted(
      (left, right) => left.atMs - right.atMs || left.entry.Revision - right.entry.Revision,
    );
}

function taskEntry({ record, rowVersion }: IncidentRow, { code, text }: Sentence): IncidentEntry {
  const { kind, atMs, endedAtMs, name, serviceName, nodeName, exitCode, count, cause } = record;
  const last = formatRfc3339(endedAtMs);
  const what =
    count === 1
      ? `task ${name} ${text} on ${nodeName}`
      : `service ${serviceName} ${text} ${count} more times on ${nodeName} until ${last.replace(/\.\d+/, '')}`;
  const link = kind === IncidentKind.incidentRestart ? '; the run before had ended with:' : ':';
  const entry = {
    Revision: rowVersion,
    Time: formatRfc3339(atMs),
    Actor: `node:${nodeName}`,
    Kind: 'task',
    Code: code,
    Service: serviceName,
    Message: `${what}${link} ${cause}`,
    ...(exitCode !== undefined && { ExitCode: exitCode }),
    ...(count > 1 && { Count: count, Until: last }),
  };
  return { record, atMs, lastMs: endedAtMs, entry };
}

function problemEntries({ record, rowVersion, statusVersion }: IncidentRow): IncidentEntry[] {
  const { problemId, name, serviceName, cause } = record;
  const Problem = parseProblemId(problemId, name);
  const subject = name === '' ? 'the cluster' : `${Problem.Subject.Type} ${name}`;
  const entryAt = (atMs: number, Revision: number, { code, text }: Sentence): IncidentEntry => ({
    record,
    atMs,
    lastMs: atMs,
    entry: {
      Revision,
      Time: formatRfc3339(atMs),
      Actor: 'controller:problems',
      Kind: 'problem',
      Code: code,
      Service: serviceName,
      Message: `problem ${Problem.Kind} of ${subject} ${text}`,
      Problem,
    },
  });
  const began = entryAt(record.atMs, rowVersion, {
    code: 'problem-began',
    text: `began: ${cause}`,
  });
  if (record.endedAtMs === 0) return [began];
  return [
    began,
    entryAt(record.endedAtMs, statusVersion, { code: 'problem-ended', text: 'ended' }),
  ];
}
