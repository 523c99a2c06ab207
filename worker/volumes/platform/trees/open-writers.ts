import { constants, type BigIntStats } from 'node:fs';
import { lstat, stat } from 'node:fs/promises';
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

export type OpenFile = readonly [descriptor: string, path: string];

/** Finds the files that a process of this host has open for writing. It reads `/proc` once, at the first question. */
export class OpenWriters {
  readonly #list: () => Promise<readonly OpenFile[]>;
  #byName: Promise<ReadonlyMap<string, readonly OpenFile[]>> | undefined;

  constructor(list: () => Promise<readonly OpenFile[]>) {
    this.#list = list;
  }

  async has(path: string, { dev, ino }: BigIntStats): Promise<boolean> {
    this.#byName ??= this.#list().then((all) => Map.groupBy(all, ([, file]) => basename(file)));
    // A container sees the file in another directory, but under the same name.
    for (const [descriptor] of (await this.#byName).get(basename(path)) ?? []) {
      // The mode of the link shows how the file was opened.
      const link = await unless(outOfReach, lstat(descriptor));
      if (link === undefined || (link.mode & constants.S_IWUSR) === 0) continue;
      const file = await unless(outOfReach, stat(descriptor, { bigint: true }));
      if (file?.dev === dev && file.ino === ino) return true;
    }
    return false;
  }
}
