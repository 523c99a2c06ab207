export interface ImportQuery {
  readonly name: string;
  /** The home of a new volume, or the node that replaces a lost home. */
  readonly node?: string | undefined;
  /** Like `node`, but ignored if the volume has a home or data. */
  readonly defaultNode?: string | undefined;
  /** Replaces data. It needs the admin role. */
  readonly overwrite?: boolean | undefined;
  /** The bytes that the files need, if they are known. */
  readonly size?: number | undefined;
  /** A SHA-256 in hex that identifies the content, by which a dry run recognises a repeated import. */
  readonly source?: string | undefined;
  /** The stack whose deploy sends the data. A new volume gets its label, and a volume that is in use or may have data is refused. */
  readonly stack?: string | undefined;
  /** Only checks the request, and reads no archive. */
  readonly dryRun?: boolean | undefined;
}

export interface VolumeImport {
  readonly Node: string;
  readonly NodeID: string;
  /** The operation that puts the files in place. After a dry run it is empty, unless the volume's last operation imported this `source`. */
  readonly OperationID: string;
  readonly Warnings: readonly string[];
}

export interface ExportQuery {
  readonly name: string;
  /** The node whose copy is read. The default is the home. */
  readonly node?: string | undefined;
  /** Pauses the volume's containers for a local copy, and reads that. */
  readonly pause?: boolean | undefined;
  /** Reads kept data instead of the volume: a snapshot's id, `latest`, `before-N` for the checkpoint of release N, or the id of replaced content. */
  readonly snapshot?: string | undefined;
  /** Reads only this file or directory of the snapshot. */
  readonly path?: string | undefined;
}

/** The JSON before an export's data has `Size`. The JSON after it has `Changed` or `Error`. */
export interface ExportNote {
  /** The bytes that the files use on the node. */
  readonly Size?: number;
  /** True if the volume was written to while it was read. */
  readonly Changed?: boolean;
  /** Beside `Size`: the snapshot that is read. */
  readonly Snapshot?: string;
  /** Beside `Size`: why a Redis or Valkey did not save first. */
  readonly Unsaved?: string | undefined;
  /** Beside `Changed`: how long the containers were paused, or why there was no local copy. */
  readonly PausedMs?: number;
  readonly NoCopy?: string;
  readonly Error?: string;
}
