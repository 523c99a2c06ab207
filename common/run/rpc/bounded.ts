import { ShoalError } from '../../pure/errors.ts';
import { limits } from '../../pure/limits.ts';

/** Returns an encoded message, unless it is too large for an RPC. */
export function bounded(bytes: Uint8Array, method: string): Uint8Array {
  if (bytes.length <= limits.rpcMessageBytes) return bytes;
  throw new ShoalError('limitExceeded', 'message is too large', {
    fields: { method, bytes: bytes.length, maxBytes: limits.rpcMessageBytes },
  });
}
