import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';

import type { DnsChallenge } from '../port.ts';

/** How long a poll is held, so that lego learns of the end at once. lego waits 15 s for a response. */
const holdMs = 10_000;
const requestBytesMax = 16_384;

/**
 * An ACME server on loopback that passes one challenge of the real CA on to lego, which has no command that only publishes a record.
 * Shoal thus keeps the order, and `replaces`, `Retry-After` and a change of leader work with every release of lego.
 */
export class LegoRelay implements Disposable {
  /** The id of lego's account. It is in no argument, so other users of the host cannot speak for lego. */
  readonly accountUrl: string = `urn:uuid:${randomUUID()}`;
  readonly #server: Server;
  readonly #challenge: DnsChallenge | undefined;
  readonly #ordered = Promise.withResolvers<void>();
  readonly #published = Promise.withResolvers<void>();
  readonly #ended = new AbortController();

  /** Without a challenge, the relay never answers lego's order. */
  constructor(tls: { readonly cert: string; readonly key: string }, challenge?: DnsChallenge) {
    this.#challenge = challenge;
    this.#server = process.getBuiltinModule('node:https').createServer(tls, (request, response) => {
      this.#serve(request, response).catch(() => response.destroy());
    });
    this.#server.maxConnections = 32;
    // lego does not repeat a POST on a connection that was closed under it.
    this.#server.keepAliveTimeout = 0;
  }

  async listen(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Resolves once lego has read its account and set up the provider. */
  get ordered(): Promise<void> {
    return this.#ordered.promise;
  }

  /** Resolves once lego asks for validation, which means that the record is published. */
  get published(): Promise<void> {
    return this.#published.promise;
  }

  /** Fails lego's order, so that lego removes the record and exits. */
  end(): void {
    this.#ended.abort();
  }

  [Symbol.dispose](): void {
    this.end();
    this.#server.close().closeAllConnections();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const base = `https://127.0.0.1:${this.port}`;
    const send = (body: object): void => {
      response.writeHead(200, {
        'content-type': 'application/json',
        'replay-nonce': randomUUID(),
        // lego gives up after 100 times this delay.
        'retry-after': String(4 + Math.ceil((this.#challenge?.provider.waitSeconds ?? 0) / 80)),
        location: `${base}/order`,
        link: `<${base}/poll>;rel="up"`,
      });
      response.end(JSON.stringify(body));
    };
    if (request.method !== 'POST') {
      send({ newNonce: `${base}/nonce`, newAccount: `${base}/account`, newOrder: `${base}/order` });
      return;
    }
    if ((await accountOf(request)) !== this.accountUrl) throw new Error('the client is not lego');
    this.#ordered.resolve();
    if (this.#challenge === undefined) return;
    if (request.url === '/challenge') this.#published.resolve();
    if (request.url === '/poll')
      await setTimeout(holdMs, undefined, { signal: this.#ended.signal }).catch(() => undefined);
    send(this.#resource(base, request.url, this.#challenge));
  }

  #resource(base: string, path: string | undefined, { host, token }: DnsChallenge): object {
    const challenge = { type: 'dns-01', status: 'pending', url: `${base}/challenge`, token };
    if (path === '/challenge') return challenge;
    if (path === '/order') {
      const identifiers = [{ type: 'dns', value: host }];
      return { status: 'pending', identifiers, authorizations: [`${base}/authorization`] };
    }
    return {
      status: this.#ended.signal.aborted ? 'deactivated' : 'pending',
      identifier: { type: 'dns', value: host.replace('*.', '') },
      wildcard: host.startsWith('*.'),
      challenges: [challenge],
    };
  }
}

/** Returns the `kid` of a JWS. */
async function accountOf(request: IncomingMessage): Promise<unknown> {
  if (Number(request.headers['content-length'] ?? Infinity) > requestBytesMax) return undefined;
  const jws = (await json(request)) as { protected?: unknown };
  if (typeof jws.protected !== 'string') return undefined;
  return (JSON.parse(Buffer.from(jws.protected, 'base64url').toString()) as { kid?: unknown }).kid;
}
