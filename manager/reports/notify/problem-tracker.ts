import { limits } from '../../../common/pure/limits.ts';
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { utf8Length } from '../../../common/pure/text/utf8.ts';
import { newAnnouncedProblem, type AnnouncedProblem } from '../../../proto/gen/objects.ts';
import {
  eventKinds,
  problemKinds,
  type ProblemKind,
  problemId,
  transitionKinds,
  type Problem,
} from '../../../proto/http/problems.ts';
import type { NotifierRow } from '../../store/tables/notifiers.ts';
import { clipped } from './text.ts';
import { groupProblems, type ProblemGroup } from '../../../proto/http/problem-groups.ts';

/** A new leader announces no problem for this long, so that nodes can reconnect and report. */
export const settleMs: number = limits.nodeGraceMs + 5000;
/** How long a change that is due waits for others, so that they share a message. */
const gatherMs = 60_000;
/** A problem that begins this soon after its end is flapping. */
const flapWindowMs = 3_600_000;
/** How long a flapping problem must stay away. Each return doubles it, up to `flapWindowMs`. */
const flapHoldMs = 300_000;
/** An effect that begins this long after its cause may have another one. */
const lateEffectMs = 600_000;
/** Bounds the stored problems, so that the state fits a change set. */
const storedBytesMax = 131_072;
/** Only this many problems are stored with their cause. */
const causesMax = 100;

export interface ProblemChanges {
  readonly began: readonly (Problem & { readonly Flapping: boolean })[];
  readonly ended: readonly AnnouncedProblem[];
  /** What to store together with the message. */
  readonly stored: readonly AnnouncedProblem[];
}

/** Decides when one notifier is told that problems began or ended, during one leader term. */
export class ProblemTracker {
  readonly #settledAtMs: number;
  /** When each difference between the list and the announced problems is due, on the monotonic clock. */
  #dueAtMs: ReadonlyMap<string, number> = new Map();
  #isFirstList = true;

  constructor(termStartMs: number) {
    this.#settledAtMs = termStartMs + settleMs;
  }

