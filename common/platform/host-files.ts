import type * as Fs from 'node:fs/promises';
import type { FileSystem } from '../run/replace-file.ts';

// An `import` would slow down the start of every CLI command.
const fs = (): typeof Fs => process.getBuiltinModule('node:fs/promises');

/** For callers of `replaceFile` that need a file's owner and mode, or the errors of Node.js. */
export const hostFiles: FileSystem<Fs.FileHandle> = {
  open: (path) => fs().open(path, 'wx', 0o600),
  rename: (from, to) => fs().rename(from, to),
  remove: (path) => fs().rm(path, { force: true }),
  syncDirectory,
};

export async function syncDirectory(path: string): Promise<void> {
  await using directory = await fs().open(path, 'r');
  await directory.sync();
}
