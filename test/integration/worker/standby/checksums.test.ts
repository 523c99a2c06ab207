import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';

import { readChecksums } from '../../../../worker/standby/platform/checksums.ts';

test('reads the checksums of blocks and chunks with direct I/O', async ({ signal }) => {
  const directory = await mkdtemp('/var/tmp/shoal-checksums-');
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = `${directory}/image`;
  const content = randomBytes(3 * 2 ** 20);
  await writeFile(path, content);
  for (const chunkBytes of [4096, 2 ** 20]) {
    const sums = await readChecksums(
      path,
      { offsetBytes: chunkBytes, chunkBytes, chunks: 2 },
      signal,
    );
    const last = content.subarray(2 * chunkBytes, 3 * chunkBytes);
    expect(Buffer.from(sums).readUInt32BE(4)).toBe(crc32(last));
  }
  const beyond = { offsetBytes: 0, chunkBytes: 2 ** 20, chunks: 4 };
  await expect(readChecksums(path, beyond, signal)).rejects.toThrow('too short');
});
