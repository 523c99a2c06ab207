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
  EBADF: 'it is closed, or not open for writing',
  EIO: 'input/output error',
};

/** Says why a write failed, without the path. */
export function writeFailure(error: unknown): string {
  if (error instanceof CliError) return error.message;
  const code = String(at(error, 'code'));
  return reasons[code] ?? code;
}

/** Implements `CommandContext.writePrivateFile`. */
export function writePrivateFile(path: string, bytes: Uint8Array): Promise<void> {
  return replacePrivateFiles([[path, bytes]]);
}

/** Like `writePrivateFile`, for files that belong together: none is replaced until all are on the disk. */
export async function replacePrivateFiles(
  files: readonly (readonly [path: string, bytes: Uint8Array])[],
): Promise<void> {
  const fs = process.getBuiltinModule('node:fs/promises');
  const paths = process.getBuiltinModule('node:path');
  const targets = new Map<string, string>();
  try {
    for (const [path, bytes] of files) {
      const target = await resolveTarget(path);
      const temporary = `${paths.dirname(target)}/.shoal-${crypto.randomUUID()}.tmp`;
      await using file = await fs.open(temporary, 'wx', 0o600);
      targets.set(temporary, target);
      await file.writeFile(bytes);
      await file.sync();
    }
    for (const [temporary, target] of targets) {
      await fs.rename(temporary, target);
      // Skip the directory fsync if the directory is writable but not readable. The file is complete
      // either way.
      await using parent = await fs.open(paths.dirname(target), 'r').catch(() => undefined);
      await parent?.sync();
    }
  } catch (error) {
    for (const temporary of targets.keys()) await fs.rm(temporary, { force: true });
    throw new CliError(writeFailure(error), undefined, error);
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
