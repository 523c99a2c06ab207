// Reaches paths in a volume on which containers may be running. Node.js has no `openat`, but a name
// below `/proc/self/fd/N` is looked up in that open directory, whatever has been renamed since.
import { constants } from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { unless } from '../file-errors.ts';

/** Linux's `O_PATH`: the handle names an inode without opening it, so a device or a pipe stays untouched. */
const pathOnly = 0o10000000;

/** The path of an open file, or of a name in an open directory. */
export function pathIn({ fd }: FileHandle, name = ''): string {
  return name === '' ? `/proc/self/fd/${fd}` : `/proc/self/fd/${fd}/${name}`;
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
): Promise<FileHandle | undefined> {
  let directory = await openDirectory(root);
  for (const name of names) {
    if (directory === undefined) break;
    await using parent = directory;
    directory = await openDirectory(pathIn(parent, name));
  }
  return directory;
}

/** Takes hold of whatever is at `path`, a link included. Undefined if there is nothing. */
export function hold(path: string): Promise<FileHandle | undefined> {
  return unless(['ENOENT', 'ENAMETOOLONG'], open(path, pathOnly | constants.O_NOFOLLOW));
}
