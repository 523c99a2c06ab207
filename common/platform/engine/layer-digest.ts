import { createHash, hash as hashOf } from 'node:crypto';
import type { Gunzip } from 'node:zlib';

export function sha256(content: Uint8Array): string {
  return `sha256:${hashOf('sha256', content)}`;
}

/** Implements `EngineImages.digestLayer`. */
export async function* digestLayer(
  head: Uint8Array,
  rest: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, string> {
  const hash = createHash('sha256');
  const plain = decompressorFor(head)?.on('data', (bytes: Uint8Array) => hash.update(bytes));
  // After an error, zlib does not call back the pending write.
  let pending: PromiseWithResolvers<unknown> | undefined;
  const isIntact = new Promise<boolean>((resolve) => {
    if (plain === undefined) return resolve(true);
    plain.on('end', () => resolve(true)).on('error', () => resolve(false));
    plain.on('close', () => pending?.resolve(undefined));
  });
  let size = 0;
  const write = async (chunk: Uint8Array): Promise<Uint8Array> => {
    size += chunk.length;
    if (plain === undefined) {
      hash.update(chunk);
      return chunk;
    }
    pending = Promise.withResolvers();
    plain.write(chunk, pending.resolve);
    await pending.promise;
    return chunk;
  };
  try {
    if (head.length > 0) yield await write(head);
    for await (const chunk of rest) yield await write(chunk);
    plain?.end();
    // zlib ignores some bytes after the end, which an engine refuses.
    const isExact = (await isIntact) && (plain?.bytesWritten ?? size) === size;
    return isExact ? `sha256:${hash.digest('hex')}` : '';
  } finally {
    plain?.destroy();
  }
}

/** Undefined for content that is not compressed. */
export function decompressorFor(head: Uint8Array): Gunzip | undefined {
  const magic = Buffer.from(head.subarray(0, 4)).toString('hex');
  if (magic !== '28b52ffd' && !magic.startsWith('1f8b08')) return undefined;
  const zlib = process.getBuiltinModule('node:zlib');
  const options = { chunkSize: 1 << 18 };
  return magic === '28b52ffd' ? zlib.createZstdDecompress(options) : zlib.createGunzip(options);
}

/** Compresses a block into one member of a gzip file. Every engine reads gzip, and a higher level would delay the deploy. */
export function gzipBlock(block: Uint8Array): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    process
      .getBuiltinModule('node:zlib')
      .gzip(block, { level: 1, chunkSize: 1 << 19 }, (error, bytes) =>
        error ? reject(error) : resolve(bytes),
      );
  });
}
