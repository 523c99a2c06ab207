import { createPublicKey, generateKeyPair } from 'node:crypto';
import { promisify } from 'node:util';

/** A node's TLS key pair. The private key never leaves the node. */
export interface NodeKey {
  readonly privateKeyPem: string;
  /** SubjectPublicKeyInfo, DER. */
  readonly publicKey: Uint8Array;
}

/** Makes a P-256 key pair. */
export async function newNodeKey(): Promise<NodeKey> {
  const { privateKey, publicKey } = await promisify(generateKeyPair)('ec', { namedCurve: 'P-256' });
  return {
    privateKeyPem: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    publicKey: new Uint8Array(publicKey.export({ type: 'spki', format: 'der' })),
  };
}

/** The key pair of a stored private key. */
export function nodeKeyOf(privateKeyPem: string): NodeKey {
  const spki = createPublicKey(privateKeyPem).export({ type: 'spki', format: 'der' });
  return { privateKeyPem, publicKey: new Uint8Array(spki) };
}
