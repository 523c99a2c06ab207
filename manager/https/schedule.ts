// Decides when the leader next works on the certificate of a host. Everything that the decision needs is stored.
import { backoffMs } from '../../common/pure/backoff.ts';
import {
  newCertificateFailure,
  type CertificateFailure,
  type CertificateState,
} from '../../proto/gen/objects.ts';
import { RouteTls } from '../../proto/gen/specs.ts';
import { timeSlackMs } from '../store/time/step-plan.ts';
import type { StoreView } from '../store/view.ts';
import { acmeSettingsOf, directoryOf, noDirectory } from './acme-settings.ts';
import { missingProvider, zoneOf, type DnsZone } from './dns-zones.ts';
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
const dayMs = 86_400_000;
/** A certificate with a shorter lifetime is renewed at half of it. */
const shortLifeMs = 10 * dayMs;

type Life = Pick<CertificateState, 'notBeforeMs' | 'notAfterMs'>;

/** The CA from which a host should have its certificate. */
export interface Goal {
  /** As `CertificateState.issuer`. Empty while no ACME directory is chosen. */
  readonly issuer: string;
  /** As `CertificateFailure.scope`. */
  readonly scope: string;
  /** Set if the challenge is DNS-01. */
  readonly zone?: DnsZone | undefined;
  /** Why nothing can be ordered, with the remedy. */
  readonly obstacle?: string | undefined;
}

/** Returns undefined if the leader does not issue the host's certificate. */
export function goalOf(
  view: StoreView,
  host: string,
  source: CertificateSource | undefined,
): Goal | undefined {
  if (source?.tls === RouteTls.internal) return { issuer: internalIssuer, scope: internalIssuer };
  if (source?.tls !== RouteTls.auto) return undefined;
  const settings = acmeSettingsOf(view);
  const issuer = directoryOf(settings);
  const zone = zoneOf(view, host);
  const scope = `${issuer} ${settings.generation}${zone ? ` dns ${zone.version}` : ''}`;
  return {
    issuer,
    scope,
    zone,
    obstacle: issuer === '' ? noDirectory : missingProvider(view, host),
  };
}

/** Without a hint, a certificate is renewed after two thirds of its lifetime, and a short-lived one after half. */
export function renewalMs(life: Life): number {
  return lastPartMs(life, isShortLived(life) ? 2 : 3);
}

/** Returns `earlyRenewals` for the certificate that replaces `before`. */
export function earlyRenewalsAfter(before: CertificateState): number {
  // An ordinary window begins a little before the usual time.
  const marginMs = (before.notAfterMs - before.notBeforeMs) / 10;
  const isEarly = before.renewalHintMs !== 0 && before.renewalHintMs < renewalMs(before) - marginMs;
  return isEarly ? before.earlyRenewals + 1 : 0;
}

/** Follows the CA's hint within bounds: a late one leaves time for failed attempts, and repeated early ones back off. */
function hintedRenewalMs(state: CertificateState): number {
  const { renewalHintMs, earlyRenewals, notBeforeMs } = state;
  if (renewalHintMs === 0) return renewalMs(state);
  const minAgeMs = earlyRenewals === 0 ? 0 : dayMs * 2 ** (earlyRenewals - 1);
  const earliestMs = Math.min(notBeforeMs + minAgeMs, renewalMs(state));
  const latestMs = lastPartMs(state, isShortLived(state) ? 2 : 6);
  return Math.min(Math.max(renewalHintMs, earliestMs), latestMs);
}

function isShortLived({ notBeforeMs, notAfterMs }: Life): boolean {
  return notAfterMs - notBeforeMs < shortLifeMs;
}

/** When the last of so many equal parts of the lifetime begins. */
function lastPartMs({ notBeforeMs, notAfterMs }: Life, parts: number): number {
  return notAfterMs - 1000 * Math.floor((notAfterMs - notBeforeMs) / parts / 1000);
}

/** Returns the wall time of the next attempt, which may be in the past, or infinity if nothing can be ordered. */
export function nextAttemptMs(state: CertificateState, { issuer, scope, obstacle }: Goal): number {
  if (obstacle !== undefined) return Infinity;
  const neededMs = state.issuer === issuer ? hintedRenewalMs(state) : 0;
  return Math.max(neededMs, state.failure?.scope === scope ? state.failure.nextAttemptMs : 0);
}

/** True for the failure of a renewal that was due only by a clock that was ahead. */
export function hasNeedlessFailure(state: CertificateState, goal: Goal, nowMs: number): boolean {
  const isOfRenewal = state.issuer === goal.issuer && state.failure?.scope === goal.scope;
  return isOfRenewal && state.notBeforeMs <= nowMs && hintedRenewalMs(state) > nowMs + timeSlackMs;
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
