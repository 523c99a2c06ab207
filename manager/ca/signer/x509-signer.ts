import 'reflect-metadata';
import {
  createPrivateKey,
  createPublicKey,
  webcrypto,
  X509Certificate as PlatformCertificate,
} from 'node:crypto';
import { isIP } from 'node:net';

import * as x509 from '@peculiar/x509';

import { equalBytes } from '../../../common/pure/text/bytes.ts';
import type {
  CertificateSigner,
  CertificateTemplate,
  Issuer,
  KeyPair,
  NextRoot,
  NextRootRequest,
  NodeSigner,
} from '../port.ts';
import { rootTemplate } from '../templates.ts';
import { parseGivenRoot } from './given-root.ts';
import { isPublicKey, importPublicKey, sha256 } from './public-key.ts';
import { verifyProof } from './verify-proof.ts';

const curve = { name: 'ECDSA', namedCurve: 'P-256' } as const;
/** Web Crypto's names of the curves that a root may have. */
const curveNames: Readonly<Record<string, string>> = {
  prime256v1: 'P-256',
  secp384r1: 'P-384',
  secp521r1: 'P-521',
};

/**
 * The signer over the platform's cryptography.
 *
 * Importing it costs over 100 ms and 20 MB: load it only where a certificate is signed.
 */
export class X509Signer implements CertificateSigner, NodeSigner {
  readonly isPublicKey: CertificateSigner['isPublicKey'] = isPublicKey;
  readonly sha256: CertificateSigner['sha256'] = sha256;
  readonly verifyProof: NodeSigner['verifyProof'] = verifyProof;

  async newKeyPair(): Promise<KeyPair> {
    const pair = await webcrypto.subtle.generateKey(curve, true, ['sign', 'verify']);
    return {
      privateKeyPkcs8: new Uint8Array(await webcrypto.subtle.exportKey('pkcs8', pair.privateKey)),
      publicKeySpki: new Uint8Array(await webcrypto.subtle.exportKey('spki', pair.publicKey)),
    };
  }

  async selfSign(template: CertificateTemplate, keys: KeyPair): Promise<Uint8Array> {
    const content = await contentOf(template, keys.publicKeySpki);
    const issuer = { name: content.name, keyId: content.keyId };
    return await generate(content, issuer, keys.privateKeyPkcs8);
  }

  async sign(
    template: CertificateTemplate,
    publicKeySpki: Uint8Array,
    issuer: Issuer,
  ): Promise<Uint8Array> {
    const content = await contentOf(template, publicKeySpki);
    return await generate(content, rootContent(issuer.certificateDer), issuer.privateKeyPkcs8);
  }

  async nextRoot({ current, given, wallMs }: NextRootRequest): Promise<NextRoot | string> {
    const root =
      given === undefined
        ? await this.newSelfSigned(rootTemplate(wallMs))
        : parseGivenRoot(given, wallMs);
    if (typeof root === 'string') return root;
    const described = this.describe(root.certificateDer);
    const hasCurrentKey = equalBytes(
      described.publicKey,
      this.describe(current.certificateDer).publicKey,
    );
    if (hasCurrentKey && !equalBytes(root.certificateDer, current.certificateDer))
      return 'the signing CA cert has the key of the current root: a new root needs a new key';
    const crossSignedDer = await generate(
      rootContent(root.certificateDer),
      rootContent(current.certificateDer),
      current.privateKeyPkcs8,
    );
    return { ...root, ...described, crossSignedDer };
  }

  describe(certificateDer: Uint8Array): {
    readonly subject: Uint8Array;
    readonly publicKey: Uint8Array;
  } {
    const parsed = new x509.X509Certificate(Uint8Array.from(certificateDer));
    const spki = new PlatformCertificate(certificateDer).publicKey.export({
      type: 'spki',
      format: 'der',
    });
    return {
      subject: new Uint8Array(parsed.subjectName.toArrayBuffer()),
      publicKey: new Uint8Array(spki),
    };
  }

  async newSelfSigned(template: CertificateTemplate): Promise<Issuer> {
    const keys = await this.newKeyPair();
    const certificateDer = await this.selfSign(template, keys);
    return { certificateDer, privateKeyPkcs8: keys.privateKeyPkcs8 };
  }

