import { hash } from 'node:crypto';

/** Directories that a move's source remembers in order to notice renames. Beyond that it compares more files by content. */
const maxMoveDirectories = 200_000;

/** The kernel stamps files with a clock that lags by up to one tick. */
const clockLagMs = 20;

/** The arguments with which `find` prints the entries that `ChangedFiles` reads, each directory before its content. */
export const findArguments: readonly string[] = [
  '.',
  '-ignore_readdir_race',
  '-printf',
  String.raw`%y %i %C@ %p\0`,
];

/**
 * Picks the files that rsync's comparison of size and mtime could miss: those with a recent ctime,
 * and those below a renamed directory, whose own ctime does not change.
 */
export class ChangedFiles {
  /** Digests of the inode and path of each directory in the previous listing. One that is missing counts as renamed if it changed. */
  #directories = new Set<string>();

  /** Turns the output of `find` into paths that each end with a NUL. Names are bytes, which need not be UTF-8. */
  async *select(listing: AsyncIterable<Buffer>, sinceMs: number): AsyncGenerator<Buffer> {
    const directories = new Set<string>();
    let renamed: string | undefined;
    let rest = '';
    for await (const chunk of listing) {
      const entries = (rest + chunk.toString('latin1')).split('\0');
      rest = entries.pop() ?? '';
      let paths = '';
      for (const entry of entries) {
        const [type = '', inode = '', ctime = ''] = entry.split(' ', 3);
        const path = entry.slice(type.length + inode.length + ctime.length + 3);
        if (renamed !== undefined && !path.startsWith(renamed)) renamed = undefined;
        const isChanged = renamed !== undefined || latestMs(Number(ctime)) >= sinceMs;
        if (type !== 'd') paths += isChanged ? `${path}\0` : '';
        else {
          const digest = hash('sha256', `${inode} ${path}`, 'buffer').toString('latin1', 0, 12);
          if (isChanged && !this.#directories.has(digest)) renamed ??= `${path}/`;
          if (directories.size < maxMoveDirectories) directories.add(digest);
        }
      }
      if (paths !== '') yield Buffer.from(paths, 'latin1');
    }
    this.#directories = directories;
  }
}

/** The latest time at which a change may have left this ctime. Some file systems store whole seconds. */
function latestMs(ctimeSeconds: number): number {
  return (ctimeSeconds + (Number.isInteger(ctimeSeconds) ? 1 : 0)) * 1000 + clockLagMs;
}
