import type { Clock } from '../../common/ports/clock.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import type { AcmeSettings } from '../../proto/gen/specs.ts';
import {
  AcmeError,
  bodyOf,
  listOf,
  problemText,
  retryAfterMs,
  urlOf,
  type AcmeObject,
} from './acme-messages.ts';
import { directoryOf } from './acme-settings.ts';
import type { HttpsPlatform, HttpsRequest, HttpsResponse } from './port.ts';

/** Deadline of one request to an ACME server. */
const acmeRequestMs = 30_000;

/** How often a request is sent while the server rejects its nonce. */
const nonceAttempts = 10;

const untrustedCodes: ReadonlySet<unknown> = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);

interface AcmeClientParts {
  readonly platform: HttpsPlatform;
  readonly clock: Clock;
  readonly settings: AcmeSettings;
  readonly accountKeyPkcs8: Uint8Array;
  readonly signal: AbortSignal;
}

/** Sends signed requests to an ACME server (RFC 8555, section 6), one at a time. Its methods throw AcmeError. */
export class AcmeClient {
  readonly #parts: AcmeClientParts;
  #directory: AcmeObject = {};
  #accountUrl: string | undefined;
  #nonce: string | undefined;

  constructor(parts: AcmeClientParts) {
    this.#parts = parts;
  }

  /** Reads the directory and finds the account of the key. The server creates the account if it has none. */
  async logIn(): Promise<void> {
    const { settings } = this.#parts;
    await this.#readDirectory();
    const contact = settings.contact === '' ? [] : [`mailto:${settings.contact}`];
    const account = await this.post(this.#endpoint('newAccount'), {
      termsOfServiceAgreed: true,
      contact,
    });
    this.#accountUrl = urlOf(account.headers['location'], 'the account');
    // Some CAs keep no contact addresses, and leave the field out.
    const known = bodyOf(account)['contact'];
    const isNew = account.status === 201;
    if (!isNew && listOf(known).join() !== contact.join())
      await this.post(this.#accountUrl, { contact });
  }

  /** Reads the CA's renewal hint for a certificate, which needs no login. Undefined if the CA gives no hints. */
  async renewalInfo(renewalId: string): Promise<HttpsResponse | undefined> {
    await this.#readDirectory();
    if (this.#directory['renewalInfo'] === undefined) return undefined;
    return await this.#get(`${this.#endpoint('renewalInfo').replace(/\/$/, '')}/${renewalId}`);
  }

  /** Creates an order, and returns its URL. `replaces` is the renewal id of the host's certificate from this CA. */
  async newOrder(host: string, replaces: string | undefined): Promise<string> {
    const isReplacing = replaces !== undefined && this.#directory['renewalInfo'] !== undefined;
    try {
      const { headers } = await this.post(this.#endpoint('newOrder'), {
        identifiers: [{ type: 'dns', value: host }],
        ...(isReplacing && { replaces }),
      });
      return urlOf(headers['location'], 'the order');
    } catch (error) {
      // CAs refuse `replaces` with many statuses, and none of them may block the renewal.
      if (!isReplacing || !(error instanceof AcmeError)) throw error;
      if (error.isTransient && error.retryAfterMs > 0) throw error;
      return await this.newOrder(host, undefined);
    }
  }

  async #readDirectory(): Promise<void> {
    this.#directory = bodyOf(await this.#get(directoryOf(this.#parts.settings)));
  }

  async #get(url: string): Promise<HttpsResponse> {
    return this.#accepted(url, await this.#send({ method: 'GET', url }));
  }

  #endpoint(name: 'renewalInfo' | 'newNonce' | 'newAccount' | 'newOrder'): string {
    return urlOf(this.#directory[name], `${name}: check the URL of the ACME directory`);
  }

  /** Returns the response to an HTTP-01 challenge. */
  keyAuthorization(token: string): string {
    const { platform, accountKeyPkcs8 } = this.#parts;
    const jwk = JSON.stringify(platform.publicJwk(accountKeyPkcs8));
    return `${token}.${base64Url(platform.signer.sha256(new TextEncoder().encode(jwk)))}`;
  }

  /** Without a payload, the request reads the resource. */
  async post(url: string, payload?: object): Promise<HttpsResponse> {
    for (let attempt = 1; ; attempt += 1) {
      if (this.#nonce === undefined) {
        const nonceUrl = this.#endpoint('newNonce');
        this.#accepted(nonceUrl, await this.#send({ method: 'HEAD', url: nonceUrl }));
      }
      const response = await this.#send({ method: 'POST', url, body: this.#jws(url, payload) });
      const isStale =
        response.status >= 400 && problemText(bodyOf(response)).startsWith('badNonce');
      if (!isStale || attempt === nonceAttempts) return this.#accepted(url, response);
    }
  }

  #jws(url: string, content: object | undefined): string {
    const { platform, accountKeyPkcs8 } = this.#parts;
    const kid = this.#accountUrl;
    const signer = kid === undefined ? { jwk: platform.publicJwk(accountKeyPkcs8) } : { kid };
    const header = encodeJson({ alg: 'ES256', nonce: this.#nonce, url, ...signer });
    const payload = content === undefined ? '' : encodeJson(content);
    const signature = base64Url(platform.signJws(accountKeyPkcs8, `${header}.${payload}`));
    return JSON.stringify({ protected: header, payload, signature });
  }

  async #send(request: Omit<HttpsRequest, 'trustedCaPem'>): Promise<HttpsResponse> {
    const { platform, clock, settings, signal } = this.#parts;
    const deadline = { clock, durationMs: acmeRequestMs, signal };
    const response = await withDeadline(deadline, async (inner) => {
      try {
        return await platform.request({ ...request, trustedCaPem: settings.trustedCaPem }, inner);
      } catch (error) {
        signal.throwIfAborted();
        const cause = inner.aborted ? 'no response in time' : causeOf(error);
        throw new AcmeError(`cannot reach ${request.url}: ${cause}`, { isTransient: true });
      }
    });
    this.#nonce = response.headers['replay-nonce'];
    return response;
  }

  #accepted(url: string, response: HttpsResponse): HttpsResponse {
    const { status } = response;
    if (status >= 200 && status < 300) return response;
    const problem = problemText(bodyOf(response));
    throw new AcmeError(`${url} answered ${status}${problem === '' ? '' : `: ${problem}`}`, {
      isTransient: status >= 500 || status === 429,
      retryAfterMs: retryAfterMs(response, this.#parts.clock.wallMs()),
    });
  }
}

export function base64Url(bytes: Uint8Array): string {
  return bytes.toBase64({ alphabet: 'base64url', omitPadding: true });
}

function encodeJson(value: object): string {
  return base64Url(new TextEncoder().encode(JSON.stringify(value)));
}

/** A connection that failed on several addresses has one error for each, and no message of its own. */
function causeOf(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(causeOf).join(', ');
  if (error instanceof Error && 'code' in error && untrustedCodes.has(error.code))
    return 'its certificate is not trusted: give the root of a private CA with "shoal route config --acme-ca FILE", or trust the public roots with "--acme-ca none"';
  return error instanceof Error ? error.message : String(error);
}
