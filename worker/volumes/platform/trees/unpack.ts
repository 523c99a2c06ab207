// Writes entries into places that no container can reach.
import { lchown, mkdir, open, symlink, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import type { TreeEntry } from '../../../../common/pure/file-tree.ts';

/** Files that are written at once, so that their syncs share journal commits. */
const filesAtOnce = 16;

/** Writes a whole tree durably at `root`, which must not exist. */
export async function unpack(
  root: string,
  entries: readonly TreeEntry[],
  signal: AbortSignal,
  atOnce: number = filesAtOnce,
): Promise<void> {
  const directories = entries.filter(({ kind }) => kind === 'directory');
  for (const { path } of directories) await mkdir(join(root, path), { mode: 0o700 });
  const leaves = entries.filter(({ kind }) => kind !== 'directory');
  await inBatches(leaves, atOnce, signal, (entry) => writeLeaf(join(root, entry.path), entry));
  await inBatches(directories.toReversed(), atOnce, signal, async (entry) => {
    await using directory = await open(join(root, entry.path), 'r');
    await settle(directory, entry);
  });
}

/** Creates a file or a link. */
export async function writeLeaf(path: string, entry: TreeEntry): Promise<void> {
  if (entry.kind === 'link') {
    await symlink(Buffer.from(entry.data), path);
    if (isRoot()) await lchown(path, entry.uid, entry.gid);
    return;
  }
  await using file = await open(path, 'wx', 0o600);
  await file.writeFile(entry.data);
  await settle(file, entry);
}

/** Sets the owner and the mode, in that order because `chown` clears the setuid bit, and syncs. */
export async function settle(
  file: FileHandle,
  { uid, gid, mode }: Pick<TreeEntry, 'uid' | 'gid' | 'mode'>,
): Promise<void> {
  if (isRoot()) await file.chown(uid, gid);
  await file.chmod(mode);
  await file.sync();
}

function isRoot(): boolean {
  return process.geteuid?.() === 0;
}

/** A batch has ended before its error is thrown, so the caller can remove what was written. */
async function inBatches(
  entries: readonly TreeEntry[],
  atOnce: number,
  signal: AbortSignal,
  write: (entry: TreeEntry) => Promise<void>,
): Promise<void> {
  for (let start = 0; start < entries.length; start += atOnce) {
    signal.throwIfAborted();
    const writes = entries.slice(start, start + atOnce).map(write);
    await Promise.allSettled(writes);
    await Promise.all(writes);
  }
}
