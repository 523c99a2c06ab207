import type { Clock } from '../../common/ports/clock.ts';
import { backoffMs } from '../../common/pure/backoff.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { newAcmeOrder, type AcmeOrder, type DnsProvider } from '../../proto/gen/objects.ts';
import type { AcmeSettings } from '../../proto/gen/specs.ts';
import { AcmeClient, base64Url } from './acme-client.ts';
import {
  AcmeError,
  bodyOf,
  listOf,
  objectOf,
  problemText,
  retryAfterMs,
  urlOf,
  type AcmeObject,
} from './acme-messages.ts';
import { directoryOf } from './acme-settings.ts';
import type { IssuedCertificate } from './internal-ca.ts';
import { certificatePems } from './pem-blocks.ts';
import type { DnsChallenge, HttpsPlatform, HttpsResponse } from './port.ts';
import { accountId, hostId, type CertificateRecords } from './records.ts';

/** The delays between looks at an order on which the CA is working. */
const polling = { firstMs: 250, maxMs: 5000 };
/** The longest `Retry-After` that is honoured between those looks. */
const pollingAskedMaxMs = 60_000;
/** How long the CA may take to read a published TXT record. */
const dnsValidationMs = 300_000;

/** Waits until every node answers a challenge. Returns the names of the nodes that did not confirm it in time. */
export type AwaitChallenge = (
  challenge: { readonly host: string; readonly token: string },
  signal: AbortSignal,
) => Promise<readonly string[]>;

export interface OrderParts {
  readonly platform: HttpsPlatform;
  readonly records: CertificateRecords;
  readonly clock: Clock;
  readonly settings: AcmeSettings;
  readonly awaitChallenge: AwaitChallenge;
  /** With a provider, the challenge is DNS-01 instead of HTTP-01. */
  readonly provider: DnsProvider | undefined;
}

/**
 * Gets a certificate for one host. The order and its key are stored before they are used, and each step follows
 * from the status that the CA reports, so another leader can continue at any point.
 *
 * @throws AcmeError
 */
export async function issueAcme(
  parts: OrderParts,
  host: string,
  signal: AbortSignal,
): Promise<IssuedCertificate> {
  const { platform, records } = parts;
  const newKey = (): { keyPkcs8: Uint8Array } => ({
    keyPkcs8: platform.newKeyPair().privateKeyPkcs8,
  });
  const account = await records.getOrCreate(accountId, newKey, signal);
  const client = new AcmeClient({ ...parts, accountKeyPkcs8: account.keyPkcs8, signal });
  await client.logIn();
  const directory = directoryOf(parts.settings);
  const state = records.get(hostId(host));
  let { order } = state;
  if (order?.directory !== directory) {
    const replaces = state.issuer === directory ? platform.renewalId(state.chainPem) : undefined;
    order = newAcmeOrder({ directory, url: await client.newOrder(host, replaces), ...newKey() });
    await records.update(hostId(host), { order }, 'certificate ordered', signal);
  }
  return await new OrderRun({ ...parts, client, host, signal }, order).complete();
}

interface RunParts extends OrderParts {
  readonly client: AcmeClient;
  readonly host: string;
  readonly signal: AbortSignal;
}

function authorizationUrl(order: AcmeObject): string {
  return urlOf(listOf(order['authorizations'])[0], 'the authorization');
}

/** Takes a stored order to its end. */
class OrderRun {
  readonly #parts: RunParts;
  readonly #order: AcmeOrder;
  #hasAnswered = false;
  #silentNodes: readonly string[] = [];

  constructor(parts: RunParts, order: AcmeOrder) {
    this.#parts = parts;
    this.#order = order;
  }

  async complete(): Promise<IssuedCertificate> {
    const { client, signal } = this.#parts;
    for (let looks = 0; ; looks += 1) {
      const response = await client.post(this.#order.url);
      const order = bodyOf(response);
      const { status } = order;
      if (status === 'valid') return await this.#download(order);
      if (status === 'ready') await this.#finalize(order);
      else if (status === 'pending') await this.#answerChallenge(order);
      else if (status !== 'processing') throw await this.#failure(order);
      await this.#pause(response, looks, signal);
    }
  }

  #pause(response: HttpsResponse, looks: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    const askedMs = Math.min(retryAfterMs(response, clock.wallMs()), pollingAskedMaxMs);
    return clock.sleep(Math.max(backoffMs(polling, looks), askedMs), signal);
  }

