import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { startProgram } from '../../../common/platform/programs.ts';
import type { Reclaimer } from '../../../common/ports/disk-room.ts';
import type { Amount } from '../../../common/pure/host/disk-amount.ts';
import { explained } from './file-errors.ts';

export interface Cached {
  readonly path: string;
  /** Does nothing if the directory is in use again. */
  remove(): Promise<void>;
}

/** Frees the directories that `unused` lists. */
export function cacheReclaimer(
  unused: (signal: AbortSignal) => Promise<readonly Cached[]>,
): Reclaimer {
  return {
    kind: 'caches',
    measure: async (disk, signal) => {
      const paths = [];
      for (const { path } of await explained('list a cache', unused(signal)))
        if (await disk.holds(path)) paths.push(path);
      return await freedBy(paths, signal);
    },
    free: async (cleanUp, signal) => {
      for (const one of await explained('list a cache', unused(signal)))
        if ((await cleanUp.holds(one.path)) && (await cleanUp.missing()))
          await explained(`remove ${one.path}`, one.remove());
    },
  };
}

/** What the removal of these trees of one disk frees. A file with a hard link elsewhere frees nothing. */
export async function freedBy(roots: readonly string[], signal: AbortSignal): Promise<Amount> {
  const freed = { bytes: 0, inodes: 0 };
  const seen = new Map<string, number>();
  if (roots.length === 0) return freed;
  const args = ['-H', ...roots, '-printf', String.raw`%y %b %n %i\n`];
  const find = startProgram('find', args, { signal, stdio: ['ignore', 'pipe', 'ignore'] });
  createInterface({ input: find.stdout }).on('line', (line) => {
    const [type, blocks, links, inode = ''] = line.split(' ');
    const count = (seen.get(inode) ?? 0) + 1;
    if (type !== 'd' && count < Number(links)) return void seen.set(inode, count);
    freed.bytes += Number(blocks) * 512;
    freed.inodes += 1;
  });
  await explained('measure files', once(find, 'close')).finally(() => signal.throwIfAborted());
  return freed;
}
