import { constants } from 'node:fs';
import { lchown, lstat, mkdir, open, readdir, realpath, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { runProgram } from '../../../common/platform/programs.ts';
import { explained, failedProgram, unless } from '../../volumes/platform/file-errors.ts';
import type { DataDirectory, LogFiles } from '../rewind/port.ts';
import { slotName } from '../rewind/server.ts';

const { O_CREAT, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_WRONLY } = constants;
const writing = "write the database's log";
const reading = "read the database's log";

/** Finds what PostgreSQL's data directories hold at `path`. Version 18 has its directory two levels down. */
async function findInData(top: string, path: string, signal?: AbortSignal): Promise<string[]> {
  const args = [top, '-maxdepth', '5', '-path', `*/${path}`, '!', '-type', 'l', '-print0'];
  const { stdout } = await runProgram('find', args, signal && { signal }).catch(
    failedProgram('read the restored files'),
  );
  // A name that is not UTF-8 would be decoded into another one, which may be a link.
  return stdout.split('\0').filter((one) => one !== '' && !one.includes('\uFFFD'));
}

/** A copy of a database must not keep the log for its original. Nothing may write to `top` meanwhile. */
export async function removeRewindSlots(top: string): Promise<void> {
  for (const path of await findInData(top, `pg_replslot/${slotName}`))
    await rm(path, { recursive: true });
}

async function write(...[path, bytes, at]: Parameters<LogFiles['write']>): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await using file = await open(path, O_WRONLY | O_CREAT | O_NOFOLLOW, 0o600);
  await file.truncate(at?.size ?? bytes.length);
  for (let done = 0; done < bytes.length;)
    done += (await file.write(bytes, done, undefined, (at?.offset ?? 0) + done)).bytesWritten;
}

async function read(path: string, offset: number, length: number): Promise<Uint8Array> {
  await using file = await unless(
    ['ENOENT', 'ELOOP'],
    open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK),
  );
  if (!(await file?.stat())?.isFile()) return new Uint8Array();
  const buffer = new Uint8Array(length);
  return buffer.subarray(0, (await file?.read(buffer, 0, length, offset))?.bytesRead);
}

async function list(directory: string): ReturnType<LogFiles['list']> {
  const names = (await unless(['ENOENT'], readdir(directory))) ?? [];
  const files = names
    .toSorted()
    .map(async (name) => ({ name, stats: await lstat(join(directory, name)) }));
  return (await Promise.all(files)).flatMap(({ name, stats }) =>
    stats.isFile() ? { name, size: stats.size } : [],
  );
}

async function dataDirectories(target: string, signal: AbortSignal): Promise<DataDirectory[]> {
  return await dataDirectoriesIn(join(target, (await readdir(target))[0] ?? ''), signal);
}

async function dataDirectoriesIn(top: string, signal: AbortSignal): Promise<DataDirectory[]> {
  const found = [];
  for (const path of (await findInData(top, 'global/pg_control', signal)).map((one) =>
    dirname(dirname(one)),
  )) {
    const { uid, gid } = await lstat(path);
    const log = await unless(['ENOENT'], lstat(join(path, 'pg_wal')));
    if (log?.isDirectory()) found.push({ path, top, owner: { uid, gid } });
  }
  return found;
}

async function remove(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true });
}

async function give(...[directory, { uid, gid }]: Parameters<LogFiles['give']>): Promise<void> {
  for (const name of ['.', ...(await readdir(directory))])
    await lchown(join(directory, name), uid, gid);
}

export const hostLogFiles: LogFiles = {
  write: (...args) => explained(writing, write(...args)),
  read: (...args) => explained(reading, read(...args)),
  list: (directory) => explained(reading, list(directory)),
  realPath: (path) => explained(reading, unless(['ENOENT'], realpath(path))),
  move: (from, to) => explained(writing, rename(from, to)),
  clear: (directory) =>
    explained(
      writing,
      remove(directory).then(() => mkdir(directory, 0o700)),
    ),
  remove: (path) => explained(writing, remove(path)),
  give: (...args) => explained(writing, give(...args)),
  dataDirectoriesIn: (...args) => explained(reading, dataDirectoriesIn(...args)),
  dataDirectories: (...args) => explained(reading, dataDirectories(...args)),
};
