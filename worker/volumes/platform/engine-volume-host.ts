import { hash } from 'node:crypto';
import { constants } from 'node:fs';
import { access, opendir, readdir, stat, statfs } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type {
  EngineStorage,
  EngineVolume,
  EngineVolumeClient,
} from '../../../common/platform/engine/volume-client.ts';
import { runProgram } from '../../../common/platform/programs.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import type { VolumeUser, EngineApi, StringMap } from '../../../common/ports/engine-api.ts';
import type {
  DeviceVolume,
  HostVolume,
  OpenDevice,
  StoredRecord,
  TreeUsage,
  VolumeContents,
  VolumeHost,
  VolumeStorage,
} from '../../../proto/ports/volume-host.ts';
import { backoffMs } from '../../../common/pure/backoff.ts';
import { isShoalError, refused, ShoalError } from '../../../common/pure/errors.ts';
import { isAnonymousName } from '../../../common/pure/volumes/image-volumes.ts';
import {
  boundPath,
  isLocalDevice,
  optionsChecksum,
  showsHost,
} from '../../../common/pure/volumes/volume-options.ts';
import type { CopyDigest } from '../../../proto/gen/volumes.ts';
import { isHostPath } from '../users.ts';
import { digestTree, lacksFiles } from './digest-tree.ts';
import { explained, unless } from './file-errors.ts';
import { HostPaths } from './host-paths.ts';
import { measureTree } from './measure-tree.ts';
import {
  makeRecordDirectory,
  readRecordFile,
  recordBeside,
  removeRecordFile,
  writeRecordFile,
} from './record-file.ts';
import { readContents } from './volume-contents.ts';
import { forgetDirectory, isNotedDirectory, noteDirectory } from './path-identity.ts';
import { replacedIds, replacedPath } from './replaced-trees.ts';
import { requirePlain } from './pairs/bindings.ts';
import { EnginePairs } from './pairs/engine-pairs.ts';
import { keptPrefix } from './pairs/kept-directories.ts';
import { readNote } from './pairs/note-file.ts';
import { bindsLink, linkOf, targetOf } from './pairs/pair-links.ts';
import { PairReads } from './pairs/pair-reads.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { EngineDatabases } from './databases/engine-databases.ts';
import type { LogKeeper } from '../../../common/ports/log-keeper.ts';
import { openDevice } from './devices.ts';

const volumeName = /^[a-zA-Z0-9][a-zA-Z0-9_.-]*$/;
/** The errors of a daemon that is not root, or whose engine runs on another host. */
const outOfReach = ['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM'];
const reconnectBackoff = { firstMs: 250, maxMs: 2_000 };
/** Past events that are replayed, because the engine starts a subscription only after it has responded. */
const overlapMs = 2_000;
/** How long a slow volume plugin may delay the inventory. */
const pluginsMs = 1_000;

export interface EngineVolumeHostParts {
  readonly engine: Pick<EngineApi, 'events' | 'removeContainer'>;
  readonly logKeeper?: () => LogKeeper | undefined;
  readonly volumes: EngineVolumeClient;
  readonly clock: Clock;
}

/**
 * The volumes of the node's Docker Engine. A volume's record is the file `shoal.json` beside its
 * `_data` directory. The records of host paths are in the directory `shoal` of the engine's root.
 * A volume that leads to a pair is an ordinary one while the pair is mounted, and missing otherwise.
 */
export class EngineVolumeHost implements VolumeHost {
  readonly pairs: EnginePairs;
  readonly databases: EngineDatabases;
  readonly paths: HostPaths;
  readonly #parts: EngineVolumeHostParts;
  readonly #reads: PairReads;
  /** The pairs of the last listing, which stand for those that do not respond. */
  #listedPairs: readonly HostVolume[] = [];
  /** Cached while the event stream lasts, because `/info` is slow. */
  #storage: EngineStorage | undefined;

