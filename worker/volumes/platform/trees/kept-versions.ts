// A container's version of a shipped file, which an update moves aside.
import { hash } from 'node:crypto';
import { lstatSync, renameSync } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import {
  databaseOfFiles,
  isSqliteHeader,
  mayBeSqlite,
} from '../../../../common/pure/volumes/databases.ts';
import { hold, openBeneath, pathIn } from './beneath.ts';
import { readShipped, writeShipped } from './shipped-record.ts';

/** SQLite would apply these files to whichever database has the name before the suffix. */
const logSuffixes = ['-wal', '-journal', '-shm'];

/** A pattern such as `sites/*` or `*.conf` does not match the name, and a web server's visitor cannot guess its `id`. */
export function keptPath(path: string, id: string): string {
  const name = basename(path);
  return `${path.slice(0, -name.length)}.${name.slice(0, 60)}.kept-${basename(id)}`;
}

export function moveWithLogs(from: string, to: string): void {
  renameSync(from, to);
  for (const suffix of logSuffixes)
    if (sizeOf(from + suffix) !== undefined) renameSync(from + suffix, to + suffix);
}

/** Returns the id of the kept version. A file that has returned gets the same one again, which a task may have reported. */
export function moveAside(place: string): string {
  const { ino, birthtimeNs } = lstatSync(place, { bigint: true });
  const id = hash('sha256', `${ino} ${birthtimeNs}`).slice(0, 8);
  moveWithLogs(place, keptPath(place, id));
  return id;
}

/** Puts back what a failed deploy has moved aside. Returns the paths that now keep what was in its place. */
export async function undoDeploy(root: string, deployId = ''): Promise<readonly string[]> {
  if (deployId === '') return [];
  const record = await readShipped(root);
  const shipped = new Map(record.shipped);
  const kept = new Map(record.kept);
  const moved: string[] = [];
  for (const [path, [id = '', movedBy, ...signatures]] of record.kept) {
    if (movedBy !== deployId) continue;
    kept.delete(path);
    const names = path.split('/');
    await using parent = await openBeneath(root, names.slice(0, -1));
    const place = parent && pathIn(parent, names.at(-1));
    if (place === undefined || sizeOf(keptPath(place, id)) === undefined) continue;
    if (sizeOf(place) !== undefined) moved.push(keptPath(path, moveAside(place)));
    moveWithLogs(keptPath(place, id), place);
    await parent?.sync();
    shipped.set(path, signatures);
  }
  const undone = { ...record, version: '', isEdited: true, shipped, kept };
  if (kept.size < record.kept.size)
    await writeShipped(root, `${dirname(root)}/shoal-scratch`, undone);
  return moved;
}

/** True if a SQLite file has commits that it does not hold itself. */
export function hasLoggedWrites(place: string): boolean {
  return Boolean(sizeOf(`${place}-wal`));
}

function sizeOf(place: string): number | undefined {
  const isPossible = Buffer.byteLength(basename(place)) <= 255;
  return isPossible ? lstatSync(place, { throwIfNoEntry: false })?.size : undefined;
}

/** True for a database file, and for a binary file below a database's directory. `place` reaches `path` of the volume at `root`. */
export async function isDatabase(root: string, path: string, place: string): Promise<boolean> {
  await using held = await hold(place);
  if (held === undefined || !(await held.stat()).isFile()) return false;
  await using file = await open(pathIn(held));
  const { buffer, bytesRead } = await file.read(Buffer.alloc(8192));
  if (isSqliteHeader(buffer) || mayBeSqlite(path) || databaseOfFiles([path])) return true;
  if (!buffer.subarray(0, bytesRead).includes(0)) return false;
  const parents = dirname(path).split('/');
  for (let depth = 0; depth <= parents.length; depth += 1) {
    await using directory = await openBeneath(root, parents.slice(0, depth));
    if (directory && databaseOfFiles(await readdir(pathIn(directory)))) return true;
  }
  return false;
}
