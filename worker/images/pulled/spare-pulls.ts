import type { DiskRoom } from '../../../common/ports/disk-room.ts';
import type { RpcHandler } from '../../../common/ports/rpc.ts';
import { diskMarginPercent } from '../../../common/pure/host/disk-threshold.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { newSparePull, type FetchImageRequest, type SparePull } from '../../../proto/gen/images.ts';
import { spareImagesHandlers } from '../../../proto/rpc/images.ts';
import { Images, type ImagesParts } from '../../executor/docker/images.ts';

const pollMs = 1000;

interface SparePullParts extends ImagesParts {
  readonly room: DiskRoom & { readonly threshold: number };
  readonly executor: { readonly isPulling: boolean };
  /** The node's labels. Undefined until a manager has sent them. */
  readonly labels: ReadonlyMap<string, string> | undefined;
}

/** Serves the leader's requests for spare images. Such a pull gives way to every other one, and never fills the disk up to a clean-up. */
export function sparePullCalls(parts: () => SparePullParts): readonly RpcHandler[] {
  return spareImagesHandlers({
    pullSpare: (request, { signal }) => pullSpare(parts(), request, signal),
  });
}

async function pullSpare(
  parts: SparePullParts,
  { image, registryAuth }: FetchImageRequest,
  outer: AbortSignal,
): Promise<SparePull> {
  const { imageStore, room, executor, labels, clock } = parts;
  if (labels === undefined || executor.isPulling) return newSparePull({ hasYielded: true });
  const ended = new AbortController();
  const signal = AbortSignal.any([outer, ended.signal]);
  const wants = imageStore ? [{ path: await imageStore.directory(signal) }] : [];
  const isFull = async (): Promise<boolean> =>
    (await room.refusal({ work: 'spare', what: 'the image', wants }, signal)) !== undefined;
  const full = { diskPercentMax: room.threshold - diskMarginPercent };
  if (await isFull()) return newSparePull(full);
  const interruption = async (): Promise<Partial<SparePull>> => {
    for (;;) {
      // Every task looks for its image. One that needs two polls for that is downloading.
      const wasPulling = executor.isPulling;
      await clock.sleep(pollMs, signal);
      if (wasPulling && executor.isPulling) return { hasYielded: true };
      if (await isFull()) return full;
    }
  };
  // A task must not share this pull, nor its memory of a silent registry.
  const request = { image, registryAuth, refresh: true, isSpare: true };
  const pull = new Images(parts).ensure(request, () => undefined, signal).then(() => ({}));
  try {
    return newSparePull({ ...(await Promise.race([pull, interruption()])), hasBegun: true });
  } catch (error) {
    if (!isShoalError(error, 'diskFull')) throw error;
    return newSparePull({ ...full, hasBegun: true });
  } finally {
    ended.abort(new Error('the pull of the spare image has ended'));
  }
}
