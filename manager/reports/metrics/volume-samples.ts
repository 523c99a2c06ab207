import type { CollectedSpec, Sample } from '../../../common/ports/metrics.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { backupRepository } from '../../backups/rules/backups.ts';
import { lacksFiles } from '../../backups/rules/backup-method.ts';
import type { StoreView } from '../../store/view.ts';
import { standbySamples } from './standby-samples.ts';
import { backedUpRows } from '../../backups/rules/node-copies.ts';
import { logWindow } from '../../backups/rules/log-reports.ts';

const lastVolumeBackup: CollectedSpec = {
  name: 'shoal_volume_last_backup_timestamp_seconds',
  help: 'When the latest successful backup of the volume ended, in seconds since 1970.',
  type: 'gauge',
  labels: ['volume'],
};
const lastClusterBackup: CollectedSpec = {
  name: 'shoal_cluster_last_backup_timestamp_seconds',
  help: "When the latest scheduled backup of the cluster's state ended, in seconds since 1970.",
  type: 'gauge',
  labels: [],
};
const volumeVerified: CollectedSpec = {
  name: 'shoal_volume_backup_verified_timestamp_seconds',
  help: "When a check last found the volume's latest backup intact, in seconds since 1970.",
  type: 'gauge',
  labels: ['volume'],
};
const logOldest: CollectedSpec = {
  name: 'shoal_volume_log_oldest_timestamp_seconds',
  help: "The oldest moment of the database's current unbroken log, in seconds since 1970.",
  type: 'gauge',
  labels: ['volume'],
};
const logNewest: CollectedSpec = {
  name: 'shoal_volume_log_newest_timestamp_seconds',
  help: "The newest moment of the database's current unbroken log, in seconds since 1970.",
  type: 'gauge',
  labels: ['volume'],
};
const clusterVerified: CollectedSpec = {
  name: 'shoal_cluster_backup_verified_timestamp_seconds',
  help: "When a check last found the cluster's latest backup intact, in seconds since 1970.",
  type: 'gauge',
  labels: [],
};

/** The series of standbys and backups. */
export function* volumeSamples(view: StoreView): Generator<Sample> {
  for (const row of view.rows(Table.volumes)) yield* standbySamples(view, row);
  for (const row of backedUpRows(view)) {
    const { id: volume, backups } = row;
    if (backups?.success === undefined || lacksFiles(view, row)) continue;
    yield { spec: lastVolumeBackup, labels: { volume }, value: backups.success.atMs / 1000 };
    if (backups.checks?.verifiedAtMs)
      yield { spec: volumeVerified, labels: { volume }, value: backups.checks.verifiedAtMs / 1000 };
    const log = logWindow(view, row);
    if (log === undefined) continue;
    yield { spec: logOldest, labels: { volume }, value: log.fromMs / 1000 };
    yield { spec: logNewest, labels: { volume }, value: log.toMs / 1000 };
  }
  const cluster = backupRepository(view)?.backups?.success;
  if (cluster !== undefined)
    yield { spec: lastClusterBackup, labels: {}, value: cluster.atMs / 1000 };
  const verifiedAtMs = backupRepository(view)?.backups?.checks?.verifiedAtMs ?? 0;
  if (verifiedAtMs > 0) yield { spec: clusterVerified, labels: {}, value: verifiedAtMs / 1000 };
}
