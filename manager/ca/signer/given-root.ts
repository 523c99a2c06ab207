import 'reflect-metadata';
import { createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto';

import * as x509 from '@peculiar/x509';

import { readCertificates } from '../../../common/platform/tls/roots.ts';
import { unlessThrown } from '../../../common/pure/errors.ts';
import type { GivenRoot } from '../../../proto/ports/cluster-api.ts';
import type { Issuer } from '../port.ts';

const yearMs = 365 * 86_400_000;
const rsaBitsMin = 2048;
/**
 * Size limit of a root certificate. Managers send it in every handshake, and all past roots in one
 * message.
 */
const certificateBytesMax = 4096;
const curves: readonly string[] = ['prime256v1', 'secp384r1', 'secp521r1'];

const basicConstraints = '2.5.29.19';
const keyUsage = '2.5.29.15';
/** Name constraints and extended key usage: either can make TLS refuse the certificates of nodes. */
const restrictions: readonly string[] = ['2.5.29.30', '2.5.29.37'];

/** Validates a root that a user supplied. The PEM may have a BOM, CRLF or indentation. @returns a message when it cannot be used */
export function parseGivenRoot(given: GivenRoot, wallMs: number): Issuer | string {
  if (given.certificatePem.trim() === '')
    return 'if a signing CA key is provided, the signing CA cert must also be provided';
  if (given.keyPem.trim() === '')
    return 'the signing CA key must be provided with the signing CA cert: external CAs are not supported';
  const certificate = readCertificate(cleaned(given.certificatePem));
  if (typeof certificate === 'string') return certificate;
  const key = readKey(cleaned(given.keyPem));
  if (typeof key === 'string') return key;
  const fault =
    keyFault(key, certificate) ?? rootFault(certificate, wallMs) ?? extensionFault(certificate);
  if (fault !== undefined) return fault;
  return {
    certificateDer: new Uint8Array(certificate.raw),
    privateKeyPkcs8: new Uint8Array(key.export({ type: 'pkcs8', format: 'der' })),
  };
}

/** Normalises a PEM's line endings and whitespace. `trim` also removes a BOM. */
function cleaned(pem: string): string {
  const lines = pem.split(/[\r\n]+/).map((line) => line.trim());
  return lines.filter((line) => line !== '').join('\n');
}

function readCertificate(pem: string): X509Certificate | string {
  const unreadable = 'the signing CA cert is not a certificate in PEM format';
  try {
    const [certificate, ...more] = readCertificates(pem);
    if (more.length > 0) return 'the signing CA cert must be one certificate, not a bundle';
    return certificate ?? unreadable;
  } catch {
    return unreadable;
  }
}

function readKey(pem: string): KeyObject | string {
  if (/^(?:-----BEGIN |Proc-Type: 4,)ENCRYPTED/m.test(pem))
    return 'the signing CA key is encrypted: decrypt it first';
  const key = unlessThrown(() => createPrivateKey(pem));
  return key ?? 'the signing CA key is not a private key in PEM format';
}

function keyFault(key: KeyObject, certificate: X509Certificate): string | undefined {
  const { modulusLength = 0, namedCurve = '' } = key.asymmetricKeyDetails ?? {};
  const isRsa = key.asymmetricKeyType === 'rsa' && modulusLength >= rsaBitsMin;
  if (!isRsa && !curves.includes(namedCurve))
    return 'the signing CA key must be ECDSA on P-256, P-384 or P-521, or RSA of at least 2048 bits';
  return certificate.checkPrivateKey(key)
    ? undefined
    : 'the signing CA key does not match the signing CA cert';
}

function rootFault(certificate: X509Certificate, wallMs: number): string | undefined {
  const { validFromDate, validToDate } = certificate;
  if (!certificate.ca)
    return 'the signing CA cert is not a CA certificate: it needs CA:TRUE and the key usage keyCertSign';
  if (!certificate.checkIssued(certificate) || !certificate.verify(certificate.publicKey))
    return 'the signing CA cert must be a self-signed root, not an intermediate';
  if (validFromDate.getTime() > wallMs)
    return `the signing CA cert is not valid before ${validFromDate.toISOString()}`;
  if (validToDate.getTime() < wallMs + yearMs)
    return `the signing CA cert must be valid for another year, but expires at ${validToDate.toISOString()}`;
  if (certificate.raw.length > certificateBytesMax)
    return `the signing CA cert is larger than ${certificateBytesMax} bytes`;
  return undefined;
}

function extensionFault(certificate: X509Certificate): string | undefined {
  const parsed = new x509.X509Certificate(Uint8Array.from(certificate.raw));
  if (parsed.getExtension(x509.SubjectKeyIdentifierExtension) === null)
    return 'the signing CA cert needs a subject key identifier';
  if (parsed.getExtension(x509.BasicConstraintsExtension)?.pathLength === 0)
    return 'the signing CA cert has a path length of 0, so it could not cross-sign the next root';
  const restricting = parsed.extensions.find(
    ({ type, critical }) =>
      restrictions.includes(type) || (critical && type !== basicConstraints && type !== keyUsage),
  );
  return (
    restricting &&
    `the signing CA cert must not have name constraints, an extended key usage or other critical extensions, but has ${restricting.type}`
  );
}
