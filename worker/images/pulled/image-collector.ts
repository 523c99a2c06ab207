import type { Clock } from '../../../common/ports/clock.ts';
import type { EngineImages } from '../../../common/ports/engine-images.ts';
import type { ImageStore, StoredImage } from '../../../common/ports/image-store.ts';
import type { Log } from '../../../common/ports/log.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import type { CleanUp, Reclaimer, TargetDisk } from '../../../common/ports/disk-room.ts';
import { nothing, sumOf, type Amount } from '../../../common/pure/host/disk-amount.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import {
  keeperRepository,
  keeperTag,
  repositoryOf,
} from '../../../common/pure/images/image-reference.ts';
import { imageUseTest } from '../../../common/pure/images/image-use.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import { pollDelayMs } from '../../../common/run/poll-delay.ts';
import { newImageList } from '../../../proto/gen/images.ts';
import { imageDirectoryClient } from '../../../proto/rpc/images.ts';
import type { PulledImages } from './pulled-images.ts';

/** Interval at which the record is compared with the engine. */
const recordCheckMs = 300_000;
const firstCheckMs = 5000;
/** How long a manager's response counts as current, from the time of the request. */
const responseValidMs = 5000;

export interface ImageCollectorParts {
  readonly store: ImageStore;
  readonly pulled: PulledImages;
  readonly engineImages?: Pick<EngineImages, 'remove'> | undefined;
  /** The images of the tasks that are assigned to this node. */
  readonly assignedImages: () => readonly string[];
  /** @throws ShoalError `unavailable` without a session */
  readonly manager: () => RpcChannel;
  readonly clock: Clock;
  readonly log: Log;
}

/** Removes the unused or else the spare ones of the images that Shoal has pulled or loaded, oldest first. */
export class ImageCollector implements Reclaimer {
  readonly kind: 'images' | 'spares';
  readonly #parts: ImageCollectorParts;

  constructor(parts: ImageCollectorParts, kind: 'images' | 'spares' = 'images') {
    this.kind = kind;
    this.#parts = parts;
  }

  /** @throws the signal's reason once `signal` aborts */
  async run(signal: AbortSignal): Promise<void> {
    const { pulled, clock } = this.#parts;
    for (let waitMs = firstCheckMs; ; waitMs = recordCheckMs) {
      await clock.sleep(pollDelayMs(clock, waitMs), signal);
      await orUndefined(pulled.owned(signal), signal);
    }
  }

  async measure(disk: TargetDisk, signal: AbortSignal): Promise<Amount> {
    if (!(await disk.holds(await this.#parts.store.directory(signal)))) return nothing;
    const { unused } = await this.#unused(new Set(), signal);
    if (unused.length === 0) return nothing;
    const all = await this.#parts.store.list(signal, true);
    const gone = all.filter(imageUseTest(unused.flatMap(({ id, names }) => [id, ...names])));
    // Images that share equally much have the same base, which goes with the last of them.
    const bases = new Set(gone.map((one) => one.sharedBytes ?? 0));
    for (const one of all)
      if (one.names[0] && !gone.includes(one)) bases.delete(one.sharedBytes ?? 0);
    const own = gone.map(({ bytes = 0, sharedBytes = 0 }) => bytes - sharedBytes);
    return sumOf([...own, ...bases].map((bytes) => ({ bytes, inodes: Infinity })));
  }

  async free(cleanUp: CleanUp, signal: AbortSignal): Promise<void> {
    const { store, clock, assignedImages } = this.#parts;
    if (!(await cleanUp.holds(await store.directory(signal)))) return;
    const tried = new Set<string>();
    for (;;) {
      const { unused, validUntilMs } = await this.#unused(tried, signal);
      const triedBefore = tried.size;
      for (const image of unused) {
        if (!(await cleanUp.missing())) return;
        if (clock.nowMs() > validUntilMs) break;
        tried.add(image.id);
        // Nothing is awaited between this check and the start of the removal, for which later tasks wait.
        if (!imageUseTest(assignedImages())(image)) await this.#remove(image, signal);
      }
      if (tried.size === triedBefore) return;
    }
  }

  async #unused(
    tried: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<{ readonly unused: readonly StoredImage[]; readonly validUntilMs: number }> {
    const { store, pulled, manager, clock } = this.#parts;
    const loaded = (await store.list(signal)).filter(isPushed).toReversed();
    const owned = [...(await pulled.owned(signal)), ...loaded];
    const held = new Set(owned.length === 0 ? [] : await store.idsOfContainers(signal));
    const free = owned.filter((one) => !held.has(one.id) && !tried.has(named(one).id)).map(named);
    const validUntilMs = clock.nowMs() + responseValidMs;
    if (free.length === 0) return { unused: [], validUntilMs };
    const images = free.filter((one) => !isPushed(one));
    const pushed = free.filter(isPushed);
    const request = newImageList(this.kind === 'spares' ? { spares: free } : { images, pushed });
    const options = { signal, deadlineMs: responseValidMs };
    const list = await imageDirectoryClient(manager()).selectUnused(request, options);
    const ids = new Set([...list.images, ...list.pushed, ...list.spares].map(({ id }) => id));
    return { unused: free.filter(({ id }) => ids.has(id)), validUntilMs };
  }

  async #remove(image: StoredImage, signal: AbortSignal): Promise<void> {
    const { pulled, engineImages, log } = this.#parts;
    const fields = { image: image.names.join(' '), id: image.id, kind: this.kind };
    try {
      if (isPushed(image)) await engineImages?.remove(keeperTag(image.id), signal);
      else if (!(await pulled.remove(image.id, signal))) return;
      log.at('info', 'removed an unused image to free disk space', fields);
    } catch (error) {
      if (!isShoalError(error, 'conflict') && !isShoalError(error, 'engineRefused')) throw error;
      log.at('warn', 'the engine refuses to remove an unused image', { ...fields, error });
    }
  }
}

/** True for a copy of a pushed image that has no tag of the user or of a build. */
function isPushed({ names }: StoredImage): boolean {
  return names.length > 0 && names.every((name) => repositoryOf(name) === keeperRepository);
}

/** Gives a pushed image the id that it has in the cluster. */
function named({ id, names }: StoredImage): StoredImage {
  const tag = names.find((name) => name.startsWith(`${keeperRepository}:`));
  return { id: tag?.replace(keeperRepository, 'sha256') ?? id, names };
}
