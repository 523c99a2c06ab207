import { humanBytes } from '../../common/pure/byte-size.ts';
import { parseRfc3339 } from '../../common/pure/rfc3339.ts';
import type { BackupRepositoryInfo, VolumeSnapshot } from '../../proto/http/volume-backups.ts';
import { humanAgo } from './age.ts';
import { renderList } from './format.ts';
import { printable } from './text.ts';

/** A snapshot's id as restic abbreviates it. */
export function shortSnapshot(id: string): string {
  return id.slice(0, 8);
}

/** Such as `2026-03-01T02:30:00Z (5 hours ago)`. */
export function timeWithAge(time: string, nowMs: number): string {
  return `${time.replace(/\.\d+/, '')} (${humanAgo(parseRfc3339(time) ?? 0, nowMs)})`;
}

/** The table of `volume snapshots`. */
export function renderSnapshots(
  snapshots: readonly VolumeSnapshot[],
  nowMs: number,
  format?: string,
): string {
  return renderList(
    ['ID', 'Time', 'Node', 'Size', 'Content'],
    snapshots.map(({ ID, Time, Node, Size, Content }) => [
      shortSnapshot(ID),
      timeWithAge(Time, nowMs),
      Node,
      humanBytes(Size),
      Content,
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
    ...(error === '' ? [] : [['Error', error] as const]),
  ] as const;
  return facts.map(([name, text]) => `${name.padEnd(18)}${printable(text)}\n`).join('');
}
