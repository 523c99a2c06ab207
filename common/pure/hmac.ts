import { concatBytes } from './bytes.ts';

export type Sha256 = (bytes: Uint8Array) => Uint8Array;

/** HMAC-SHA256 (RFC 2104). */
export function hmac(key: Uint8Array, message: Uint8Array, sha256: Sha256): Uint8Array {
  const block = new Uint8Array(64);
  block.set(key.length > block.length ? sha256(key) : key);
  const padded = (pad: number): Uint8Array => block.map((byte) => byte ^ pad);
  return sha256(concatBytes([padded(0x5c), sha256(concatBytes([padded(0x36), message]))]));
}
