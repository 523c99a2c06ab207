import { text } from 'node:stream/consumers';
import type { WalkDirectory } from '../ports/disk-room.ts';
import { ShoalError } from '../pure/errors.ts';
import { startProgram } from './programs.ts';

/** Type, links, inode and blocks. A path follows only where an entry begins, so the names of users' files are never parsed. */
const fields = '%y %n %i %b';
const sums = String.raw`
NF > 4 { path = substr($0, index($0, "/") + 1) }
$1 == "d" || $2 == 1 || !seen[$3]++ { blocks[path] += $4; inodes[path]++ }
END { for (path in inodes) printf "%.0f %.0f %s\n", blocks[path] * 512, inodes[path], path }`;

/** `du` would need one walk for the bytes and another for the inodes. `nice` also lowers the I/O priority. Nothing is written to disk. */
export const walkDirectory: WalkDirectory = async (cwd, depth, signal) => {
  const deep = ['-path', `.${'/*'.repeat(depth + 1)}`, '-printf', `${fields}\\n`];
  const args = ['find', '.', '-xdev', ...deep, '-o', '-printf', `${fields} /%P\\n`];
  const options = { signal, env: { PATH: process.env['PATH'], LC_ALL: 'C' } };
  const find = startProgram('nice', ['-n19', ...args], { ...options, cwd });
  const awk = startProgram('nice', ['-n19', 'awk', sums], options);
  find.stderr.resume();
  find.stdout.pipe(awk.stdin);
  void awk.ended.then(() => find.stdout.destroy());
  const [output, found, summed] = await Promise.all([text(awk.stdout), find.ended, awk.ended]);
  signal.throwIfAborted();
  // `find` exits with 1 if a file has vanished.
  if ((found !== 0 && found !== 1) || summed !== 0 || output === '')
    throw new ShoalError('unavailable', `cannot measure ${cwd} with find and awk`);
  const lines = output.matchAll(/^(\d+) (\d+) (.*)$/gm);
  return new Map(
    lines.map(([, bytes, inodes, path = '']) => [
      path,
      { bytes: Number(bytes), inodes: Number(inodes) },
    ]),
  );
};
