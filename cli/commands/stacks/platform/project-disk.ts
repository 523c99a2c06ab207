import { createHash } from 'node:crypto';
import {
  lstatSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  type Stats,
} from 'node:fs';
import { outputOrNothing } from '../../../../common/platform/programs.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { plainRemote } from '../../../../common/pure/stacks/git-remote.ts';
import type { StackOrigin } from '../../../../proto/http/stacks.ts';
import type { FileStatus, ProjectDisk } from '../../../compose/paths/disk.ts';

export const projectDisk: ProjectDisk = {
  isMac: process.platform === 'darwin',
  status: (path) => orMissing(path, () => statusOf(lstatSync(path))),
  list: (path) => named(path, () => readdirSync(path)),
  read: (path) => named(path, () => readFileSync(path)),
  readLink: (path) => named(path, () => readlinkSync(path, 'buffer')),
  realPath: (path) => orMissing(path, () => realpathSync(path)),
  git: (path) => ({
    tracked: gitFiles(path, []),
    ignored: gitFiles(path, ['--others', '--ignored', '--exclude-standard', '--directory']),
  }),
  origin: gitOrigin,
  lacksCommit,
  // Reading it with `process.umask()` is deprecated.
  umask: () => Number.parseInt(outputOrNothing('/bin/sh', ['-c', 'umask']) ?? '022', 8),
  sha256: (bytes) => createHash('sha256').update(bytes).digest('hex'),
};

function statusOf(stats: Stats): FileStatus {
  const { mode, uid, gid, size } = stats;
  const status = { mode: mode & 0o7777, uid, gid, size };
  if (stats.isFile()) return { ...status, kind: 'file' };
  if (stats.isDirectory()) return { ...status, kind: 'directory' };
  return { ...status, kind: stats.isSymbolicLink() ? 'link' : 'special' };
}

function gitFiles(directory: string, options: readonly string[]): string[] {
  return (
    git(directory, ['ls-files', '-z', ...options])
      ?.split('\0')
      .filter(Boolean) ?? []
  );
}

function gitOrigin(directory: string): StackOrigin | undefined {
  const ask = (...words: string[]): string | undefined => git(directory, words)?.trimEnd();
  const prefix = ask('rev-parse', '--show-prefix');
  if (prefix === undefined) return undefined;
  const urlOf = (remote: string | undefined): string | undefined =>
    remote && ask('remote', 'get-url', '--', remote);
  return {
    Remote: plainRemote(urlOf('origin') ?? urlOf(ask('remote')?.split('\n')[0]) ?? ''),
    Path: prefix.replace(/\/$/, ''),
    Commit: ask('rev-parse', '--verify', 'HEAD'),
    Dirty: isDirty(directory) || undefined,
  };
}

function lacksCommit(directory: string, commit: string): boolean {
  return (
    git(directory, ['rev-parse', '--is-shallow-repository']) === 'false\n' &&
    git(directory, ['merge-base', '--is-ancestor', '--', commit, 'HEAD']) === undefined
  );
}

function isDirty(directory: string): boolean {
  // `git status` would start the programs of the repository's filters. `-c` cannot unset a key with `=`.
  const filters = git(directory, ['config', '--name-only', '--get-regexp', '^filter[.]']) ?? '';
  const unset = filters.split('\n').flatMap((key) => (key ? ['-c', `${key}=`] : []));
  const status = ['--no-optional-locks', 'status', '--porcelain', '--ignore-submodules=dirty', '.'];
  return !filters.includes('=') && Boolean(git(directory, [...unset, ...status]));
}

/** Undefined if git fails or is not installed. */
function git(directory: string, words: readonly string[]): string | undefined {
  // A repository's configuration must not start a program.
  const args = ['-c', 'core.fsmonitor=false', '-C', directory, ...words];
  return outputOrNothing('git', args, { maxBuffer: 2 ** 28 });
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
