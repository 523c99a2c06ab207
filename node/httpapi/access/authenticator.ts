import { isShoalError } from '../../../common/pure/errors.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import type { Log } from '../../../common/ports/log.ts';
import type { NodeControl } from '../../../proto/ports/node-control.ts';
import type { Credential, TokenView } from '../../../proto/ports/token-api.ts';
import { withStallLimit } from '../../../common/run/deadline.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import { errorReply } from '../errors.ts';
import type { Headers, Response } from '../http.ts';
import { messageReply, withHeaders } from '../reply.ts';
import { deadlines } from '../../deadlines.ts';

/** Failed logins of one client address within `remoteFailureWindowMs`. Further ones get status 429. */
const maxRemoteFailures = 10;
const remoteFailureWindowMs = 60_000;
/** Client addresses whose failed logins are counted in one window. Failures of further addresses get status 429. */
const maxRemoteFailureAddresses = 1000;

export interface AuthenticatorParts {
  readonly control: NodeControl;
  readonly clock: Clock;
  readonly log: Log;
}

/** What a request to the remote API presents. */
export interface Attempt {
  readonly headers: Headers;
  /** DER of the connection's client certificate. */
  readonly certificate: Uint8Array | undefined;
  /** The client's IP address. */
  readonly address: string;
}

export type Authentication =
  | { readonly kind: 'accepted'; readonly token: TokenView; readonly credential: Credential }
  | { readonly kind: 'refused'; readonly response: Response };

/** Identifies the callers of the remote API, and limits the failed attempts of each client address. */
export class Authenticator {
  readonly #parts: AuthenticatorParts;
  /** Failed attempts by client address in the current window. */
  readonly #failures = new Map<string, number>();
  #windowEndsAtMs = 0;

  constructor(parts: AuthenticatorParts) {
    this.#parts = parts;
  }

  /** A bearer token wins over a client certificate. */
  async authenticate(attempt: Attempt, signal: AbortSignal): Promise<Authentication> {
    if (isCrossSite(attempt.headers))
      return refused(messageReply(403, 'the remote API refuses requests from other sites'));
    const credential = credentialOf(attempt);
    if (credential === undefined)
      return unauthorized('the remote API needs a bearer token or a client certificate');
    try {
      // A valid token still passes, so that one client behind a shared address cannot lock out the others.
      const isKnown = this.#parts.control.cluster().tokens.find(credential) !== undefined;
      if (!isKnown && !this.#countFailure(attempt.address)) return this.#tooMany();
      const token = await this.#verify(credential, signal);
      if (token !== undefined) return { kind: 'accepted', token, credential };
      this.#parts.log.at('warn', 'remote API login failed', { address: attempt.address });
      return unauthorized('the token or certificate is unknown, expired or revoked');
    } catch (error) {
      if (!isShoalError(error)) throw error;
      const { message } = errorReply(error, this.#parts.control.facts());
      return refused(messageReply(503, `this node cannot check credentials: ${message}`));
    }
  }

  /** False also when this node cannot check, as without a quorum: it may have missed a revocation. */
  async isStillValid(credential: Credential, signal: AbortSignal): Promise<boolean> {
    return (await orUndefined(this.#verify(credential, signal))) !== undefined;
  }

  #verify(credential: Credential, signal: AbortSignal): Promise<TokenView | undefined> {
    const { control, clock } = this.#parts;
    return withStallLimit({ clock, durationMs: deadlines.tokenCheckMs, signal }, (inner) =>
      control.cluster().tokens.verify(credential, inner),
    );
  }

  /** Returns false when the address has used up its attempts, or too many addresses have failed. */
  #countFailure(address: string): boolean {
    const nowMs = this.#parts.clock.nowMs();
    if (nowMs >= this.#windowEndsAtMs) {
      this.#failures.clear();
      this.#windowEndsAtMs = nowMs + remoteFailureWindowMs;
    }
    const count = this.#failures.get(address) ?? 0;
    if (count >= maxRemoteFailures) return false;
    if (count === 0 && this.#failures.size >= maxRemoteFailureAddresses) return false;
    this.#failures.set(address, count + 1);
    return true;
  }

  #tooMany(): Authentication {
    const seconds = Math.ceil((this.#windowEndsAtMs - this.#parts.clock.nowMs()) / 1000);
    const response = messageReply(429, `too many failed logins; try again in ${seconds} seconds`);
    return refused(withHeaders(response, [['retry-after', String(seconds)]]));
  }
}

function credentialOf({ headers, certificate }: Attempt): Credential | undefined {
  const [, secret] = /^Bearer +(\S+)$/i.exec(headers.get('authorization') ?? '') ?? [];
  if (secret !== undefined) return { kind: 'bearer', secret };
  return certificate === undefined ? undefined : { kind: 'certificate', der: certificate };
}

/** A browser sends an installed client certificate with any site's request. Other clients send neither header. */
function isCrossSite(headers: Headers): boolean {
  const site = headers.get('sec-fetch-site');
  if (site !== undefined) return site !== 'same-origin' && site !== 'none';
  const origin = headers.get('origin');
  return origin !== undefined && origin !== `https://${headers.get('host') ?? ''}`;
}

function unauthorized(message: string): Authentication {
  return refused(withHeaders(messageReply(401, message), [['www-authenticate', 'Bearer']]));
}

/** Closes the connection, so that the server reads no body from a caller that it does not know. */
function refused(response: Response): Authentication {
  return { kind: 'refused', response: withHeaders(response, [['connection', 'close']]) };
}
