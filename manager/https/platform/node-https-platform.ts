import {
  createPrivateKey,
  generateKeyPairSync,
  sign,
  X509Certificate,
  type KeyObject,
} from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { createSecureContext } from 'node:tls';

import { unlessThrown } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import type {
  CertificateFacts,
  HttpsPlatform,
  HttpsRequest,
  HttpsResponse,
  RouteSigner,
} from '../port.ts';
import { LegoProgram } from './lego-program.ts';

export function nodeHttpsPlatform(signer: RouteSigner): HttpsPlatform {
  return {
    signer,
    lego: new LegoProgram(signer),
    renewalId,
    readPair,
    request,
    isCertificate: (pem) => unlessThrown(() => new X509Certificate(pem)) !== undefined,
    newKeyPair() {
      const { privateKey, publicKey } = generateKeyPairSync('ec', {
        namedCurve: 'P-256',
        privateKeyEncoding: { type: 'pkcs8', format: 'der' },
        publicKeyEncoding: { type: 'spki', format: 'der' },
      });
      return {
        privateKeyPkcs8: new Uint8Array(privateKey),
        publicKeySpki: new Uint8Array(publicKey),
      };
    },
    publicJwk(keyPkcs8) {
      const { crv = '', kty = '', x = '', y = '' } = keyOf(keyPkcs8).export({ format: 'jwk' });
      return { crv, kty, x, y };
    },
    signJws: (keyPkcs8, input) =>
      sign('sha256', Buffer.from(input), { key: keyOf(keyPkcs8), dsaEncoding: 'ieee-p1363' }),
  };
}

function keyOf(pkcs8: Uint8Array): KeyObject {
  return createPrivateKey({ key: Buffer.from(pkcs8), format: 'der', type: 'pkcs8' });
}

function readPair(chainPem: string, keyPem: string): CertificateFacts | string {
  const leaf = unlessThrown(() => new X509Certificate(chainPem));
  if (leaf === undefined) return 'the first certificate is damaged';
  const key = unlessThrown(() => createPrivateKey(keyPem));
  if (key === undefined) return 'the private key is damaged';
  if (!leaf.checkPrivateKey(key)) return 'the private key does not belong to the first certificate';
  try {
    createSecureContext({ cert: chainPem, key: keyPem });
  } catch (error) {
    return `TLS cannot use the certificate: ${error instanceof Error ? error.message : ''}`;
  }
  const names = leaf.subjectAltName?.toLowerCase().split(', ') ?? [];
  return {
    notBeforeMs: leaf.validFromDate.getTime(),
    notAfterMs: leaf.validToDate.getTime(),
    covers: (host) =>
      names.includes(`dns:${host}`) || names.includes(`dns:${host.replace(/^[^.]+/, '*')}`),
  };
}

/** The DER of the authority key identifier, up to the length of the key's id, in hexadecimal. Node.js has no accessor for it. */
const authorityKeyStart = /^(?:..)*?0603551d2304(?:81|82..)?..30(?:81|82..)?..80([0-7].)/;

function renewalId(chainPem: string): string | undefined {
  const leaf = unlessThrown(() => new X509Certificate(chainPem));
  const [start, length = ''] = authorityKeyStart.exec(leaf?.raw.toString('hex') ?? '') ?? [];
  if (leaf === undefined || start === undefined) return undefined;
  const keyId = leaf.raw.subarray(start.length / 2).subarray(0, parseInt(length, 16));
  // DER puts a zero byte before a positive number whose first bit is set.
  const serial = Buffer.from(leaf.serialNumber.replace(/^(?=[89A-F])/, '00'), 'hex');
  return `${keyId.toString('base64url')}.${serial.toString('base64url')}`;
}

async function request(given: HttpsRequest, signal: AbortSignal): Promise<HttpsResponse> {
  const { method, url, body, trustedCaPem } = given;
  const https = await import('node:https');
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const headers = {
      'user-agent': 'shoal',
      ...(body !== undefined && { 'content-type': 'application/jose+json' }),
    };
    const trust = trustedCaPem === '' ? {} : { ca: trustedCaPem };
    https
      .request(url, { method, headers, signal, agent: false, ...trust }, resolve)
      .on('error', reject)
      .end(body);
  });
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > limits.certificatePemBytes) throw new Error('the response is too large');
    chunks.push(chunk);
  }
  const headers = Object.entries(response.headersDistinct).map(
    ([name, values]) => [name, values?.[0]] as const,
  );
  return {
    status: response.statusCode ?? 0,
    headers: Object.fromEntries(headers),
    body: Buffer.concat(chunks).toString(),
  };
}
