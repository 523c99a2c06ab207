export type Chunks = AsyncIterable<Uint8Array>;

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
  /** Set for a delta: the layer that it describes. */
  readonly makes?: string | undefined;
}

/** The uncompressed content of a layer. */
export interface PlainLayer extends AsyncDisposable {
  readonly size: number;
  /** Returns fewer bytes only at the end. */
  read(offset: number, length: number): Promise<Uint8Array>;
}

/** Passes on what is about to be written, or throws to end that. */
export type Meter = (content: Chunks) => Chunks;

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
  /** Like `readPlain`, and keeps that content for `openPlain`. */
  unpack(blob: LayerBlob, meter: Meter): Chunks;
  /** Unpacks the blob unless that is done. The content is neither durable nor checked again. */
  openPlain(blob: LayerBlob, meter: Meter): Promise<PlainLayer>;
  removePlain(layer: string): Promise<void>;
  /** Compresses content and stores it, unless it is another than `layer`. Equal content gives equal bytes. */
  pack(
    plain: Chunks,
    how: { readonly layer?: string; readonly meter: Meter },
  ): Promise<LayerBlob | undefined>;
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
