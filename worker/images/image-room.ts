// Claims disk space for a pull or a load, whose size shows only while it runs.
import type { DiskRoom } from '../../common/ports/disk-room.ts';
import type { ImageStore } from '../../common/ports/image-store.ts';
import type { Amount } from '../../common/pure/host/disk-amount.ts';
import { isShoalError } from '../../common/pure/errors.ts';

/** The engine does not say whether it lacked bytes or inodes. This rate compares the two. */
const bytesPerInode = 8192;

export interface ImageRoomParts {
  readonly room?: DiskRoom | undefined;
  readonly imageStore?: Pick<ImageStore, 'directory'> | undefined;
}

/** Replaces the work's claim with what it has yet to write. */
export type Expect = (amount: Partial<Amount>) => Promise<void>;

/** True if the local engine has no room, or if that is the error's cause. Another node's errors arrive as `unavailable`. */
export function isDiskFull(error: unknown): boolean {
  if (isShoalError(error, 'notFound')) return isDiskFull(error.cause);
  return (
    isShoalError(error, 'engineRefused') && /no space left|disk quota exceeded/i.test(error.message)
  );
}

/** Runs `write`. If that fills the disk, it frees as much again as was free, or else less, and repeats it. */
export async function withRoom<Result>(
  { room, imageStore }: ImageRoomParts,
  { isSpare = false, attempts = 5 }: { readonly isSpare?: boolean; readonly attempts?: number },
  write: (expect: Expect) => Promise<Result>,
  signal: AbortSignal,
): Promise<Result> {
  if (!room || !imageStore) return await write(() => Promise.resolve());
  const path = await imageStore.directory(signal);
  const work = isSpare ? 'spare' : 'image';
  let claim: Disposable | undefined;
  let largest = 0;
  let hasFailed = false;
  using _ = { [Symbol.dispose]: () => claim?.[Symbol.dispose]() };
  const claimOnly: Expect = async (amount) => {
    claim?.[Symbol.dispose]();
    const wants = [{ path, ...amount }];
    claim = await room.claim({ work, what: 'the image', wants, hasFailed }, signal);
  };
  const free = (): Promise<number> =>
    room.spare('data', path).then(({ bytes, inodes }) => Math.min(bytes, inodes * bytesPerInode));
  for (let attempt = 1; ; attempt += 1) {
    const before = await free();
    try {
      return await write((amount) => {
        largest = Math.max(largest, amount.bytes ?? 0);
        return claimOnly(amount);
      });
    } catch (error) {
      if (isSpare || !isDiskFull(error)) throw error;
      hasFailed = true;
      const least = Math.min(before, await free());
      // The estimates are at most three times too high, so an image that cannot fit deletes nothing.
      for (const bytes of [2 * before, 1.3 * least, least])
        if ((await free()) <= 1.01 * least)
          await claimOnly({ bytes: Math.max(bytes, largest / 3), inodes: bytes / bytesPerInode });
      if (attempt >= attempts || (await free()) <= 1.01 * least) throw error;
    }
  }
}
