/**
 * The archives of pushed images in the data root, where no command of the engine removes them. Images share the files of equal layers.
 * The calls fail as those of `Disk` do. `write` and `sweep` must not overlap, with themselves or each other.
 */
export interface ImageArchives {
  /** The ids of the images whose files are all there. */
  list(): Promise<readonly string[]>;
  has(imageId: string): Promise<boolean>;
  /** Streams an archive. A damaged file is removed, and the stream fails with `corrupt` before its end. */
  read(imageId: string): AsyncIterable<Uint8Array>;
  /** Stores what `untaggedArchive` yields, durably or not at all. `admit` gets the size of each file, and throws to refuse it. */
  write(
    imageId: string,
    archive: AsyncIterable<Uint8Array>,
    admit: (bytes: number) => Promise<void>,
  ): Promise<void>;
  /** The image's files stay until the next `sweep`. */
  remove(imageId: string): Promise<void>;
  /** Removes the files that no complete archive needs. */
  sweep(): Promise<void>;
  /** As `df` counts them. */
  space(): Promise<{ readonly usedBytes: number; readonly freeBytes: number }>;
}
