import type { Clock } from '../../common/ports/clock.ts';
import { refused, ShoalError } from '../../common/pure/errors.ts';
import {
  newBackupResult,
  type BackupResult,
  type BackUpVolumeJob,
  type ResticRepository,
} from '../../proto/gen/backups.ts';
import { PauseMethod } from '../../proto/gen/objects.ts';
import type { CopySnapshot } from '../../proto/ports/copy-snapshots.ts';
import type { Hold, LocalCopies } from '../volumes/local-copies.ts';
import type { BackupPorts, Repository, SavedSnapshot } from './port.ts';
import { SnapshotBatches } from './snapshot-batches.ts';
import { standbyTag } from './snapshot-tags.ts';
import { commitSnapshot, pendingTag } from './snapshots.ts';
import { treeTags } from './tree-backup.ts';

interface StandbyBackupParts extends Pick<BackupPorts, 'repository' | 'checker' | 'copySnapshots'> {
  readonly copies: LocalCopies;
  readonly clock: Clock;
}

/** Backs up the volumes that this node is the standby of. */
export class StandbyBackup {
  readonly #parts: StandbyBackupParts;
  readonly #batches: SnapshotBatches | undefined;

  constructor(parts: StandbyBackupParts) {
    this.#parts = parts;
    this.#batches = parts.copySnapshots && new SnapshotBatches(parts.copySnapshots, parts.clock);
  }

  async run(
    access: ResticRepository,
    job: BackUpVolumeJob,
    signal: AbortSignal,
  ): Promise<BackupResult> {
    const { copies, checker } = this.#parts;
    const batches = this.#batches;
    const source = job.standby;
    if (batches === undefined || source === undefined)
      throw new ShoalError('notImplemented', 'the node takes no snapshots of standbys');
    // After a promotion, the first task must not wait for this job, so it does not hold the volume's name.
    const key = `${job.name} (standby)`;
    return await copies.hold(
      key,
      { activity: 'backing up', preempt: true },
      signal,
      async (hold) => {
        await using device = await batches.take(source, hold.signal);
        if ((await checker(access).identify(hold.signal)) !== source.repositoryId)
          throw refused("it does not reach the home's repository");
        const repository = this.#parts.repository(access);
        const tags = [...(await treeTags(copies, job, hold.signal)), standbyTag];
        const save = (): Promise<SavedSnapshot> => upload(repository, device, hold);
        return newBackupResult({
          snapshots: [await commitSnapshot(repository, tags, hold.signal, save)],
          pausedMs: device.heldMs,
          pauseMethod: PauseMethod.pauseStandby,
        });
      },
    );
  }
}

/** Reads every file; see `standbyTag`. */
async function upload(
  repository: Repository,
  device: CopySnapshot,
  { signal }: Hold,
): Promise<SavedSnapshot> {
  const source = {
    directory: device.directory,
    tag: pendingTag,
    parentId: '',
    progress: () => undefined,
    waiting: () => undefined,
  };
  try {
    return await repository.saveTree(source, AbortSignal.any([signal, device.lost]));
  } finally {
    // An overflow also explains restic's failure.
    if (!signal.aborted) await device.verify();
  }
}
