import { createHash, X509Certificate } from 'node:crypto';

import { derTag, readElements, readOne } from '../../common/platform/tls/der.ts';
import { readCertificates } from '../../common/platform/tls/roots.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import type { Trust } from '../../proto/gen/managers.ts';
import { newNodeCertificate, type NodeCertificate } from '../../proto/gen/objects.ts';

/** The root CA's subject and public key in DER, as a node's `TLSInfo` shows them. */
export interface IssuerFacts {
  readonly issuerSubject: Uint8Array;
  readonly issuerPublicKey: Uint8Array;
}

/**
 * Returns the first certificate of `pem` as DER. @throws ShoalError `invalidArgument` if there is
 * none
 */
export function certificateDer(pem: string): Uint8Array {
  return new Uint8Array(readCertificate(pem).raw);
}

/**
 * Returns a certificate's SHA-256 digest. @throws ShoalError `invalidArgument` if `pem` is not a
 * certificate
 */
export function certificateDigest(pem: string): Uint8Array {
  return new Uint8Array(createHash('sha256').update(readCertificate(pem).raw).digest());
}

/**
 * Checks that an issued certificate is signed by the trusted root and is for the node's key.
 * Returns the problem, or undefined.
 * @param publicKey SubjectPublicKeyInfo of the node's key, DER
 */
export function certificateFault(
  certificatePem: string,
  publicKey: Uint8Array,
  trustRootPem: string,
): string | undefined {
  const certificate = readCertificate(certificatePem);
  if (!certificate.verify(issuingRoot(trustRootPem).publicKey))
    return 'is not signed by the root of the swarm';
  const named = certificate.publicKey.export({ type: 'spki', format: 'der' });
  return named.equals(publicKey) ? undefined : 'is for another key';
}

/** Extracts the issuer's subject and public key from the root CA, for the node's description. */
export function issuerFacts(trustRootPem: string): IssuerFacts {
  const root = issuingRoot(trustRootPem);
  return {
    issuerSubject: subjectOf(new Uint8Array(root.raw)),
    issuerPublicKey: new Uint8Array(root.publicKey.export({ type: 'spki', format: 'der' })),
  };
}

/** The key and the validity of a node's certificate, as the node reports them. */
export function certificateFacts(certificatePem: string): NodeCertificate {
  const { publicKey, validFromDate, validToDate } = readCertificate(certificatePem);
  const spki = publicKey.export({ type: 'spki', format: 'der' });
  return newNodeCertificate({
    keySha256: new Uint8Array(createHash('sha256').update(spki).digest()),
    notBeforeMs: validFromDate.getTime(),
    notAfterMs: validToDate.getTime(),
  });
}

/**
 * True when every root of `offered` is one of `trustedPem`, or follows from one through cross-signed roots. An earlier root never does.
 * Never throws: `offered` is unauthenticated input.
 */
export function succeedsRoots(trustedPem: string, offered: Trust): boolean {
  try {
    const keys = readCertificates(trustedPem).map(({ publicKey }) => publicKey);
    for (const der of offered.crossSignedDer.slice(-limits.rootHistory - 1)) {
      const link = new X509Certificate(der);
      // A root also signs node certificates, so only CA certificates may extend the chain.
      if (link.ca && keys.some((key) => link.verify(key))) keys.push(link.publicKey);
    }
    const roots = readCertificates(offered.rootsPem);
    const isKnown = (root: X509Certificate): boolean =>
      keys.some((key) => key.equals(root.publicKey)) && root.verify(root.publicKey);
    // TLS also trusts PEM forms that `readCertificates` skips, so the bundle may hold nothing else.
    const isWhole = roots.map((root) => root.toString()).join('') === offered.rootsPem;
    return roots.length > 0 && isWhole && roots.every(isKnown);
  } catch {
    return false;
  }
}

/** The root that signs node certificates: the last of the bundle. */
export function issuingRoot(trustRootPem: string): X509Certificate {
  return readCertificate(trustRootPem.slice(trustRootPem.lastIndexOf('-----BEGIN')));
}

function readCertificate(pem: string): X509Certificate {
  try {
    return new X509Certificate(pem);
  } catch (cause) {
    throw new ShoalError('invalidArgument', 'cannot parse the certificate', {
      cause,
    });
  }
}

/**
 * Extracts a certificate's subject as DER, since Node exposes it only as text. It follows version,
 * serial number, algorithm, issuer and validity (RFC 5280, 4.1).
 */
function subjectOf(der: Uint8Array): Uint8Array {
  const certificate = readOne(der, derTag.sequence);
  const [signed] = certificate === undefined ? [] : (readElements(certificate, 3) ?? []);
  const fields = signed === undefined ? [] : (readElements(signed.content, 10) ?? []);
  const [validity, subject] = fields.slice(4, 6);
  if (validity === undefined || subject?.tag !== derTag.sequence)
    throw new ShoalError('corrupt', 'the root certificate of the swarm has no subject');
  return der.slice(endIn(der, validity.content), endIn(der, subject.content));
}

function endIn(der: Uint8Array, content: Uint8Array): number {
  return content.byteOffset - der.byteOffset + content.length;
}
