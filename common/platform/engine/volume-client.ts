import { basename, dirname } from 'node:path';
import { Readable } from 'node:stream';
import type { VolumeUser, StringMap } from '../../ports/engine-api.ts';
import { listOf, member, parseEngineJson, textMapOf, textOf, textsOf } from './parse.ts';
import type { EngineCall, EngineTransport } from './transport.ts';
import { engineAnswerMs } from './limits.ts';
import { isShoalError } from '../../pure/errors.ts';
import { blockBytes, padded, readerOf, tarHeader } from '../../run/image-archive/tar.ts';

/** How long the engine may take to delete a volume. */
const volumeRemovalMs = 3_600_000;

export interface EngineVolume {
  readonly name: string;
  readonly driver: string;
  readonly mountpoint: string;
  readonly labels: StringMap;
  readonly options: StringMap;
}

export interface EngineStorage {
  /** The directory in which the engine keeps its data. */
  readonly root: string;
  /** Such as `name=userns`. */
  readonly securityOptions: readonly string[];
}

export interface ContainerStart {
  readonly pid: number;
  readonly words: readonly string[];
  readonly env: readonly string[];
  readonly directory: string;
  /** Empty for the default. */
  readonly stopSignal: string;
  readonly stopSeconds: number;
  /** The volume or host path at each path of the container. */
  readonly sources: ReadonlyMap<string, readonly string[]>;
}

/** Lists, creates and removes volumes. */
export class EngineVolumeClient {
  readonly #transport: EngineTransport;

  constructor(transport: EngineTransport) {
    this.#transport = transport;
  }

  async listLocal(signal: AbortSignal): Promise<readonly EngineVolume[]> {
    const filters = encodeURIComponent(JSON.stringify({ driver: ['local'] }));
    const body = await this.#json(get(`/volumes?filters=${filters}`), signal);
    return listOf(body, 'Volumes').map(readVolume);
  }

  /** Lists the volumes of all drivers. The engine asks every volume plugin, which may take long. */
  async listAll(limitMs: number, signal: AbortSignal): Promise<readonly EngineVolume[]> {
    const body = await this.#json({ ...get('/volumes'), limitMs }, signal);
    return listOf(body, 'Volumes').map(readVolume);
  }

  async find(name: string, signal: AbortSignal): Promise<EngineVolume | undefined> {
    const call = { ...get(volumePath(name)), accept: [404] };
    const { statusCode, text } = await this.#transport.request(call, signal);
    return statusCode === 404 ? undefined : readVolume(parseEngineJson(text));
  }

