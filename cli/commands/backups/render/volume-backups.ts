import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import { formatRfc3339, parseRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import type {
  BackupRepositoryInfo,
  BackupVerification,
  ReplayInfo,
  RewindRange,
  VolumeSnapshot,
} from '../../../../proto/http/volume-backups.ts';
import { humanAgo } from '../../../render/age.ts';
import { renderList } from '../../../render/format.ts';
import { printable } from '../../../render/text.ts';

/** A snapshot's id as restic abbreviates it. */
export function shortSnapshot(id: string): string {
  return id.slice(0, 8);
}

/** Such as `2026-03-01T02:30:00Z (5 hours ago)`. */
export function timeWithAge(time: string, nowMs: number): string {
  return `${time.replace(/\.\d+/, '')} (${humanAgo(parseRfc3339(time) ?? 0, nowMs)})`;
}

/** When the `latest` backup was last verified. */
export function verifiedText(
  latest: object | undefined,
  verification: BackupVerification | undefined,
  nowMs: number,
): string {
  if (verification?.State === 'damaged') return 'DAMAGED';
  if (verification?.Time === undefined) return latest === undefined ? '-' : 'never';
  const age = humanAgo(parseRfc3339(verification.Time) ?? 0, nowMs);
  if (verification.State === 'pending') return `not yet (an earlier backup ${age})`;
  return verification.Damage === '' ? age : `${age} (others damaged)`;
}

/** The table of `volume snapshots`. */
export function renderSnapshots(
  snapshots: readonly VolumeSnapshot[],
  nowMs: number,
  format?: string,
): string {
  return renderList(
    ['ID', 'Time', 'Node', 'Size', 'Content', 'Damaged'],
    snapshots.map(({ ID, Time, Node, Size, Content, Damaged, Incomplete }) => [
      shortSnapshot(ID),
      timeWithAge(Time, nowMs),
      Node,
      humanBytes(Size),
      Content,
      Damaged === true ? 'yes' : Incomplete === true ? 'incomplete set' : '-',
    ]),
    format,
  );
}

/** The text of `volume repository show`. */
export function renderRepository(info: BackupRepositoryInfo, nowMs: number): string {
  const { Schedule, Last, Error: error } = info.Cluster;
  const facts = [
    ['Location', info.Location],
    ['Environment', info.Environment.join(', ') || '-'],
    ['Cluster schedule', Schedule || '-'],
    ['Cluster backup', Last === undefined ? '-' : timeWithAge(Last.Time, nowMs)],
    ['Verified', verifiedText(Last, info.Cluster.Verification, nowMs)],
    ['Reads data', info.ReadData === true ? 'a part each day' : 'no'],
    ...(error === '' ? [] : [['Error', error] as const]),
  ] as const;
  return facts.map(([name, text]) => `${name.padEnd(18)}${printable(text)}\n`).join('');
}

/** Follows the name of a restore's snapshot. */
export function replayedText(replay: ReplayInfo | undefined): string {
  if (replay === undefined) return '';
  return `, and its log up to ${replay.LastCommit ? `the commit of ${replay.LastCommit}` : replay.Until}`;
}

/** The times to which a database can be restored. */
export function renderRanges(ranges: readonly RewindRange[], nowMs: number): string {
  const lines = ranges.flatMap((range, index) => [
    ...(index === 0 ? [] : ['  (a gap)']),
    `  ${rangeText(range, nowMs)}`,
  ]);
  return lines.length === 0 ? '' : `\nWith --at, you can restore any moment\n${lines.join('\n')}\n`;
}

/** The start is rounded up to a whole second. */
export function rangeText({ From, To }: RewindRange, nowMs: number): string {
  // Both ends are rounded inwards, so a range within one second would run backwards.
  const fromMs = Math.ceil((parseRfc3339(From) ?? 0) / 1000) * 1000;
  const end = fromMs > (parseRfc3339(To) ?? 0) ? '' : ` to ${timeWithAge(To, nowMs)}`;
  return `from ${formatRfc3339(fromMs)}${end}`;
}
