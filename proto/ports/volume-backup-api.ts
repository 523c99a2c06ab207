import type {
  BackupRepositoryInfo,
  BackupStatus,
  RestoreRequest,
  RestoreResponse,
  RewindRange,
  SetRepositoryRequest,
  SetRepositoryResponse,
  VolumeSnapshot,
  SnapshotFile,
} from '../http/volume-backups.ts';
import type { RequestContext } from '../../common/ports/api-call.ts';

export interface SnapshotPath {
  readonly name: string;
  /** An id or a prefix of it. Empty or `latest` for the newest. `export` and `files` also take what `isLocalId` accepts. */
  readonly ref: string;
  readonly path?: string;
  readonly isRecursive?: boolean | undefined;
}

export type Download = Promise<AsyncIterable<Uint8Array>>;

/** The backups of volumes. Errors are as `ClusterApi` describes them. */
export interface VolumeBackupApi {
  repository(context: RequestContext): Promise<BackupRepositoryInfo>;
  /** Stores nothing unless this manager's node can write to the location with the password. */
  setRepository(
    context: RequestContext,
    request: SetRepositoryRequest,
  ): Promise<SetRepositoryResponse>;
  status(context: RequestContext, name: string): Promise<BackupStatus>;
  /** Asks the leader for a backup, and returns at once. */
  request(context: RequestContext, name: string): Promise<BackupStatus>;
  clusterStatus(context: RequestContext): Promise<BackupStatus>;
  /** Like `request`, for the cluster's own backup. With `isQuick`, it is checked like a scheduled one. */
  requestCluster(context: RequestContext, isQuick: boolean): Promise<BackupStatus>;
  snapshots(context: RequestContext, name: string): Promise<readonly VolumeSnapshot[]>;
  ranges(context: RequestContext, name: string): Promise<readonly RewindRange[]>;
  /** Begins the operation, and returns at once. */
  restore(context: RequestContext, request: RestoreRequest): Promise<RestoreResponse>;
  /**
   * Opens the output of `shoal.backup.command` that a snapshot holds.
   * @param reading aborts when the client stops reading, which may be long after the request's deadline
   */
  dump(context: RequestContext, snapshot: SnapshotPath, reading: AbortSignal): Download;
  /** Returns the frames of `VolumeArchiveApi.exportVolume`. */
  export(context: RequestContext, snapshot: SnapshotPath, reading: AbortSignal): Download;
  files(context: RequestContext, snapshot: SnapshotPath): Promise<readonly SnapshotFile[]>;
}
