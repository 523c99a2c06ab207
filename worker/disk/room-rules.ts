// How full each kind of work may make a disk, and what may be deleted for it.
import type { DiskReading, GarbageKind, Work } from '../../common/ports/disk-room.ts';
import { excessOf, type Amount } from '../../common/pure/host/disk-amount.ts';
import { defaultDiskThreshold, diskMarginPercent } from '../../common/pure/host/disk-threshold.ts';

/** What the services keep at any threshold: this share of the bytes and the inodes, but no more bytes than this. */
const reserve = { share: 0.05, bytesMax: 2 ** 30 };

export type Limit = 'lowerMark' | 'threshold' | 'copies' | 'reserve' | 'none';

export const roomRules: Readonly<
  Record<Work, { readonly limit: Limit; readonly freesUpTo: GarbageKind }>
> = {
  /** A spare copy of a pulled image. */
  spare: { limit: 'lowerMark', freesUpTo: 'caches' },
  /** The archive of a pushed image. */
  archive: { limit: 'threshold', freesUpTo: 'spares' },
  /** A local copy that only shortens a pause. */
  copy: { limit: 'copies', freesUpTo: 'spares' },
  /** An automatic checkpoint. See also `missingFor`. */
  checkpoint: { limit: 'copies', freesUpTo: 'checkpoints' },
  /** Temporary files, and a backup's clone. */
  scratch: { limit: 'reserve', freesUpTo: 'spares' },
  /** A checkpoint that the user has asked for. */
  demanded: { limit: 'reserve', freesUpTo: 'checkpoints' },
  /** A pull, a load, a build or project files. Its size is a guess, so it is never refused. */
  image: { limit: 'reserve', freesUpTo: 'spares' },
  /** A restore, an import or a move. */
  data: { limit: 'none', freesUpTo: 'checkpoints' },
};

/** What is free until the given shares of the disk are used. */
export function freeBelow(
  { size, free }: DiskReading,
  percent: number,
  inodePercent: number = percent,
): Amount {
  const inodes = Math.floor(free.inodes - (size.inodes * (100 - inodePercent)) / 100);
  return {
    bytes: Math.floor(free.bytes - (size.bytes * (100 - percent)) / 100),
    inodes: size.inodes === 0 ? Infinity : inodes,
  };
}

/** @param threshold 100 if it is off */
export function spareOf(disk: DiskReading, limit: Limit, threshold: number): Amount {
  if (limit === 'none') return freeBelow(disk, 100);
  if (limit === 'lowerMark') return freeBelow(disk, threshold - diskMarginPercent);
  // A low threshold asks for early clean-ups, not for deploys without checkpoints.
  const percent = { threshold, copies: Math.max(threshold, defaultDiskThreshold), reserve: 100 };
  const { bytes, inodes } = freeBelow(disk, percent[limit], 100 * (1 - reserve.share));
  const reserved = Math.min(reserve.bytesMax, Math.floor(disk.size.bytes * reserve.share));
  return { bytes: Math.min(bytes, disk.free.bytes - reserved), inodes };
}

/** What must be freed before the work may write `wanted`. */
export function missingFor(
  work: Work,
  wanted: Amount,
  disk: DiskReading,
  threshold: number,
): Amount | undefined {
  const spare = spareOf(disk, roomRules[work].limit, threshold);
  if (work !== 'checkpoint') return excessOf(wanted, spare);
  // On a fuller disk, a checkpoint must leave as much as it takes, for the migration that follows.
  const beside = spareOf(disk, 'reserve', threshold).bytes - wanted.bytes;
  return excessOf(wanted, { ...spare, bytes: Math.max(spare.bytes, beside) });
}
