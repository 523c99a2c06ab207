import { limits } from '../../common/pure/limits.ts';
import { Table, type SecretContent } from '../../proto/gen/objects.ts';
import { toPem } from '../ca/pem.ts';
import type { StoreView } from '../store/view.ts';
import { certificatePems, pemBlocks } from './pem-blocks.ts';
import type { CertificateFacts, CertificateReader } from './port.ts';

/** The certificate in a secret that a route names with `shoal.http.tls=secret:NAME`. */
export interface SecretCertificate {
  readonly secretId: string;
  readonly chainPem: string;
  readonly keyPem: string;
  readonly facts: CertificateFacts;
}

/** Reads certificates from secrets. A secret never changes, so each is parsed once. */
export class SecretCertificates {
  readonly #reader: CertificateReader;
  readonly #parsed = new WeakMap<SecretContent, SecretCertificate | string>();

  constructor(reader: CertificateReader) {
    this.#reader = reader;
  }

  /** Returns the certificate, or the reason why the secret holds none. The reason quotes nothing of the secret. */
  read(view: StoreView, name: string): SecretCertificate | string {
    const [row] = view.named(Table.secrets, name);
    if (row === undefined) return `secret ${name} not found`;
    const parsed = this.#parsed.get(row.content) ?? this.#parse(row.id, row.content.data);
    this.#parsed.set(row.content, parsed);
    if (typeof parsed !== 'string') return parsed;
    return `secret ${name} must hold a certificate chain and its private key in PEM, but ${parsed}`;
  }

  #parse(secretId: string, data: Uint8Array): SecretCertificate | string {
    if (data.length > limits.certificatePemBytes)
      return `it is larger than ${limits.certificatePemBytes} bytes`;
    // PEM is ASCII, and the text around its blocks may be in any encoding.
    const text = Array.from(data, (byte) => String.fromCodePoint(byte)).join('');
    const chain = certificatePems(text);
    if (chain === undefined) return 'a certificate is damaged';
    if (chain.length === 0 && data.includes(0)) return 'it is binary or UTF-16; save it as UTF-8';
    if (chain.length === 0) return 'it has no certificate';
    const [key, ...otherKeys] = pemBlocks(text).filter(({ label }) =>
      label.endsWith('PRIVATE KEY'),
    );
    if (key === undefined) return 'it has no private key';
    if (otherKeys.length > 0) return 'it has several private keys';
    if (key.label.startsWith('ENCRYPTED') || text.includes('Proc-Type: 4,ENCRYPTED'))
      return 'the private key is protected by a password';
    if (key.der === undefined) return 'the private key is damaged';
    const chainPem = chain.join('');
    const keyPem = toPem(key.label, key.der);
    const facts = this.#reader.readPair(chainPem, keyPem);
    return typeof facts === 'string' ? facts : { secretId, chainPem, keyPem, facts };
  }
}
