import { setTimeout as sleep } from 'node:timers/promises';
import type { ImageDisk, ImageStore, StoredImage } from '../../ports/image-store.ts';
import { limits } from '../../pure/limits.ts';
import { Lanes } from '../../run/lanes.ts';
import { readDisk } from '../read-disk.ts';
import { imageDirectoryOf } from './image-directory.ts';
import { listOf, member, numberOf, parseEngineJson, textOf, textsOf } from './parse.ts';
import type { EngineTransport } from './transport.ts';

/** How many readings of the disk share one `/info` request. */
const readingsPerInfo = 60;
const ordinary = { pool: 'call', limitMs: limits.engineWorkMs } as const;
/** From API 1.52 on, `/system/df` has each list in a summary, and only with `verbose`. */
const summaries = { Containers: 'ContainerUsage', BuildCache: 'BuildCacheUsage' } as const;
type UsageList = keyof typeof summaries;

/** Measures and frees the disk space of the engine's images. */
export class ImageStoreClient implements ImageStore {
  readonly #transport: EngineTransport;
  readonly #usages = new Lanes(1);
  #directory = '';
  #readings = 0;
  /** The containerd image store calls every stage shared whose base image it has, so there the flag protects no record. */
  #prunesShared = false;

  constructor(transport: EngineTransport) {
    this.#transport = transport;
  }

  async directory(signal: AbortSignal): Promise<string> {
    if (this.#readings === 0) {
      const info = await this.#get('/info', signal);
      this.#directory = await imageDirectoryOf(info);
      this.#prunesShared = this.#directory !== textOf(info, 'DockerRootDir');
    }
    this.#readings = (this.#readings + 1) % readingsPerInfo;
    return this.#directory;
  }

  async otherLayers(signal: AbortSignal): Promise<Record<'containers' | 'build-cache', number>> {
    const usage = await this.#usage('type=container&type=build-cache', signal);
    const sum = (list: UsageList, size: string): number =>
      itemsOf(usage, list)
        .filter((one) => !this.#isOfImage(one))
        .reduce((bytes: number, one) => bytes + Math.max(0, numberOf(one, size)), 0);
    return { containers: sum('Containers', 'SizeRw'), 'build-cache': sum('BuildCache', 'Size') };
  }

  async disk(signal: AbortSignal): Promise<ImageDisk | undefined> {
    const directory = await this.directory(signal);
    const disk = await readDisk(directory);
    if (disk === undefined) return undefined;
    const { bytes } = disk.size;
    return { directory, usedPercent: (100 * (bytes - disk.free.bytes)) / bytes, bytes };
  }

  async list(signal: AbortSignal, withShared = false): Promise<readonly StoredImage[]> {
    return (await this.#all('images', signal, `&shared-size=${withShared}`)).map((image) => {
      const names = new Set([...textsOf(image, 'RepoTags'), ...textsOf(image, 'RepoDigests')]);
      return {
        id: textOf(image, 'Id'),
        bytes: numberOf(image, 'Size'),
        createdMs: numberOf(image, 'Created') * 1000,
        sharedBytes: Math.max(0, numberOf(image, 'SharedSize')),
        names: [...names].filter((name) => !name.startsWith('<none>')),
      };
    });
  }

  async idsOfContainers(signal: AbortSignal): Promise<readonly string[]> {
    return (await this.#all('containers', signal)).map((one) => textOf(one, 'ImageID'));
  }

  async remove(reference: string, signal: AbortSignal, how?: { withParents: true }): Promise<void> {
    const path = `/images/${reference.split('/').map(encodeURIComponent).join('/')}?noprune=${how ? 0 : 1}`;
    await this.#transport.request({ ...ordinary, method: 'DELETE', path, accept: [404] }, signal);
  }

  async pruneBuildCache(unusedSeconds: number, signal: AbortSignal): Promise<void> {
    // Newer engines round the limit down to a whole second, so `0s` would keep the records of a build that has just ended.
    const filters = JSON.stringify(unusedSeconds > 0 ? { until: [`${unusedSeconds}s`] } : {});
    const path = `/build/prune?all=${this.#prunesShared}&filters=${encodeURIComponent(filters)}`;
    await this.#transport.request({ ...ordinary, pool: 'wait', method: 'POST', path }, signal);
  }

  async unusedBuildCacheBytes(signal: AbortSignal): Promise<number> {
    return itemsOf(await this.#usage('type=build-cache', signal), 'BuildCache')
      .filter((one) => !member(one, 'InUse') && !this.#isOfImage(one))
      .reduce((sum: number, one) => sum + numberOf(one, 'Size'), 0);
  }

  #isOfImage(record: unknown): boolean {
    const isStage = this.#prunesShared && !textOf(record, 'Description').startsWith('pulled from');
    return member(record, 'Shared') === true && !isStage;
  }

  /** Engine 20.10 refuses a second such request while one runs. */
  #usage(query: string, signal: AbortSignal): Promise<unknown> {
    return this.#usages.run('', () => this.#get(`/system/df?${query}&verbose=1`, signal), signal);
  }

  async #all(kind: string, signal: AbortSignal, query = ''): Promise<readonly unknown[]> {
    const all = await this.#get(`/${kind}/json?all=1${query}`, signal);
    return Array.isArray(all) ? (all as unknown[]) : [];
  }

  async #get(path: string, signal: AbortSignal): Promise<unknown> {
    for (const endMs = performance.now() + ordinary.limitMs; ; await sleep(250)) {
      try {
        const call = { ...ordinary, method: 'GET', path } as const;
        return parseEngineJson((await this.#transport.request(call, signal)).text);
      } catch (error) {
        // Engine 20.10 refuses a second `/system/df`, and says so only in its text.
        if (!String(error).includes('already running') || performance.now() > endMs) throw error;
      }
    }
  }
}

function itemsOf(usage: unknown, list: UsageList): readonly unknown[] {
  const items = listOf(member(usage, summaries[list]), 'Items');
  return items.length > 0 ? items : listOf(usage, list);
}
