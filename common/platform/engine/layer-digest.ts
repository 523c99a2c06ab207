import { createHash } from 'node:crypto';
import type { Gunzip } from 'node:zlib';

export function sha256(content: Uint8Array): string {
  return `sha256:${createHash('sha256').update(content).digest('hex')}`;
}

/** Implements `EngineImages.digestLayer`. */
export async function* digestLayer(
  head: Uint8Array,
  rest: AsyncIterable<Uint8Array>,
  decompressorFor: typeof gunzipFor,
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

/** For the client, whose Node.js may know only gzip. */
export function gunzipFor(head: Uint8Array): Gunzip | undefined {
  if (Buffer.from(head.subarray(0, 3)).toString('hex') !== '1f8b08') return undefined;
  return process.getBuiltinModule('node:zlib').createGunzip({ chunkSize: 1 << 18 });
}
