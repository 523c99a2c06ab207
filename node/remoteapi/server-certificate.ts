import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { createSecureContext, type SecureContextOptions } from 'node:tls';

import { ShoalError } from '../../common/pure/errors.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import type { NodeControl } from '../../proto/ports/node-control.ts';
import { decodeText } from '../../common/pure/text/text.ts';

/** Lifetime of a certificate from the cluster's CA. It is replaced after half of that. */
const validityMs = 90 * 24 * 3_600_000;
/** How long the operator's certificate files are used before they are read again. */
const rereadMs = 60_000;

/** Paths of the operator's own certificate chain and key, in PEM form. */
export interface CertificateFiles {
  readonly cert: string;
  readonly key: string;
}

export interface ServerCertificateParts {
  readonly control: NodeControl;
  readonly clock: Clock;
  readonly log: Log;
  /** Names for the certificate besides the node's advertised address and the loopback. */
  readonly names: readonly string[];
  readonly files: CertificateFiles | undefined;
}

interface Issued {
  /** The root and the address that it was issued for. */
  readonly basis: string;
  readonly atMs: number;
  readonly options: Promise<SecureContextOptions>;
}

/** The TLS certificate of the remote API. The cluster's CA signs it on demand, and its key never leaves memory. */
export class ServerCertificate {
  readonly #parts: ServerCertificateParts;
  #own: SecureContextOptions | undefined;
  #ownReadAtMs: number;
  #issued: Issued | undefined;

  /** @throws ShoalError `invalidArgument` when the operator's files cannot be used */
  constructor(parts: ServerCertificateParts) {
    this.#parts = parts;
    this.#own = parts.files === undefined ? undefined : readFiles(parts.files);
    this.#ownReadAtMs = parts.clock.nowMs();
  }

  /**
   * Returns the same object until the certificate changes.
   * @throws ShoalError `notSwarmManager` when there are no files and this node is no manager
   */
  async current(): Promise<SecureContextOptions> {
    const { control, clock, files } = this.#parts;
    if (files !== undefined) return this.#ownFiles(files);
    const address = control.facts().nodeAddress;
    const basis = control.cluster().tokens.rootPem() + address;
    const ageMs = clock.wallMs() - (this.#issued?.atMs ?? 0);
    if (this.#issued?.basis !== basis || ageMs < 0 || ageMs >= validityMs / 2)
      this.#issued = { basis, atMs: clock.wallMs(), options: this.#issue(address) };
    try {
      return await this.#issued.options;
    } catch (error) {
      this.#issued = undefined;
      throw error;
    }
  }

  /** Keeps the last good pair while a renewal has replaced only one of the files. */
  #ownFiles(files: CertificateFiles): SecureContextOptions {
    const nowMs = this.#parts.clock.nowMs();
    if (this.#own !== undefined && nowMs - this.#ownReadAtMs < rereadMs) return this.#own;
    this.#ownReadAtMs = nowMs;
    try {
      this.#own = readFiles(files);
    } catch (error) {
      if (this.#own === undefined) throw error;
      this.#parts.log.at('warn', 'the remote API keeps its old certificate', { error });
    }
    return this.#own;
  }

  async #issue(address: string): Promise<SecureContextOptions> {
    const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const names = new Set([...this.#parts.names, address, 'localhost', '127.0.0.1', '::1']);
    const cert = await this.#parts.control.cluster().tokens.signServer({
      publicKeySpki: publicKey.export({ type: 'spki', format: 'der' }),
      names: [...names].filter((name) => name !== '' && !isWildcard(name)),
      validityMs,
    });
    // `ca` only names the issuer of client certificates in the handshake (see `apiCommonName`); the token table decides on them.
    const ca = cert.slice(0, cert.indexOf(pemEnd) + pemEnd.length);
    return { cert, ca, key: privateKey.export({ type: 'pkcs8', format: 'pem' }) };
  }
}

const pemEnd = '-----END CERTIFICATE-----';

function isWildcard(name: string): boolean {
  return isIP(name) !== 0 && /^[0.:]+$/.test(name);
}

function readFiles(files: CertificateFiles): SecureContextOptions {
  try {
    const read = (path: string): string => decodeText(readFileSync(path)).trim();
    const cert = read(files.cert);
    const key = read(files.key);
    createSecureContext({ cert, key });
    if (cert === '' || key === '') throw new Error('a file is empty');
    // OpenSSL accepts a key of another type than the certificate's, and then fails every handshake.
    if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
      throw new Error('the key belongs to another certificate');
    return { cert, key };
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new ShoalError(
      'invalidArgument',
      `--api-cert ${files.cert} and --api-key ${files.key} are not a certificate and its key in PEM form: ${reason}`,
      { cause },
    );
  }
}
