import { createHash, type Hash } from 'node:crypto';
import { constants } from 'node:fs';
import { lstat, open, readdir, readlink, realpath, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import type { CopyDigest } from '../../../proto/gen/volumes.ts';
import { failReplaced, hold, openDirectory, pathIn } from './trees/beneath.ts';

/** A larger file is identified by its size, its modification time and this many bytes. */
const readBytesMax = 16 * 1024 * 1024;
/** The `statfs` types of NFS, CIFS, SMB2, Ceph, 9p, Lustre, GFS2, OCFS2 and FUSE, which GlusterFS uses. */
const sharedTypes: ReadonlySet<number> = new Set([
  0x6969, 0xff534d42, 0xfe534d42, 0xc36400, 0x1021997, 0xbd00bd0, 0x1161970, 0x7461636f, 0x65735546,
]);

/** Hashes the names and contents below a path. Only the path itself may be a link that is followed. */
export async function digestTree(path: string, signal: AbortSignal): Promise<CopyDigest> {
  const root = await realpath(path);
  const hash = createHash('sha256');
  const isShared = sharedTypes.has((await statfs(root)).type);
  if (isShared) {
    // A share may be huge and in use, but all nodes see the same change time of its directory.
    const { ctimeNs } = await lstat(root, { bigint: true });
    hash.update(`${ctimeNs}\0`);
  }
  let hasFiles = false;
  for await (const [name, place] of filesBelow(root, '', signal)) {
    hasFiles = true;
    hash.update(`\0${name}\0`);
    if (isShared) break;
    await addFile(hash, place, signal);
  }
  return { hash: hash.digest('hex'), hasFiles };
}

/** True for a directory that holds nothing but directories. */
export async function lacksFiles(path: string, signal: AbortSignal): Promise<boolean> {
  await using files = filesBelow(await realpath(path), '', signal);
  return (await files.next()).done === true;
}

/** Yields everything but directories in a fixed order: the relative path, and one that reaches it until the walk continues. */
async function* filesBelow(
  place: string,
  name: string,
  signal: AbortSignal,
): AsyncGenerator<readonly [string, string]> {
  signal.throwIfAborted();
  await using directory = await openDirectory(place);
  if (directory === undefined) yield [name, place];
  else
    for (const entry of (await readdir(pathIn(directory))).toSorted())
      yield* filesBelow(pathIn(directory, entry), join(name, entry), signal);
}

/** Devices, pipes and sockets are not opened. */
async function addFile(hash: Hash, path: string, signal: AbortSignal): Promise<void> {
  await using held = (await hold(path)) ?? failReplaced('a file');
  const stats = await held.stat();
  const { mode, size, mtimeMs } = stats;
  hash.update(`${mode & constants.S_IFMT} ${size} ${size > readBytesMax ? mtimeMs : ''}\0`);
  if (stats.isSymbolicLink()) hash.update(await readlink(path));
  if (!stats.isFile() || size === 0) return;
  await using file = await open(pathIn(held), constants.O_NONBLOCK);
  const buffer = Buffer.allocUnsafe(Math.min(size, 256 * 1024));
  for (let offset = 0; offset < Math.min(size, readBytesMax); offset += buffer.length) {
    signal.throwIfAborted();
    const { bytesRead } = await file.read(buffer, 0, buffer.length, offset);
    hash.update(buffer.subarray(0, bytesRead));
  }
}
