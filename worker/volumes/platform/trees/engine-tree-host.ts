import { hash, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import {
  access,
  constants,
  chmod,
  chown,
  lstat,
  mkdir,
  readdir,
  rename,
  rm,
  stat,
  utimes,
} from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { DiskRoom, Reclaimer } from '../../../../common/ports/disk-room.ts';
import { cacheReclaimer, type Cached } from '../cache-reclaimer.ts';
import type { EngineVolumeClient } from '../../../../common/platform/engine/volume-client.ts';
import { syncDirectory } from '../../../../common/platform/host-files.ts';
import type { Clock } from '../../../../common/ports/clock.ts';
import type { HostVolume } from '../../../../proto/ports/volume-host.ts';
import { invalid } from '../../../../common/pure/errors.ts';
import type { TreeEntry } from '../../../../common/pure/stacks/file-tree.ts';
import {
  hostIdOf,
  remappedRoot,
  type RemappedRoot,
} from '../../../../common/pure/volumes/id-mapping.ts';
import { readSubordinateIds } from '../../../../common/platform/subordinate-ids.ts';
import { formatOwnership, type Ownership } from '../../../../common/pure/volumes/mount-owners.ts';
import { SingleFlight } from '../../../../common/run/single-flight.ts';
import type { CopyUpdate, FileWork, TreeHost, TreeSource } from '../../trees/port.ts';
import { hasNoEntry, requireVisible } from '../engine-volume-host.ts';
import { explained, unless } from '../file-errors.ts';
import { openBeneath, openDirectory, pathIn } from './beneath.ts';
import { ownIfEmpty } from './empty-owner.ts';
import { settle } from './settle.ts';
import { removeAbandoned, sha256, StagedUpdate } from './writable-copy.ts';
import { undoDeploy } from './kept-versions.ts';
import { walk, wholeTree } from '../volume-contents.ts';
import { BulkFiles, hasContentOf } from './bulk-files.ts';
import type { NewEntry } from './thread/jobs.ts';

export interface EngineTreeHostParts {
  readonly volumes: Pick<EngineVolumeClient, 'storage'>;
  /** The cache of a daemon that may not write to the engine's directory. */
  readonly fallback: string;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly room?: DiskRoom;
}

/** A container mounts a tree within this time of asking for it. */
const mountedWithinMs = 120_000;
/** Smaller files of smaller trees are copied, because cron, Postfix and logrotate refuse hard links. */
const linkedAbove = { files: 500, bytes: 2 ** 20 };

interface Place {
  readonly cache: string;
  readonly remapped: RemappedRoot | undefined;
  readonly atMs: number;
}

/**
 * Keeps read-only trees in the directory `shoal-trees` of the engine's root, which is as lasting
 * and as private as the containers themselves. Each is the entry `root` of a directory whose time
 * says when it was last asked for.
 */
export class EngineTreeHost implements TreeHost {
  readonly sha256: TreeHost['sha256'] = sha256;
  readonly #parts: EngineTreeHostParts;
  readonly #writing = new SingleFlight<void>();
  /** The directories that are being written, whose times say nothing. */
  readonly #staged = new Set<string>();
  readonly #files: BulkFiles;
  /** By the volume's directory. */
  readonly #prepared = new Map<string, { update: StagedUpdate; atMs: number }>();
  #known: Place | undefined;

  constructor(parts: EngineTreeHostParts) {
    this.#parts = parts;
    this.#files = new BulkFiles(parts.room);
  }

  isFile(path: string): Promise<boolean> {
    return stat(path).then(
      (status) => !status.isDirectory(),
      () => false,
    );
  }

  async cached(
    source: TreeSource,
    signal: AbortSignal,
  ): Promise<{ path: string; isFile: boolean }> {
    const directory = join((await this.#place(signal)).cache, hash('sha256', source.version));
    const path = join(directory, 'root');
    const provide = async (): Promise<boolean> => {
      const now = new Date(this.#parts.clock.wallMs());
      await unless(['ENOENT'], utimes(directory, now, now));
      if ((await unless(['ENOENT'], lstat(path))) === undefined)
        await this.#writing.run(directory, (one) => this.#write(directory, source, one), signal);
      return (await lstat(path)).isFile();
    };
    return { path, isFile: await explained("write the task's files", provide()) };
  }

  async sweep(
    mounted: () => Promise<readonly string[]>,
    idleMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    for (const [directory, { update, atMs }] of this.#prepared)
      if (this.#parts.clock.wallMs() - atMs >= idleMs && this.#prepared.delete(directory))
        await explained('remove staged files', update[Symbol.asyncDispose]());
    for (const one of await explained('list project files', this.#unused(mounted, idleMs, signal)))
      await explained(`remove ${one.path}`, one.remove());
    const { cache } = await this.#place(signal);
    await explained('remove staged files', removeAbandoned(dirname(cache)));
  }

  reclaimer(mounted: (signal: AbortSignal) => Promise<readonly string[]>): Reclaimer {
    return cacheReclaimer((signal) => this.#unused(() => mounted(signal), mountedWithinMs, signal));
  }

  async #unused(
    mounted: () => Promise<readonly string[]>,
    idleMs: number,
    signal: AbortSignal,
  ): Promise<readonly Cached[]> {
    const { cache } = await this.#place(signal);
    const sinceMs = idleMs > 0 ? this.#parts.clock.wallMs() - idleMs : Infinity;
    const isIdle = async (path: string): Promise<boolean> =>
      !this.#staged.has(path) &&
      ((await unless(['ENOENT'], lstat(path)))?.mtimeMs ?? NaN) <= sinceMs;
    const names = (await unless(['ENOENT'], readdir(cache))) ?? [];
    const used = new Set(names.length === 0 ? [] : await mounted());
    const unused = new Array<Cached>();
    for (const path of names.map((name) => join(cache, name))) {
      const remove = async (): Promise<void> => {
        if (!(await isIdle(path))) return;
        // A crash must not leave half a tree under its name.
        const doomed = join(cache, randomUUID());
        await rename(path, doomed);
        await syncDirectory(cache);
        await rm(doomed, { recursive: true, force: true });
      };
      if (!used.has(join(path, 'root')) && (await isIdle(path))) unused.push({ path, remove });
    }
    return unused;
  }

  async isEmpty(volume: HostVolume): Promise<boolean> {
    const { name, directory } = requireVisible(volume);
    return await explained(`read volume ${name}`, hasNoEntry(directory));
  }

  async seed(volume: HostVolume, entries: readonly TreeEntry[], work: FileWork): Promise<void> {
    const { name, directory } = requireVisible(volume);
    const owned = await this.#owned(entries, work.signal);
    const staged = join(dirname(directory), 'shoal-seed');
    const fill = async (): Promise<void> => {
      await rm(staged, { recursive: true, force: true });
      try {
        await mkdir(staged, { mode: 0o700 });
        await this.#files.write(`${staged}/root`, owned, work);
        // The kernel replaces a directory only if it is empty.
        await rename(`${staged}/root`, directory);
        await syncDirectory(dirname(directory));
        await syncDirectory(dirname(dirname(directory)));
      } finally {
        await rm(staged, { recursive: true, force: true });
      }
    };
    await explained(`fill volume ${name}`, fill());
  }

  async updateCopy(
    volume: HostVolume,
    source: TreeSource,
    signal: AbortSignal,
  ): Promise<CopyUpdate> {
    const apply = async (): Promise<CopyUpdate> => {
      const kept = await undoDeploy(requireVisible(volume).directory, source.undoneDeployId);
      await using update = await this.#stage(volume, source, signal);
      source.checkGuarded?.(await update.guardedPaths(false));
      const applied = await update.apply({ ...source, signal });
      return { ...applied, kept: [...kept, ...applied.kept] };
    };
    return await explained(`update the files in volume ${volume.name}`, apply());
  }

  async prepareCopy(volume: HostVolume, source: TreeSource, signal: AbortSignal): Promise<void> {
    const update = await explained('stage project files', this.#stage(volume, source, signal));
    this.#prepared.set(volume.directory, { update, atMs: this.#parts.clock.wallMs() });
    source.checkGuarded?.(await explained('read project files', update.guardedPaths(true)));
  }

  async #stage(volume: HostVolume, source: TreeSource, signal: AbortSignal): Promise<StagedUpdate> {
    const { directory } = requireVisible(volume);
    const prepared = this.#prepared.get(directory)?.update;
    this.#prepared.delete(directory);
    if (prepared?.isStagedFor(source.version) === true) return prepared;
    await using onFailure = new AsyncDisposableStack();
    const update = onFailure.use(new StagedUpdate(directory, source.version, this.#files));
    const load: TreeSource['load'] = async (some) => this.#owned(await source.load(some), signal);
    await update.stage(load, { ...source, signal });
    onFailure.move();
    return update;
  }

  async own(
    volume: HostVolume,
    path: string,
    wanted: Ownership,
    signal: AbortSignal,
  ): Promise<void> {
    const { name, directory } = requireVisible(volume);
    const { remapped = { uid: 0, gid: 0 } } = await this.#place(signal);
    const [owned = wanted] = await this.#owned([wanted], signal);
    await explained(
      `set the owner of volume ${name}`,
      ownIfEmpty(directory, path, owned, { ...remapped, mode: 0o755 }),
    );
  }

  async makeDirectories(volume: HostVolume, path: string, signal: AbortSignal): Promise<void> {
    const { name: volumeName, directory } = requireVisible(volume);
    const { remapped = { uid: 0, gid: 0 } } = await this.#place(signal);
    const names = path.split('/').filter((name) => name !== '' && !name.includes('\0'));
    const make = async (): Promise<void> => {
      for (const [depth, name] of names.entries()) {
        await using parent = await openBeneath(directory, names.slice(0, depth));
        if (parent === undefined) return;
        const isNew = await unless(
          ['EEXIST'],
          mkdir(pathIn(parent, name)).then(() => true),
        );
        await using made = isNew ? await openDirectory(pathIn(parent, name)) : undefined;
        if (made !== undefined) await settle(made, { ...remapped, mode: 0o755 });
      }
    };
    await explained(`create ${path} in volume ${volumeName}`, make());
  }

  /** Loads a read-only tree, whose unchanged files may become hard links into an earlier version. */
  async #withTwins(cache: string, source: TreeSource, signal: AbortSignal): Promise<NewEntry[]> {
    const versions = source.earlier?.map((version) => join(cache, hash('sha256', version)));
    const earlier = versions?.find(existsSync);
    const now = new Date(this.#parts.clock.wallMs());
    if (earlier === undefined) return [...(await this.#owned(await source.load(), signal))];
    await utimes(earlier, now, now);
    const root = join(earlier, 'root');
    const paths = [''];
    for await (const { path } of walk(root, wholeTree, signal)) paths.push(path);
    const present = await this.#files.read(root, paths, { ...source, signal });
    const entries = await this.#owned(await source.load([...present.values()]), signal);
    const isLarge = entries.filter(({ kind }) => kind === 'file').length > linkedAbove.files;
    return entries.map((entry) => {
      if (!isLarge && entry.data.length <= linkedAbove.bytes) return entry;
      const old = present.get(entry.path);
      const isSame = hasContentOf(entry, old) && formatOwnership(old) === formatOwnership(entry);
      return isSame && entry.kind === 'file' ? { ...entry, twin: join(root, entry.path) } : entry;
    });
  }

  async #write(directory: string, source: TreeSource, signal: AbortSignal): Promise<void> {
    const { cache, remapped } = await this.#place(signal);
    const entries = await this.#withTwins(cache, source, signal);
    await mkdir(cache, { recursive: true, mode: 0o700 });
    // The runtime resolves a mount's source as the container's root.
    if (remapped !== undefined) await chown(cache, 0, remapped.gid).then(() => chmod(cache, 0o710));
    const staged = join(cache, randomUUID());
    this.#staged.add(staged);
    try {
      await mkdir(staged, { mode: 0o700 });
      await this.#files.write(join(staged, 'root'), entries, { ...source, signal });
      await chmod(staged, 0o711);
      await syncDirectory(staged);
      const now = new Date(this.#parts.clock.wallMs());
      await utimes(staged, now, now);
      await unless(['ENOTEMPTY'], rename(staged, directory));
      await syncDirectory(cache);
      await syncDirectory(dirname(cache));
    } finally {
      this.#staged.delete(staged);
      await rm(staged, { recursive: true, force: true });
    }
  }

  /** Gives the entries the host's ids. */
  async #owned<Entry extends Ownership>(
    entries: readonly Entry[],
    signal: AbortSignal,
  ): Promise<readonly Entry[]> {
    const { remapped } = await this.#place(signal);
    if (remapped === undefined) return entries;
    const [users, groups] = await readSubordinateIds();
    return entries.map((entry) => {
      const uid = hostIdOf(entry.uid, remapped.uid, users);
      const gid = hostIdOf(entry.gid, remapped.gid, groups);
      if (uid !== undefined && gid !== undefined) return { ...entry, uid, gid };
      const owner = `${entry.uid}:${entry.gid}`;
      throw invalid(`the engine's userns-remap does not map the owner ${owner} of a shipped file`);
    });
  }

  /** The engine's `/info` is slow, so it is asked again only after a minute. */
  async #place(signal: AbortSignal): Promise<Place> {
    const { volumes, fallback, clock } = this.#parts;
    if (this.#known !== undefined && Math.abs(clock.wallMs() - this.#known.atMs) < 60_000)
      return this.#known;
    const { root, securityOptions } = await volumes.storage(signal);
    const isWritable = await access(root, constants.W_OK).then(
      () => true,
      () => false,
    );
    const cache = isWritable ? join(root, 'shoal-trees') : fallback;
    this.#known = {
      cache,
      remapped: remappedRoot(root, securityOptions),
      atMs: clock.wallMs(),
    };
    return this.#known;
  }
}
