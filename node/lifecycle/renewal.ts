import { certificateBackdateMs } from '../../common/pure/cluster/certificate-policy.ts';
import type { CertificatePolicy } from '../../proto/gen/dispatcher.ts';

/** Longest time between two checks of the certificate against the wall clock, which may jump. */
export const certificateCheckMs = 60_000;
/**
 * Shortest time between scheduled renewals. With a wrong clock a new certificate may be due at
 * once.
 */
const certificateRenewalGapMs = 300_000;
/**
 * Window over which nodes spread their renewals after the cluster's certificate policy changed.
 */
export const certificateSpreadMs = 2000;
/**
 * Shortest time between unscheduled renewals. The session's manager may lag behind the one that
 * signs.
 */
export const certificateRepeatMs = 1000;
/** How long a node is without a session before it checks whether it missed a root CA rotation. */
export const certificateProbeMs = 3000;

/** Certificates state their times in whole seconds. */
const precisionMs = 1000;

/**
 * The inputs of a certificate renewal decision. `nowMs` and times ending in `AtMs` are monotonic.
 */
export interface RenewalState {
  readonly wallMs: number;
  readonly nowMs: number;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** The roots that the node trusts. */
  readonly rootsPem: string;
  /**
   * The cluster's certificate policy, from the agent's session. Undefined without a session.
   */
  readonly policy: Pick<CertificatePolicy, 'rootsPem' | 'validityMs'> | undefined;
  readonly policyChangedAtMs: number;
  /** When the agent lost its session; undefined while it has one. */
  readonly sessionLostAtMs: number | undefined;
  /** When this process last renewed the certificate. */
  readonly renewedAtMs: number | undefined;
  /** A random value in [0, 1) that spreads the renewals of many nodes over time. */
  readonly jitter: number;
}

export type RenewalStep =
  | { readonly kind: 'wait'; readonly durationMs: number }
  /** Ask over mutual TLS for a certificate for a new key. */
  | { readonly kind: 'renew' }
  /**
   * The certificate is expired or not yet valid: request a new one by proving possession of its
   * key.
   */
  | { readonly kind: 'reissue' }
  /** No manager gives the node a session: check whether its root was retired, and reissue if so. */
  | { readonly kind: 'probe' };

/**
 * Decides what a node does about its certificate. It renews after 50 to 80 % of the lifetime, and when the cluster's roots or
 * `--cert-expiry` change.
 */
export function planRenewal(state: RenewalState): RenewalStep {
  const { wallMs, nowMs, notBeforeMs, notAfterMs, sessionLostAtMs } = state;
  if (wallMs < notBeforeMs || wallMs > notAfterMs) return { kind: 'reissue' };
  const probeInMs = (sessionLostAtMs ?? Infinity) + certificateProbeMs - nowMs;
  const renewInMs = Math.min(scheduledInMs(state), policyInMs(state));
  // Probing comes first: without a session a renewal is unlikely to succeed, and under a retired
  // root CA it cannot.
  if (probeInMs <= 0) return { kind: 'probe' };
  if (renewInMs <= 0) return { kind: 'renew' };
  return { kind: 'wait', durationMs: Math.min(probeInMs, renewInMs, certificateCheckMs) };
}

function scheduledInMs(state: RenewalState): number {
  const { wallMs, nowMs, notBeforeMs, policy, renewedAtMs, jitter } = state;
  const lifetimeMs = Math.min(lifetimeOf(state), policy?.validityMs ?? Infinity);
  const dueMs = notBeforeMs + certificateBackdateMs + lifetimeMs * (0.5 + 0.3 * jitter);
  const gapMs = (renewedAtMs ?? -Infinity) + certificateRenewalGapMs - nowMs;
  return Math.max(dueMs - wallMs, gapMs);
}

function policyInMs(state: RenewalState): number {
  const { nowMs, rootsPem, policy, policyChangedAtMs, renewedAtMs, jitter } = state;
  if (policy === undefined) return Infinity;
  const gapMs = (renewedAtMs ?? -Infinity) + certificateRepeatMs - nowMs;
  if (policy.rootsPem !== rootsPem) return gapMs;
  if (Math.abs(lifetimeOf(state) - policy.validityMs) <= precisionMs) return Infinity;
  return Math.max(gapMs, policyChangedAtMs + certificateSpreadMs * jitter - nowMs);
}

function lifetimeOf({ notBeforeMs, notAfterMs }: RenewalState): number {
  return notAfterMs - notBeforeMs - certificateBackdateMs;
}
