import { ShoalError } from '../../../common/pure/errors.ts';
import type { SnapshotEntry, SnapshotPathJob } from '../../../proto/gen/backups.ts';
import { ConfinedProcess, systemEnv as env } from '../../volumes/platform/confined-process.ts';
import { explained } from '../../volumes/platform/file-errors.ts';
import { hold, openBeneath, pathIn } from '../../volumes/platform/trees/beneath.ts';

/** restic's word for each of find's. */
const types: Readonly<Record<string, string>> = {
  f: 'file',
  d: 'dir',
  l: 'symlink',
  p: 'fifo',
  s: 'socket',
  b: 'dev',
  c: 'chardev',
};

/** Implements `Archives.entries`. As in a snapshot, no path leads through a link. */
export async function* treeEntries(
  directory: string,
  { path, isRecursive }: Pick<SnapshotPathJob, 'path' | 'isRecursive'>,
  signal: AbortSignal,
): AsyncGenerator<SnapshotEntry> {
  const names = path.split('/');
  await using parent = await explained(`read ${path}`, openBeneath(directory, names.slice(0, -1)));
  await using held = parent && (await hold(pathIn(parent, names.at(-1) || '.')));
  if (held === undefined)
    throw new ShoalError('notFound', `that copy has no ${path}: a path starts at the volume's top`);
  const depth = isRecursive ? [] : ['-maxdepth', '1'];
  const args = [`./${path}`, ...depth, '-printf', String.raw`%y %s %T@ %p\0`];
  const script = 'exec find "$@"';
  await using find = new ConfinedProcess({ directory, access: 'ro', script, args, env }, signal);
  let rest = '';
  for await (const text of find.pipe(1).setEncoding('utf8') as AsyncIterable<string>) {
    const lines = (rest + text).split('\0');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      const [, kind = '', size, seconds, name = ''] = /^(.) (\d+) (\S+) \.\/(.*)/s.exec(line) ?? [];
      const modifiedMs = Math.max(0, Math.floor(Number(seconds) * 1000));
      const sizeBytes = kind === 'f' ? Number(size) : 0;
      if (name !== path || kind !== 'd')
        yield { path: name, type: types[kind] ?? kind, sizeBytes, modifiedMs };
    }
  }
  const { exitCode, errors } = await find.ended();
  if (exitCode !== 0) throw new ShoalError('storageFailed', `cannot list the files: ${errors[0]}`);
}
