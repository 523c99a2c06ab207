import type { FileHandle } from 'node:fs/promises';
import type { TreeEntry } from '../../../../common/pure/stacks/file-tree.ts';

/** Sets the owner and the mode, in that order because `chown` clears the setuid bit, and syncs. */
export async function settle(
  file: FileHandle,
  { uid, gid, mode }: Pick<TreeEntry, 'uid' | 'gid' | 'mode'>,
): Promise<void> {
  if (process.geteuid?.() === 0) await file.chown(uid, gid);
  await file.chmod(mode);
  await file.sync();
}
