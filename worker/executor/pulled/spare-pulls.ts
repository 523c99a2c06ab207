import type { ImageStore } from '../../../common/ports/image-store.ts';
import type { RpcHandler } from '../../../common/ports/rpc.ts';
import { diskMarginPercent, diskThresholdOf } from '../../../common/pure/disk-threshold.ts';
import { newSparePull, type FetchImageRequest, type SparePull } from '../../../proto/gen/images.ts';
import { spareImagesHandlers } from '../../../proto/rpc/images.ts';
import { Images, type ImagesParts } from '../docker/images.ts';

const pollMs = 1000;

interface SparePullParts extends ImagesParts {
  readonly imageStore?: Pick<ImageStore, 'disk'> | undefined;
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
  const { imageStore, executor, labels, clock } = parts;
  if (labels === undefined || executor.isPulling) return newSparePull({ hasYielded: true });
  const ended = new AbortController();
  const signal = AbortSignal.any([outer, ended.signal]);
  const usedPercent = async (): Promise<number> =>
    (await imageStore?.disk(signal))?.usedPercent ?? 0;
  const endPercent = (diskThresholdOf(labels) ?? 100) - diskMarginPercent;
  const startPercent = Math.max(1, endPercent - diskMarginPercent);
  if ((await usedPercent()) > startPercent) return newSparePull({ diskPercentMax: startPercent });
  const interruption = async (): Promise<Partial<SparePull>> => {
    for (;;) {
      // Every task looks for its image. One that needs two polls for that is downloading.
      const wasPulling = executor.isPulling;
      await clock.sleep(pollMs, signal);
      if (wasPulling && executor.isPulling) return { hasYielded: true };
      if ((await usedPercent()) > endPercent) return { diskPercentMax: endPercent };
    }
  };
  // A task must not share this pull, nor its memory of a silent registry.
  const pull = new Images(parts).ensure(
    { image, registryAuth, refresh: true },
    () => undefined,
    signal,
  );
  try {
    return newSparePull({
      ...(await Promise.race([pull.then(() => ({})), interruption()])),
      hasBegun: true,
    });
  } finally {
    ended.abort(new Error('the pull of the spare image has ended'));
  }
}
