import { NodeClock } from '../../common/platform/clock.ts';
import { readDisk } from '../../common/platform/read-disk.ts';
import { DiskOwner } from '../../worker/disk/disk-owner.ts';
import { KeptLog } from './fakes/kept-log.ts';

/** An owner that has nothing to free: of the real disks, unless `parts` has `read`. */
export function diskOwner(parts = {}) {
  return new DiskOwner({ read: readDisk, clock: new NodeClock(), log: new KeptLog(), ...parts });
}

/** The reading of a disk without a limit of inodes. */
export function diskWith(freeBytes, bytes, device = 1) {
  return { device, size: { bytes, inodes: 0 }, free: { bytes: freeBytes, inodes: 0 } };
}
