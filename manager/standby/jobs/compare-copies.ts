// Compares a range of two copies that are being written. DRBD's own verify would mark the blocks
// that differ, and overwrite them at the next connection, whichever copy is the damaged one.
import type { Clock } from '../../../common/ports/clock.ts';
import type { ChecksumCopyRequest } from '../../../proto/gen/volumes.ts';

export type Range = Omit<ChecksumCopyRequest, 'copyId'>;

export const chunkBytes: number = 2 ** 20;
const blockBytes = 4096;
/** Longer than a write can be in flight: DRBD drops a link on which one has waited for 20 s. Reads wait for a stalled disk, so only the pauses count. */
const confirmMs = 45_000;

export interface Copies {
  readonly clock: Clock;
  /** The checksums of the home's copy and of the standby's. @throws ShoalError unless the pair has been in sync all along */
  readonly read: (range: Range) => Promise<readonly [Uint8Array, Uint8Array]>;
}

/** Returns the offset of a block that differs, or undefined. */
export async function findDifference(
  copies: Copies,
  range: Range,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { clock } = copies;
  for (const index of (await differing(copies, range)).keys()) {
    const offsetBytes = range.offsetBytes + index * chunkBytes;
    const blocks = { offsetBytes, chunkBytes: blockBytes, chunks: chunkBytes / blockBytes };
    const suspects = await differing(copies, blocks);
    let waitedMs = 0;
    for (let pauseMs = 100; suspects.size > 0; pauseMs = Math.min(2 * pauseMs, 5000)) {
      await clock.sleep(pauseMs, signal);
      waitedMs += pauseMs;
      const now = await differing(copies, blocks);
      // A block that has changed on either side was written, and a write replaces it on both.
      for (const [block, sums] of suspects) if (now.get(block) !== sums) suspects.delete(block);
      const [first] = suspects.keys();
      if (waitedMs >= confirmMs && first !== undefined) return offsetBytes + first * blockBytes;
    }
  }
  return undefined;
}

/** Both checksums of each chunk in which they differ, by its index. */
async function differing({ read }: Copies, range: Range): Promise<Map<number, string>> {
  const both = await read(range);
  const found = new Map<number, string>();
  for (let index = 0; index < range.chunks; index += 1) {
    const [home, standby] = both.map((sums) => sums.subarray(4 * index, 4 * index + 4).join());
    if (home !== standby) found.set(index, `${home} ${standby}`);
  }
  return found;
}
