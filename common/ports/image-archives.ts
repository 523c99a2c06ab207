import type { Amount } from '../pure/amount.ts';

/**
 * The archives of pushed images in the data root, where no command of the engine removes them. Images share the files of equal layers.
 * The calls fail as those of `Disk` do. Calls of `write` must not overlap.
 */
export interface ImageArchives {
  /** The ids of the images whose files are all there. */
  list(): Promise<readonly string[]>;
  has(imageId: string): Promise<boolean>;
  /** Streams an archive. A damaged file is removed, and the stream fails with `corrupt` before its end. */
  read(imageId: string): AsyncIterable<Uint8Array>;
  /** Stores what `untaggedArchive` yields, durably or not at all. `admit` claims the room for each file, or throws to refuse it. */
  write(
    imageId: string,
    archive: AsyncIterable<Uint8Array>,
    admit: (bytes: number) => Promise<Disposable>,
  ): Promise<void>;
  /** The image's files stay until the next `sweep`. */
  remove(imageId: string): Promise<void>;
  /** Removes the files that no complete archive needs. */
  sweep(): Promise<void>;
  /** The size of the files that only these archives have. */
  sizeOf(imageIds: readonly string[]): Promise<Amount>;
}
