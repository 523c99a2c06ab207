import type { Clock } from '../../../common/ports/clock.ts';
import type { VolumeUser, MountBody } from '../../../common/ports/engine-api.ts';
import type {
  DeviceVolume,
  HostVolume,
  StoredRecord,
  TreeUsage,
  VolumeHost,
} from '../../../proto/ports/volume-host.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { FakeContainer } from './engine/container.ts';
import { engineFailure } from './engine/failure.ts';
import type { FakeEngine } from './engine/fake-engine.ts';

/** The content of a copy: the text of each file, by path. */
export type MemoryFiles = ReadonlyMap<string, string>;

interface MemoryCopy {
  readonly labels: HostVolume['labels'];
  files: MemoryFiles;
  record: StoredRecord | undefined;
  /** Rises with every write. */
  version: number;
  changedAtMs: number;
}

/**
 * The volumes of a fake engine. It stands for the node's disk, so it outlives daemons. As with a real
 * engine, a container that mounts a missing volume creates it, and calls fail while the engine is down.
 *
 * The methods that `VolumeHost` lacks are for tests: they act at once and have no injected faults.
 */
export class MemoryVolumeHost implements VolumeHost {
  freeBytes = 2 ** 40;
  idMapping = '';
  devices: string[] = [];
  readonly #engine: FakeEngine;
  readonly #clock: Clock;
  readonly #copies = new Map<string, MemoryCopy>();
  readonly #watchers = new Set<() => void>();
  #writes = 0;

  constructor(engine: FakeEngine, clock: Clock) {
    this.#engine = engine;
    this.#clock = clock;
    engine.observe(({ container }) => {
      if (mountsOf(container).length > 0) this.#notify();
    });
  }

