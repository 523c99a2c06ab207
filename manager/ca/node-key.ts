import { ShoalError } from '../../common/pure/errors.ts';

/** Claim space that maps the digest of a public key to the node that joined with it. */
export const nodeKeySpace = 'node-key';

/** SubjectPublicKeyInfo of an uncompressed point on P-256, up to the point (RFC 5480). */
const prefix: readonly number[] = [
  0x30, 0x59, 0x30, 0x13, 0x06, 0x07, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x02, 0x01, 0x06, 0x08, 0x2a,
  0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07, 0x03, 0x42, 0x00, 0x04,
];
const pointBytes = 64;

/**
 * Checks that `spki` is encoded as a P-256 public key, the only kind that nodes use.
 *
 * @throws ShoalError `invalidArgument {field}`
 */
export function requireNodeKey(spki: Uint8Array): void {
  const isLong = spki.length === prefix.length + pointBytes;
  if (!isLong || prefix.some((byte, at) => spki[at] !== byte)) throw notNodeKey();
}

export function notNodeKey(): ShoalError {
  return new ShoalError(
    'invalidArgument',
    'the public key of a node must be an ECDSA key on P-256',
    { fields: { field: 'publicKey' } },
  );
}
