import { createHash, webcrypto } from 'node:crypto';

const curve = { name: 'ECDSA', namedCurve: 'P-256' } as const;

/** Imports a P-256 public key for verification. Rejects if the key is invalid. */
export function importPublicKey(spki: Uint8Array): Promise<webcrypto.CryptoKey> {
  return webcrypto.subtle.importKey('spki', Uint8Array.from(spki), curve, true, ['verify']);
}

export async function isPublicKey(spki: Uint8Array): Promise<boolean> {
  return await importPublicKey(spki).then(
    () => true,
    () => false,
  );
}

export function sha256(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(createHash('sha256').update(bytes).digest());
}