  constructor(parts: EngineVolumeHostParts) {
    this.#parts = parts;
    this.#reads = new PairReads(parts.clock);
    const storage = (signal: AbortSignal): Promise<EngineStorage> => this.#engineStorage(signal);
    this.pairs = new EnginePairs({ ...parts, reads: this.#reads, storage });
    this.paths = new HostPaths({ ...parts, storage });
    this.databases = new EngineDatabases({ ...parts, storage, paths: this.paths });
  }

  async list(signal: AbortSignal): Promise<readonly HostVolume[]> {
    const found: HostVolume[] = [];
    const links = new Map<string, string>();
    for (const volume of await this.#parts.volumes.listLocal(signal)) {
      signal.throwIfAborted();
      const { name, mountpoint: directory, labels } = volume;
      const link = await linkOf(volume);
      if (link !== undefined) links.set(name, link);
      if (link !== undefined || name.startsWith(keptPrefix)) continue;
      if (!isPlain(volume) || (isAnonymousName(name) && !(await hasRecord(directory)))) continue;
      const unread = { name, directory, labels, record: undefined, isEmpty: false };
      found.push(await describe(volume).catch(ifUnreadable(unread)));
    }
    found.push(...(await this.#listPairs(links, signal)));
    const directory = await this.#pathDirectory(signal);
    for (const [name, record] of await explained(`read ${directory}`, pathRecords(directory))) {
      const unread = { name, directory: name, labels: {}, record, isEmpty: false };
      const path = await this.#findPath(name, signal).catch(ifUnreadable(unread));
      if (path?.record !== undefined) found.push(path);
    }
    return found;
  }

  async deviceVolumes(signal: AbortSignal): Promise<readonly DeviceVolume[]> {
    const client = this.#parts.volumes;
    const volumes = await client.listAll(pluginsMs, signal).catch((error: unknown) => {
      if (signal.aborted || !isShoalError(error)) throw error;
      return client.listLocal(signal);
    });
    return volumes
      .filter((volume) => !isPlain(volume) && !bindsLink(volume))
      .map((volume) => ({
        name: volume.name,
        mapsHostPath: mapsHostPath(volume),
        optionsChecksum:
          volume.driver === 'local' ? optionsChecksum(Object.entries(volume.options)) : undefined,
        localPath: isOnDevice(volume) ? boundPath(volume.options) : undefined,
      }));
  }

  async openDevice(name: string, signal: AbortSignal): Promise<OpenDevice | undefined> {
    const volume = await this.#parts.volumes.find(name, signal);
    if (volume === undefined || !isOnDevice(volume)) return undefined;
    return await openDevice(volume, join(await this.#pathDirectory(signal), 'disks', name), signal);
  }

  async mapsHostPath(name: string, signal: AbortSignal): Promise<boolean> {
    if (name === '') return false;
    if (isHostPath(name)) return true;
    const volume = await this.#parts.volumes.find(name, signal);
    return volume !== undefined && !bindsLink(volume) && mapsHostPath(volume);
  }

  async find(name: string, signal: AbortSignal): Promise<HostVolume | undefined> {
    if (isHostPath(name)) return await this.#findPath(name, signal);
    if (!volumeName.test(name)) return undefined;
    const volume = await this.#parts.volumes.find(name, signal);
    const link = volume && (await linkOf(volume));
    if (link !== undefined) return await this.#findPair(name, link, 'look', signal);
    return volume && (await describe(volume));
  }

  async create(
    name: string,
    labels: StringMap,
    signal: AbortSignal,
    options: StringMap = {},
  ): Promise<HostVolume> {
    const existing = await this.find(name, signal);
    if (existing !== undefined) return existing;
    if (isHostPath(name)) throw new ShoalError('notFound', `the host path ${name} does not exist`);
    if (!volumeName.test(name)) {
      const rule = 'it may contain only letters, digits, "_", "." and "-"';
      throw new ShoalError('invalidArgument', `"${name}" is not a valid volume name: ${rule}`);
    }
    await this.pairs.release(name, signal);
    return await describe(await this.#parts.volumes.create({ name, labels, options }, signal));
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    if (isHostPath(name)) {
      const path = await this.#pathRecord(name, signal);
      await explained(
        `remove the record of ${name}`,
        removeRecordFile(path).then(() => forgetDirectory(path)),
      );
      return;
    }
    const volume = await this.find(name, signal);
    if (volume?.pairId !== undefined) {
      const remedy = `remove it with "shoal volume rm ${shellQuote(name)}"`;
      throw refused(`volume ${name} has a standby: ${remedy}`);
    }
    if (volume !== undefined) await this.#parts.volumes.remove(name, signal);
  }

  async writeRecord(volume: HostVolume, record: StoredRecord, signal: AbortSignal): Promise<void> {
    const { name, directory } = requireVisible(volume);
    const path = isHostPath(name) ? await this.#pathRecord(name, signal) : recordBeside(directory);
    const action = `write the record of volume ${name} to ${path}`;
    signal.throwIfAborted();
    if (isHostPath(name)) await explained(action, makeRecordDirectory(path));
    if (isHostPath(name)) await explained(action, noteDirectory(name, path));
    const write = (): Promise<void> => writeRecordFile(path, { name, record });
    await explained(action, this.#within(volume, 'look', write, signal));
  }

  async users(signal: AbortSignal): Promise<readonly VolumeUser[]> {
    const prefix = join((await this.#engineStorage(signal)).root, 'volumes/');
    // A bind mount of a volume's directory uses that volume.
    const names = (source: string): readonly string[] =>
      source.startsWith(prefix) ? [source, source.slice(prefix.length)] : [source];
    const users = await this.#parts.volumes.users(signal);
    return users.map((user) => ({
      ...user,
      mounts: user.mounts.flatMap(names),
      writableMounts: user.writableMounts?.flatMap(names),
    }));
  }

  async measure(volume: HostVolume, signal: AbortSignal): Promise<TreeUsage> {
    const { name, directory } = requireVisible(volume);
    return await explained(
      `read volume ${name}`,
      this.#within(volume, 'walk', (inner) => measureTree(directory, inner), signal),
    );
  }

  async contents(volume: HostVolume, signal: AbortSignal): Promise<VolumeContents | undefined> {
    const { name, directory, isHidden } = volume;
    if (isHidden === true) return undefined;
    const read = this.#within(volume, 'glance', (inner) => readContents(directory, inner), signal);
    return await explained(`read volume ${name}`, read).catch(ifUnreadable(undefined));
  }

  async digest(volume: HostVolume, signal: AbortSignal): Promise<CopyDigest> {
    const read = (inner: AbortSignal): Promise<CopyDigest> => digestTree(volume.directory, inner);
    return await explained(`read ${volume.name}`, this.#within(volume, 'walk', read, signal));
  }

  async flush(volume: HostVolume, signal: AbortSignal): Promise<void> {
    const { name, directory } = requireVisible(volume);
    try {
      // Node.js has no `syncfs`.
      await runProgram('sync', ['-f', directory], { signal });
    } catch (cause) {
      signal.throwIfAborted();
      const reason = cause instanceof Error ? cause.message.trim().split('\n').at(-1) : '';
      throw new ShoalError('storageFailed', `cannot flush volume ${name}: ${reason}`, { cause });
    }
  }

  async storage(signal: AbortSignal): Promise<VolumeStorage> {
    const { root, securityOptions } = await this.#engineStorage(signal);
    const directory = join(root, 'volumes');
    const space = await explained(`read ${directory}`, unless(outOfReach, statfs(directory)));
    const disk = { directory, freeBytes: space === undefined ? 0 : space.bavail * space.bsize };
    // With `userns-remap`, the engine names its root after the first mapped user and group.
    if (securityOptions.includes('name=userns')) return { ...disk, idMapping: basename(root) };
    if (!securityOptions.includes('name=rootless')) return { ...disk, idMapping: '' };
    const owner = await explained(`read ${root}`, unless(outOfReach, stat(root)));
    return { ...disk, idMapping: `rootless ${owner?.uid ?? ''}` };
  }

  async watch(changed: () => void, signal: AbortSignal): Promise<void> {
    const { engine, clock } = this.#parts;
    const filters = { type: ['volume'] };
    for (let failures = 0; !signal.aborted; failures += 1) {
      try {
        const sinceMs = clock.wallMs() - overlapMs;
        const events = await engine.events({ sinceMs, filters }, signal);
        failures = 0;
        changed();
        for await (const _ of events) changed();
      } catch (error) {
        if (signal.aborted) return;
        if (!isShoalError(error)) throw error;
        this.#storage = undefined;
        if (failures === 0) changed();
      }
      await clock.sleep(backoffMs(reconnectBackoff, failures), signal).catch(() => undefined);
    }
  }

  #within<Result>(
    volume: HostVolume,
    kind: 'glance' | 'look' | 'walk',
    work: (signal: AbortSignal) => Promise<Result>,
    signal: AbortSignal,
  ): Promise<Result> {
    return volume.pairId === undefined ? work(signal) : this.#reads[kind](volume, work, signal);
  }

  async #listPairs(
    links: ReadonlyMap<string, string>,
    signal: AbortSignal,
  ): Promise<readonly HostVolume[]> {
    const found = await Promise.all(
      [...links].map(([name, link]) =>
        this.#findPair(name, link, 'glance', signal).catch(
          ifUnreadable(this.#listedPairs.find((one) => one.name === name)),
        ),
      ),
    );
    this.#listedPairs = found.filter((one) => one !== undefined);
    return this.#listedPairs;
  }

  async #findPair(
    name: string,
    link: string,
    kind: 'glance' | 'look',
    signal: AbortSignal,
  ): Promise<HostVolume | undefined> {
    const directory = await explained(`read ${link}`, targetOf(link));
    if (directory === undefined) return undefined;
    const read = async (): Promise<HostVolume | undefined> => {
      const note = await readNote(directory);
      if (note?.name !== name) return undefined;
      const { pairId, labels = {} } = note;
      const plain = { name, labels, mountpoint: directory, driver: 'local', options: {} };
      const { blocks, bfree, bsize } = await statfs(dirname(directory));
      return { ...(await describe(plain)), pairId, usedBytes: (blocks - bfree) * bsize };
    };
    return await explained(
      `read volume ${name}`,
      this.#reads[kind]({ name, directory }, read, signal),
    );
  }

  async #findPath(name: string, signal: AbortSignal): Promise<HostVolume | undefined> {
    const recordPath = await this.#pathRecord(name, signal);
    const read = async (): Promise<HostVolume | undefined> => {
      if ((await unless(outOfReach, stat(name))) === undefined) return undefined;
      const isHidden = !(await isWritable(dirname(dirname(recordPath))));
      const copy = { labels: {}, isHidden, ...(await readCopy(name, name, recordPath)) };
      const isSame = copy.record === undefined || (await isNotedDirectory(name, recordPath));
      if (isSame === true) return copy;
      // A new disk has `lost+found`, and the engine creates the directories of nested mounts.
      const isEmpty =
        isSame === false ? await unless(outOfReach, lacksFiles(name, signal)) : copy.isEmpty;
      if (isEmpty === true) return { ...copy, isEmpty, record: undefined };
      await noteDirectory(name, recordPath);
      return copy;
    };
    return await explained(`read ${name}`, read());
  }

  async #pathRecord(name: string, signal: AbortSignal): Promise<string> {
    return join(await this.#pathDirectory(signal), `${hash('sha256', name)}.json`);
  }

  async #pathDirectory(signal: AbortSignal): Promise<string> {
    return join((await this.#engineStorage(signal)).root, 'shoal');
  }

  async #engineStorage(signal: AbortSignal): Promise<EngineStorage> {
    const storage = this.#storage ?? (await this.#parts.volumes.storage(signal));
    this.#storage = storage;
    return storage;
  }
}

function isPlain({ driver, options }: EngineVolume): boolean {
  return driver === 'local' && options['device'] === undefined;
}

function isOnDevice(volume: EngineVolume): boolean {
  return volume.driver === 'local' && isLocalDevice(volume.options) && !bindsLink(volume);
}

/** A plugin's options have no fixed meaning, so any absolute path among them counts. */
function mapsHostPath({ driver, options }: EngineVolume): boolean {
  return driver === 'local' ? showsHost(options) : Object.values(options).some(isHostPath);
}

async function describe(volume: EngineVolume): Promise<HostVolume> {
  const { name, labels, mountpoint } = volume;
  requirePlain(volume);
  const read = async (): Promise<HostVolume> => {
    const copy = await readCopy(name, mountpoint, recordBeside(mountpoint));
    const ids = (await unless(outOfReach, replacedIds(mountpoint))) ?? [];
    const replaced = ids.map((id) => ({ id, directory: replacedPath(mountpoint, id) }));
    const isHidden = !(await isWritable(dirname(mountpoint)));
    return { ...copy, labels, isHidden, ...(ids.length > 0 && { replaced }) };
  };
  return await explained(`read volume ${name}`, read());
}

async function readCopy(
  name: string,
  directory: string,
  recordPath: string,
): Promise<Omit<HostVolume, 'labels'>> {
  const file = await readRecordFile(recordPath);
  const record = file?.name === name ? file.record : undefined;
  const isEmpty = await hasNoEntry(directory).catch(() => false);
  return { name, directory, record, isEmpty };
}

export async function hasNoEntry(path: string): Promise<boolean> {
  await using directory = await opendir(path, { bufferSize: 1 });
  return (await directory.read()) === null;
}

/** True also on a read-only file system, so that a failing disk is not mistaken for a remote engine. */
async function isWritable(directory: string): Promise<boolean> {
  const check = unless(['EROFS'], access(directory, constants.W_OK)).then(() => true);
  return (await unless(outOfReach, check)) ?? false;
}

async function pathRecords(directory: string): Promise<ReadonlyMap<string, StoredRecord>> {
  const paths = new Map<string, StoredRecord>();
  for (const entry of (await unless(outOfReach, readdir(directory))) ?? []) {
    const file = entry.endsWith('.json') ? await readRecordFile(join(directory, entry)) : undefined;
    if (file !== undefined && isHostPath(file.name)) paths.set(file.name, file.record);
  }
  return paths;
}

/** One copy on a failing disk, or a pair that holds writes, must not hide the others. */
function ifUnreadable<Result>(unread: Result): (error: unknown) => Result {
  return (error) => {
    if (isShoalError(error, 'storageFailed') || isShoalError(error, 'unavailable')) return unread;
    throw error;
  };
}

async function hasRecord(directory: string): Promise<boolean> {
  return await access(recordBeside(directory)).then(
    () => true,
    () => false,
  );
}

export function requireVisible(volume: HostVolume): HostVolume {
  if (volume.isHidden !== true) return volume;
  const advice = "run the daemon as root on the engine's host";
  const text = `the daemon has no access to the engine's files for volume ${volume.name}: ${advice}`;
  throw refused(text);
}
