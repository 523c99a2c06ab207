import {
  Facet,
  newBackupRepositorySpec,
  type BackupRepository,
  type BackupRepositorySpec,
  type BackupState,
  type ClusterRestore,
} from '../../../proto/gen/objects.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';
import { backupsLevel } from './volumes.ts';

/** The location of the backups with its credentials, and the state of the cluster's own backups. */
export interface BackupRepositoryRow extends BaseRow {
  readonly spec: BackupRepositorySpec;
  readonly backups: BackupState | undefined;
  readonly restore: ClusterRestore | undefined;
  readonly lifecycleVersion: number;
  readonly specVersion: number;
  readonly statusVersion: number;
  readonly unknown: Uint8Array | undefined;
}

/** The id of the table's only row. */
export const backupRepositoryId = 'default';

export const backupRepositories: TableDescription<BackupRepositoryRow, BackupRepository> =
  plainTable({
    kind: 'backupRepository',
    facets: [
      {
        facet: Facet.spec,
        kind: 'backupRepositorySpec',
        field: 'spec',
        property: 'spec',
        versionProperty: 'specVersion',
        empty: newBackupRepositorySpec,
      },
      {
        facet: Facet.status,
        kind: 'clusterBackups',
        field: 'backups',
        property: 'backups',
        versionProperty: 'statusVersion',
        levelOf: backupsLevel,
        isDeletable: true,
      },
      {
        facet: Facet.lifecycle,
        kind: 'clusterRestore',
        field: 'restore',
        property: 'restore',
        versionProperty: 'lifecycleVersion',
        isDeletable: true,
      },
    ],
  });
