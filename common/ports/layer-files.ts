type Chunks = AsyncIterable<Uint8Array>;

/** One encoding of a layer, or an image's config. */
export interface LayerBlob {
  /** The digest of the uncompressed content, by which configs name it. */
  readonly layer: string;
  /** The digest of the bytes. */
  readonly digest: string;
  readonly size: number;
}

/** A blob that is sent from `offset` on. */
export interface SentBlob extends LayerBlob {
  readonly offset: number;
}

/** Durable layers whose digests have been verified. The calls fail as those of `Disk` do. */
export interface LayerFiles {
  /** The digest of a file, as `sha256:...`. */
  readonly digest: (content: Uint8Array) => string;
  /** One blob for each layer. */
  list(): Promise<ReadonlyMap<string, LayerBlob>>;
  /** A damaged file is removed, and the stream fails with `corrupt` before its end. */
  read(blob: LayerBlob, offset?: number): Chunks;
  /** The uncompressed content. */
  readPlain(blob: LayerBlob): Chunks;
  /** Stores a blob if it turns out to be one of the `wanted` layers. */
  add(content: Chunks | readonly Uint8Array[], wanted: readonly string[]): Promise<void>;
  /** The bytes that broken transfers of these layers have left, by the digest of their blob. */
  partial(layers: readonly string[], sender: string): Promise<Record<string, number>>;
  /**
   * Stores a blob. If `rest` throws, only the same `sender` can continue it.
   * @throws ShoalError `corrupt` if a digest differs; `conflict` if the earlier part is gone or damaged
   */
  receive(blob: SentBlob, sender: string, rest: Chunks): Promise<void>;
}
