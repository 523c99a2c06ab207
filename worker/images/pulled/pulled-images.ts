import type { Clock } from '../../../common/ports/clock.ts';
import type { ImageStore, StoredImage } from '../../../common/ports/image-store.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import {
  canonicalTag,
  digestOf,
  isFromRegistry,
} from '../../../common/pure/images/image-reference.ts';
import { imageUseTest } from '../../../common/pure/images/image-use.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { PulledImagesFile, type FileParts } from './pulled-images-file.ts';

/** The record forgets the oldest images beyond this number, which are then never removed. */
const pulledImagesMax = 2000;
/** How long a pull waits for the engine's list of images. */
const listDeadlineMs = 5000;

export interface PulledImagesParts extends FileParts {
  readonly store: ImageStore;
  readonly clock: Clock;
}

/**
 * The durable record of the images that Shoal's pulls added to the engine, with the names that they added. An image with any other
 * name is the user's. Every failure leaves an image out of the record, so that it stays.
 */
export class PulledImages {
  readonly #parts: PulledImagesParts;
  readonly #file: PulledImagesFile;
  /** Names by image id, in the order of the first pull. */
  readonly #names: Map<string, readonly string[]>;
  #removal: Promise<unknown> | undefined;

  private constructor(
    parts: PulledImagesParts,
    file: PulledImagesFile,
    images: readonly StoredImage[],
  ) {
    this.#parts = parts;
    this.#file = file;
    this.#names = new Map(images.map(({ id, names }) => [id, names]));
  }

  static async open(parts: PulledImagesParts): Promise<PulledImages> {
    const file = new PulledImagesFile(parts);
    return new PulledImages(parts, file, await file.read());
  }

  /** Runs `pull`, which returns whether it succeeded, and records what it added to the engine. */
  async record(
    reference: string,
    pull: () => Promise<boolean>,
    signal: AbortSignal,
  ): Promise<void> {
    const before = await this.#tryList(signal);
    const foreign = new Set(before?.flatMap((one) => this.#foreignNames(one)));
    if (!(await pull())) return;
    const image = before && (await this.#tryList(signal))?.find(imageUseTest([reference]));
    if (before === undefined || image === undefined) return;
    const known = this.#names.get(image.id);
    if (known === undefined && before.some(({ id }) => id === image.id)) return;
    const added = image.names.filter(
      (name) => isAddedBy(reference, name) && !foreign.has(name) && known?.includes(name) !== true,
    );
    if (added.length === 0) return;
    this.#names.set(image.id, [...(known ?? []), ...added]);
    const [oldest = ''] = this.#names.keys();
    if (this.#names.size > pulledImagesMax) this.#names.delete(oldest);
    await this.#save();
  }

  /** Returns the recorded images that have only recorded names, oldest first, and forgets those that the engine no longer has. */
  async owned(signal: AbortSignal): Promise<readonly StoredImage[]> {
    const ids = [...this.#names.keys()];
    const images = ids.length === 0 ? [] : await this.#list(signal);
    await this.#file.retry();
    const byId = new Map(images.map((image) => [image.id, image]));
    return ids
      .flatMap((id) => byId.get(id) ?? [])
      .filter((one) => this.#foreignNames(one).length === 0);
  }

  /**
   * Removes an image by its names, so that a tag that was added meanwhile keeps it. One call at a time.
   * @returns false if the image is no longer owned
   */
  async remove(id: string, signal: AbortSignal): Promise<boolean> {
    const removeAll = async (): Promise<boolean> => {
      // The names are read again, because a build may have moved one to an image of the user.
      const { names } = (await this.owned(signal)).find((one) => one.id === id) ?? {};
      if (names === undefined) return false;
      for (const name of names.length === 0 ? [id] : names)
        await this.#parts.store.remove(name, signal);
      return true;
    };
    const removal = removeAll();
    this.#removal = Promise.allSettled([removal]);
    try {
      if (!(await removal)) return false;
    } finally {
      this.#removal = undefined;
    }
    this.#names.delete(id);
    await this.#save();
    return true;
  }

  /** Waits for a removal in progress. A task must not look for its image before that ends. */
  async afterRemoval(signal: AbortSignal): Promise<void> {
    if (this.#removal !== undefined) await awaitSignal(this.#removal, signal);
  }

  #foreignNames({ id, names }: StoredImage): readonly string[] {
    return names.filter((name) => this.#names.get(id)?.includes(name) !== true);
  }

  /** Also forgets the images and names that are gone, because the user may add them again. */
  async #list(signal: AbortSignal): Promise<readonly StoredImage[]> {
    const recorded = [...this.#names];
    const images = await this.#parts.store.list(signal);
    const current = new Map(images.map(({ id, names }) => [id, names]));
    let hasChanged = false;
    for (const [id, names] of recorded) {
      const kept = current.get(id)?.filter((name) => names.includes(name));
      if (kept?.length === names.length || this.#names.get(id) !== names) continue;
      if (kept === undefined) this.#names.delete(id);
      else this.#names.set(id, kept);
      hasChanged = true;
    }
    if (hasChanged) await this.#save();
    return images;
  }

  async #tryList(signal: AbortSignal): Promise<readonly StoredImage[] | undefined> {
    const { clock, log } = this.#parts;
    try {
      return await withDeadline({ clock, durationMs: listDeadlineMs, signal }, (inner) =>
        this.#list(inner),
      );
    } catch (error) {
      signal.throwIfAborted();
      if (!isShoalError(error)) throw error;
      log.at('warn', 'cannot list the images; the pulled image will not be removed automatically', {
        error,
      });
      return undefined;
    }
  }

  async #save(): Promise<void> {
    await this.#file.write([...this.#names].map(([id, names]) => ({ id, names })));
  }
}

/** A pull adds the digests of its repository and, unless it names a digest, its tag. */
function isAddedBy(reference: string, name: string): boolean {
  if (digestOf(name) !== '') return isFromRegistry(reference, [name]);
  return digestOf(reference) === '' && canonicalTag(name) === canonicalTag(reference);
}