  /** Takes the current list, and returns the ids of the problems whose change is to be sent now. */
  observe(
    row: NotifierRow,
    problems: readonly Problem[],
    { nowMs, wallMs }: { readonly nowMs: number; readonly wallMs: number },
  ): ReadonlySet<string> {
    const open = new Map(openProblems(row.state.problems).map((one) => [one.id, one]));
    const listed = new Set(problems.map(({ ID }) => ID));
    const dueAtMs = new Map<string, number>();
    const after = (waitMs: number): number => Math.max(nowMs + waitMs, this.#settledAtMs);
    const beginsAtMs = (problem: Problem): number => {
      const other = counterpartOf(problem);
      const holdMs = isEvent(problem.ID) ? 0 : row.spec.holdMs;
      const known = this.#dueAtMs.get(problem.ID);
      const inherited = open.has(other) ? undefined : this.#dueAtMs.get(other);
      // The time under earlier leaders counts, or short terms would hide a problem for ever.
      const lastedMs = this.#isFirstList ? wallMs - startOf(row, problem, wallMs) : 0;
      return known ?? inherited ?? (lastedMs > 0 ? nowMs + holdMs - lastedMs : after(holdMs));
    };
    let room = storedBytesMax - bytesOf([...open.values()]);
    for (const problem of groupProblems(problems).flatMap((one) => newsOf(row, one, open))) {
      room -= bytesOf([
        { id: problem.ID, name: nameOf(problem), causedBy: problem.CausedBy ?? '' },
      ]);
      if (room >= 0) dueAtMs.set(problem.ID, beginsAtMs(problem));
    }
    // A chat learns of the services that a recovering node brings back in one message.
    const holdsEnds =
      row.spec.type !== 'json' && problems.some(({ Kind }) => Kind === 'node-recovering');
    for (const { id, returns, causedBy } of open.values()) {
      // The end of a mere warning is told together with that of its cause.
      const isMinor = problemKinds[id.split('/')[0] as ProblemKind] === 'warning';
      if (listed.has(id) || (isMinor && listed.has(causedBy))) continue;
      if (holdsEnds && (causedBy !== '' || id.startsWith('node-down/'))) continue;
      const waitMs = isEvent(id) ? 0 : Math.max(row.spec.holdMs, dampingMs(returns));
      dueAtMs.set(id, this.#dueAtMs.get(id) ?? after(waitMs));
    }
    [this.#dueAtMs, this.#isFirstList] = [dueAtMs, false];
    if (nowMs < this.#settledAtMs) return new Set();
    const times = [...dueAtMs.values()];
    const latestMs = Math.min(...times) + gatherMs;
    const due = [...dueAtMs].filter(([, atMs]) => atMs <= nowMs).map(([id]) => id);
    const gathers = times.some((atMs) => atMs > nowMs && atMs <= latestMs);
    // An event, such as a kill, does not wait for the others.
    return new Set(gathers ? due.filter((id) => isEvent(id) && listed.has(id)) : due);
  }

  /** Called when the changes of these problems have been queued. */
  forget(ids: ReadonlySet<string>): void {
    this.#dueAtMs = new Map([...this.#dueAtMs].filter(([id]) => !ids.has(id)));
  }
}

/** Applies the changes of the `due` problems to the announced ones. Changes that are stored already are left out. */
export function problemChanges(
  announced: readonly AnnouncedProblem[],
  { problems, due }: { readonly problems: readonly Problem[]; readonly due: ReadonlySet<string> },
  wallMs: number,
): ProblemChanges {
  const isRecent = ({ endedAtMs }: AnnouncedProblem): boolean =>
    endedAtMs === 0 || wallMs - endedAtMs < flapWindowMs;
  const next = new Map(announced.filter(isRecent).map((one) => [one.id, one]));
  const listed = new Set(problems.map(({ ID }) => ID));
  const ended = openProblems(announced).filter(({ id }) => due.has(id) && !listed.has(id));
  for (const one of ended) next.set(one.id, { ...one, cause: '', endedAtMs: wallMs });
  const began: ProblemChanges['began'][number][] = [];
  let causes = [...next.values()].filter(({ cause }) => cause !== '').length;
  for (const problem of problems) {
    const { ID: id, Cause, Since, CausedBy: causedBy = '' } = problem;
    const earlier = next.get(id);
    if (!due.has(id) || isAnnounced(problem, earlier)) continue;
    const returns = (earlier?.returns ?? 0) + (earlier?.endedAtMs ? 1 : 0);
    causes += 1;
    const cause = causes <= causesMax ? clipped(Cause, 160) : '';
    const sinceMs = Math.max(0, parseRfc3339(Since) ?? 0);
    const about = { id, name: nameOf(problem), isMaintenance: problem.Maintenance === true };
    next.set(id, newAnnouncedProblem({ ...about, cause, causedBy, sinceMs, returns }));
    began.push({ ...problem, Flapping: returns > 0 });
  }
  const all = [...next.values()];
  return { began, ended, stored: bytesOf(all) > storedBytesMax ? openProblems(all) : all };
}

export function isEvent(id: string): boolean {
  return eventKinds.has(id.split('/')[0] ?? '');
}

export function openProblems(announced: readonly AnnouncedProblem[]): readonly AnnouncedProblem[] {
  return announced.filter(({ endedAtMs }) => endedAtMs === 0);
}

/** The listed problems that have been announced. */
export function stillOpen(
  announced: readonly AnnouncedProblem[],
  problems: readonly Problem[],
): ProblemChanges['began'] {
  const open = new Map(openProblems(announced).map((one) => [one.id, one]));
  return problems
    .filter(({ ID, Maintenance }) => (Maintenance ? open.get(ID)?.isMaintenance : open.has(ID)))
    .map((problem) => ({ ...problem, Flapping: open.get(problem.ID)?.returns !== 0 }));
}

/** Maintenance that has become a problem begins again, and so does a problem that a recovery or a drain no longer explains. */
function isAnnounced(
  { Maintenance = false, CausedBy }: Problem,
  stored?: AnnouncedProblem,
): boolean {
  if (!CausedBy && transitionKinds.has(stored?.causedBy.split('/')[0] ?? '')) return false;
  return stored?.endedAtMs === 0 && (Maintenance || !stored.isMaintenance);
}

/** A program gets every entry. A chat gets no maintenance, and a cause again only if it becomes critical or has a late critical effect. */
function newsOf(
  row: NotifierRow,
  group: ProblemGroup,
  open: ReadonlyMap<string, AnnouncedProblem>,
): Problem[] {
  const { cause, effects, level } = group;
  const all = [cause, ...effects];
  const news = all.filter((one) => !isAnnounced(one, open.get(one.ID)) && isNews(row, one));
  if (row.spec.type === 'json') return news;
  if (level === 'maintenance') return [];
  const isTold =
    open.has(cause.ID) && all.some((one) => one.Severity === level && open.has(one.ID));
  const lateMs = startOf(row, cause, 0) + lateEffectMs;
  return news.filter(
    (one) =>
      !isTold || one === cause || (one.Severity === 'critical' && startOf(row, one, 0) > lateMs),
  );
}

/** A failed release has its verdict, and a failing notifier cannot be told that it fails. */
function isNews({ state }: NotifierRow, { Kind }: Problem): boolean {
  return Kind !== 'release-failed' && !(Kind === 'notify-failed' && state.error !== '');
}

/** A problem that is older than the notifier counts as new. */
function startOf({ createdAtMs }: NotifierRow, { Since }: Problem, wallMs: number): number {
  return Math.max(createdAtMs, parseRfc3339(Since) ?? wallMs);
}

/** The id of the problem whose hold time this one continues. A service may alternate between down and degraded. */
function counterpartOf({ ID, Kind, Subject }: Problem): string {
  if (Kind === 'service-down') return problemId('service-degraded', Subject);
  return Kind === 'service-degraded' ? problemId('service-down', Subject) : ID;
}

function dampingMs(returns: number): number {
  return returns === 0 ? 0 : Math.min(flapHoldMs * 2 ** (returns - 1), flapWindowMs);
}

function nameOf({ Subject }: Problem): string {
  return clipped(Subject.Name, 128);
}

/** An upper bound of the encoded size, without the causes. */
function bytesOf(problems: readonly Pick<AnnouncedProblem, 'id' | 'name' | 'causedBy'>[]): number {
  return problems.reduce((sum, one) => sum + utf8Length(one.id + one.name + one.causedBy) + 32, 0);
}
