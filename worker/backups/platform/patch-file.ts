import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { holdDirect, pathIn } from '../../volumes/platform/trees/beneath.ts';

const readBytes = 2 ** 20;
const writeBytes = 2 ** 16;

/**
 * Makes the file at `path` in the copy equal to that in the source, and writes only the blocks that differ. `rsync --inplace` takes
 * about three times as long, because it computes checksums.
 * @returns false if the file has to be copied instead
 */
export async function patchFile(
  roots: Readonly<Record<'source' | 'copy', string>>,
  path: string,
  signal: AbortSignal,
  compared?: (bytes: number) => void,
): Promise<boolean> {
  await using heldSource = await holdDirect(path, roots.source);
  await using heldCopy = await holdDirect(path, roots.copy);
  if (!heldSource || !heldCopy) return false;
  const [wanted, found] = [await heldSource.stat(), await heldCopy.stat()];
  const isSparse = wanted.blocks * 512 < wanted.size / 4;
  // Another link may belong to an earlier checkpoint.
  if (!wanted.isFile() || !found.isFile() || found.nlink > 1 || isSparse) return false;
  await using source = await open(pathIn(heldSource), constants.O_RDONLY | constants.O_NOATIME);
  await using copy = await open(pathIn(heldCopy), 'r+');
  await copy.truncate(wanted.size);
  const [next, old] = [Buffer.alloc(readBytes), Buffer.alloc(readBytes)];
  for (let position = 0; position < wanted.size; position += readBytes) {
    signal.throwIfAborted();
    const length = Math.min(readBytes, wanted.size - position);
    const reads = [source.read(next, 0, length, position), copy.read(old, 0, length, position)];
    if ((await Promise.all(reads)).some(({ bytesRead }) => bytesRead < length)) return false;
    compared?.(length);
    for (let start = 0; start < length; start += writeBytes) {
      const end = Math.min(length, start + writeBytes);
      if (next.compare(old, start, end, start, end) === 0) continue;
      const { bytesWritten } = await copy.write(next, start, end - start, position + start);
      if (bytesWritten < end - start) return false;
    }
  }
  return true;
}
