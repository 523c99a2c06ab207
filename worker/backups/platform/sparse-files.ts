// restic stores a hole as a run of chunks of zeros, which all have the same id.
import { lstat, open, utimes } from 'node:fs/promises';
import { runProgram } from '../../../common/platform/programs.ts';
import { ShoalError } from '../../../common/pure/errors.ts';

const zeroChunkBytes = 524_288;
export const zeroChunkId = '07854d2fef297a06ba81685e660c332de36d5d18d546927d30daad6d7fda1541';

/** Sums the holes of each path in the output of `restic find --json`, which is one long line with an object for each chunk. */
export async function holesIn(output: AsyncIterable<Uint8Array>): Promise<Map<string, number>> {
  const holes = new Map<string, number>();
  const decoder = new TextDecoder();
  let rest = '';
  for await (const bytes of output) {
    const hits = (rest + decoder.decode(bytes, { stream: true })).split(',"parent_tree":');
    rest = hits.pop() ?? '';
    for (const hit of hits) {
      const path = JSON.parse(/"path":(".*")$/s.exec(hit)?.[1] ?? '""') as string;
      holes.set(path, (holes.get(path) ?? 0) + zeroChunkBytes);
    }
  }
  return holes;
}

/** Replaces the content of a file and skips its zeros. The file keeps its times. */
export async function fillSparse(path: string, content: AsyncIterable<Uint8Array>): Promise<void> {
  const { atimeMs, mtimeMs } = await lstat(path);
  await using file = await open(path, 'w');
  let size = 0;
  for await (const bytes of content) {
    const isZero = bytes[0] === 0 && Buffer.compare(bytes.subarray(1), bytes.subarray(0, -1)) === 0;
    if (!isZero && (await file.write(bytes, 0, bytes.length, size)).bytesWritten < bytes.length)
      throw new ShoalError('diskFull', 'cannot restore a sparse file: the disk is full');
    size += bytes.length;
  }
  await file.truncate(size);
  await file.utimes(atimeMs / 1000, mtimeMs / 1000);
}

/** Frees the zeros of a restored file, if its file system can. A program is left alone, because it would lose its capabilities. */
export async function digHoles(path: string): Promise<void> {
  const { atimeMs, mtimeMs, mode } = await lstat(path);
  if ((mode & 0o111) !== 0) return;
  await runProgram('fallocate', ['--dig-holes', path]).catch(() => undefined);
  await utimes(path, atimeMs / 1000, mtimeMs / 1000);
}
