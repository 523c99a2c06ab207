import type { Clock } from '../../common/ports/clock.ts';
import type { DiskReading } from '../../common/ports/disk-room.ts';
import type { ImageStore } from '../../common/ports/image-store.ts';
import { excessOf, type Amount } from '../../common/pure/host/disk-amount.ts';
import type { BuildRoom } from '../../proto/ports/build-api.ts';
import type { BuildCache } from './build-cache.ts';
import type { DiskOwner } from './disk-owner.ts';
import { freeBelow } from './room-rules.ts';

/** BuildKit releases the records of a failed build within this time. */
const settleMs = 2500;
/** Ends the hold of a client that has vanished. */
const holdMs = 3_600_000;

/** A build is guessed to write a tenth of the disk, up to 2 GiB. Once one has run out of space, the next ones get more than it had. */
export function buildRoom(
  { room, store, clock }: { room: DiskOwner; store: ImageStore; clock: Clock },
  cache: BuildCache,
): BuildRoom {
  let hadBytes = 0;
  let tooFewBytes = 0;
  return async function* ({ ID, Phase, Bytes = 0, Inodes: inodes = 0 }, signal, freed) {
    if (Phase === 'load') {
      const wants = [{ path: await store.directory(signal), bytes: Bytes, inodes }];
      using _ = await room.claim({ work: 'image', what: 'the image', wants }, signal);
      return;
    }
    using held = new DisposableStack();
    // No build of this deploy runs during the clean-up, so its stages may go.
    const deploy = { isBuilding: false };
    cache.deploys.set(ID, deploy);
    held.defer(() => {
      if (cache.deploys.get(ID) === deploy) cache.deploys.delete(ID);
    });
    await cache.noteBuilds(signal);
    if (Phase === 'repeat') await clock.sleep(settleMs, signal);
    const path = await store.directory(signal);
    const disk = await room.read(path);
    if (disk === undefined) return;
    const bytes = Phase === 'built' ? 0 : Math.min(2 ** 31, disk.size.bytes / 10);
    const wanted = Phase === 'repeat' ? disk.size : { bytes, inodes: 0 };
    const missing = (now: DiskReading): Amount | undefined =>
      excessOf(wanted, freeBelow(now, room.threshold));
    const place = { path, device: disk.device };
    await room.cleanUp(place, missing, signal, Phase === 'repeat' ? 'spares' : 'caches');
    // A step may print ENOSPC for another reason, so a repetition takes no checkpoints.
    const request = { work: 'image', what: 'a build' } as const;
    if (Phase === 'repeat') tooFewBytes = hadBytes;
    if (Phase !== 'built') {
      using _ = await room.claim(
        { ...request, wants: [{ path, bytes: 1.1 * tooFewBytes }] },
        signal,
      );
      hadBytes = (await room.spare('data', path)).bytes;
    }
    held.use(await room.claim({ ...request, wants: [{ path, bytes }] }, signal));
    await freed?.();
    held.defer(() => void (cache.emptiedAtMs = -Infinity));
    deploy.isBuilding = Phase !== 'built';
    yield Uint8Array.of(10);
    await clock.sleep(holdMs, signal);
  };
}
