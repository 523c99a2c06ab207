import { VolumeOperationKind } from '../../proto/gen/objects.ts';
import { catchUp, runJobs } from '../leader/jobs.ts';
import { moveRunner } from './moves/move-runner.ts';
import { BackupScheduler, type BackupSchedulerParts } from '../backups/volumes/backup-scheduler.ts';
import { restoreRunner } from '../backups/volume-restore/restore-runner.ts';
import { followState } from '../backups/cluster/state-follower.ts';
import type { OperationRunners } from './operation.ts';
import { afterPullingImages } from '../images/placement/pull-images.ts';
import { VolumeKeeper, type VolumeKeeperParts } from './volume-keeper.ts';
import { ConversionEnds } from '../standby/jobs/conversion-ends.ts';
import { withConversions } from '../standby/jobs/conversion-runner.ts';
import { careForPairs } from '../standby/jobs/care-job.ts';
import { verifyPairs } from '../standby/jobs/verify-job.ts';
import { withSwaps } from '../standby/jobs/swap-runner.ts';
import { withDataRollbacks } from '../stacks/rollback/rollback-runner.ts';
import { LeaderWriter } from '../leader/leader-writer.ts';

export interface ClusterVolumesParts
  extends Omit<VolumeKeeperParts, 'runners'>, BackupSchedulerParts {}

/** The leader's work on volumes that needs the nodes: moves, backups and restores. */
export class ClusterVolumes {
  readonly #parts: ClusterVolumesParts;

  constructor(parts: ClusterVolumesParts) {
    this.#parts = parts;
  }

  /** Works as the leader of `term`, until `signal` aborts. */
  async lead(term: number, signal: AbortSignal): Promise<void> {
    await catchUp(this.#parts, signal);
    const backups = new BackupScheduler(this.#parts, term);
    const move = withSwaps(this.#parts, moveRunner(this.#parts));
    const writer = new LeaderWriter(this.#parts, term, 'volumes');
    const restore = restoreRunner(this.#parts, signal);
    const runners: OperationRunners = new Map([
      [
        VolumeOperationKind.operationMove,
        withConversions(this.#parts, afterPullingImages(this.#parts, move)),
      ],
      [VolumeOperationKind.operationBackup, backups.runner],
      [VolumeOperationKind.operationRestore, withDataRollbacks(this.#parts, writer, restore)],
    ]);
    const keeper = new VolumeKeeper({ ...this.#parts, runners }, term);
    await runJobs(signal, {
      keeper: (inner) => keeper.run(inner),
      conversions: (inner) => new ConversionEnds(this.#parts, term).run(inner),
      standbys: (inner) => careForPairs(this.#parts, term, inner),
      'standby checks': (inner) => verifyPairs(this.#parts, term, inner),
      backups: (inner) => backups.run(inner),
      'stored state': (inner) => followState(this.#parts, term, inner),
    });
  }
}
