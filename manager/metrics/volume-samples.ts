import type { CollectedSpec, Sample } from '../../common/ports/metrics.ts';
import { Table } from '../../proto/gen/objects.ts';
import type { VolumeProblem } from '../../proto/http/volume-problem.ts';
import { backupRepository } from '../homes/backups.ts';
import { volumeProblems } from '../problems/volume-problems.ts';
import type { StoreView } from '../store/view.ts';

const problems: CollectedSpec = {
  name: 'shoal_volume_problems',
  help: 'Problems of volumes and backups that `shoal status` lists.',
  type: 'gauge',
  labels: ['kind', 'volume'],
};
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

/** The series of volumes and backups. A problem's series exists only while the problem does. */
export function* volumeSamples(view: StoreView, nowMs: number): Generator<Sample> {
  const keyOf = ({ Kind, Volume }: VolumeProblem): string => `${Kind} ${Volume}`;
  for (const same of Map.groupBy(volumeProblems(view, nowMs), keyOf).values()) {
    const labels = { kind: same[0]?.Kind ?? '', volume: same[0]?.Volume ?? '' };
    yield { spec: problems, labels, value: same.length };
  }
  for (const { id: volume, backups } of view.rows(Table.volumes)) {
    if (backups?.success === undefined) continue;
    yield { spec: lastVolumeBackup, labels: { volume }, value: backups.success.atMs / 1000 };
  }
  const cluster = backupRepository(view)?.backups?.success;
  if (cluster !== undefined)
    yield { spec: lastClusterBackup, labels: {}, value: cluster.atMs / 1000 };
}
