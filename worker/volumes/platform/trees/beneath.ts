// Reaches paths that running containers may change. Node.js has no `openat`, but a name
// below `/proc/PID/fd/N` is looked up in that open directory, whatever has been renamed since.
import { constants } from 'node:fs';
import { mkdir, open, readlink, type FileHandle } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { unless } from '../file-errors.ts';

/** Linux's `O_PATH`: the handle names an inode without opening it, so a device or a pipe stays untouched. */
const pathOnly = 0o10000000;

/** The path of an open file, or of a name in an open directory. The daemon's children can use it too. */
export function pathIn({ fd }: FileHandle, name = ''): string {
  return `/proc/${process.pid}/fd/${fd}${name && `/${name}`}`;
}

/** Undefined if there is no directory at the last name of `path`, which is not followed if it is a link. */
export function openDirectory(path: string): Promise<FileHandle | undefined> {
  const flags = constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW;
  return unless(['ENOENT', 'ENAMETOOLONG', 'ENOTDIR', 'ELOOP'], open(path, flags));
}

/** Opens a directory below `root`. Undefined if any of the names is missing or not a directory. */
export async function openBeneath(
  root: string,
  names: readonly string[],
  { creates = false }: { readonly creates?: boolean } = {},
): Promise<FileHandle | undefined> {
  let directory = await openDirectory(root);
  for (const name of names) {
    if (directory === undefined) break;
    await using parent = directory;
    if (creates) await unless(['EEXIST'], mkdir(pathIn(parent, name), { mode: 0o755 }));
    directory = await openDirectory(pathIn(parent, name));
  }
  return directory;
}

/** Takes hold of whatever is at `path`, a link included. Undefined if there is nothing. */
export function hold(path: string): Promise<FileHandle | undefined> {
  return unless(['ENOENT', 'ENAMETOOLONG'], open(path, pathOnly | constants.O_NOFOLLOW));
}

/** Opens the directory at an absolute path, through no link. */
export function openDirect(
  path: string,
  options?: { readonly creates: boolean },
): Promise<FileHandle | undefined> {
  return openBeneath('/', path.split('/').filter(Boolean), options);
}

/** Like `hold`, for an absolute path within `root`. Undefined if any of its names is a link. */
export async function holdDirect(path: string, root = '/'): Promise<FileHandle | undefined> {
  await using parent = await openBeneath(root, dirname(path).split('/').filter(Boolean));
  const held = parent && (await hold(pathIn(parent, basename(path) || '.')));
  if (!(await held?.stat())?.isSymbolicLink()) return held;
  await held?.close();
  return undefined;
}

/** Unlike `realpath`, this looks up no name of a path that `pathIn` has returned. */
export async function directPath(path: string): Promise<string> {
  await using held = await open(path, pathOnly);
  const direct = await readlink(pathIn(held));
  return (await held.stat()).nlink === 0 ? direct.replace(/ \(deleted\)$/, '') : direct;
}

/** Like `openDirect`, for a directory that was there a moment ago. */
export async function reopen(path: string): Promise<FileHandle> {
  return (await openDirect(path)) ?? failReplaced(path);
}

export function failReplaced(path: string): never {
  throw new ShoalError('storageFailed', `${path} has been removed or replaced meanwhile`);
}
