// Chooses the base and the spans for a moment, or refuses with the nearest moments that work.
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { BackupSnapshot, LogRange } from '../../../proto/gen/backups.ts';
import { isBaseOf, untilOf, type KnownEnd, type Run } from './spans.ts';

/** The spans from a base up to a moment. */
export interface LogPath {
  readonly base: BackupSnapshot;
  readonly spans: Run;
  /** 0 for the end of the log. */
  readonly atMs: number;
  /** The restored data has every commit that was acknowledged at this time. */
  readonly untilMs: number;
  /** The command that restores the volume, to which `--at` can be added. */
  readonly command: string;
}

export interface PathQuery {
  /** 0 for the end of the log. */
  readonly atMs: number;
  /** The log is known to reach this far. */
  readonly position: number;
  readonly command: string;
}

/** The newest base that can reach the time. @throws ShoalError `failedPrecondition` outside the ranges */
export function baseFor(
  {
    runs,
    bases,
    known,
  }: { runs: readonly Run[]; bases: readonly BackupSnapshot[]; known?: KnownEnd | undefined },
  ranges: readonly LogRange[],
  atMs: number,
): BackupSnapshot {
  const reaches = (base: BackupSnapshot): boolean =>
    base.timeMs <= atMs && runs.some((run) => isBaseOf(run, base) && untilOf(run, known) >= atMs);
  const found = bases.findLast(reaches);
  if (found !== undefined) return found;
  if (ranges.length === 0) throw refused('its log has no moment that can be restored yet');
  const before = Math.max(...ranges.map(({ toMs }) => (toMs < atMs ? toMs : -Infinity)));
  const after = ranges.find(({ fromMs }) => fromMs > atMs)?.fromMs ?? Infinity;
  const nearest = [before, after]
    .filter((ms) => Number.isFinite(ms))
    .map((ms) => formatRfc3339(ms));
  const place =
    nearest.length > 1 ? 'in a gap of its log' : 'outside the times that its log covers';
  throw refused(
    `${formatRfc3339(atMs)} lies ${place}. The nearest that can be restored: ${nearest.join(' and ')}`,
  );
}

/** @throws ShoalError `failedPrecondition` if a span is missing, which must never pass for the end of the log */
export function pathFrom(base: BackupSnapshot, runs: readonly Run[], query: PathQuery): LogPath {
  const { atMs, position, command } = query;
  const ofChain = runs.filter((one) => one[0]?.chain === base.base?.chain);
  const run = ofChain.findLast((one) => isBaseOf(one, base)) ?? [];
  const first = run.findLastIndex(({ from }) => from <= (base.base?.position ?? 0));
  const reaching = run.findIndex((span, at) => at >= first && atMs > 0 && span.untilMs >= atMs);
  const spans = run.slice(first, reaching < 0 ? undefined : reaching + 1);
  const last = spans.at(-1);
  const untilMs = atMs || Math.max(last?.untilMs ?? 0, base.timeMs);
  const path = { base, spans, atMs, untilMs, command };
  if (reaching >= 0 || (last && run === ofChain.at(-1) && last.to >= position)) return path;
  throw brokenLog(path, spans.length, 'missing');
}

/** The error's field `brokenChain` names the chain. @param goodCount how many of the path's spans are intact */
export function brokenLog(
  { base, spans, command }: LogPath,
  goodCount: number,
  cause: string,
): Error {
  const untilMs = spans[goodCount - 1]?.untilMs ?? 0;
  const way =
    untilMs >= base.timeMs
      ? `To restore it up to the last good commit, run "${command} --at ${formatRfc3339(untilMs)}"`
      : `To restore its snapshot without the log, run "${command} --at ${base.id.slice(0, 8)}"`;
  const message = `a part of the database's log is ${cause}. Nothing was changed. ${way}`;
  const fields = { brokenChain: base.base?.chain ?? '' };
  return new ShoalError('failedPrecondition', message, { fields });
}
