import type { Clock } from '../../../common/ports/clock.ts';
import type { EngineImages } from '../../../common/ports/engine-images.ts';
import type { ImageArchives } from '../../../common/ports/image-archives.ts';
import type { Log } from '../../../common/ports/log.ts';
import { diskThresholdOf } from '../../../common/pure/disk-threshold.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { canonicalTag, digestOf } from '../../../common/pure/image-reference.ts';
import { limits } from '../../../common/pure/limits.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { newImageInventory } from '../../../proto/gen/images.ts';
import type {
  ImageInventory,
  ImageToArchive,
  KeepImagesRequest,
} from '../../../proto/gen/images.ts';
import { BuildLeftovers } from './build-leftovers.ts';
import { GracePeriod } from './grace-period.ts';
import { sendableCopies } from './held-images.ts';
import type { PushedImages } from './pushed-images.ts';
import { deadlines } from '../../deadlines.ts';

/** The pause before a failed archive is tried again, and how long the leader hears of the failure. */
const retryMs = 60_000;
const failureKeptMs = 600_000;
/** Free space that archives leave at any threshold, because a manager's log shares the disk. */
const reserveBytes = 4 * limits.diskFreeBytesMin;

export interface ImageKeeperParts {
  readonly engine: EngineImages;
  readonly archives: ImageArchives;
  readonly images: Pick<PushedImages, 'copyInto' | 'report'>;
  /** The node's labels. Undefined until a manager has sent them. */
  readonly labels: () => ReadonlyMap<string, string> | undefined;
  readonly clock: Clock;
  readonly log: Log;
}

/** Writes the archives that the leader assigns to this node, one at a time, and removes the others. Without a leader it removes nothing. */
export class ImageKeeper {
  readonly #parts: ImageKeeperParts;
  readonly #wakeup = new Wakeup();
  readonly #unassigned: GracePeriod;
  readonly #leftovers: BuildLeftovers;
  readonly #failures = new Map<string, { readonly atMs: number; readonly reason: string }>();
  /** The leader's latest request, until the work on it begins. */
  #request: KeepImagesRequest | undefined;
  /** The images that the leader has assigned again after their failure, because no other node can take them. */
  #unprotected: readonly string[] = [];
  #needsSweep = true;

  constructor(parts: ImageKeeperParts) {
    this.#parts = parts;
    this.#unassigned = new GracePeriod(parts.clock);
    this.#leftovers = new BuildLeftovers(parts);
  }

  get warnings(): readonly string[] {
    const failed = this.#unprotected.filter((image) => this.#failures.has(digestOf(image)));
    const failure = this.#failures.get(digestOf(failed[0] ?? ''));
    if (failure === undefined) return [];
    const tags = [...new Set(failed.map(canonicalTag))];
    const named = `${tags.slice(0, 3).join(', ')}${tags.length > 3 ? ' and more' : ''}`;
    return [
      `cannot archive ${named}, so "docker image prune" or the loss of a node may destroy the last copy: ${failure.reason}`,
    ];
  }

  async inventory(signal: AbortSignal): Promise<ImageInventory> {
    const { engine, archives, clock } = this.#parts;
    const copies = await sendableCopies(engine, signal);
    const archived = await archives.list();
    for (const [imageId, { atMs }] of this.#failures)
      if (clock.nowMs() - atMs >= failureKeptMs) this.#failures.delete(imageId);
    const held = [...new Set([...copies, ...archived])];
    return newImageInventory({ held, archived, failed: [...this.#failures.keys()] });
  }

  async keep(request: KeepImagesRequest, signal: AbortSignal): Promise<void> {
    this.#request = request;
    this.#unprotected = request.archives
      .map(({ image }) => image)
      .filter((image) => this.#failures.has(digestOf(image)));
    this.#wakeup.notify();
    for (const imageId of request.misrecorded) await this.#parts.images.report(imageId, signal);
  }

  /** Removes the archive of an image that is no longer pushed. */
  async drop(imageId: string): Promise<void> {
    await this.#parts.archives.remove(imageId);
    this.#needsSweep = true;
    this.#wakeup.notify();
  }

  /** @throws the signal's reason once `signal` aborts */
  async run(signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#wakeup.wait(signal);
      signal.throwIfAborted();
      const request = this.#request;
      this.#request = undefined;
      try {
        if (request !== undefined) await this.#reconcile(request, signal);
        await this.#sweep();
      } catch (error) {
        signal.throwIfAborted();
        if (!isShoalError(error)) throw error;
        this.#parts.log.at('warn', 'cannot remove unused copies of images; retrying', { error });
      }
    }
  }

  async #reconcile(request: KeepImagesRequest, signal: AbortSignal): Promise<void> {
    const { archives, images, clock, log } = this.#parts;
    const archived = await archives.list();
    const assigned = new Set(request.archives.map(({ image }) => digestOf(image)));
    const missing = request.archives.filter(({ image }) => !archived.includes(digestOf(image)));
    const unassigned = archived.filter((imageId) => !assigned.has(imageId));
    const expired = this.#unassigned.expired(unassigned);
    const wantedBytes = Math.max(0, ...missing.map(({ sizeBytes }) => sizeBytes));
    const isShort = unassigned.length > 0 && !(await this.#hasRoom(wantedBytes));
    for (const imageId of isShort ? unassigned : expired) {
      await this.drop(imageId);
      log.at('info', 'removed the archive of a pushed image', { imageId });
      await images.report(imageId, signal);
    }
    await this.#sweep();
    for (const one of missing) {
      const failedAtMs = this.#failures.get(digestOf(one.image))?.atMs ?? -Infinity;
      if (clock.nowMs() - failedAtMs < retryMs) continue;
      await this.#archive(one, signal);
      if (this.#request !== undefined) return;
    }
    await this.#leftovers.collect(request.needed, signal);
  }

  async #archive({ image, sizeBytes }: ImageToArchive, signal: AbortSignal): Promise<void> {
    const { archives, images, clock, log } = this.#parts;
    const imageId = digestOf(image);
    const admit = async (bytes: number): Promise<void> => {
      if (!(await this.#hasRoom(bytes)))
        throw new ShoalError('diskFull', 'the disk of the data root is nearly full: free space');
    };
    try {
      await admit(sizeBytes);
      await withDeadline({ clock, durationMs: deadlines.imageArchiveMs, signal }, (inner) =>
        images.copyInto(image, (archive) => archives.write(imageId, archive, admit), inner),
      );
      this.#failures.delete(imageId);
      log.at('info', 'archived a pushed image', { image });
      await images.report(imageId, signal);
    } catch (error) {
      signal.throwIfAborted();
      if (!isShoalError(error)) throw error;
      this.#failures.set(imageId, { atMs: clock.nowMs(), reason: error.message });
      log.at('warn', 'cannot archive a pushed image', { image, error });
      await archives.sweep();
    }
  }

  async #sweep(): Promise<void> {
    if (!this.#needsSweep) return;
    this.#needsSweep = false;
    await this.#parts.archives.sweep();
  }

  async #hasRoom(bytes: number): Promise<boolean> {
    const { usedBytes, freeBytes } = await this.#parts.archives.space();
    const threshold = diskThresholdOf(this.#parts.labels() ?? new Map()) ?? 100;
    const usedPercent = (100 * (usedBytes + bytes)) / (usedBytes + freeBytes);
    return usedPercent <= threshold && freeBytes - bytes >= reserveBytes;
  }
}