  /** Creates a volume of the `local` driver, or returns the existing one unchanged. */
  async create(
    { name, labels, options }: Pick<EngineVolume, 'name' | 'labels' | 'options'>,
    signal: AbortSignal,
  ): Promise<EngineVolume> {
    const body = { Name: name, Driver: 'local', Labels: labels, DriverOpts: options };
    const call = { ...get('/volumes/create'), method: 'POST', body } as const;
    return readVolume(await this.#json(call, signal));
  }

  /** A missing volume is not an error. */
  async remove(name: string, signal: AbortSignal): Promise<void> {
    const slow = { pool: 'wait', limitMs: volumeRemovalMs } as const;
    const call = { method: 'DELETE', path: volumePath(name), accept: [404], ...slow } as const;
    await this.#transport.request(call, signal);
  }

  /** Every container that has a volume or bind mount. */
  async users(signal: AbortSignal): Promise<readonly VolumeUser[]> {
    const body = await this.#json(get('/containers/json?all=1'), signal);
    return (Array.isArray(body) ? body : [])
      .map(readUser)
      .filter(({ mounts }) => mounts.length > 0);
  }

  /** Undefined if the container is gone. */
  async createdAtMs(id: string, signal: AbortSignal): Promise<number | undefined> {
    const body = await this.#json({ ...get(`/containers/${id}/json`), accept: [404] }, signal);
    return Date.parse(textOf(body, 'Created')) || undefined;
  }

  /** The host paths that a container can write to, by their path in the container. */
  async writableBinds(id: string, signal: AbortSignal): Promise<ReadonlyMap<string, string>> {
    const body = await this.#json({ ...get(`/containers/${id}/json`), accept: [404] }, signal);
    const binds = listOf(body, 'Mounts').filter(
      (one) => textOf(one, 'Type') === 'bind' && member(one, 'RW') === true,
    );
    return new Map(binds.map((one) => [textOf(one, 'Destination'), textOf(one, 'Source')]));
  }

  /** How a container was started. Its `pid` is 0 unless it runs. */
  async startOf(id: string, signal: AbortSignal): Promise<ContainerStart> {
    const body = await this.#json({ ...get(`/containers/${id}/json`), accept: [404] }, signal);
    const config = member(body, 'Config');
    const mounts = listOf(body, 'Mounts');
    return {
      pid: Number(member(member(body, 'State'), 'Pid') ?? 0),
      words: [textOf(body, 'Path'), ...textsOf(body, 'Args')].map((word) => word || '""'),
      env: textsOf(config, 'Env'),
      directory: textOf(config, 'WorkingDir'),
      stopSignal: textOf(config, 'StopSignal'),
      stopSeconds: Number(member(config, 'StopTimeout') ?? 10),
      sources: new Map(mounts.map((one) => [textOf(one, 'Destination'), sourcesOf([one])])),
    };
  }

  /** Yields nothing unless the container, which need not run, has a regular file there. */
  async *readFile(id: string, path: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    try {
      await using archive = readerOf(
        await this.#transport.stream(archiveCall(id, path), engineAnswerMs, signal),
      );
      const { reader } = archive;
      let entry = await reader.header();
      for (; entry?.type === 'x'; entry = await reader.header())
        await reader.skip(padded(entry.size));
      if (entry?.type === '0') yield* reader.chunks(entry.size);
    } catch (error) {
      if (!isShoalError(error, 'notFound')) throw error;
    }
  }

  /** Replaces a container's file with an empty one that any user can write to. It skips a name that no tar header can hold. */
  async emptyFile(id: string, path: string, signal: AbortSignal): Promise<void> {
    const name = basename(path);
    if (Buffer.byteLength(name) > 100) return;
    const header = tarHeader({ name, type: '0', size: 0, link: '', mode: 0o666 });
    const upload = Readable.from([header, new Uint8Array(2 * blockBytes)]);
    await this.#transport.request(
      { ...archiveCall(id, dirname(path)), method: 'PUT', upload },
      signal,
    );
  }

  async storage(signal: AbortSignal): Promise<EngineStorage> {
    const info = await this.#json(get('/info'), signal);
    return {
      root: textOf(info, 'DockerRootDir'),
      securityOptions: textsOf(info, 'SecurityOptions'),
    };
  }

  async #json(call: EngineCall, signal: AbortSignal): Promise<unknown> {
    return parseEngineJson((await this.#transport.request(call, signal)).text);
  }
}

function get(path: string): EngineCall {
  return { method: 'GET', path, pool: 'call', limitMs: engineAnswerMs };
}

function archiveCall(id: string, path: string): EngineCall {
  return get(`/containers/${id}/archive?path=${encodeURIComponent(path)}`);
}

function volumePath(name: string): string {
  return `/volumes/${encodeURIComponent(name)}`;
}

function readVolume(value: unknown): EngineVolume {
  return {
    name: textOf(value, 'Name'),
    driver: textOf(value, 'Driver'),
    mountpoint: textOf(value, 'Mountpoint'),
    labels: textMapOf(value, 'Labels'),
    options: textMapOf(value, 'Options'),
  };
}

function readUser(value: unknown): VolumeUser {
  const state = textOf(value, 'State');
  // A container that others link to also has names such as `/web/db`.
  const name = textsOf(value, 'Names').find((each) => each.lastIndexOf('/') === 0);
  return {
    containerId: textOf(value, 'Id'),
    containerName: name?.slice(1) ?? textOf(value, 'Id'),
    mounts: sourcesOf(listOf(value, 'Mounts')),
    writableMounts: sourcesOf(listOf(value, 'Mounts').filter((one) => member(one, 'RW') !== false)),
    labels: textMapOf(value, 'Labels'),
    isRunning: ['running', 'paused', 'restarting'].includes(state),
    isCreated: state === 'created',
  };
}

function sourcesOf(mounts: readonly unknown[]): readonly string[] {
  return mounts
    .map((mount) => textOf(mount, textOf(mount, 'Type') === 'bind' ? 'Source' : 'Name'))
    .filter((source) => source !== '');
}
