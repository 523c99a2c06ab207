import { asId } from '../../../common/pure/ids.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { TimelineLine } from '../../../proto/gen/changeset.ts';
import { IncidentKind } from '../../../proto/gen/objects.ts';
import type { TimelineEntry, TimelineReport } from '../../../proto/http/timeline.ts';
import { categoryOf } from '../../store/timeline-archive.ts';
import type { StoreView } from '../../store/view.ts';
import { factsOf, type Fact } from './facts.ts';
import { incidentEntries } from './incident-entries.ts';
import { History } from './history.ts';
import { parseLines, type TimelineRecord } from './records.ts';
import { taskSentence, type TaskClause } from './task-sentences.ts';
import { isInScope, type StackScope } from '../../../common/pure/access/stack-scope.ts';

export interface TimelineSelection {
  /**
   * Returns the ids of the services to show, given those of the removed services with a name or id.
   * A stack's name among them selects its releases. Undefined selects the whole cluster.
   */
  readonly services:
    | ((removed: (ref: string) => readonly string[]) => readonly string[])
    | undefined;
  readonly sinceMs: number;
  /** Keeps only this many of the newest entries. */
  readonly limit: number;
  readonly omitsRoutine?: boolean;
  /** Keeps only the releases of these stacks, and the entries of the services that the view has. */
  readonly scope?: StackScope | undefined;
}

/** A fact and the later ones that were folded into it. */
interface Folded {
  readonly line: TimelineLine;
  readonly fact: Fact;
  readonly named: TaskClause['named'][number][];
  unnamed: number;
  actor: string;
}

/** Equal steps of a service's tasks within this time become one entry. */
const foldMs = 10_000;

/** Turns the stored timeline into entries for people. */
export function readTimeline(
  view: StoreView,
  lines: readonly TimelineLine[],
  { services, sinceMs, limit, omitsRoutine, scope }: TimelineSelection,
): TimelineReport {
  const records = parseLines(lines, sinceMs);
  const history = new History(view, records);
  const ids = services?.((ref) => history.removedServices(ref));
  const isSelected = ids === undefined ? () => true : aboutServices(view, ids);
  const entries: Folded[] = [];
  const newest = new Map<string, Folded>();
  for (const record of records) {
    const { line } = record;
    if (line.wallMs < sinceMs || (omitsRoutine && !categoryOf(line))) continue;
    for (const fact of factsIn(scope, history, record)) {
      const isShown = isSelected(fact, line.revision) || isReleaseOf(ids, fact, record);
      if (!isShown || foldInto(newest.get(fact.serviceId), fact, line)) continue;
      const { named = [], unnamed = 0 } = fact.tasks ?? {};
      const entry = { line, fact, named: [...named], unnamed, actor: line.actor };
      entries.push(entry);
      newest.set(fact.serviceId, entry);
    }
  }
  const incidents = incidentEntries(view).filter(
    ({ record: { kind, serviceId, nodeId }, lastMs, entry }) =>
      lastMs >= sinceMs &&
      !(omitsRoutine && kind === IncidentKind.incidentRestart) &&
      isSelected({ serviceId, nodeId: serviceId === '' ? nodeId : '' }, entry.Revision),
  );
  const all: TimelineEntry[] = [];
  let next = 0;
  for (const one of entries.slice(Math.max(0, entries.length - limit))) {
    for (
      let due = incidents[next];
      due && due.atMs <= one.line.wallMs;
      due = incidents[(next += 1)]
    )
      all.push(due.entry);
    all.push(entryOf(history, one));
  }
  all.push(...incidents.slice(next).map(({ entry }) => entry));
  const recent = lines[0]?.isArchived ? lines.find((line) => !line.isArchived) : undefined;
  return {
    Start: formatRfc3339(lines[0]?.wallMs ?? view.clusterMs),
    ...(recent && { CompleteSince: formatRfc3339(recent.wallMs) }),
    Entries: all.slice(Math.max(0, all.length - limit)),
  };
}

function isReleaseOf(
  stacks: readonly string[] | undefined,
  { kind }: Fact,
  { rows }: TimelineRecord,
): boolean {
  return (
    kind === 'release' && rows.some(({ table, id }) => table === 'stacks' && stacks?.includes(id))
  );
}

function factsIn(
  scope: StackScope | undefined,
  history: History,
  record: TimelineRecord,
): readonly Fact[] {
  const facts = factsOf(history, record);
  if (scope === undefined) return facts;
  return facts.filter(({ kind, serviceId }) =>
    kind === 'release'
      ? record.rows.every(({ table, id }) => table !== 'stacks' || isInScope(scope, id))
      : history.view.service(asId(serviceId)) !== undefined,
  );
}

/** Selects facts about the services, and about a node from the time that it got one of their tasks. */
function aboutServices(
  view: StoreView,
  ids: readonly string[],
): (about: Pick<Fact, 'serviceId' | 'nodeId'>, revision: number) => boolean {
  const usedSince = new Map<string, number>();
  for (const { nodeId, rowVersion } of ids.flatMap((id) => view.tasksOfService(asId(id))))
    if (nodeId !== '')
      usedSince.set(nodeId, Math.min(rowVersion, usedSince.get(nodeId) ?? Infinity));
  return ({ serviceId, nodeId }, revision) =>
    ids.includes(serviceId) || revision > (usedSince.get(nodeId) ?? Infinity);
}

/** Adds the fact to the service's newest entry if it repeats that. Returns whether it did. */
function foldInto(entry: Folded | undefined, fact: Fact, line: TimelineLine): boolean {
  if (entry?.fact.text !== fact.text || line.actor.startsWith('user:')) return false;
  if (entry.fact.tasks?.detail !== fact.tasks?.detail) return false;
  if (line.wallMs - entry.line.wallMs > foldMs) return false;
  entry.named.push(...(fact.tasks?.named ?? []));
  entry.unnamed += fact.tasks?.unnamed ?? 0;
  if (entry.actor !== line.actor && line.actor.startsWith('node:')) entry.actor = 'nodes';
  return true;
}

function entryOf(history: History, { line, fact, named, unnamed, actor }: Folded): TimelineEntry {
  const { kind, serviceId, text, tasks } = fact;
  const service = serviceId === '' ? '' : history.nameOf('services', serviceId);
  return {
    Revision: line.revision,
    Time: formatRfc3339(line.wallMs),
    Actor: actor.replace(/(?<=^node:).*/, (id) => history.nameOf('nodes', id)),
    Kind: kind,
    Code: fact.code,
    Service: service,
    Message: tasks ? taskSentence(service, text, { ...tasks, named, unnamed }) : text,
  };
}
