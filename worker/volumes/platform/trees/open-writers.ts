import { constants, type BigIntStats } from 'node:fs';
import { lstat, readdir, readlink, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { unless } from '../file-errors.ts';

/** A process may end or close a file at any time, and may be closed to the daemon. */
export const outOfReach: readonly string[] = [
  'ENOENT',
  'ESRCH',
  'EACCES',
  'EPERM',
  'ESTALE',
  'ENOTCONN',
  'ENAMETOOLONG',
];

/** Finds the files that a process of this host has open for writing. It reads `/proc` once, at the first question. */
export class OpenWriters {
  #descriptors: Promise<ReadonlyMap<string, readonly string[]>> | undefined;

  async has(path: string, { dev, ino }: BigIntStats): Promise<boolean> {
    this.#descriptors ??= descriptorsByName();
    // A container sees the file in another directory, but under the same name.
    for (const descriptor of (await this.#descriptors).get(basename(path)) ?? []) {
      // The mode of the link shows how the file was opened.
      const link = await unless(outOfReach, lstat(descriptor));
      if (link === undefined || (link.mode & constants.S_IWUSR) === 0) continue;
      const file = await unless(outOfReach, stat(descriptor, { bigint: true }));
      if (file?.dev === dev && file.ino === ino) return true;
    }
    return false;
  }
}

async function descriptorsByName(): Promise<ReadonlyMap<string, readonly string[]>> {
  const byName = new Map<string, string[]>();
  for (const pid of (await readdir('/proc')).filter((name) => /^\d+$/.test(name))) {
    for (const fd of (await unless(outOfReach, readdir(`/proc/${pid}/fd`))) ?? []) {
      const descriptor = `/proc/${pid}/fd/${fd}`;
      const target = await unless(outOfReach, readlink(descriptor));
      if (target?.startsWith('/') !== true) continue;
      const same = byName.get(basename(target)) ?? [];
      same.push(descriptor);
      byName.set(basename(target), same);
    }
  }
  return byName;
}
