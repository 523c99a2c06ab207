// Looks into a volume while containers run on it, without following links.
import type { Dirent } from 'node:fs';
import { lstat, open, opendir } from 'node:fs/promises';
import type { VolumeContents } from '../../../proto/ports/volume-host.ts';
import {
  hostnameInData,
  databaseOfFiles,
  databaseSearch,
  isSqliteHeader,
  mayBeSqlite,
} from '../../../common/pure/volumes/databases.ts';
import { maxTreeEntries } from '../../../common/pure/stacks/file-tree.ts';
import { unless } from './file-errors.ts';
import { hold, openBeneath, pathIn } from './trees/beneath.ts';
import { readShipped, recordName } from './trees/shipped-record.ts';
import { hasSignature } from './trees/writable-copy.ts';

/** The shipped files whose time is compared. New files are found among all. */
const timedFilesMax = 2000;
/** The most that one poll reads of files whose inode has changed, as by `chown` or a move. */
const hashedBytesMax = 16 * 1024 * 1024;
export const wholeTree: typeof databaseSearch = {
  depth: Infinity,
  directories: maxTreeEntries,
  entries: maxTreeEntries + 2,
};

export interface Entry {
  /** Relative to the volume. */
  readonly path: string;
  /** Reaches the entry until the walk continues. */
  readonly place: string;
  readonly dirent: Dirent;
}

export async function readContents(root: string, signal: AbortSignal): Promise<VolumeContents> {
  const differs = await differsFromShipped(root, signal);
  const hasOwnFiles = differs === true;
  for await (const entry of walk(root, databaseSearch, signal)) {
    const database = await databaseOfEntry(entry);
    if (database === undefined) continue;
    const node = database === 'RabbitMQ' ? await newestRabbitNode(root, signal) : undefined;
    return {
      database,
      databaseFile: node ?? entry.path,
      ...(database === 'PostgreSQL' && { databaseVersion: await postgresVersion(entry.place) }),
      hasOwnFiles,
      isOnlyShipped: false,
      isReplaceable: false,
    };
  }
  const isOnlyShipped = differs === false;
  const isReplaceable = isOnlyShipped && (await equalsShipped(root, signal));
  return { database: '', databaseFile: '', hasOwnFiles, isOnlyShipped, isReplaceable };
}

export async function databaseOfEntry({ path, place }: Entry): Promise<string | undefined> {
  return (
    databaseOfFiles([path]) ?? (mayBeSqlite(path) && (await isSqlite(place)) ? 'SQLite' : undefined)
  );
}

/** Also finds deletions, links and edits that keep the mtime. Empty files, such as `acme.json`, are there to be filled, so they alone do not count. */
async function equalsShipped(root: string, signal: AbortSignal): Promise<boolean> {
  const { mtimeMs = 0 } = (await unless(['ENOENT'], lstat(`${root}/${recordName}`))) ?? {};
  const { shipped } = await readShipped(root);
  const missing = new Set(shipped.keys().filter((path) => path !== ''));
  let hasContent = false;
  let hashedBytes = 0;
  for await (const { path, place, dirent } of walk(root, wholeTree, signal)) {
    const isKnown = missing.delete(path);
    if (dirent.isDirectory() || path === recordName) continue;
    const status = await unless(['ENOENT'], lstat(place));
    if (status === undefined || (!isKnown && status.size > 0)) return false;
    hasContent ||= status.size > 0 && !dirent.name.startsWith('.git');
    if (!isKnown || status.ctimeMs < mtimeMs) continue;
    hashedBytes += status.size;
    if (hashedBytes > hashedBytesMax || !(await hasSignature(place, shipped.get(path) ?? [])))
      return false;
  }
  return hasContent && missing.size === 0;
}

