// Decides when the leader next works on the certificate of a host. Everything that the decision needs is stored.
import { backoffMs } from '../../common/pure/backoff.ts';
import {
  newCertificateFailure,
  type CertificateFailure,
  type CertificateState,
} from '../../proto/gen/objects.ts';
import { RouteTls, type AcmeSettings } from '../../proto/gen/specs.ts';
import { directoryOf } from './acme-settings.ts';
import { internalIssuer } from './records.ts';
import type { CertificateSource } from './sources.ts';

/** Delay after the first failed attempt to get a certificate. It doubles with each further one. Let's Encrypt allows five an hour. */
export const certificateRetryFirstMs = 120_000;

/** Longest delay between attempts to get a certificate, unless the CA asks for more. */
const certificateRetryMaxMs = 21_600_000;
/** Longest delay that an ACME server can ask for with `Retry-After`. */
const acmeRetryAfterMaxMs = 604_800_000;
/** How long the managers keep an ACME certificate that no route needs, so that redeploying a stack orders no new one. */
export const certificateUnusedMs = 86_400_000;

const retries = { firstMs: certificateRetryFirstMs, maxMs: certificateRetryMaxMs };
const messageChars = 1000;

/** The CA from which a host should have its certificate. */
export interface Goal {
  /** As `CertificateState.issuer`. Empty while no ACME directory is chosen. */
  readonly issuer: string;
  /** As `CertificateFailure.scope`. */
  readonly scope: string;
}

/** Returns undefined if the leader does not issue the host's certificate. */
export function goalOf(
  source: CertificateSource | undefined,
  settings: AcmeSettings,
): Goal | undefined {
  if (source?.tls === RouteTls.internal) return { issuer: internalIssuer, scope: internalIssuer };
  if (source?.tls !== RouteTls.auto) return undefined;
  const issuer = directoryOf(settings);
  return { issuer, scope: `${issuer} ${settings.generation}` };
}

/** A certificate is renewed after two thirds of its lifetime. */
export function renewalMs(life: Pick<CertificateState, 'notBeforeMs' | 'notAfterMs'>): number {
  return life.notAfterMs - 1000 * Math.floor((life.notAfterMs - life.notBeforeMs) / 3000);
}

/** Returns the wall time of the next attempt, which may be in the past, or infinity if there is no CA to ask. */
export function nextAttemptMs(state: CertificateState, { issuer, scope }: Goal): number {
  if (issuer === '') return Infinity;
  const neededMs = state.issuer === issuer ? renewalMs(state) : 0;
  return Math.max(neededMs, state.failure?.scope === scope ? state.failure.nextAttemptMs : 0);
}

/** Returns the wall time at which the row of a host without a route is deleted. Only what an ACME server has seen is worth keeping. */
export function deletionMs({ issuer, failure, unusedSinceMs }: CertificateState): number {
  if (failure === undefined && (issuer === '' || issuer === internalIssuer)) return 0;
  return unusedSinceMs === 0 ? Infinity : unusedSinceMs + certificateUnusedMs;
}

interface FailedAttempt {
  readonly scope: string;
  readonly message: string;
  readonly atMs: number;
  /** The delay that the CA asked for; 0 if none. */
  readonly retryAfterMs: number;
}

export function nextFailure(
  before: CertificateFailure | undefined,
  { scope, message, atMs, retryAfterMs }: FailedAttempt,
): CertificateFailure {
  const earlier = before?.scope === scope ? before.count : 0;
  const askedMs = Math.min(retryAfterMs, acmeRetryAfterMaxMs);
  return newCertificateFailure({
    scope,
    message: message.slice(0, messageChars),
    atMs,
    count: earlier + 1,
    nextAttemptMs: Math.ceil(atMs + Math.max(backoffMs(retries, earlier), askedMs)),
  });
}
