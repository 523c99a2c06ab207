// What reports say about a database's log, without reading the repository.
import { listed } from '../../../common/pure/text/phrases.ts';
import { formatRfc3339, optionalTime } from '../../../common/pure/time/rfc3339.ts';
import type { LogRange } from '../../../proto/gen/backups.ts';
import type { LogReplay } from '../../../proto/gen/objects.ts';
import type { ReplayInfo, RewindRange } from '../../../proto/http/volume-backups.ts';
import { hasFeature } from '../../store/levels.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { slotsBoundTo } from '../../volumes/rules/users.ts';
import { isLatestDamaged } from './backup-checks.ts';
import { backupCoverage, successAtLocation } from './backup-coverage.ts';
import { postgresMountOf, rewindWindowMs } from './rewind.ts';

/** The part of the current unbroken log that the retention is sure to have kept. */
export function logWindow(view: StoreView, { id, backups }: VolumeRow): LogRange | undefined {
  const { sinceMs = 0, untilMs = 0 } = backups?.log ?? {};
  if (sinceMs === 0 || successAtLocation(view, backups) === undefined) return undefined;
  if (isLatestDamaged(backups?.checks)) return undefined;
  const windows = slotsBoundTo(view, id).map(
    ({ service }) => rewindWindowMs(service.current.spec) ?? 0,
  );
  const windowMs = Math.max(0, ...windows);
  if (windowMs === 0) return undefined;
  return { fromMs: Math.max(sinceMs, untilMs - windowMs), toMs: Math.max(sinceMs, untilMs) };
}

export function rangeView({ fromMs, toMs }: LogRange): RewindRange {
  return { From: formatRfc3339(fromMs), To: formatRfc3339(toMs) };
}

export function windowView(view: StoreView, row: VolumeRow | undefined): RewindRange | undefined {
  const window = row && logWindow(view, row);
  return window && rangeView(window);
}

export function replayView({ atMs, untilMs, commitMs }: LogReplay): ReplayInfo {
  const At = atMs === 0 ? 'latest' : formatRfc3339(atMs);
  return { At, Until: optionalTime(untilMs), LastCommit: optionalTime(commitMs) };
}

/** Names the data of a restore. A replay has an end only if the snapshot is a base. */
export function restoredText(snapshot: string, replay: LogReplay | undefined): string {
  const base = `snapshot ${snapshot.slice(0, 8)}`;
  if (!replay?.untilMs) return base;
  const commit = replay.commitMs
    ? `whose last commit is that of ${formatRfc3339(replay.commitMs)}`
    : 'which has no commit since';
  return `${base} and its log up to ${formatRfc3339(replay.untilMs)}, ${commit}`;
}

/** Offers the key to the PostgreSQL services that have scheduled backups of their files without it. */
export function rewindHint(view: StoreView): string | undefined {
  if (!hasFeature(view, 'rewind')) return undefined;
  const covered = backupCoverage(view).filter(({ schedule }) => schedule !== '');
  const names = covered.flatMap(({ volume, mode }) =>
    (mode === 'pause' ? slotsBoundTo(view, volume.id) : [])
      .filter((slot) => postgresMountOf(view, slot)?.name === volume.id)
      .map(({ service }) => service.current.spec)
      .flatMap((spec) => (rewindWindowMs(spec) === 0 ? spec.name : [])),
  );
  if (names.length === 0) return undefined;
  const isAppendOnly = covered.some(
    ({ volume }) => volume.backups?.skippedHousekeeping?.sinceMs === 0,
  );
  const growth = isAppendOnly ? ' The storage is append-only, so the log will only grow.' : '';
  return `To restore PostgreSQL to any second, add "backup: { rewind: 7d }" under x-shoal of ${listed([...new Set(names)].toSorted())}.${growth}`;
}
