import type { DiskRoom } from '../../common/ports/disk-room.ts';
import type { CopySpec, CopyStep } from '../../proto/ports/standby-host.ts';
import { DrbdHost } from '../../worker/standby/platform/drbd-host.ts';
import { DmSnapshots } from '../../worker/backups/platform/dm-snapshots.ts';

/** The DRBD driver with the snapshots of backups, which give way to the steps that change a copy's device. */
export class SnapshottingHost extends DrbdHost {
  readonly snapshots: DmSnapshots;

  constructor(parts: ConstructorParameters<typeof DrbdHost>[0], room: DiskRoom) {
    super(parts);
    this.snapshots = new DmSnapshots(this, room);
  }

  override run(copy: CopySpec, step: CopyStep, signal: AbortSignal): Promise<void> {
    const work = (): Promise<void> => super.run(copy, step, signal);
    const changesDevice = step.kind === 'reserve' || step.kind === 'down';
    return changesDevice ? this.snapshots.without(copy.copyId, work) : work();
  }
}