  async #answerChallenge(order: AcmeObject): Promise<void> {
    if (this.#hasAnswered) return;
    const { records, host, provider } = this.#parts;
    const { status, challenge } = await this.#authorization(order);
    if (status !== 'pending') return;
    const { token } = challenge;
    if (typeof token !== 'string' || !/^[\w-]{1,256}$/.test(token))
      throw new AcmeError(`the ACME server offers no ${this.#type.toUpperCase()} challenge`);
    const accountKeyPkcs8 = records.get(accountId).keyPkcs8;
    if (provider === undefined) await this.#answerByHttp(challenge, token);
    else if (challenge['status'] === 'pending')
      await this.#answerByDns(order, challenge, { provider, host, token, accountKeyPkcs8 });
    this.#hasAnswered = true;
  }

  get #type(): string {
    return this.#parts.provider === undefined ? 'http-01' : 'dns-01';
  }

  async #answerByDns(order: AcmeObject, challenge: AcmeObject, dns: DnsChallenge): Promise<void> {
    const { client, platform, clock, signal } = this.#parts;
    const url = authorizationUrl(order);
    const late = (): Error => new AcmeError('the CA did not check the TXT record in time');
    const validate = async (): Promise<void> => {
      await clock.sleep(dns.provider.waitSeconds * 1000, signal);
      await client.post(urlOf(challenge['url'], 'the challenge'), {});
      await withDeadline(
        { clock, durationMs: dnsValidationMs, error: late, signal },
        async (inner) => {
          for (let looks = 0; ; looks += 1) {
            const response = await client.post(url);
            if (bodyOf(response)['status'] !== 'pending') return;
            await this.#pause(response, looks, inner);
          }
        },
      );
    };
    try {
      await platform.lego.withRecord(dns, validate, signal);
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof AcmeError) throw error;
      // Some providers refuse a record that a former leader has left behind. The next order gets another token only if this authorization ends.
      await client.post(url, { status: 'deactivated' }).catch(() => undefined);
      throw new AcmeError(error instanceof Error ? error.message : String(error));
    }
  }

  async #answerByHttp(challenge: AcmeObject, token: string): Promise<void> {
    const { client, records, host, awaitChallenge, signal } = this.#parts;
    if (token !== this.#order.token) {
      const answered = { ...this.#order, token, keyAuthorization: client.keyAuthorization(token) };
      await records.update(hostId(host), { order: answered }, 'ACME challenge published', signal);
    }
    if (challenge['status'] === 'pending') {
      this.#silentNodes = await awaitChallenge({ host, token }, signal);
      await client.post(urlOf(challenge['url'], 'the challenge'), {});
    }
  }

  async #authorization(order: AcmeObject): Promise<{ status: unknown; challenge: AcmeObject }> {
    const url = authorizationUrl(order);
    const { status, challenges } = bodyOf(await this.#parts.client.post(url));
    const offered = listOf(challenges).map(objectOf);
    return { status, challenge: offered.find(({ type }) => type === this.#type) ?? {} };
  }

  async #finalize(order: AcmeObject): Promise<void> {
    const { client, platform, host } = this.#parts;
    const csr = base64Url(await platform.signer.signingRequest(host, this.#order.keyPkcs8));
    await client.post(urlOf(order['finalize'], 'finalizing the order'), { csr });
  }

  async #download(order: AcmeObject): Promise<IssuedCertificate> {
    const { body } = await this.#parts.client.post(urlOf(order['certificate'], 'the certificate'));
    return { chainPem: certificatePems(body)?.join('') ?? '', keyPkcs8: this.#order.keyPkcs8 };
  }

  async #failure(order: AcmeObject): Promise<AcmeError> {
    if (order['status'] !== 'invalid') return new AcmeError('the ACME server sent no order status');
    const { challenge } = await this.#authorization(order);
    const cause = problemText(challenge['error']) || problemText(order['error']) || 'no reason';
    const silent = this.#silentNodes.join(', ');
    const hint = silent === '' ? '' : ` (these nodes did not confirm the challenge: ${silent})`;
    return new AcmeError(`the CA rejected the order: ${cause}${hint}`);
  }
}
