/** An image of the local engine. */
export interface LocalImage {
  readonly id: string;
  readonly os: string;
  readonly architecture: string;
  readonly sizeBytes: number;
  readonly tags: readonly string[];
}

/** The engine calls that move images between nodes. They fail as those of `EngineApi` do. */
export interface EngineImages {
  /** Undefined if the engine has no such image. */
  find(reference: string, signal: AbortSignal): Promise<LocalImage | undefined>;
  /** The images that have a tag in `repository`. */
  list(
    repository: string,
    signal: AbortSignal,
  ): Promise<readonly Pick<LocalImage, 'id' | 'tags'>[]>;
  /** Streams the archive that `docker save` writes. */
  save(reference: string, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>>;
  /** Loads an archive, and returns the ids of its untagged images. If `archive` throws, nothing is loaded and so does this. */
  load(archive: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<readonly string[]>;
  tag(imageId: string, reference: string, signal: AbortSignal): Promise<void>;
  /** Removes a tag, and the image unless another tag or a running container needs it. Succeeds if there is no such tag. */
  remove(reference: string, signal: AbortSignal): Promise<void>;
}

/** The names of the stream handlers for pushed images. */
export const imageStreams = {
  /** The request is an image id. The node sends the image's archive. */
  send: 'image-send',
  /** The request is `name:tag@id`. The node gets a copy and sends lines of progress meanwhile. */
  fetch: 'image-fetch',
} as const;
