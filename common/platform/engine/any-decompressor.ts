import type { Gunzip } from 'node:zlib';

import { gunzipFor } from './layer-digest.ts';

/** Knows gzip and zstd. The client must not import it. */
export function anyDecompressorFor(head: Uint8Array): Gunzip | undefined {
  const zlib = process.getBuiltinModule('node:zlib');
  // Node.js has zstd from 22.15.
  const { createZstdDecompress } = zlib as { readonly createZstdDecompress?: () => Gunzip };
  const isZstd = Buffer.from(head.subarray(0, 4)).toString('hex') === '28b52ffd';
  return isZstd ? createZstdDecompress?.() : gunzipFor(head);
}
