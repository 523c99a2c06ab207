import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { ChecksumCopyRequest } from '../../../proto/gen/volumes.ts';

const blockBytes = 4096;
const bufferBytes = 2 ** 20;
const chunksMax = 1024;

/** The CRC-32 of each chunk of a file. The loop device writes with direct I/O, so this reads with it too. */
export async function readChecksums(
  path: string,
  { offsetBytes, chunkBytes, chunks }: Omit<ChecksumCopyRequest, 'copyId'>,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const isAligned = offsetBytes % blockBytes === 0 && chunkBytes % blockBytes === 0;
  if (!isAligned || chunkBytes > bufferBytes || chunks > chunksMax)
    throw new ShoalError('invalidArgument', 'the range is not aligned, or too large');
  await using file = await open(path, constants.O_RDONLY | constants.O_DIRECT);
  // Direct I/O needs an aligned buffer, and a resizable one has pages of its own.
  const buffer = new Uint8Array(new ArrayBuffer(chunkBytes, { maxByteLength: bufferBytes }));
  const checksums = Buffer.alloc(4 * chunks);
  for (let index = 0; index < chunks; index += 1) {
    signal.throwIfAborted();
    const { bytesRead } = await file.read(buffer, 0, chunkBytes, offsetBytes + index * chunkBytes);
    if (bytesRead < chunkBytes) throw new ShoalError('storageFailed', `${path} is too short`);
    checksums.writeUInt32BE(crc32(buffer), 4 * index);
  }
  return checksums;
}
