import type { DnsProvider } from '../../proto/gen/objects.ts';
import type { KeyPair, NodeSigner } from '../ca/port.ts';

export interface HttpsRequest {
  readonly method: 'GET' | 'HEAD' | 'POST';
  readonly url: string;
  /** A JWS in its JSON form, for a POST. */
  readonly body?: string;
  /** The roots that the server's certificate must lead to. Empty means the public roots. */
  readonly trustedCaPem: string;
}

export interface HttpsResponse {
  readonly status: number;
  /** By lower-case name. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: string;
}

/** The public facts of a certificate. */
export interface CertificateFacts {
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** True when the certificate is valid for a host of a route, which may be a wildcard. */
  covers(host: string): boolean;
}

/** The public half of a P-256 key as a JWK. The properties are in the order that its thumbprint needs (RFC 7638). */
export interface PublicJwk {
  readonly crv: string;
  readonly kty: string;
  readonly x: string;
  readonly y: string;
}

export interface RouteSigner extends Pick<NodeSigner, 'sign' | 'newSelfSigned' | 'sha256'> {
  /** Returns a PKCS #10 request for one host, in DER. */
  signingRequest(host: string, keyPkcs8: Uint8Array): Promise<Uint8Array>;
}

export interface CertificateReader {
  /** Reads the first certificate of a chain. Returns the reason instead if a TLS server could not use the chain with that key. */
  readPair(chainPem: string, keyPem: string): CertificateFacts | string;
  isCertificate(pem: string): boolean;
}

export interface DnsChallenge {
  readonly provider: DnsProvider;
  readonly host: string;
  readonly token: string;
  readonly accountKeyPkcs8: Uint8Array;
}

/** The program lego on this manager. Its methods throw an Error whose message holds no credential. */
export interface Lego {
  /** Returns a text that changes when the program is installed, replaced or removed. */
  installation(): Promise<string>;
  /** Has lego set up a provider, which fails if it lacks the provider or a variable. Changes no record. */
  check(provider: DnsProvider, signal: AbortSignal): Promise<void>;
  /** Publishes the TXT record of a challenge, calls `validate`, and removes the record. */
  withRecord(
    challenge: DnsChallenge,
    validate: () => Promise<void>,
    signal: AbortSignal,
  ): Promise<void>;
}

/** The cryptography and the network access that the certificates of HTTP routes need. */
export interface HttpsPlatform extends CertificateReader {
  readonly signer: RouteSigner;
  readonly lego: Lego;
  /** Returns the id of a chain's first certificate (RFC 9773, section 4.1). Undefined if it names no key of its issuer. */
  renewalId(chainPem: string): string | undefined;
  newKeyPair(): KeyPair;
  publicJwk(keyPkcs8: Uint8Array): PublicJwk;
  /** Returns the ES256 signature of a JWS. */
  signJws(keyPkcs8: Uint8Array, input: string): Uint8Array;
  /** Sends one request and follows no redirect. @throws Error if no complete response arrives */
  request(request: HttpsRequest, signal: AbortSignal): Promise<HttpsResponse>;
}
