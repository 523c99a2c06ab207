import { excessOf, type Amount } from '../../pure/host/disk-amount.ts';
import { blockBytes } from './tar.ts';

/** What a file takes on disk beyond its size in an archive. */
const fileBytes = 3072;
const magics = [
  [31, 139, 8],
  [40, 181, 47, 253],
];

/** Passes on an archive, and says ahead of it what the engine has yet to write. The engine stores all of it before it unpacks the layers. */
export async function* metered(
  archive: AsyncIterable<Uint8Array>,
  expect: (amount: Amount) => Promise<unknown>,
): AsyncGenerator<Uint8Array> {
  let offset = 0;
  let inodes = 0;
  let growth = 1;
  let covered = { bytes: 2 ** 21, inodes: 300 };
  for await (const chunk of archive) {
    for (let at = -(offset % blockBytes); at < chunk.length; at += blockBytes) {
      // A file's header has "ustar" at byte 257. A gzip or zstd file among the first few is a compressed layer.
      if (chunk[at + 257] === 117 && chunk[at + 258] === 115 && chunk[at + 259] === 116) inodes++;
      if (inodes < 16 && magics.some((magic) => magic.every((byte, i) => chunk[at + i] === byte)))
        growth = 3;
    }
    offset += chunk.length;
    const bytes = growth * offset + inodes * fileBytes;
    if (excessOf({ bytes, inodes }, covered)) {
      covered = {
        bytes: Math.ceil(1.15 * bytes) + 2 ** 21,
        inodes: Math.ceil(1.15 * inodes) + 300,
      };
      await expect({ ...covered, bytes: 2 * covered.bytes - bytes });
    }
    yield chunk;
  }
}
