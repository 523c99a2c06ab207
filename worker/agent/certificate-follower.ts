import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import type { RpcChannel, ServerCall } from '../../common/ports/rpc.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import {
  newAwaitChallengeResponse,
  newWatchCertificatesRequest,
  type AwaitChallengeRequest,
  type AwaitChallengeResponse,
  type ServedCertificate,
} from '../../proto/gen/certificates.ts';
import { newProxyCertificate, newProxyChallenge, newProxyUserList } from '../../proto/gen/node.ts';
import { certificateFeedClient, type ChallengeChecksServer } from '../../proto/rpc/certificates.ts';
import type { RouteCertificates } from '../proxy/port.ts';
import type { SessionServer } from './session.ts';

const challengePollMs = 50;

interface FollowerParts {
  readonly proxy: RouteCertificates;
  /** True when the proxy takes plain HTTP requests for a host. */
  readonly servesHost: (host: string) => boolean;
  readonly clock: Clock;
  readonly log: Log;
}

/** Passes the certificates, ACME challenges and users of HTTP routes from the manager to the proxy. It writes nothing to disk. */
export class CertificateFollower implements SessionServer, ChallengeChecksServer {
  readonly #parts: FollowerParts;
  /** The tokens of the challenges that the proxy has confirmed. */
  #tokens: ReadonlySet<string> = new Set();

  constructor(parts: FollowerParts) {
    this.#parts = parts;
  }

  async serve(channel: RpcChannel, sessionId: string, signal: AbortSignal): Promise<void> {
    const request = newWatchCertificatesRequest({ sessionId });
    const entries = new Map<string, ServedCertificate>();
    const updates = certificateFeedClient(channel).watchCertificates(request, { signal });
    for await (const { put, remove, last } of updates) {
      for (const id of remove) entries.delete(id);
      for (const entry of put) entries.set(entry.id, entry);
      if (last) await this.#apply([...entries.values()], signal);
    }
  }

  async awaitChallenge(
    { host, token }: AwaitChallengeRequest,
    { signal }: ServerCall,
  ): Promise<AwaitChallengeResponse> {
    const { servesHost, clock } = this.#parts;
    while (!this.#tokens.has(token) || !servesHost(host))
      await clock.sleep(challengePollMs, signal);
    return newAwaitChallengeResponse();
  }

  async #apply(entries: readonly ServedCertificate[], signal: AbortSignal): Promise<void> {
    const certificates = entries
      .filter(({ chainPem }) => chainPem !== '')
      .map(({ hosts, chainPem, keyPem }) => newProxyCertificate({ hosts, chainPem, keyPem }));
    const challenges = entries
      .filter(({ token }) => token !== '')
      .flatMap(({ hosts, token, keyAuthorization }) =>
        hosts.map((host) => newProxyChallenge({ host, token, keyAuthorization })),
      );
    const userLists = entries
      .filter(({ users }) => users.length > 0)
      .map(({ id, users }) => newProxyUserList({ secretId: id, users }));
    try {
      await this.#parts.proxy.setCertificates({ certificates, challenges, userLists }, signal);
      this.#tokens = new Set(challenges.map(({ token }) => token));
    } catch (error) {
      if (!isShoalError(error, 'limitExceeded')) throw error;
      const fields = { certificates: certificates.length, error };
      this.#parts.log.at('error', 'the routes have too many certificates for the proxy', fields);
    }
  }
}
