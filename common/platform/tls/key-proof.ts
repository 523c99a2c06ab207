import { sign, verify, X509Certificate } from 'node:crypto';

/**
 * A domain-separation prefix, so that the signature is meaningless in any other protocol that uses
 * the node's key.
 */
const purpose = Buffer.from('shoal: reissue this certificate\0');

/**
 * Proves that the caller holds the key of a certificate, however old that is. The proof has no nonce: a replay only yields another
 * certificate for the same key.
 */
export function proveKey(certificateDer: Uint8Array, privateKeyPem: string): Uint8Array {
  return new Uint8Array(sign('sha256', Buffer.concat([purpose, certificateDer]), privateKeyPem));
}

/** The certificate, if `proof` was made with its key. Never throws. */
export function provenCertificate(
  certificateDer: Uint8Array,
  proof: Uint8Array,
): X509Certificate | undefined {
  try {
    const certificate = new X509Certificate(certificateDer);
    const { publicKey } = certificate;
    if (publicKey.asymmetricKeyDetails?.namedCurve !== 'prime256v1') return undefined;
    const message = Buffer.concat([purpose, certificateDer]);
    return verify('sha256', message, publicKey, proof) ? certificate : undefined;
  } catch {
    return undefined;
  }
}
