import type { Clock } from '../../../common/ports/clock.ts';
import type { ImageDisk, ImageStore, StoredImage } from '../../../common/ports/image-store.ts';
import type { Log } from '../../../common/ports/log.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { diskMarginPercent, diskThresholdOf } from '../../../common/pure/disk-threshold.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { imageUseTest } from '../../../common/pure/image-use.ts';
import { pollDelayMs } from '../../../common/run/poll-delay.ts';
import { newImageList, newNamedImage } from '../../../proto/gen/images.ts';
import { imageDirectoryClient } from '../../../proto/rpc/images.ts';
import type { PulledImages } from './pulled-images.ts';

const diskPollMs = 5000;
/** The shortest time between two collections on a disk that stays nearly full. */
const collectionPauseMs = 60_000;
/** Interval at which the record is compared with the engine while the disk has room. */
const recordCheckMs = 300_000;
/** How long a manager's response counts as current, from the time of the request. */
const responseValidMs = 5000;

export interface ImageCollectorParts {
  readonly store: ImageStore;
  readonly pulled: PulledImages;
  /** The node's labels. Undefined until a manager has sent them, and while the engine is unavailable. */
  readonly labels: () => ReadonlyMap<string, string> | undefined;
  /** The images of the tasks that are assigned to this node. */
  readonly assignedImages: () => readonly string[];
  /** @throws ShoalError `unavailable` without a session */
  readonly manager: () => RpcChannel;
  /** Called when `isNearlyFull` changes. */
  readonly changed: () => void;
  readonly clock: Clock;
  readonly log: Log;
}

/** Watches the disk of the engine's images. Above the threshold it removes the unused images that Shoal pulled, oldest first. */
export class ImageCollector {
  readonly #parts: ImageCollectorParts;
  #warning: string | undefined;
  #listedAtMs = -Infinity;

  constructor(parts: ImageCollectorParts) {
    this.#parts = parts;
  }

  /** True from a collection that left the disk above the threshold, until the disk is below the lower mark. */
  get isNearlyFull(): boolean {
    return this.#warning !== undefined;
  }

  get warnings(): readonly string[] {
    return this.#warning === undefined ? [] : [this.#warning];
  }

  /** @throws the signal's reason once `signal` aborts */
  async run(signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#parts.clock.sleep(pollDelayMs(this.#parts.clock, diskPollMs), signal);
      await this.#logFailure('cannot check the disk of the images', signal, () =>
        this.#poll(signal),
      );
    }
  }

  async #poll(signal: AbortSignal): Promise<void> {
    const { store, pulled, clock } = this.#parts;
    const labels = this.#parts.labels();
    if (labels === undefined) return;
    const threshold = diskThresholdOf(labels);
    const disk = threshold === undefined ? undefined : await store.disk(signal);
    const isAbove = (disk?.usedPercent ?? 0) > (threshold ?? 100);
    const waitedMs = clock.nowMs() - this.#listedAtMs;
    if (isAbove && (!this.isNearlyFull || waitedMs >= collectionPauseMs)) {
      this.#listedAtMs = clock.nowMs();
      await this.#logFailure('cannot remove unused images; retrying later', signal, () =>
        this.#collect(signal),
      );
      this.#judge(await store.disk(signal), threshold);
      return;
    }
    this.#judge(disk, threshold);
    if (waitedMs < recordCheckMs) return;
    this.#listedAtMs = clock.nowMs();
    await pulled.owned(signal);
  }

  #judge(disk: ImageDisk | undefined, threshold = 100): void {
    const wasFull = this.isNearlyFull;
    const lower = threshold - diskMarginPercent;
    const isFull = disk !== undefined && disk.usedPercent > (wasFull ? lower : threshold);
    this.#warning = isFull
      ? `the disk that holds ${disk.directory} is nearly full, so new tasks prefer other nodes: free space until less than ${lower} % is used`
      : undefined;
    if (isFull === wasFull) return;
    if (isFull) this.#parts.log.at('warn', 'the disk of the images is nearly full', { ...disk });
    else this.#parts.log.at('info', 'the disk of the images has room again', { ...disk });
    this.#parts.changed();
  }

  async #collect(signal: AbortSignal): Promise<void> {
    const { store, clock, labels, assignedImages } = this.#parts;
    const tried = new Set<string>();
    for (;;) {
      const { unused, validUntilMs } = await this.#unused(tried, signal);
      const triedBefore = tried.size;
      for (const image of unused) {
        const usedPercent = (await store.disk(signal))?.usedPercent ?? 0;
        const current = labels();
        const threshold = current && diskThresholdOf(current);
        if (threshold === undefined || usedPercent <= threshold - diskMarginPercent) return;
        if (clock.nowMs() > validUntilMs) break;
        tried.add(image.id);
        // Nothing is awaited between this check and the start of the removal, for which later tasks wait.
        if (!imageUseTest(assignedImages())(image)) await this.#remove(image, usedPercent, signal);
      }
      if (tried.size === triedBefore) return;
    }
  }

  async #unused(
    tried: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<{ readonly unused: readonly StoredImage[]; readonly validUntilMs: number }> {
    const { store, pulled, manager, clock } = this.#parts;
    const owned = await pulled.owned(signal);
    const held = new Set(owned.length === 0 ? [] : await store.idsOfContainers(signal));
    const free = owned.filter(({ id }) => !held.has(id) && !tried.has(id));
    const validUntilMs = clock.nowMs() + responseValidMs;
    if (free.length === 0) return { unused: [], validUntilMs };
    const request = newImageList({ images: free.map((one) => newNamedImage(one)) });
    const options = { signal, deadlineMs: responseValidMs };
    const { images } = await imageDirectoryClient(manager()).selectUnused(request, options);
    const ids = new Set(images.map(({ id }) => id));
    return { unused: free.filter(({ id }) => ids.has(id)), validUntilMs };
  }

  async #remove(image: StoredImage, usedPercent: number, signal: AbortSignal): Promise<void> {
    const { pulled, log } = this.#parts;
    const fields = {
      image: image.names.join(' '),
      id: image.id,
      usedPercent: Math.ceil(usedPercent),
    };
    try {
      if (await pulled.remove(image.id, signal))
        log.at('info', 'removed an unused image to free disk space', fields);
    } catch (error) {
      if (!isShoalError(error, 'conflict') && !isShoalError(error, 'engineRefused')) throw error;
      log.at('warn', 'the engine refuses to remove an unused image', { ...fields, error });
    }
  }

  async #logFailure(
    message: string,
    signal: AbortSignal,
    work: () => Promise<void>,
  ): Promise<void> {
    try {
      await work();
    } catch (error) {
      signal.throwIfAborted();
      if (!isShoalError(error)) throw error;
      this.#parts.log.at(this.isNearlyFull ? 'warn' : 'debug', message, { error });
    }
  }
}
