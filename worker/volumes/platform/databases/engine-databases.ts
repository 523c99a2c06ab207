import { hash } from 'node:crypto';
import type { BigIntStats } from 'node:fs';
import {
  copyFile,
  lstat,
  mkdir,
  open,
  readdir,
  readFile,
  realpath,
  rename,
  rm,
  stat,
  writeFile,
  type FileHandle,
} from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { EngineVolumeClient } from '../../../../common/platform/engine/volume-client.ts';
import { syncDirectory } from '../../../../common/platform/host-files.ts';
import { isShoalError } from '../../../../common/pure/errors.ts';
import { holdsNoData } from '../../../../common/pure/volumes/system-paths.ts';
import type {
  DatabaseHost,
  FoundDatabase,
  HostVolume,
  SaveOutcome,
} from '../../../../proto/ports/volume-host.ts';
import { mounts } from '../../users.ts';
import { explained, unless } from '../file-errors.ts';
import type { HostPaths, ResolvedPath } from '../host-paths.ts';
import { holdDirect, pathIn } from '../trees/beneath.ts';
import { exposedFile } from '../trees/writable-copy.ts';
import { findDatabases, layerOf, serversBelow } from './find-databases.ts';
import { saveRedis } from './redis-save.ts';
import { newestDumpMs } from './redis-stop.ts';
import { checkpoint, isInWalMode, readCommits, walHeaderBytes } from './sqlite-wal.ts';

const outOfReach = ['ENOENT', 'ENOTDIR', 'ELOOP', 'EACCES', 'EPERM'];

export interface EngineDatabasesParts {
  readonly volumes: Pick<
    EngineVolumeClient,
    'writableBinds' | 'readFile' | 'emptyFile' | 'startOf'
  >;
  readonly paths: HostPaths;
  readonly storage: (signal: AbortSignal) => Promise<{ readonly root: string }>;
}

/** A SQLite file in WAL mode that a container mounts without its log. */
interface MountedFile {
  readonly source: string;
  readonly wal: string;
  /** Undefined if a link or a pipe has taken its place, and the daemon had no hold of it. */
  readonly file: FileHandle | undefined;
  /** The host path may lead to another file than the engine has mounted, so nothing may be written. */
  readonly isRedirected: boolean;
}

interface Held {
  /** By the path in the container. */
  readonly files: ReadonlyMap<string, FileHandle>;
  readonly layer: string | undefined;
}

type Found = Pick<MountedFile, 'file' | 'isRedirected'>;

/**
 * Works in the directory `shoal-sqlite` of the engine's root. `ID.wal` is a log whose checkpoint has begun, and must be finished after a crash.
 * `ID.db` with `ID.db-wal` is a database that was set aside, and `ID.log` a log without its database. `HASH.mounted` identifies
 * the file that a container has mounted through a link.
 */
export class EngineDatabases implements DatabaseHost {
  readonly #parts: EngineDatabasesParts;
  /** By container. */
  readonly #held = new Map<string, Held>();

  constructor(parts: EngineDatabasesParts) {
    this.#parts = parts;
  }

  find(pid: number, signal: AbortSignal): Promise<readonly FoundDatabase[]> {
    return explained("read a container's files", findDatabases(pid, signal));
  }

