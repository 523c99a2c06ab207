// Which snapshots a retention removes. restic's own rules cannot tell manual snapshots from scheduled ones, and trust every clock.
import { formatRfc3339 } from '../../common/pure/time/rfc3339.ts';
import type { KeepPolicy } from '../../proto/gen/backups.ts';
import { dumpFileName } from './dump-content.ts';
import type { StoredSnapshot } from './port.ts';
import { describeSnapshot } from './snapshots.ts';
import { elapsedOf, isManual } from './snapshot-tags.ts';

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
/** A retention by period keeps every snapshot for this long. */
const recentMs = 48 * hourMs;
/** Any retention keeps every manual snapshot for this long. */
const manualMs = 14 * dayMs;
/** Two clocks that differ by less are both taken as right. */
export const clockSlackMs: number = hourMs;

type Snapshots = readonly StoredSnapshot[];
type Rule = Exclude<keyof KeepPolicy, 'unknown'>;

/** Names the periods of each rule, in UTC. Weeks begin on Monday. */
const periods: readonly (readonly [Rule, (timeMs: number) => number | string])[] = [
  ['hourly', (ms) => Math.floor(ms / hourMs)],
  ['daily', (ms) => Math.floor(ms / dayMs)],
  ['weekly', (ms) => Math.floor((ms / dayMs + 3) / 7)],
  ['monthly', (ms) => formatRfc3339(ms).slice(0, 7)],
  ['yearly', (ms) => formatRfc3339(ms).slice(0, 4)],
];

/** The snapshots that `keep` does not keep. `series` is in the order in which they were taken. */
export function expiredSnapshots(series: Snapshots, keep: KeepPolicy, nowMs: number): Snapshots {
  const elapsedMs = series.reduce((most, each) => Math.max(most, elapsedOf(each)), 0);
  const isYoungManual = (each: StoredSnapshot): boolean =>
    isManual(each) && elapsedMs - elapsedOf(each) <= manualMs;
  const counted = series.filter((each) => !isYoungManual(each));
  const kept = new Set([
    ...series.slice(-1),
    ...series.filter(isYoungManual),
    ...keptBeforeDumps(series),
    ...(periods.some(([rule]) => keep[rule] > 0) ? recent(series) : []),
    ...lastOf(counted.filter(isScheduled), keep.last),
    ...byClock(counted, nowMs).flatMap((group) => keptByPeriod(group, keep)),
  ]);
  return series.filter((each) => !kept.has(each));
}

/** Only a load shows that a dump is usable. So the last snapshot of files stays, and each dump with over twice the size of every later one. */
function keptBeforeDumps(series: Snapshots): Snapshots {
  const kept = series.filter((each) => describeSnapshot(each).fileName === '').slice(-1);
  let largestBytes = 0;
  for (const each of series.toReversed()) {
    const { fileName, sizeBytes } = describeSnapshot(each);
    if (fileName !== dumpFileName) continue;
    if (sizeBytes > 2 * largestBytes) kept.push(each);
    largestBytes = Math.max(largestBytes, sizeBytes);
  }
  return kept;
}

/** The last scheduled snapshot of each period, and the first manual one, which later ones thus cannot displace. */
function keptByPeriod(snapshots: Snapshots, keep: KeepPolicy): Snapshots {
  const keepManual = { ...keep, daily: Math.max(keep.daily, keep.last) };
  return periods.flatMap(([rule, periodOf]) => {
    const newest = (list: Snapshots, count: number): readonly Snapshots[] =>
      lastOf([...Map.groupBy(list, ({ timeMs }) => periodOf(timeMs)).values()], count);
    return [
      ...newest(snapshots.filter(isScheduled), keep[rule]).flatMap((period) => period.slice(-1)),
      ...newest(snapshots, keepManual[rule]).flatMap((period) => period.find(isManual) ?? []),
    ];
  });
}

/** The snapshots of the last 48 hours. The longest gap between two of them does not count: it may be a jump of the clock. */
function recent(series: Snapshots): Snapshots {
  let sumMs = 0;
  let longestMs = 0;
  const tooOld = series.findLastIndex(({ timeMs }, index) => {
    const gapMs = Math.max(0, (series[index + 1]?.timeMs ?? timeMs) - timeMs);
    sumMs += gapMs;
    longestMs = Math.max(longestMs, gapMs);
    return sumMs - longestMs >= recentMs;
  });
  return series.slice(tooOld + 1);
}

/** Sets apart the snapshots that are dated in the future or before an earlier one, so that they use up no period of the others. */
function byClock(series: Snapshots, nowMs: number): readonly Snapshots[] {
  let latestMs = 0;
  const groups = Map.groupBy(series, ({ timeMs }) => {
    if (timeMs > nowMs + clockSlackMs) return 'ahead';
    latestMs = Math.max(latestMs, timeMs);
    return timeMs < latestMs - clockSlackMs ? 'behind' : 'right';
  });
  return [...groups.values()];
}

function isScheduled(snapshot: StoredSnapshot): boolean {
  return !isManual(snapshot);
}

function lastOf<T>(list: readonly T[], count: number): readonly T[] {
  return count === 0 ? [] : list.slice(-count);
}
