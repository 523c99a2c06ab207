import {
  Facet,
  newVolumeHome,
  type BackupState,
  type Volume,
  type VolumeHome,
  type VolumeOperation,
} from '../../../proto/gen/objects.ts';
import { levelNeeded } from '../levels.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';

/** A local volume or host path with a home. Its id is the volume's name or the path. */
export interface VolumeRow extends BaseRow {
  readonly home: VolumeHome;
  readonly operation: VolumeOperation | undefined;
  readonly backups: BackupState | undefined;
  readonly statusVersion: number;
  readonly placementVersion: number;
  readonly desiredVersion: number;
  readonly unknown: Uint8Array | undefined;
}

/** The index key of the volumes whose home is the node. */
export function homeKey(nodeId: string): string {
  return `home/${nodeId}`;
}

export const volumes: TableDescription<VolumeRow, Volume> = plainTable({
  kind: 'volume',
  facets: [
    {
      facet: Facet.desired,
      kind: 'volumeOperation',
      field: 'operation',
      property: 'operation',
      versionProperty: 'desiredVersion',
      levelOf: ({ restored, replay }: VolumeOperation) =>
        Math.max(backupsLevel({ success: restored }), levelNeeded({ rewind: Boolean(replay) })),
      isDeletable: true,
    },
    {
      facet: Facet.placement,
      kind: 'volumeHome',
      field: 'home',
      property: 'home',
      versionProperty: 'placementVersion',
      empty: newVolumeHome,
    },
    {
      facet: Facet.status,
      kind: 'volumeBackups',
      field: 'backups',
      property: 'backups',
      versionProperty: 'statusVersion',
      levelOf: backupsLevel,
      isDeletable: true,
    },
  ],
  keys: ({ home }) => [homeKey(home.nodeId)],
});

export function backupsLevel({ success, log }: Partial<BackupState>): number {
  return levelNeeded({
    automaticStops: Boolean(success?.stopReason),
    rewind: Boolean(log ?? success?.chain),
  });
}

/** Identifies the snapshots of the volume's present data. The retention applies only to them. */
export function seriesOf(volume: Pick<Volume, 'backups' | 'createdAtMs'>): string {
  return (
    volume.backups?.series || String(Math.max(volume.backups?.seriesMs ?? 0, volume.createdAtMs))
  );
}

/** False for a snapshot that may be of an earlier volume with this name. */
export function isSnapshotOf(
  volume: Pick<Volume, 'backups' | 'createdAtMs'>,
  { series, timeMs }: { readonly series: string; readonly timeMs: number },
): boolean {
  const ownMs = Number(seriesOf(volume));
  const seriesMs = parseInt(series, 10) || 0;
  // A step of cluster time moves the volume's times, but not the tags of snapshots.
  if (volume.backups?.series) return seriesMs === ownMs;
  return (seriesMs || timeMs) >= volume.createdAtMs && seriesMs <= ownMs;
}
