import type { Clock } from '../../common/ports/clock.ts';
import type { HostVolume, VolumeHost } from '../../proto/ports/volume-host.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { withStallLimit } from '../../common/run/deadline.ts';
import type { CopyDigest } from '../../proto/gen/volumes.ts';
import { deadlines } from '../deadlines.ts';

/** The digests by name. A copy that is unreadable or takes too long has none. */
export async function digestsOf(
  { host, clock }: { readonly host: VolumeHost; readonly clock: Clock },
  volumes: readonly HostVolume[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, CopyDigest | undefined>> {
  const digests = new Map<string, CopyDigest | undefined>();
  if (volumes.length === 0) return digests;
  const add = async (volume: HostVolume, inner: AbortSignal): Promise<void> => {
    try {
      digests.set(volume.name, await host.digest?.(volume, inner));
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
    }
  };
  await withStallLimit({ clock, durationMs: deadlines.digestMs, signal }, (inner) =>
    Promise.all(volumes.map((volume) => add(volume, inner))),
  );
  return digests;
}
