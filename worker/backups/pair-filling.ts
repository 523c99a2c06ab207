// A restore or an import stages its files inside the pair's file system, where the service is writing too.
import type { Clock } from '../../common/ports/clock.ts';
import { refused } from '../../common/pure/errors.ts';
import { requirePairSpace } from '../../common/pure/standby/pair-space.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type { HostVolume } from '../../proto/ports/volume-host.ts';
import type { BackupFiles } from './port.ts';

const checkMs = 100;
const checkBytes = 2 ** 20;

interface FillingParts {
  readonly files: Pick<BackupFiles, 'space'>;
  readonly clock: Clock;
}

/** @throws ShoalError `failedPrecondition` if the job is for a pair that the node does not serve */
export function requirePair(
  volume: HostVolume | undefined,
  { name, pairId }: { readonly name: string; readonly pairId: string },
): void {
  if (pairId === '' || volume?.pairId === pairId) return;
  throw refused(
    `volume ${name} is not mounted there, so its standby may be taking over: see "shoal status"`,
  );
}

/** Runs `fill`, which writes about `sizeBytes`. On a pair, stops it before the file system is full. */
export async function fillWithin(
  { files, clock }: FillingParts,
  { volume, sizeBytes }: { readonly volume: HostVolume; readonly sizeBytes: number },
  signal: AbortSignal,
  fill: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  if (volume.pairId === undefined) return await fill(signal);
  requirePairSpace(volume.name, await files.space(volume), sizeBytes);
  await using group = new TaskGroup(signal);
  group.spawn('free space', async (inner) => {
    try {
      for (;;) {
        await clock.sleep(checkMs, inner);
        requirePairSpace(volume.name, await files.space(volume), 0);
      }
    } catch (error) {
      group.abort(error);
    }
  });
  await fill(group.signal);
}

/** Passes on an archive of unknown size, which could fill a small pair between two checks of `fillWithin`. */
export async function* whileItFits(
  { files }: FillingParts,
  volume: HostVolume,
  archive: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let unchecked = 0;
  for await (const bytes of archive) {
    unchecked += bytes.length;
    if (volume.pairId !== undefined && unchecked >= checkBytes) {
      requirePairSpace(volume.name, await files.space(volume), 0);
      unchecked = 0;
    }
    yield bytes;
  }
}
