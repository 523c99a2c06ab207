import type { ImageStore } from '../../../common/ports/image-store.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { engineFailure } from '../../lib/fakes/engine/failure.ts';
import type { FakeEngine } from '../../lib/fakes/engine/fake-engine.ts';
import type { Incarnation } from './incarnation.ts';

/** How full a disk is before its first image. */
export const usualPercent = 70;
const diskBytes = 40e9;
const imageBytes = 100e6;
const directory = '/var/lib/docker';

/** The space on a machine's one file system. Only images and the `diskFills` fault take a part that counts. */
export class NodeSpace {
  /** Set during that fault. Called with each thing for which the disk was too full. */
  refused: ((what: string) => void) | undefined;
  readonly read = async () => ({
    device: 1,
    size: { bytes: diskBytes, inodes: 0 },
    free: { bytes: this.freeBytes, inodes: 0 },
  });
  /** The tags of a built or loaded image, which the fake engine knows only by its id. */
  tagsOf: (id: string) => readonly string[] = () => [];
  readonly #engine: FakeEngine;
  #filledBytes = 0;

  constructor(engine: FakeEngine) {
    this.#engine = engine;
    engine.vetoes.add((call) =>
      (call === 'store' && !this.fits('an image', imageBytes)) ||
      (call === 'create' && !this.fits('a container'))
        ? engineFailure(500, `write ${directory}/overlay2: no space left on device`)
        : undefined,
    );
  }

  get freeBytes(): number {
    const addedBytes = this.#filledBytes + this.#engine.localImages().length * imageBytes;
    return Math.max(0, freeAt(usualPercent) - addedBytes);
  }

  get usedBytes(): number {
    return diskBytes - this.freeBytes;
  }

  get usedPercent(): number {
    return (100 * this.usedBytes) / diskBytes;
  }

  /** Adds files that Shoal cannot remove. */
  fillTo(percent: number): void {
    this.#filledBytes += Math.max(0, this.freeBytes - freeAt(percent));
  }

  clear(): void {
    this.#filledBytes = 0;
  }

  fits(what: string, bytes = 1): boolean {
    if (this.#filledBytes === 0 || bytes <= this.freeBytes) return true;
    this.refused?.(what);
    return false;
  }

  /** @throws ShoalError `diskFull` if nothing is free */
  require(what: string): void {
    if (!this.fits(what))
      throw new ShoalError('diskFull', `cannot write ${what}: no space left on device`);
  }

  /** The port through which one daemon removes unused images. */
  imageStore(life: Incarnation): ImageStore {
    const engine = this.#engine;
    const call = <T>(signal: AbortSignal, action: () => T): Promise<T> =>
      life.hold(engine.info(signal).then(action));
    const used = () => engine.containers().flatMap(({ body }) => engine.imageId(body.Image) ?? []);
    const namesOf = ({ names }) => (this.tagsOf(names[0])[0] ? this.tagsOf(names[0]) : names);
    return {
      directory: async () => directory,
      otherLayers: (signal) => call(signal, () => ({ containers: 0, 'build-cache': 0 })),
      disk: async () => ({ directory, usedPercent: this.usedPercent, bytes: diskBytes }),
      list: (signal) =>
        call(signal, () =>
          engine
            .localImages()
            .map((one) => ({ id: one.id, names: namesOf(one), bytes: imageBytes })),
        ),
      // The simulated builder keeps no cache.
      pruneBuildCache: (_, signal) => call(signal, () => undefined),
      unusedBuildCacheBytes: (signal) => call(signal, () => 0),
      idsOfContainers: (signal) => call(signal, used),
      remove: (reference, signal) =>
        call(signal, () => {
          if (used().includes(engine.imageId(reference)))
            throw engineFailure(409, `unable to remove ${reference}: a container is using it`);
          engine.dropImage(reference);
        }),
    };
  }
}

function freeAt(percent: number): number {
  return Math.round((diskBytes * (100 - percent)) / 100);
}
