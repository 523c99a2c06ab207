// The snapshots in the repository of a database's log, and which moments they can restore.
//
// A chain is one unbroken history of the database. A span is a stretch of a chain: a snapshot with the pieces that were
// shipped within an hour. Each round stores the span again with further pieces. A base is a snapshot of the volume.
import type { BackupSnapshot, LogRange } from '../../../proto/gen/backups.ts';
import type { StoredSnapshot } from '../port.ts';
import { validTag } from '../snapshots.ts';
import type { WalSource } from './wal-pages.ts';

const spanTag = 'shoal-log';
const dayMs = 86_400_000;

export interface Span extends WalSource {
  readonly chain: string;
  readonly id: string;
  /** The span that it continues, or empty. */
  readonly previous: string;
  /** `from` is the start of a page. */
  readonly from: number;
  readonly to: number;
  /** The chain has, up to `to`, every commit that was acknowledged at this time of the server's clock. */
  readonly untilMs: number;
  /** The last page that is not blank, and the hash of its shipped bytes. */
  readonly tail: number;
  readonly tailHash: string;
}

export interface StoredSpan extends Span {
  readonly snapshotId: string;
  /** Its shorter snapshots that are not tidied yet, shortest first. */
  readonly earlier?: readonly StoredSpan[];
}

/** Spans that join, in order. */
export type Run = readonly StoredSpan[];

const texts = ['chain', 'id', 'previous', 'systemId', 'tailHash'] as const;
const numbers = ['from', 'to', 'untilMs', 'tail', 'timeline', 'segmentBytes'] as const;

export function tagsOf(span: Span): readonly string[] {
  return [validTag, spanTag, ...[...texts, ...numbers].map((name) => `${name}=${span[name]}`)];
}

/** The newest snapshot of each span, in the order of the snapshots. */
export function spansIn(snapshots: readonly StoredSnapshot[]): readonly StoredSpan[] {
  const spans = new Map<string, StoredSpan[]>();
  for (const { id: snapshotId, tags } of snapshots) {
    const value = (name: string): string =>
      tags.find((tag) => tag.startsWith(`${name}=`))?.slice(name.length + 1) ?? '';
    const span = Object.fromEntries([
      ['snapshotId', snapshotId],
      ...texts.map((name) => [name, value(name)]),
      ...numbers.map((name) => [name, Number(value(name))]),
    ]) as StoredSpan;
    if (tags.includes(spanTag)) spans.getOrInsert(span.id, []).push(span);
  }
  return [...spans.values()].flatMap((all) => {
    const earlier = all.toSorted((left, right) => left.to - right.to);
    const newest = earlier.pop();
    return newest ? { ...newest, earlier } : [];
  });
}

/** A damaged span ends with its last intact snapshot, which no other span continues. */
export function intactSpans(
  spans: readonly StoredSpan[],
  isDamaged: (snapshotId: string) => boolean,
): readonly StoredSpan[] {
  return spans.flatMap((span) => {
    if (!isDamaged(span.snapshotId)) return span;
    const intact = span.earlier?.findLast(({ snapshotId }) => !isDamaged(snapshotId));
    return intact ? { ...intact, id: intact.snapshotId } : [];
  });
}

/** One run for each span that no other continues, oldest first. A lost span splits a chain, and so does a cloned server. */
export function runsOf(spans: readonly StoredSpan[]): readonly Run[] {
  const byId = new Map(spans.map((span) => [span.id, span]));
  const before = ({ previous, from }: Span): StoredSpan | undefined => {
    const span = byId.get(previous);
    return span && span.to >= from ? span : undefined;
  };
  const continued = new Set(spans.map(before));
  return spans
    .filter((span) => !continued.has(span))
    .map((last) => {
      const run = new Set([last]);
      for (const span of run) run.add(before(span) ?? span);
      return [...run].toReversed();
    });
}

export function isBaseOf(run: Run, { base }: BackupSnapshot): boolean {
  const first = run[0];
  if (first === undefined || base?.chain !== first.chain) return false;
  return first.from <= base.position && base.position <= (run.at(-1)?.to ?? 0);
}

/** What the cluster knows of the current chain. An idle server's rounds upload nothing, so only this shows them. */
export type KnownEnd = Pick<Span, 'chain' | 'untilMs'> & { readonly position: number };

export function untilOf(run: Run, known: KnownEnd | undefined): number {
  const { chain, to = 0, untilMs = 0 } = run.at(-1) ?? {};
  const isKnown = known !== undefined && known.chain === chain && known.position <= to;
  return isKnown ? Math.max(untilMs, known.untilMs) : untilMs;
}

/** The times that can be restored, in order. */
export function rangesOf(
  runs: readonly Run[],
  bases: readonly BackupSnapshot[],
  known: KnownEnd | undefined,
): readonly LogRange[] {
  return runs
    .map((run) => ({
      fromMs: Math.ceil(
        Math.min(...bases.flatMap((base) => (isBaseOf(run, base) ? base.timeMs : []))),
      ),
      toMs: untilOf(run, known),
    }))
    .filter(({ fromMs, toMs }) => fromMs <= toMs)
    .toSorted((left, right) => left.fromMs - right.fromMs);
}

/** The bases that the window needs: the last one before it, and then each chain's first of each day. */
export function neededBases(
  snapshots: readonly BackupSnapshot[],
  windowStartMs: number,
): readonly BackupSnapshot[] {
  const bases = snapshots.filter(({ base }) => base !== undefined);
  const days = Map.groupBy(
    bases.filter(({ timeMs }) => timeMs > windowStartMs),
    ({ base, timeMs }) => `${base?.chain} ${Math.floor(timeMs / dayMs)}`,
  );
  return [
    bases.findLast(({ timeMs }) => timeMs <= windowStartMs) ?? [],
    ...days.values().map((day) => day.slice(0, 1)),
  ].flat();
}
