import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  lstatSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  type Stats,
} from 'node:fs';
import { ShoalError } from '../common/pure/errors.ts';
import type { FileStatus, ProjectDisk } from './compose/paths/disk.ts';

export const projectDisk: ProjectDisk = {
  status: (path) => orMissing(path, () => statusOf(lstatSync(path))),
  list: (path) => named(path, () => readdirSync(path)),
  read: (path) => named(path, () => readFileSync(path)),
  readLink: (path) => named(path, () => readlinkSync(path, 'buffer')),
  realPath: (path) => orMissing(path, () => realpathSync(path)),
  git: (path) => ({
    tracked: gitFiles(path, []),
    ignored: gitFiles(path, ['--others', '--ignored', '--exclude-standard', '--directory']),
  }),
  sha256: (bytes) => createHash('sha256').update(bytes).digest('hex'),
};

function statusOf(stats: Stats): FileStatus {
  const { mode, uid, gid, size } = stats;
  const status = { mode: mode & 0o7777, uid, gid, size };
  if (stats.isFile()) return { ...status, kind: 'file' };
  if (stats.isDirectory()) return { ...status, kind: 'directory' };
  return { ...status, kind: stats.isSymbolicLink() ? 'link' : 'special' };
}

/** Lists nothing if git is not installed or the directory is in no repository. */
function gitFiles(directory: string, options: readonly string[]): string[] {
  // A repository's configuration must not start a program.
  const args = ['-c', 'core.fsmonitor=false', '-C', directory, 'ls-files', '-z', ...options];
  const { status, stdout } = spawnSync('git', args, { encoding: 'utf8', maxBuffer: 2 ** 28 });
  return status === 0 ? stdout.split('\0').filter(Boolean) : [];
}

function orMissing<Value>(path: string, read: () => Value): Value | undefined {
  return named(path, () => {
    try {
      return read();
    } catch (error) {
      if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? ''))
        return undefined;
      throw error;
    }
  });
}

function named<Value>(path: string, read: () => Value): Value {
  try {
    return read();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const cause = code === 'EACCES' ? 'permission denied' : code;
    throw new ShoalError('invalidArgument', `cannot read ${path}: ${cause}`);
  }
}
