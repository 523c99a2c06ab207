/** An image of the local engine. */
export interface LocalImage {
  readonly id: string;
  readonly os: string;
  readonly architecture: string;
  readonly sizeBytes: number;
  readonly tags: readonly string[];
  /** The digests of its uncompressed layers, lowest first. */
  readonly layers: readonly string[];
}

/** The engine calls that move images between nodes. They fail as those of `EngineApi` do. */
export interface EngineImages {
  /** Undefined if the engine has no such image. */
  find(reference: string, signal: AbortSignal): Promise<LocalImage | undefined>;
  /** Asks the image's registry. Undefined if that lacks or denies the image. */
  lookUp(
    reference: string,
    registryAuth: string,
    signal: AbortSignal,
  ): Promise<{ readonly digest: string; readonly architectures: readonly string[] } | undefined>;
  /** The images that have a tag in `repository`. */
  list(
    repository: string,
    signal: AbortSignal,
  ): Promise<readonly Pick<LocalImage, 'id' | 'tags'>[]>;
  /** The containerd image store names an image by the digest of its manifest or index, the classic one by that of its config. */
  usesContainerdStore(signal: AbortSignal): Promise<boolean>;
  /** The digest of a file, as `sha256:...`. */
  digest(content: Uint8Array): string;
  /** Passes on a layer, and returns the digest of its uncompressed content, or '' if it is damaged. `head` includes its first four bytes. */
  digestLayer(
    head: Uint8Array,
    rest: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array, string>;
  /** Counts the layers, from the lowest up, that an archive for this engine may leave out. */
  countHeldLayers(layers: readonly string[], signal: AbortSignal): Promise<number>;
  /** Streams the archive that `docker save` writes. */
  save(reference: string, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>>;
  /** Loads and unpacks an untagged archive, and returns the image's id in this engine. If `archive` throws, nothing is loaded and so does this. */
  load(archive: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<string>;
  tag(imageId: string, reference: string, signal: AbortSignal): Promise<void>;
  /** Removes a tag, and the image unless another tag or a running container needs it. Succeeds if there is no such tag. */
  remove(reference: string, signal: AbortSignal): Promise<void>;
}

/** The names of the stream handlers for pushed images. */
export const imageStreams = {
  /** The request is an image id. The node sends the image's archive. */
  send: 'image-send',
  /**
   * Like `send`, but the archive's first entry lists the layers. The receiver then writes how many of them it has, and the
   * archive continues without those. Nodes of 0.2.0 do not serve it.
   */
  sendMissing: 'image-send-missing',
  /** The request is `name:tag@id`. The node gets a copy and sends lines of progress meanwhile. */
  fetch: 'image-fetch',
  /** The request is the digest of an image's config. The manager sends a client's archive, and the node keeps the image. */
  receive: 'image-receive',
} as const;
