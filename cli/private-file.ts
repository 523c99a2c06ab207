import { CliError } from './commands/context.ts';
import { at } from './render/json-fields.ts';

const reasons: Readonly<Record<string, string>> = {
  ENOENT: 'its directory does not exist',
  ENOTDIR: 'its directory does not exist',
  EACCES: 'permission denied',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
  EDQUOT: 'the disk quota is exceeded',
  EFBIG: 'the file would be too large',
};

/** Implements `CommandContext.writePrivateFile`. */
export async function writePrivateFile(path: string, bytes: Uint8Array): Promise<void> {
  try {
    await replace(await resolveTarget(path), bytes);
  } catch (error) {
    if (error instanceof CliError) throw error;
    const code = String(at(error, 'code'));
    throw new CliError(reasons[code] ?? code, undefined, error);
  }
}

/**
 * Resolves symbolic links and rejects non-regular files, because a rename would replace a link or a
 * device instead of writing to it.
 */
async function resolveTarget(path: string): Promise<string> {
  const fs = process.getBuiltinModule('node:fs');
  const stats = fs.statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return path;
  if (!stats.isFile()) throw new CliError('it is not a regular file');
  return await fs.promises.realpath(path);
}

async function replace(path: string, bytes: Uint8Array): Promise<void> {
  const fs = process.getBuiltinModule('node:fs/promises');
  const directory = process.getBuiltinModule('node:path').dirname(path);
  const temporary = `${directory}/.shoal-${crypto.randomUUID()}.tmp`;
  await using file = await fs.open(temporary, 'wx', 0o600);
  try {
    await file.writeFile(bytes);
    await file.sync();
    await fs.rename(temporary, path);
  } catch (error) {
    await fs.rm(temporary, { force: true });
    throw error;
  }
  // Skip the directory fsync if the directory is writable but not readable. The file is complete
  // either way.
  await using parent = await fs.open(directory, 'r').catch(() => undefined);
  await parent?.sync();
}