/** RabbitMQ has one directory for each host name under which it has run. */
async function newestRabbitNode(root: string, signal: AbortSignal): Promise<string | undefined> {
  let newest: { readonly path: string; readonly mtimeMs: number } | undefined;
  for await (const { path, place, dirent } of walk(root, databaseSearch, signal)) {
    if (!dirent.isDirectory() || hostnameInData(path) === undefined) continue;
    const { mtimeMs = 0 } = (await unless(['ENOENT'], lstat(place))) ?? {};
    if (mtimeMs > (newest?.mtimeMs ?? 0)) newest = { path, mtimeMs };
  }
  return newest?.path;
}

/** Undefined if nothing was shipped into the volume, or if an edit may have gone unseen. */
async function differsFromShipped(root: string, signal: AbortSignal): Promise<boolean | undefined> {
  const record = await unless(['ENOENT', 'ENOTDIR'], lstat(`${root}/${recordName}`));
  if (record === undefined) return undefined;
  const { shipped, isEdited } = await readShipped(root);
  if (isEdited === true) return true;
  let timed = 0;
  for await (const { path, place, dirent } of walk(root, wholeTree, signal)) {
    if (!dirent.isFile() || path === recordName) continue;
    timed += 1;
    if (shipped.has(path) && timed > timedFilesMax) continue;
    const status = await unless(['ENOENT'], lstat(place));
    if (status === undefined) continue;
    // The engine creates such a file as the mount point of another file.
    const isMountPoint = status.size === 0 && (status.mode & 0o777) === 0o755;
    if (shipped.has(path) ? status.mtimeMs > record.mtimeMs : !isMountPoint) return true;
  }
  return timed > timedFilesMax ? undefined : isEdited;
}

/**
 * Visits the entries breadth first. It enters no directory whose path matches `skipped`.
 *
 * Each directory divides its share of the search among its subdirectories. One with a large share is entered even beyond
 * `limits.directories`, so that a wide tree of uploads cannot hide a database beside it. That adds at most twice the limit on each level.
 * A directory may also use its share of `limits.sharedEntries`, if that is more than `limits.entries`.
 */
export async function* walk(
  root: string,
  limits: typeof databaseSearch & { readonly sharedEntries?: number },
  signal: AbortSignal,
  skipped?: RegExp,
): AsyncGenerator<Entry> {
  const queue = [{ parents: [] as readonly string[], share: 1 }];
  for (const { parents, share } of queue) {
    signal.throwIfAborted();
    await using directory = await openBeneath(`${root}/`, parents);
    if (directory === undefined) continue;
    let left = Math.max(limits.entries, share * (limits.sharedEntries ?? 0));
    const below: string[] = [];
    for await (const dirent of await opendir(pathIn(directory), { bufferSize: 256 })) {
      signal.throwIfAborted();
      const path = [...parents, dirent.name].join('/');
      yield { path, place: pathIn(directory, dirent.name), dirent };
      const isEntered = dirent.isDirectory() && skipped?.test(path) !== true;
      if (isEntered && parents.length + 1 < limits.depth && below.length <= 2 * limits.directories)
        below.push(dirent.name);
      left -= 1;
      if (left <= 0) break;
    }
    const each = share / below.length;
    for (const name of below)
      if (queue.length < limits.directories || each * 2 * limits.directories >= 1)
        queue.push({ parents: [...parents, name], share: each });
  }
}

async function isSqlite(place: string): Promise<boolean> {
  return isSqliteHeader(await firstBytes(place));
}

async function postgresVersion(place: string): Promise<string> {
  return /^\d+(?:\.\d+)?(?=\n)/.exec((await firstBytes(place)).toString())?.[0] ?? '';
}

/** Empty unless the entry is a regular file. */
async function firstBytes(place: string): Promise<Buffer> {
  await using held = await hold(place);
  if (held === undefined || !(await held.stat()).isFile()) return Buffer.alloc(0);
  await using file = await open(pathIn(held));
  return (await file.read(Buffer.alloc(16))).buffer;
}
