import { createHash } from 'node:crypto';
import { PassThrough, type Transform } from 'node:stream';

/** Implements `EngineImages.digestLayer`. */
export async function* digestLayer(
  head: Uint8Array,
  rest: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, string> {
  const hash = createHash('sha256');
  const plain = decompressorFor(head).on('data', (bytes: Uint8Array) => hash.update(bytes));
  // After an error, zlib does not call back the pending write.
  let pending: PromiseWithResolvers<unknown> | undefined;
  const isIntact = new Promise<boolean>((resolve) => {
    plain.on('end', () => resolve(true)).on('error', () => resolve(false));
    plain.on('close', () => pending?.resolve(undefined));
  });
  const write = async (chunk: Uint8Array): Promise<Uint8Array> => {
    pending = Promise.withResolvers();
    plain.write(chunk, pending.resolve);
    await pending.promise;
    return chunk;
  };
  try {
    if (head.length > 0) yield await write(head);
    for await (const chunk of rest) yield await write(chunk);
    plain.end();
    return (await isIntact) ? `sha256:${hash.digest('hex')}` : '';
  } finally {
    plain.destroy();
  }
}

function decompressorFor(head: Uint8Array): Transform {
  const zlib = process.getBuiltinModule('node:zlib');
  const magic = Buffer.from(head.subarray(0, 4)).toString('hex');
  if (magic.startsWith('1f8b08')) return zlib.createGunzip({ chunkSize: 1 << 18 });
  // Node.js has zstd from 22.15.
  const { createZstdDecompress } = zlib as { readonly createZstdDecompress?: () => Transform };
  return magic === '28b52ffd' && createZstdDecompress ? createZstdDecompress() : new PassThrough();
}
