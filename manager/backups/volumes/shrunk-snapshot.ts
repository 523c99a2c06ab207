import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';

/** The earlier snapshots with the same kind of content. `snapshots` and the result are oldest first. */
export function snapshotsBefore(
  snapshots: readonly BackupSnapshot[],
  chosen: BackupSnapshot,
): readonly BackupSnapshot[] {
  const index = snapshots.findIndex(({ id }) => id === chosen.id);
  return snapshots
    .slice(0, Math.max(index, 0))
    .filter(({ fileName }) => fileName === chosen.fileName);
}

/** Warns if `chosen` has less than half the size of the snapshot before it, as after data was deleted. */
export function shrinkWarning(
  name: string,
  snapshots: readonly BackupSnapshot[],
  chosen: BackupSnapshot,
): string | undefined {
  const before = snapshotsBefore(snapshots, chosen).at(-1);
  if (before === undefined || 2 * chosen.sizeBytes >= before.sizeBytes) return undefined;
  return `snapshot ${snapshotText(chosen)} of ${name} is far smaller than the one before, ${snapshotText(before)}: it may have been taken after data was lost`;
}

/** Warns if the newest snapshot, which the user gets without naming one, may lack the data. */
export function newestWarning(
  name: string,
  snapshots: readonly BackupSnapshot[],
  newest: BackupSnapshot,
): string | undefined {
  const shrunk = shrinkWarning(name, snapshots, newest);
  // A volume's series is the time at which its data began. An empty database may be as large as a used one.
  const former = snapshots.findLast(
    ({ series }) => series !== '' && Number(series) < parseInt(newest.series, 10),
  );
  if (former === undefined) return shrunk;
  const renewed = `snapshot ${newest.id.slice(0, 8)} is from after ${name} was created again or its data was replaced, so it may lack the earlier data: the last snapshot from before is ${snapshotText(former)}`;
  return shrunk === undefined ? renewed : `${shrunk}; ${renewed}`;
}

/** Such as `4f2a91c0 (1.5GiB, 2026-03-01T02:30:00Z)`. */
export function snapshotText({ id, sizeBytes, timeMs }: BackupSnapshot): string {
  const time = formatRfc3339(timeMs).replace(/\.\d+/, '');
  return `${id.slice(0, 8)} (${humanBytes(sizeBytes)}, ${time})`;
}
