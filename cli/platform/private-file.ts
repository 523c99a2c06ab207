import { hostFiles } from '../../common/platform/host-files.ts';
import { stageFile, type StagedFile } from '../../common/run/replace-file.ts';
import { CliError } from '../commands/context.ts';
import { at } from '../render/json-fields.ts';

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
  const paths = process.getBuiltinModule('node:path');
  const disk = { ...hostFiles, syncDirectory: syncIfReadable };
  try {
    await using cleanup = new AsyncDisposableStack();
    const staged: StagedFile[] = [];
    for (const [name, bytes] of files) {
      const path = await resolveTarget(name);
      const temporary = `${paths.dirname(path)}/.shoal-${crypto.randomUUID()}.tmp`;
      const one = await stageFile(disk, { path, temporary }, (file) => file.writeFile(bytes));
      staged.push(cleanup.use(one));
    }
    for (const one of staged) await one.commit();
  } catch (error) {
    throw new CliError(writeFailure(error), undefined, error);
  }
}

/** A directory may be writable but not readable. The file is complete either way. */
async function syncIfReadable(path: string): Promise<void> {
  const fs = process.getBuiltinModule('node:fs/promises');
  await using directory = await fs.open(path, 'r').catch(() => undefined);
  await directory?.sync();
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
