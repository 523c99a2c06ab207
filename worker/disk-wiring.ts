import type { Reclaimer } from '../common/ports/disk-room.ts';
import type { Clock } from '../common/ports/clock.ts';
import type { ImageStore } from '../common/ports/image-store.ts';
import type { Log } from '../common/ports/log.ts';
import type { Agent } from './agent/agent.ts';
import { ThresholdWatch } from './disk/threshold-watch.ts';
import type { DiskOwner } from './disk/disk-owner.ts';

interface DiskParts {
  readonly room: DiskOwner;
  readonly imageStore?: ImageStore | undefined;
  /** The worker's directory under the data root. */
  readonly directory: string;
  readonly clock: Clock;
  readonly log: Log;
}

/** Gives the owner of the disks its reclaimers, and returns the watch of the threshold. */
export function newDiskWatch(
  { room: owner, imageStore, directory, clock, log }: DiskParts,
  reclaimers: readonly Reclaimer[],
  later: () => { readonly agent: Agent; readonly executor: { readonly rootDirectory: string } },
): ThresholdWatch | undefined {
  if (imageStore === undefined) return undefined;
  owner.serve({ labels: () => later().agent.labels, reclaimers });
  const directories = async (signal: AbortSignal): Promise<readonly string[] | undefined> => {
    const { agent, executor } = later();
    if (agent.labels === undefined || !agent.isEngineAvailable) return undefined;
    const root = executor.rootDirectory;
    return [await imageStore.directory(signal), root, `${root}/volumes`, directory];
  };
  const changed = (): void => later().agent.describeAgain();
  return new ThresholdWatch({ owner, directories, changed, clock, log });
}
