import type { Amount } from '../pure/host/disk-amount.ts';
import type { LayerBlob, LayerFiles } from './layer-files.ts';

/** In place of a layer, it keeps what broken transfers have left of any. */
export const unfinished = 'unfinished';

/**
 * The archives of pushed images in the data root, where no command of the engine removes them. Images share the files of equal layers.
 * The calls fail as those of `Disk` do. Calls of `write` and `adopt` must not overlap.
 */
export interface ImageArchives {
  readonly layers: LayerFiles;
  /** Makes stored blobs an archive: the config, and then the layers from the lowest up. */
  adopt(imageId: string, blobs: readonly LayerBlob[]): Promise<void>;
  /** The ids of the images whose files are all there. */
  list(): Promise<readonly string[]>;
  has(imageId: string): Promise<boolean>;
  /** Streams an archive. A damaged file is removed, and the stream fails with `corrupt` before its start. */
  read(imageId: string): AsyncIterable<Uint8Array>;
  /** For an image that moves only whole. Stores what `untaggedArchive` yields, durably or not at all. `admit` claims the room for each file, or throws to refuse it. */
  write(
    imageId: string,
    archive: AsyncIterable<Uint8Array>,
    admit: (bytes: number) => Promise<Disposable>,
  ): Promise<void>;
  /** The image's files stay until the next `sweep`. */
  remove(imageId: string): Promise<void>;
  /** Removes the files that no complete archive needs, except those of kept layers. */
  sweep(isKept?: (layer: string) => boolean): Promise<void>;
  /** What a sweep would free without these archives. */
  sizeOf(imageIds: readonly string[], isKept?: (layer: string) => boolean): Promise<Amount>;
}
