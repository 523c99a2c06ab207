export interface StoredImage {
  readonly id: string;
  /** Its tags and its `name@digest` references. */
  readonly names: readonly string[];
  /** With the layers that it shares. */
  readonly bytes?: number;
  readonly createdMs?: number;
  /** 0 unless `list` was asked for it, and before Engine 23. */
  readonly sharedBytes?: number;
}

export interface ImageDisk {
  /** The directory that holds the engine's images. */
  readonly directory: string;
  /** As `df` computes it: blocks that are reserved for root count as neither used nor free. */
  readonly usedPercent: number;
  /** Used plus free space. */
  readonly bytes: number;
}

/** The engine's images as users of disk space. The calls fail as those of `EngineApi` do. */
export interface ImageStore {
  /** The directory that holds the engine's images. */
  directory(signal: AbortSignal): Promise<string>;
  /** The bytes there that are part of no image. The engine walks directories for this. */
  otherLayers(signal: AbortSignal): Promise<Record<'containers' | 'build-cache', number>>;
  /** Undefined if this process cannot see the directory, as beside an engine in a virtual machine. */
  disk(signal: AbortSignal): Promise<ImageDisk | undefined>;
  /** Newest first. */
  list(signal: AbortSignal, withShared?: boolean): Promise<readonly StoredImage[]>;
  /** The ids of the images of all containers, running or not. */
  idsOfContainers(signal: AbortSignal): Promise<readonly string[]>;
  /** Removes a name or an id without force. An image goes with its last name. Succeeds if there is no such image. */
  remove(reference: string, signal: AbortSignal, how?: { withParents: true }): Promise<void>;
  /** Removes BuildKit's records that no build has used for this long, except those known to share an image's layers. Call `directory` first. */
  pruneBuildCache(unusedSeconds: number, signal: AbortSignal): Promise<void>;
  /** What `pruneBuildCache` can free. An engine before version 23 walks all volumes for it. */
  unusedBuildCacheBytes(signal: AbortSignal): Promise<number>;
}