  /** Returns a PKCS #10 request in DER. Its subject is empty, because a common name cannot hold every host name. */
  async signingRequest(host: string, keyPkcs8: Uint8Array): Promise<Uint8Array> {
    const key = createPrivateKey({ key: Buffer.from(keyPkcs8), format: 'der', type: 'pkcs8' });
    const spki = createPublicKey(key).export({ type: 'spki', format: 'der' });
    const request = await x509.Pkcs10CertificateRequestGenerator.create({
      keys: { privateKey: await importPrivate(keyPkcs8), publicKey: await importPublicKey(spki) },
      signingAlgorithm: { name: curve.name, hash: 'SHA-256' },
      extensions: [new x509.SubjectAlternativeNameExtension([{ type: 'dns', value: host }], true)],
    });
    return new Uint8Array(request.rawData);
  }
}

/** What a certificate says about its subject. */
interface Content {
  readonly name: x509.Name;
  readonly publicKey: webcrypto.CryptoKey | x509.PublicKey;
  /** The subject key identifier, in hexadecimal. */
  readonly keyId: string;
  readonly notBefore: Date;
  readonly notAfter: Date;
  readonly extensions: readonly x509.Extension[];
}

async function contentOf(template: CertificateTemplate, spki: Uint8Array): Promise<Content> {
  const publicKey = await importPublicKey(spki);
  return {
    name: subjectName(template),
    publicKey,
    keyId: (await x509.SubjectKeyIdentifierExtension.create(publicKey)).keyId,
    notBefore: new Date(template.notBeforeMs),
    notAfter: new Date(template.notAfterMs),
    extensions: template.isAuthority ? authorityExtensions() : nodeExtensions(template),
  };
}

/** Keeps the root's own name and key identifier: a root that a user supplied may encode them in another way than this signer. */
function rootContent(der: Uint8Array): Content {
  const root = new x509.X509Certificate(Uint8Array.from(der));
  const { subjectName: name, publicKey, notBefore, notAfter } = root;
  const keyId = root.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId ?? '';
  return { name, publicKey, keyId, notBefore, notAfter, extensions: authorityExtensions() };
}

/**
 * Generates and signs a certificate. It always has both key identifiers, which distinguish two
 * roots with the same name.
 */
async function generate(
  content: Content,
  issuer: Pick<Content, 'name' | 'keyId'>,
  issuerKeyPkcs8: Uint8Array,
): Promise<Uint8Array> {
  const signingKey = await importPrivate(issuerKeyPkcs8);
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: newSerialNumber(),
    subject: content.name,
    issuer: issuer.name,
    notBefore: content.notBefore,
    notAfter: content.notAfter,
    publicKey: content.publicKey,
    signingKey,
    signingAlgorithm: { name: signingKey.algorithm.name, hash: 'SHA-256' },
    extensions: [
      ...content.extensions,
      new x509.SubjectKeyIdentifierExtension(content.keyId),
      new x509.AuthorityKeyIdentifierExtension(issuer.keyId),
    ],
  });
  return new Uint8Array(certificate.rawData);
}

function authorityExtensions(): x509.Extension[] {
  const usage = x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign;
  return [
    new x509.BasicConstraintsExtension(true, 1, true),
    new x509.KeyUsagesExtension(usage, true),
  ];
}

function nodeExtensions(template: CertificateTemplate): x509.Extension[] {
  const purposes = [x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth];
  return [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension(purposes),
    new x509.SubjectAlternativeNameExtension(
      template.dnsNames.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value })),
    ),
  ];
}

function subjectName(template: CertificateTemplate): x509.Name {
  const { organization, organizationalUnit, commonName } = template.subject;
  return new x509.Name([
    ...(organization === '' ? [] : [{ O: [organization] }]),
    ...(organizationalUnit === '' ? [] : [{ OU: [organizationalUnit] }]),
    { CN: [commonName] },
  ]);
}

/**
 * Returns a unique certificate serial number: 16 random bytes, with the top bit cleared so that it
 * is positive.
 */
function newSerialNumber(): string {
  const bytes = webcrypto.getRandomValues(new Uint8Array(16));
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x01;
  return Buffer.from(bytes).toString('hex');
}

function importPrivate(pkcs8: Uint8Array): Promise<webcrypto.CryptoKey> {
  const key = createPrivateKey({ key: Buffer.from(pkcs8), format: 'der', type: 'pkcs8' });
  const namedCurve = curveNames[key.asymmetricKeyDetails?.namedCurve ?? ''];
  const algorithm =
    namedCurve === undefined
      ? { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' }
      : { name: 'ECDSA', namedCurve };
  return webcrypto.subtle.importKey('pkcs8', Uint8Array.from(pkcs8), algorithm, false, ['sign']);
}
