import { PassThrough } from 'node:stream';
import type { SecureContext } from 'node:tls';
import type { Log } from '../../../../common/ports/log.ts';
import type { ProxyCertificate } from '../../../../proto/gen/node.ts';

/** The protocols that the proxy offers through ALPN, the preferred one first. */
export const alpnProtocols: readonly string[] = ['h2', 'http/1.1'];
/** Certificates that the proxy keeps parsed. It parses any other again on its next handshake. */
const maxHttpTlsContexts = 1_000;

/** Builds the TLS context of a certificate on first use, and keeps the most recently used ones. Each takes about 35 kB. */
export class SecureContexts {
  readonly #log: Log;
  /** Keyed by the PEM texts, so that a context outlives updates of other certificates. Least recently used first. The value is undefined for a certificate that cannot be loaded. */
  readonly #contexts = new Map<string, SecureContext | undefined>();

  constructor(log: Log) {
    this.#log = log;
  }

  of(certificate: ProxyCertificate): SecureContext | undefined {
    const contexts = this.#contexts;
    const key = certificate.chainPem + certificate.keyPem;
    const context = contexts.has(key) ? contexts.get(key) : this.#load(certificate);
    contexts.delete(key);
    contexts.set(key, context);
    for (const oldest of contexts.keys()) {
      if (contexts.size <= maxHttpTlsContexts) break;
      contexts.delete(oldest);
    }
    return context;
  }

  #load({ hosts, chainPem, keyPem }: ProxyCertificate): SecureContext | undefined {
    try {
      const tls = process.getBuiltinModule('node:tls');
      const secureContext = tls.createSecureContext({ cert: chainPem, key: keyPem });
      // After a HelloRetryRequest, Node negotiates ALPN with this context instead of the server's. A context does that only once a server's
      // socket has been created on it.
      const options = { isServer: true, secureContext, ALPNProtocols: alpnProtocols };
      new tls.TLSSocket(new PassThrough(), options).destroy();
      return secureContext;
    } catch (error) {
      this.#log.at('error', 'the certificate of an HTTP route cannot be loaded', { hosts, error });
      return undefined;
    }
  }
}
