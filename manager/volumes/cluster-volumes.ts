import { isShoalError } from '../../common/pure/errors.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { VolumeOperationKind } from '../../proto/gen/objects.ts';
import { moveRunner } from './move-runner.ts';
import { BackupScheduler, type BackupSchedulerParts } from './backup/backup-scheduler.ts';
import { restoreRunner } from './backup/restore-runner.ts';
import { followState } from './backup/state-follower.ts';
import type { OperationRunners } from './operation.ts';
import { afterPullingImages } from './pull-images.ts';
import { VolumeKeeper, type VolumeKeeperParts } from './volume-keeper.ts';

const barrierRetryMs = 1000;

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
    await this.#catchUp(signal);
    const backups = new BackupScheduler(this.#parts, term);
    const runners: OperationRunners = new Map([
      [VolumeOperationKind.operationMove, afterPullingImages(this.#parts, moveRunner(this.#parts))],
      [VolumeOperationKind.operationBackup, backups.runner],
      [VolumeOperationKind.operationRestore, restoreRunner(this.#parts, signal)],
    ]);
    await using group = new TaskGroup(signal);
    const keeper = new VolumeKeeper({ ...this.#parts, runners }, term);
    group.spawn('keeper', (inner) => keeper.run(inner));
    group.spawn('backups', (inner) => backups.run(inner));
    group.spawn('stored state', (inner) => followState(this.#parts, term, inner));
    await group.settle();
  }

  /** Waits until the store holds the previous leader's last step. */
  async #catchUp(signal: AbortSignal): Promise<void> {
    for (; ; await this.#parts.clock.sleep(barrierRetryMs, signal)) {
      try {
        await this.#parts.proposer.barrier(signal);
        return;
      } catch (error) {
        if (!isShoalError(error)) throw error;
      }
    }
  }
}
