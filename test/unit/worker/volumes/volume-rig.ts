import { diskOwner } from '../../../lib/disk-owner.ts';
import type { StoredRecord } from '../../../../proto/ports/volume-host.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { newAssignedVolume, type Assignment } from '../../../../proto/gen/dispatcher.ts';
import { CopyState, TaskState } from '../../../../proto/gen/objects.ts';
import { MountType, newMount } from '../../../../proto/gen/specs.ts';
import { LocalCopies, type Hold } from '../../../../worker/volumes/local-copies.ts';
import { assignmentOf, makeWorld, signal } from '../../../lib/worker/executor-world.ts';
import { webImage } from '../../../lib/fakes/engine/web-image.ts';
import { MemoryVolumeHost } from '../../../lib/fakes/memory-volume-host.ts';

export const { copyLive: live, copySealed: sealed, copyIncoming: incoming } = CopyState;

export function recordOf(state: CopyState, generation: number, lineage = 'l'): StoredRecord {
  return { lineage, generation, state, sealedFingerprint: '' };
}

/** A task of slot 1 that mounts the volume `db`, whose home has generation 2. */
export function dbTask(taskId: string, more: Partial<Assignment> = {}): Assignment {
  const volumeLabels = new Map([['owner', '{{.Service.Name}}']]);
  const mounts = [newMount({ type: MountType.volume, source: 'db', target: '/db', volumeLabels })];
  const volumes = [newAssignedVolume({ name: 'db', lineage: 'l', generation: 2, exclusive: true })];
  return assignmentOf(taskId, { mounts }, { desiredState: TaskState.running, volumes, ...more });
}

/** One node's copies over a fake engine, on virtual time. */
export class VolumeRig implements AsyncDisposable {
  readonly world = makeWorld();
  readonly clock = this.world.clock;
  readonly engine = this.world.engine;
  readonly host = new MemoryVolumeHost(this.engine, this.clock);
  readonly group = new TaskGroup();
  readonly nodeId = 'node1';
  readonly copies = new LocalCopies({
    room: diskOwner(),
    nodeId: this.nodeId,
    host: this.host,
    changed: () => this.changed(),
  });
  changed = (): void => undefined;

  /** Starts a job that holds `db` until it is aborted, and takes `endMs` to end. */
  async holdDb(
    first?: (hold: Hold) => Promise<void>,
    endMs = 0,
  ): Promise<{ state: 'holds' | 'aborted' | 'ended' }> {
    const job = { state: 'holds' } as { state: 'holds' | 'aborted' | 'ended' };
    this.group.spawn('holder', (inner) =>
      this.copies.hold('db', { activity: 'backing up', preempt: false }, inner, async (hold) => {
        await first?.(hold);
        await new Promise((resolve) => hold.signal.addEventListener('abort', resolve));
        job.state = 'aborted';
        if (endMs > 0) await this.clock.sleep(endMs, inner);
        job.state = 'ended';
      }),
    );
    await this.clock.advance(10);
    return job;
  }

  /** Runs a container that is not a task. */
  async runForeign(name: string, Source: string): Promise<void> {
    const Type = Source.startsWith('/') ? 'bind' : 'volume';
    const HostConfig = { Mounts: [{ Type, Source, Target: '/data' } as const] };
    await this.world.run(
      this.engine.createContainer(name, { Image: webImage, HostConfig }, signal),
    );
    await this.world.run(this.engine.startContainer(name, signal));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.group[Symbol.asyncDispose]();
  }
}
