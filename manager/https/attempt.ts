import type { Log } from '../../common/ports/log.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import type { StoreView } from '../store/view.ts';
import { AcmeError } from './acme-messages.ts';
import { issueAcme, type OrderParts } from './acme-order.ts';
import { acmeSettingsOf } from './acme-settings.ts';
import { issueInternal, type IssuedCertificate } from './internal-ca.ts';
import { keyPemOf } from './pem-blocks.ts';
import { hostId, internalIssuer } from './records.ts';
import { earlyRenewalsAfter, nextFailure, renewalMs, type Goal } from './schedule.ts';

/** Deadline of one attempt to complete an ACME order. */
const acmeAttemptMs = 300_000;
/** The same with DNS-01. lego waits up to an hour for the slowest providers. */
const dnsAttemptMs = 4_200_000;

export interface AttemptParts extends Omit<OrderParts, 'settings' | 'provider'> {
  readonly view: () => StoreView;
  readonly log: Log;
}

interface Attempt extends Goal {
  readonly host: string;
}

/**
 * Tries once to get a certificate, and stores it or the failure. A failure leaves the host's current certificate in place.
 *
 * @throws ShoalError `unavailable` if the failure could not be stored
 */
export async function attemptCertificate(
  parts: AttemptParts,
  attempt: Attempt,
  signal: AbortSignal,
): Promise<void> {
  const { records, clock, log } = parts;
  const { host, scope } = attempt;
  const late = (): Error => new AcmeError('the CA did not complete the order in time');
  const durationMs = attempt.zone === undefined ? acmeAttemptMs : dnsAttemptMs;
  const deadline = { clock, durationMs, error: late, signal };
  try {
    const issued = await withDeadline(deadline, (inner) => issue(parts, attempt, inner));
    await store(parts, attempt, issued, signal);
  } catch (error) {
    signal.throwIfAborted();
    const before = records.get(hostId(host));
    const known = error instanceof AcmeError ? error : undefined;
    const failure = nextFailure(before.failure, {
      scope,
      message: error instanceof Error ? error.message : String(error),
      atMs: Math.floor(clock.wallMs()),
      retryAfterMs: known?.retryAfterMs ?? 0,
    });
    log.at('warn', 'cannot get a certificate', { host, cause: failure.message });
    const order = known?.isTransient === false ? undefined : before.order;
    await records.update(hostId(host), { failure, order }, 'certificate failed', signal);
  }
}

function issue(
  parts: AttemptParts,
  { host, issuer, zone }: Attempt,
  signal: AbortSignal,
): Promise<IssuedCertificate> {
  const view = parts.view();
  if (issuer !== internalIssuer)
    return issueAcme(
      { ...parts, settings: acmeSettingsOf(view), provider: zone?.provider },
      host,
      signal,
    );
  const clusterId = view.clusterId() ?? '';
  return issueInternal({ ...parts, clusterId, wallMs: parts.clock.wallMs() }, host, signal);
}

async function store(
  { platform, records, clock, log }: AttemptParts,
  { host, issuer, scope }: Attempt,
  issued: IssuedCertificate,
  signal: AbortSignal,
): Promise<void> {
  const facts = platform.readPair(issued.chainPem, keyPemOf(issued.keyPkcs8));
  if (typeof facts === 'string') throw new AcmeError(`the CA sent a bad certificate: ${facts}`);
  if (!facts.covers(host)) throw new AcmeError('the CA sent a certificate for another host');
  const { notBeforeMs, notAfterMs } = facts;
  const atMs = Math.floor(clock.wallMs());
  // Without a backoff, a leader whose clock is ahead would order one certificate after another.
  const message = 'the new certificate is already due for renewal: check the clock of the leader';
  const before = records.get(hostId(host));
  const failure =
    renewalMs(facts) > atMs
      ? undefined
      : nextFailure(before.failure, { scope, message, atMs, retryAfterMs: 0 });
  const hint = { renewalHintMs: 0, earlyRenewals: earlyRenewalsAfter(before) };
  const state = { ...issued, ...hint, issuer, notBeforeMs, notAfterMs, failure, order: undefined };
  await records.update(hostId(host), state, 'certificate issued', signal);
  log.at('info', 'certificate issued', { host, issuer });
}
