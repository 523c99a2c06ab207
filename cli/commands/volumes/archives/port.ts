/** A directory or an archive to import. */
export interface ArchiveSource {
  /** The bytes that the files need on the node, or 0 if that is unknown. */
  readonly size: number;
  /** Identifies the names, sizes and times of a directory's files. */
  readonly fingerprint?: string;
  /** Yields an uncompressed tar archive. It throws at the end if the source has changed meanwhile. */
  read(signal: AbortSignal): AsyncIterable<Uint8Array>;
}

/** The client's files, as imports and exports use them. Methods throw `CliError`s that name the path. */
export interface ArchiveHost {
  /** Opens a directory, a tar file, or standard input for `-`. The directories `leftOut` below it stay empty. */
  open(path: string, leftOut: readonly string[], signal: AbortSignal): Promise<ArchiveSource>;
  /** Stores a tar archive as a file or a directory, which appears at `path` only when it is whole. Returns warnings. */
  save(
    target: { readonly path: string; readonly overwrite: boolean },
    archive: AsyncIterable<Uint8Array>,
  ): Promise<readonly string[]>;
}
