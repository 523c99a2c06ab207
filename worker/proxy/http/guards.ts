import type { Clock } from '../../../common/ports/clock.ts';
import { clientKey } from '../../../common/pure/net/address-ranges.ts';
import { newRouteGuards } from '../../../proto/gen/specs.ts';
import type { Peer } from '../../dataplane/http/forwarded.ts';
import { LocalResponse } from '../../dataplane/http/local-response.ts';
import { RateLimiter } from '../../dataplane/http/rate-limiter.ts';
import type { Refusals } from '../../dataplane/http/refusals.ts';
import type { Forward, Router } from '../../dataplane/http/router.ts';
import { Tally } from '../../dataplane/http/tally.ts';
import { BasicAuth, type Passwords, type AuthRefusal } from './basic-auth.ts';
import { ClientLimits } from './client-limits.ts';

const noGuards = newRouteGuards();

/** What remains to be enforced on a request that the guards have not refused. */
export interface Pass {
  /** The result of a password check. No task may get the request before it. */
  readonly verdict: Promise<AuthRefusal> | undefined;
  /** Counts body bytes. Returns the refusal once there are too many. */
  addBody(bytes: number): AuthRefusal;
  /** Called once, when the request has ended. */
  release(): void;
}

/** Enforces the guards that have state. The router enforces the allow-list and the redirect. */
export class Guards {
  readonly auth: BasicAuth;
  readonly clients: ClientLimits;
  readonly #clock: Clock;
  readonly #refusals: Refusals;
  readonly #rates = new RateLimiter();
  readonly #connections = new Tally();

  constructor(router: Router, passwords: Passwords, clock: Clock, capacity: number) {
    this.auth = new BasicAuth(passwords, router.refusals);
    this.clients = new ClientLimits(router, capacity);
    this.#clock = clock;
    this.#refusals = router.refusals;
  }

  /** Returns undefined for a request that nothing limits. */
  admit(forward: Forward, peer: Peer): Pass | LocalResponse | undefined {
    const isRelayed = forward.origin.address !== peer.address;
    if (forward.route.config.guards === undefined && !isRelayed) return undefined;
    return this.#admit(forward, isRelayed);
  }

  #admit({ route, request, origin }: Forward, isRelayed: boolean): Pass | LocalResponse {
    const refusals = this.#refusals;
    const { guards = noGuards, serviceId } = route.config;
    const { rateRequests, ratePeriodMs, connections, authSecretId } = guards;
    const client = clientKey(origin.address);
    const key = `${route.key} ${client}`;
    const refused = { client: origin.address, serviceId, route: route.config.name };
    if (rateRequests > 0) {
      const waitMs = this.#rates.take(key, rateRequests, ratePeriodMs, this.#clock.nowMs());
      if (waitMs > 0) return refusals.refuse('rate-limit', { ...refused, waitMs });
    }
    let bodyBytesLeft = guards.maxBodyBytes || Infinity;
    if (request.bodyLength > bodyBytesLeft) return refusals.refuse('max-body');
    if (connections > 0 && !this.#connections.take(key, connections))
      return refusals.refuse('connection-limit', refused);
    const isCounted = isRelayed && this.clients.beginRequest(client);
    const release = (): void => {
      if (connections > 0) this.#connections.release(key);
      if (isCounted) this.clients.endRequest(client);
    };
    let verdict: AuthRefusal | Promise<AuthRefusal>;
    if (isRelayed && !isCounted)
      verdict = refusals.refuse('client-requests', { client: origin.address });
    else if (guards.authSecret !== '')
      verdict = this.auth.check(authSecretId, request.fields, client);
    if (verdict instanceof LocalResponse) {
      release();
      return verdict;
    }
    const addBody = (bytes: number): AuthRefusal => {
      bodyBytesLeft -= bytes;
      return bodyBytesLeft < 0 ? refusals.refuse('max-body') : undefined;
    };
    return { verdict, addBody, release };
  }
}
