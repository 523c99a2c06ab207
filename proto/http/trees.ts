/** A file tree is named by the SHA-256 of its archive, in hex. */
export interface TreeHashes {
  readonly Hashes: readonly string[];
}

/** The first content of a volume. */
export interface SeedRequest {
  readonly Volume: string;
  /** An uploaded tree whose root is a directory. */
  readonly Hash: string;
  /** Removing this stack with its volumes drops the seed, even if no release has started. */
  readonly Stack?: string | undefined;
}

export interface SeedState {
  /** The hash of the tree that waits for the volume's first task, or empty. */
  readonly Pending: string;
  /** Why the volume cannot get a seed, such as that it has data. Empty if it can. */
  readonly Refusal: string;
}
