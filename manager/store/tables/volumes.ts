import {
  Conversion,
  Facet,
  newVolumeHome,
  type BackupState,
  type Volume,
  type VolumeHome,
  type VolumeOperation,
} from '../../../proto/gen/objects.ts';
import { featureLevel, levelNeeded } from '../levels.ts';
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
  level: featureLevel.volumes,
  facets: [
    {
      facet: Facet.desired,
      kind: 'volumeOperation',
      field: 'operation',
      property: 'operation',
      versionProperty: 'desiredVersion',
      isDeletable: true,
      levelOf: ({ replacedId, stack, errorCode, conversion, ...rest }: VolumeOperation) =>
        levelNeeded({
          waitingOperations: rest.waitingSinceMs > 0 || rest.wasReady || rest.followsId !== '',
          restoredBackups: rest.restored !== undefined,
          checkpoints: rest.rollbackOf !== '' || rest.source !== undefined,
          missedJobs: rest.missedRuns.length > 0,
          statusCodes: errorCode !== '',
          standbys: conversion !== Conversion.conversionNone,
          restoreUndo: replacedId !== '' || stack !== '',
        }),
    },
    {
      facet: Facet.placement,
      kind: 'volumeHome',
      field: 'home',
      property: 'home',
      versionProperty: 'placementVersion',
      empty: newVolumeHome,
      levelOf: (value: VolumeHome) =>
        levelNeeded({
          missedJobs: value.missedRuns.length > 0,
          missedSince: value.missedSinceMs > 0,
          vanishedData: value.hadData,
          standbyChecks: value.standby?.check !== undefined,
          nodeMachines: value.machineId !== '',
          standbys:
            value.standby !== undefined ||
            value.staleCopyIds.length > 0 ||
            value.givenUpCopyIds.length > 0,
        }),
    },
    {
      facet: Facet.status,
      kind: 'volumeBackups',
      field: 'backups',
      property: 'backups',
      versionProperty: 'statusVersion',
      isDeletable: true,
      levelOf: (value: BackupState) =>
        levelNeeded({
          timeSteps: value.series !== '',
          statusCodes: value.output !== '',
          memorySaves: value.success?.unsaved !== undefined,
          dumpScopes: Boolean(value.success?.hasFiles),
          risks: value.isOptedOut || Boolean(value.success?.storageHost),
          backupCare:
            (value.checks ?? value.success?.pause ?? value.skippedHousekeeping) !== undefined,
        }),
    },
  ],
  keys: ({ home }) => [homeKey(home.nodeId)],
});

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
  const [ownMs, seriesMs] = [Number(seriesOf(volume)), parseInt(series, 10) || 0];
  // A step of cluster time moves the volume's times, but not the tags of snapshots.
  if (volume.backups?.series) return seriesMs === ownMs;
  return (seriesMs || timeMs) >= volume.createdAtMs && seriesMs <= ownMs;
}
