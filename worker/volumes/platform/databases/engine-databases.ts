import { hash } from 'node:crypto';
import type { BigIntStats } from 'node:fs';
import {
  copyFile,
  lstat,
  mkdir,
  open,
  readdir,
  readFile,
  readlink,
  realpath,
  rename,
  rm,
  writeFile,
  type FileHandle,
} from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { EngineVolumeClient } from '../../../../common/platform/engine/volume-client.ts';
import { syncDirectory } from '../../../../common/platform/host-files.ts';
import type {
  DatabaseHost,
  FoundDatabase,
  HostVolume,
} from '../../../../proto/ports/volume-host.ts';
import { explained, unless } from '../file-errors.ts';
import { hold, pathIn } from '../trees/beneath.ts';
import { exposedFile } from '../trees/writable-copy.ts';
import { findDatabases } from './find-databases.ts';
import { checkpoint, isInWalMode, readCommits, walHeaderBytes } from './sqlite-wal.ts';

const outOfReach = ['ENOENT', 'ENOTDIR', 'ELOOP', 'EACCES', 'EPERM'];

export interface EngineDatabasesParts {
  readonly volumes: Pick<EngineVolumeClient, 'writableBinds' | 'readFile' | 'emptyFile'>;
  readonly storage: (signal: AbortSignal) => Promise<{ readonly root: string }>;
}

/** A SQLite file in WAL mode that a container mounts without its log. */
interface MountedFile {
  readonly source: string;
  readonly wal: string;
  readonly file: FileHandle;
  /** The file may be another than the engine has mounted, so nothing may write to it. */
  readonly isRedirected: boolean;
}

/**
 * Works in the directory `shoal-sqlite` of the engine's root. `ID.wal` is a log whose checkpoint has begun, and must be finished after a crash.
 * `ID.db` with `ID.db-wal` is a database that was set aside.
 */
export class EngineDatabases implements DatabaseHost {
  readonly #parts: EngineDatabasesParts;

  constructor(parts: EngineDatabasesParts) {
    this.#parts = parts;
  }

  find(pid: number, signal: AbortSignal): Promise<readonly FoundDatabase[]> {
    return explained("read a container's files", findDatabases(pid, signal));
  }

  async pendingWal(
    containerId: string,
    { name, directory }: HostVolume,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const search = async (): Promise<string | undefined> => {
      for await (const { source, wal } of this.#mountedFiles(containerId, signal)) {
        if (source !== exposedFile(directory) && !`${source}/`.startsWith(`${directory}/`))
          continue;
        let length = 0;
        for await (const chunk of this.#parts.volumes.readFile(containerId, wal, signal)) {
          length += chunk.length;
          if (length > walHeaderBytes) return wal;
        }
      }
      return undefined;
    };
    return await explained(`read ${name}`, search());
  }

  async checkpoint(containerId: string, finishedAtMs: number, signal: AbortSignal): Promise<void> {
    const all = async (): Promise<void> => {
      for await (const mounted of this.#mountedFiles(containerId, signal))
        await this.#checkpoint(containerId, finishedAtMs, mounted, signal);
    };
    await explained("save SQLite's write-ahead log", all());
  }

  async setAside(signal: AbortSignal): Promise<readonly string[]> {
    const directory = await this.#directory(signal);
    const names = await explained(`read ${directory}`, unless(outOfReach, readdir(directory)));
    return (names ?? [])
      .filter((name) => name.endsWith('.db'))
      .map((name) => join(directory, name));
  }

  async #checkpoint(
    containerId: string,
    finishedAtMs: number,
    { wal, file, isRedirected }: MountedFile,
    signal: AbortSignal,
  ): Promise<void> {
    const { volumes } = this.#parts;
    const base = join(
      await this.#directory(signal),
      `${containerId.slice(0, 12)}-${hash('sha256', wal).slice(0, 8)}`,
    );
    const hasBegun = (await unless(['ENOENT'], lstat(`${base}.wal`))) !== undefined;
    await mkdir(dirname(base), { recursive: true, mode: 0o700 });
    const fetched = `${base}.${hasBegun ? 'wal' : 'new'}`;
    if (!hasBegun)
      await writeFile(fetched, volumes.readFile(containerId, wal, signal), { flush: true });
    await using log = await open(fetched);
    const commits = await readCommits(log);
    if (commits === undefined) return await rm(fetched);
    const status = await file.stat({ bigint: true });
    // The pages of a log fit only the file that its container has left.
    if (isRedirected || (!hasBegun && status.mtimeMs > finishedAtMs) || (await isLocked(status))) {
      await copyFile(pathIn(file), `${base}.db`);
      return await rename(fetched, `${base}.db-wal`);
    }
    await rename(fetched, `${base}.wal`);
    await syncDirectory(dirname(base));
    await using database = await open(pathIn(file), 'r+');
    await checkpoint(database, log, commits);
    await rm(`${base}.wal`);
    await syncDirectory(dirname(base));
    // The container may start again after a one-off or a restore has changed the file.
    await volumes.emptyFile(containerId, wal, signal);
  }

  async *#mountedFiles(containerId: string, signal: AbortSignal): AsyncGenerator<MountedFile> {
    const binds = await this.#parts.volumes.writableBinds(containerId, signal);
    for (const [target, source] of binds) {
      const wal = `${target}-wal`;
      await using held = await unless(outOfReach, realpath(source).then(hold));
      const status = await held?.stat();
      if (!held || !status?.isFile() || status.size === 0 || binds.has(wal)) continue;
      await using file = await unless(outOfReach, open(pathIn(held)));
      if (!file || !(await isInWalMode(file))) continue;
      yield { source, wal, file, isRedirected: await crossesLink(file, source, binds.values()) };
    }
  }

  async #directory(signal: AbortSignal): Promise<string> {
    return join((await this.#parts.storage(signal)).root, 'shoal-sqlite');
  }
}

/** True if `source` has led to the file through a link in one of the `writable` directories. */
async function crossesLink(
  file: FileHandle,
  source: string,
  writable: Iterable<string>,
): Promise<boolean> {
  const [outermost] = [...writable].filter((one) => source.startsWith(`${one}/`)).toSorted();
  if (outermost === undefined) return false;
  const direct = join(await realpath(outermost), source.slice(outermost.length));
  return (await readlink(pathIn(file))) !== direct;
}

/** A connection in WAL mode locks bytes just past the first gigabyte until it closes. Btrfs lists another device here than in `stat`. */
async function isLocked({ ino }: BigIntStats): Promise<boolean> {
  return (await readFile('/proc/locks', 'latin1')).includes(`:${ino} 107374182`);
}
