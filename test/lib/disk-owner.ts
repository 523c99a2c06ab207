import { execFileSync } from 'node:child_process';
import { dirname } from 'node:path';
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

/** An owner of the disk that a volume host describes. */
export function ownerOf(host, parts = {}) {
  const { signal } = new AbortController();
  return diskOwner({
    read: async () => diskWith((await host.storage(signal)).freeBytes, 0),
    ...parts,
  });
}

/** Adds the file `path`, so that its disk has `mebibytes` free. */
export async function fillDisk(path, mebibytes) {
  const { free } = await readDisk(dirname(path));
  execFileSync('fallocate', ['-l', String(free.bytes - mebibytes * 2 ** 20), path]);
}