  /** The names of all volumes and host paths. */
  names(): readonly string[] {
    return [...this.#all().keys()];
  }

  /** The copy's content, which later writes leave unchanged; undefined if there is no such copy. */
  files(name: string): MemoryFiles | undefined {
    return this.#all().get(name)?.files;
  }

  record(name: string): StoredRecord | undefined {
    return this.#all().get(name)?.record;
  }

  /** Writes one file, and creates the volume or host path if it is missing. */
  write(name: string, path: string, text: string): void {
    this.replace(name, new Map(this.files(name)).set(path, text));
  }

  /** Replaces the whole content, and creates the volume or host path if it is missing. */
  replace(name: string, files: MemoryFiles): void {
    const copy = this.#ensure(name, {});
    this.#writes += 1;
    copy.files = new Map(files);
    copy.version = this.#writes;
    copy.changedAtMs = Math.floor(this.#clock.wallMs());
  }

  /** Sets the record, and creates the volume or host path if it is missing. */
  setRecord(name: string, record: StoredRecord | undefined): void {
    this.#ensure(name, {}).record = record;
  }

  /** Deletes the copy with its record, as `docker volume rm` does. */
  drop(name: string): void {
    if (this.#copies.delete(name)) this.#notify();
  }

  /** The name of the copy whose `HostVolume.directory` this is. */
  nameOf(directory: string): string {
    return /^\/engine\/volumes\/([^/]+)\/_data$/.exec(directory)?.[1] ?? directory;
  }

  async list(signal: AbortSignal): Promise<readonly HostVolume[]> {
    await this.#engine.ping(signal);
    return [...this.#all()]
      .filter(([name, { record }]) => !name.startsWith('/') || record !== undefined)
      .map(([name, copy]) => hostVolume(name, copy));
  }

  async deviceVolumes(): Promise<readonly DeviceVolume[]> {
    return this.devices.map((name) => ({ name, mapsHostPath: true }));
  }

  async mapsHostPath(name: string): Promise<boolean> {
    return this.devices.includes(name);
  }

  async find(name: string, signal: AbortSignal): Promise<HostVolume | undefined> {
    await this.#engine.ping(signal);
    const copy = this.#all().get(name);
    return copy && hostVolume(name, copy);
  }

  async create(
    name: string,
    labels: HostVolume['labels'],
    signal: AbortSignal,
  ): Promise<HostVolume> {
    await this.#engine.ping(signal);
    if (name.startsWith('/')) return hostVolume(name, this.#existing(name));
    return hostVolume(name, this.#all().get(name) ?? this.#ensure(name, labels));
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    await this.#engine.ping(signal);
    if (name.startsWith('/')) {
      if (this.#copies.has(name)) this.setRecord(name, undefined);
      return;
    }
    const user = this.#users().find(({ mounts }) => mounts.includes(name));
    if (user) throw engineFailure(409, `remove ${name}: volume is in use - [${user.containerId}]`);
    this.drop(name);
  }

  async writeRecord(volume: HostVolume, record: StoredRecord, signal: AbortSignal): Promise<void> {
    await this.#clock.sleep(1, signal);
    this.#existing(volume.name).record = record;
  }

  async users(signal: AbortSignal): Promise<readonly VolumeUser[]> {
    await this.#engine.ping(signal);
    return this.#users();
  }

  async measure(volume: HostVolume, signal: AbortSignal): Promise<TreeUsage> {
    await this.#clock.sleep(1, signal);
    const { files, version, changedAtMs } = this.#existing(volume.name);
    const sizeBytes = [...files.values()].reduce((sum, text) => sum + text.length, 0);
    return {
      sizeBytes,
      files: files.size,
      inodes: files.size,
      changedAtMs,
      fingerprint: `v${version}`,
    };
  }

  async flush(_volume: HostVolume, signal: AbortSignal): Promise<void> {
    await this.#clock.sleep(1, signal);
  }

  async storage(signal: AbortSignal): Promise<{ freeBytes: number; idMapping: string }> {
    await this.#engine.ping(signal);
    return { freeBytes: this.freeBytes, idMapping: this.idMapping };
  }

  async watch(changed: () => void, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    this.#watchers.add(changed);
    await new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
    this.#watchers.delete(changed);
  }

  #users(): readonly VolumeUser[] {
    return this.#engine
      .containers()
      .map((container) => ({
        containerId: container.id,
        containerName: container.name,
        mounts: mountsOf(container).map(({ Source: source = '' }) => source),
        labels: container.body.Labels ?? {},
        isRunning: container.status === 'running' || container.status === 'paused',
        isCreated: container.status === 'created',
      }))
      .filter(({ mounts }) => mounts.length > 0);
  }

  /** The copies, including the volumes that the engine has created for containers. */
  #all(): ReadonlyMap<string, MemoryCopy> {
    for (const mount of this.#engine.containers().flatMap(mountsOf))
      if (mount.Type === 'volume')
        this.#ensure(mount.Source ?? '', mount.VolumeOptions?.Labels ?? {});
    return this.#copies;
  }

  #ensure(name: string, labels: HostVolume['labels']): MemoryCopy {
    const known = this.#copies.get(name);
    if (known !== undefined) return known;
    const changedAtMs = Math.floor(this.#clock.wallMs());
    const copy = { labels, files: new Map(), record: undefined, version: 0, changedAtMs };
    this.#copies.set(name, copy);
    this.#notify();
    return copy;
  }

  #existing(name: string): MemoryCopy {
    const copy = this.#all().get(name);
    if (copy === undefined) throw new ShoalError('notFound', `this node has no volume ${name}`);
    return copy;
  }

  #notify(): void {
    for (const changed of this.#watchers) changed();
  }
}

function mountsOf({ body }: Readonly<FakeContainer>): readonly MountBody[] {
  return body.HostConfig?.Mounts?.filter(({ Source: source = '' }) => source !== '') ?? [];
}

function hostVolume(name: string, { labels, record, files }: MemoryCopy): HostVolume {
  const directory = name.startsWith('/') ? name : `/engine/volumes/${name}/_data`;
  return { name, directory, labels, record, isEmpty: files.size === 0 };
}
