/** How much of the past the charts show. */
const historyMs = 5 * 60_000;
/** A longer pause between two measurements, as in a hidden tab, is drawn as a gap. */
const gapMs = 15_000;

/** A value of null is a gap in the line. */
export interface UsagePoint {
  readonly atMs: number;
  readonly cpuPercent: number | null;
  readonly memoryBytes: number | null;
}

/** Appends a point, and drops those that are older than `historyMs`. */
export function withPoint(
  history: readonly UsagePoint[],
  point: UsagePoint,
): readonly UsagePoint[] {
  const kept = history.filter(({ atMs }) => atMs >= point.atMs - historyMs && atMs < point.atMs);
  const last = kept.at(-1);
  if (last !== undefined && point.atMs - last.atMs > gapMs)
    kept.push({ atMs: last.atMs + 1, cpuPercent: null, memoryBytes: null });
  return [...kept, point];
}
