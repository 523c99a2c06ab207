import { VolumeOperationKind } from '../../proto/gen/objects.ts';
import { catchUp, runJobs } from '../leader/jobs.ts';
import { moveRunner } from './moves/move-runner.ts';
import { BackupScheduler, type BackupSchedulerParts } from '../backups/volumes/backup-scheduler.ts';
import { restoreRunner } from '../backups/volume-restore/restore-runner.ts';
import { LogKeeper } from '../backups/rewind/log-keeper.ts';
import { followState } from '../backups/cluster/state-follower.ts';
import type { OperationRunner, OperationRunners } from './operation.ts';
import { VolumeKeeper, type VolumeKeeperParts } from './volume-keeper.ts';
import { ConversionEnds } from '../standby/jobs/conversion-ends.ts';
import { withConversions } from '../standby/jobs/conversion-runner.ts';
import { careForPairs } from '../standby/jobs/care-job.ts';
import { verifyPairs } from '../standby/jobs/verify-job.ts';
import { withSwaps } from '../standby/jobs/swap-runner.ts';
import { withDataRollbacks } from '../stacks/rollback/rollback-runner.ts';
import { LeaderWriter } from '../leader/leader-writer.ts';

export interface ClusterVolumesParts
  extends Omit<VolumeKeeperParts, 'runners'>, BackupSchedulerParts {
  readonly images: { readonly fetchForMove: OperationRunner };
}

/** The leader's work on volumes that needs the nodes: moves, backups and restores. It lasts until `signal` aborts. */
export async function leadVolumes(
  parts: ClusterVolumesParts,
  term: number,
  signal: AbortSignal,
): Promise<void> {
  await catchUp(parts, signal);
  const backups = new BackupScheduler(parts, term);
  const transfer = withSwaps(parts, moveRunner(parts));
  const move: OperationRunner = async (run, inner) => {
    await parts.images.fetchForMove(run, inner);
    await transfer(run, inner);
  };
  const writer = new LeaderWriter(parts, term, 'volumes');
  const restore = restoreRunner(parts, signal);
  const runners: OperationRunners = new Map([
    [VolumeOperationKind.operationMove, withConversions(parts, move)],
    [VolumeOperationKind.operationBackup, backups.runner],
    [VolumeOperationKind.operationRestore, withDataRollbacks(parts, writer, restore)],
  ]);
  const keeper = new VolumeKeeper({ ...parts, runners }, term);
  await runJobs(signal, {
    keeper: (inner) => keeper.run(inner),
    conversions: (inner) => new ConversionEnds(parts, term).run(inner),
    standbys: (inner) => careForPairs(parts, term, inner),
    'standby checks': (inner) => verifyPairs(parts, term, inner),
    backups: (inner) => backups.run(inner),
    'database logs': (inner) => new LogKeeper(parts, term).run(inner),
    'stored state': (inner) => followState(parts, term, inner),
  });
}
