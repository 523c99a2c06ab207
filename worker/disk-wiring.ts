import type { Reclaimer, WalkDirectory } from '../common/ports/disk-room.ts';
import type { Clock } from '../common/ports/clock.ts';
import type { ImageStore } from '../common/ports/image-store.ts';
import type { Log } from '../common/ports/log.ts';
import type { Agent } from './agent/agent.ts';
import { DiskUse } from './disk/disk-use.ts';
import { measureDisks } from './disk/measure-disks.ts';
import { ThresholdWatch } from './disk/threshold-watch.ts';
import type { DiskOwner } from './disk/disk-owner.ts';

export interface DiskParts {
  /** Without it, the node cannot say what uses its disks. */
  readonly walkDirectory?: WalkDirectory;
  /** `shortage` is set while the node refuses changes for lack of space. */
  readonly dataRoot?: { readonly shortage: string | undefined };
  readonly hostname: string;
  readonly room: DiskOwner;
  /** Without it, the node removes no images. */
  readonly imageStore?: ImageStore | undefined;
  /** The worker's directory under the data root. */
  readonly directory: string;
  readonly clock: Clock;
  readonly log: Log;
}

/** Gives the owner of the disks its reclaimers, and returns what watches and measures them. */
export function newDiskWatch(
  parts: DiskParts,
  reclaimers: readonly Reclaimer[],
  later: () => { readonly agent: Agent; readonly executor: { readonly rootDirectory: string } },
): { readonly diskWatch?: ThresholdWatch; readonly diskUse?: DiskUse } {
  const { room: owner, imageStore, walkDirectory: walk, directory, clock, log } = parts;
  if (imageStore === undefined) return {};
  owner.serve({ labels: () => later().agent.labels, reclaimers });
  const directories = async (signal: AbortSignal): Promise<readonly string[] | undefined> => {
    const { agent, executor } = later();
    if (agent.labels === undefined || !agent.isEngineAvailable) return undefined;
    const root = executor.rootDirectory;
    const more = reclaimers.flatMap((one) => one.paths?.() ?? []);
    return [await imageStore.directory(signal), root, `${root}/volumes`, directory, ...more];
  };
  const changed = (): void => later().agent.describeAgain();
  const diskWatch = new ThresholdWatch({ owner, directories, changed, clock, log });
  if (walk === undefined) return { diskWatch };
  const diskUse = new DiskUse({
    ...parts,
    read: owner.read,
    full: () => [...diskWatch.full, ...(parts.dataRoot?.shortage ? [{ path: directory }] : [])],
    measure: async (signal) => {
      const layout = { ...later().agent.localData, root: later().executor.rootDirectory };
      return await measureDisks({ ...layout, owner, walk, imageStore, worker: directory }, signal);
    },
  });
  return { diskWatch, diskUse };
}