  async hold(containerId: string, pid: number, signal: AbortSignal): Promise<Disposable> {
    const files = new Map<string, FileHandle>();
    for (const [target, source] of await this.#parts.volumes.writableBinds(containerId, signal)) {
      // No container can replace an exposed file, and a hold would keep its pair from being unmounted.
      if (source === exposedFile(source) || holdsNoData(source, false)) continue;
      const file = await holdDirect(target, `/proc/${pid}/root/`).catch(() => undefined);
      if (file && (await file.stat().catch(() => undefined))?.isFile()) files.set(target, file);
      else await file?.close();
      // Without the note, the commits are set aside after a reboot.
      if (file && files.has(target))
        await this.#note(containerId, source, file, signal).catch(() => undefined);
    }
    this.#held.set(containerId, { files, layer: await layerOf(pid).catch(() => undefined) });
    return {
      [Symbol.dispose]: (): void => {
        this.#held.delete(containerId);
        for (const file of files.values()) void file.close();
      },
    };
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

  async save(
    containerId: string,
    name: string,
    signal: AbortSignal,
    isDryRun: boolean,
  ): Promise<SaveOutcome | undefined> {
    const start = await this.#parts.volumes.startOf(containerId, signal);
    let outcome: SaveOutcome | undefined;
    for await (const [proc, { database, path }] of serversBelow(start.pid)) {
      if (database !== 'Redis') continue;
      // A daemon in another pid namespace sees a different process under that pid.
      if (!(await readFile(`${proc}/cgroup`, 'latin1')).includes(containerId)) continue;
      const around = [...start.sources.keys()].filter((one) => `${path}/`.startsWith(`${one}/`));
      const sources = start.sources.get(around.toSorted().at(-1) ?? '') ?? [];
      const own = mounts({ mounts: sources }, name)
        ? await saveRedis(proc, start, signal, isDryRun).catch(() => ({
            why: 'it does not answer',
          }))
        : { why: '' };
      if (!outcome?.why) outcome = own;
    }
    return outcome;
  }

  dumpedAtMs({ name, directory }: HostVolume, signal: AbortSignal): Promise<number | undefined> {
    return explained(`read ${name}`, newestDumpMs(directory, signal));
  }

  async checkpoint(containerId: string, finishedAtMs: number, signal: AbortSignal): Promise<void> {
    const all = async (): Promise<void> => {
      await this.#parts.paths.remember(containerId, signal);
      for await (const mounted of this.#mountedFiles(containerId, signal))
        await this.#checkpoint(containerId, finishedAtMs, mounted, signal);
    };
    await explained("save SQLite's write-ahead log", all());
  }

  async setAside(signal: AbortSignal): Promise<readonly string[]> {
    const directory = await this.#directory(signal);
    const names = await explained(`read ${directory}`, unless(outOfReach, readdir(directory)));
    return (names ?? [])
      .filter((name) => /\.(?:db|log)$/.test(name))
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
    // To read a file, the engine mounts the container's host paths again, wherever they now lead.
    const layer = isRedirected ? this.#held.get(containerId)?.layer : undefined;
    const content = layer ? readIn(layer, wal) : volumes.readFile(containerId, wal, signal);
    if (!hasBegun) await writeFile(fetched, content, { flush: true });
    await using log = await open(fetched);
    const commits = await readCommits(log);
    if (commits === undefined) return await rm(fetched);
    if (file === undefined) return await rename(fetched, `${base}.log`);
    const status = await file.stat({ bigint: true });
    // The pages of a log fit only the file that its container has left.
    if (isRedirected || (!hasBegun && status.mtimeMs > finishedAtMs) || (await isLocked(status))) {
      // The container may start again on the new file, whose copy must not replace this one.
      const copy = isRedirected ? `${base}-${status.ino}.db` : `${base}.db`;
      await copyFile(pathIn(file), copy);
      return await rename(fetched, `${copy}-wal`);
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
      if (binds.has(wal)) continue;
      const mounted = this.#held.get(containerId)?.files.get(target);
      const found = mounted
        ? await compare(mounted, source)
        : ((await this.#noted(containerId, source, signal)) ??
          (await this.#lookUp(source, signal)));
      await using file = found?.file;
      if (found === undefined || (file && !(await isInWalMode(file)))) continue;
      // A log in another mount outlasts the container, and the engine would follow a link to it.
      const outer = [...binds].filter(([path]) => wal.startsWith(`${path}/`));
      const around = await Promise.all(outer.map(([, path]) => this.#resolve(path, signal)));
      if (!around.includes('refused')) yield { source, wal, ...found };
    }
  }

  async #note(
    containerId: string,
    source: string,
    file: FileHandle,
    signal: AbortSignal,
  ): Promise<void> {
    if ((await realpath(source)) === source) return;
    const path = await this.#notePath(source, signal);
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await writeFile(path, await identityOf(containerId, file), { flush: true });
  }

  /** A link may be followed to the very file that the container had mounted, no matter who made the link. */
  async #noted(
    containerId: string,
    source: string,
    signal: AbortSignal,
  ): Promise<Found | undefined> {
    const noted = await unless(outOfReach, readFile(await this.#notePath(source, signal), 'utf8'));
    if (noted === undefined) return undefined;
    await using held = await realpath(source)
      .then((path) => holdDirect(path))
      .catch(() => undefined);
    if (held === undefined || (await identityOf(containerId, held)) !== noted) return undefined;
    const file = await openFilled(held);
    return file && { file, isRedirected: false };
  }

  async #notePath(source: string, signal: AbortSignal): Promise<string> {
    return join(await this.#directory(signal), `${hash('sha256', source).slice(0, 16)}.mounted`);
  }

  /** Finds the file by its host path alone, as after a reboot. */
  async #lookUp(source: string, signal: AbortSignal): Promise<Found | undefined> {
    const lost = { file: undefined, isRedirected: true };
    // The engine reads nothing from a container unless each source is still there, and of its kind.
    const kind = await unless(outOfReach, stat(source));
    if (kind?.isFile() !== true) return kind?.isFIFO() ? lost : undefined;
    const resolved = await this.#resolve(source, signal);
    if (resolved === 'refused') return lost;
    await using held = resolved && (await unless(outOfReach, holdDirect(resolved.path)));
    const file = held && (await openFilled(held));
    return file && { file, isRedirected: resolved?.isRedirected === true };
  }

  #resolve(source: string, signal: AbortSignal): Promise<ResolvedPath | 'refused' | undefined> {
    return unless(outOfReach, this.#parts.paths.resolve(source, signal)).catch((error: unknown) => {
      if (isShoalError(error, 'failedPrecondition')) return 'refused' as const;
      throw error;
    });
  }

  async #directory(signal: AbortSignal): Promise<string> {
    return join((await this.#parts.storage(signal)).root, 'shoal-sqlite');
  }
}

/** Undefined if the mounted file has been deleted, and nothing has taken its place. */
async function compare(mounted: FileHandle, source: string): Promise<Found | undefined> {
  const now = await unless(outOfReach, stat(source, { bigint: true }));
  const { dev, ino, nlink } = await mounted.stat({ bigint: true });
  if (nlink === 0n && !(await unless(outOfReach, lstat(source)))) return undefined;
  const file = await openFilled(mounted);
  return file && { file, isRedirected: now?.dev !== dev || now.ino !== ino };
}

/** Leaves out the device, whose number may change with a reboot. */
async function identityOf(containerId: string, file: FileHandle): Promise<string> {
  const { ino, birthtimeNs } = await file.stat({ bigint: true });
  return `${containerId} ${ino} ${birthtimeNs}`;
}

async function* readIn(layer: string, path: string): AsyncGenerator<Uint8Array> {
  await using held = await holdDirect(path, layer);
  await using file = held && (await openFilled(held));
  if (file) yield* file.createReadStream();
}

/** Opens no pipe or device, and no file of the kernel, which has no size. */
async function openFilled(held: FileHandle): Promise<FileHandle | undefined> {
  const status = await held.stat();
  if (!status.isFile() || status.size === 0) return undefined;
  return await unless(outOfReach, open(pathIn(held)));
}

/** A connection in WAL mode locks bytes just past the first gigabyte until it closes. Btrfs lists another device here than in `stat`. */
async function isLocked({ ino }: BigIntStats): Promise<boolean> {
  return (await readFile('/proc/locks', 'latin1')).includes(`:${ino} 107374182`);
}
