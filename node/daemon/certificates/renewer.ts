import type { Clock } from '../../../common/ports/clock.ts';
import type { Log } from '../../../common/ports/log.ts';
import { noMetrics, type Metrics } from '../../../common/ports/metrics.ts';
import { backoffMs, jitterAround } from '../../../common/pure/backoff.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { Random } from '../../../common/pure/random.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import type { SessionMessage } from '../../../proto/gen/dispatcher.ts';
import { certificateFacts } from '../../identity/certificate.ts';
import { planRenewal, type RenewalState, type RenewalStep } from '../../lifecycle/renewal.ts';
import type { Credentials, Identity, IdentityStore } from '../../roles/identity.ts';
import { ManagerPicks } from '../../roles/manager-picks.ts';
import type { CertificateRenewer, RenewerLinks, RoleNet } from '../../roles/port.ts';
import type { ClusterNets } from '../cluster-net.ts';
import { renewCertificate, renewOver } from './renew-request.ts';
import { timeText } from './clock-fault.ts';
import { expiryGauges, renewalCounters, type RenewalCounters } from './metrics.ts';
import { isRefusal, reissue, reissueIfRetired, type ReissueParts } from './reissue.ts';

const retryBackoff = { firstMs: limits.renewRetryMs, maxMs: limits.renewRetryMsMax };

export interface RenewerParts extends RenewerLinks, Pick<ReissueParts, 'managersAt'> {
  readonly nets: ClusterNets;
  readonly identity: IdentityStore;
  readonly net: RoleNet;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly metrics?: Metrics;
}

type Action = Exclude<RenewalStep['kind'], 'wait'>;

/** Carries out `planRenewal`. A new certificate is persisted before any listener or dialer uses it. */
export class Renewer implements CertificateRenewer {
  readonly #parts: RenewerParts;
  readonly #picks: ManagerPicks;
  readonly #counters: RenewalCounters;
  readonly #changed = new Wakeup();
  #state: Pick<
    RenewalState,
    'policy' | 'policyChangedAtMs' | 'sessionLostAtMs' | 'renewedAtMs' | 'jitter'
  >;
  #warning: string | undefined;
  #isDegraded = false;

  constructor(parts: RenewerParts) {
    this.#parts = parts;
    this.#picks = new ManagerPicks(parts.random);
    this.#counters = renewalCounters(parts.metrics ?? noMetrics);
    this.#state = {
      policy: undefined,
      policyChangedAtMs: 0,
      sessionLostAtMs: parts.clock.nowMs(),
      renewedAtMs: undefined,
      jitter: parts.random.unit(),
    };
  }

  get warning(): string | undefined {
    return this.#warning;
  }

  handleSession({ certificatePolicy: policy }: SessionMessage): void {
    const before = this.#state;
    const isSame = before.policy?.validityMs === policy?.validityMs;
    const policyChangedAtMs = isSame ? before.policyChangedAtMs : this.#parts.clock.nowMs();
    this.#state = { ...before, policy, policyChangedAtMs, sessionLostAtMs: undefined };
    this.#changed.notify();
  }

  sessionEnded(): void {
    if (this.#state.sessionLostAtMs !== undefined) return;
    this.#state = { ...this.#state, policy: undefined, sessionLostAtMs: this.#parts.clock.nowMs() };
    this.#changed.notify();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, random, identity, isExpelled, metrics = noMetrics } = this.#parts;
    using _ = expiryGauges(metrics, identity);
    let failures = 0;
    while (!signal.aborted && !isExpelled()) {
      const step = this.#plan();
      if (step.kind === 'wait') this.#clearProblem();
      const isDone = step.kind !== 'wait' && (await this.#attempt(step.kind, signal));
      failures = isDone || step.kind === 'wait' ? 0 : failures + 1;
      if (isDone) continue;
      const durationMs =
        step.kind === 'wait'
          ? step.durationMs
          : jitterAround(backoffMs(retryBackoff, failures), random);
      await this.#changed.waitUpTo({ clock, durationMs, signal });
    }
  }

  #plan(): RenewalStep {
    const { clock, identity } = this.#parts;
    const { certificatePem, trustRootPem: rootsPem } = identity.current;
    const { notBeforeMs, notAfterMs } = certificateFacts(certificatePem);
    const time = { wallMs: clock.wallMs(), nowMs: clock.nowMs() };
    return planRenewal({ ...this.#state, ...time, notBeforeMs, notAfterMs, rootsPem });
  }

  /** Makes one renewal attempt. @returns whether the node has a new certificate */
  async #attempt(action: Action, signal: AbortSignal): Promise<boolean> {
    const { identity, membershipChanged, clock, random } = this.#parts;
    const before = identity.current;
    let renewed: Credentials | undefined;
    try {
      renewed = await this.#request(action, before, signal);
    } catch (error) {
      signal.throwIfAborted();
      if (!isShoalError(error)) throw error;
      if (error.code === 'notFound') membershipChanged('expelled');
      else this.#reportFailure(action, error);
    }
    // A role change may have replaced the certificate meanwhile.
    if (renewed === undefined || identity.current.certificatePem !== before.certificatePem)
      return false;
    if (renewed.role !== before.role || renewed.raftId !== before.raftId) {
      this.#clearProblem();
      membershipChanged(renewed);
      return false;
    }
    await this.#install(renewed, signal);
    this.#counters[action === 'renew' ? 'renewed' : 'reissued'](1);
    this.#state = {
      ...this.#state,
      renewedAtMs: clock.nowMs(),
      jitter: random.unit(),
    };
    this.#clearProblem();
    return true;
  }

  async #request(
    action: Action,
    identity: Identity,
    signal: AbortSignal,
  ): Promise<Credentials | undefined> {
    const { net, localManager } = this.#parts;
    if (action !== 'renew') return await this.#reissue(action, identity, signal);
    const manager = this.#picks.next(identity.managers);
    const isRemote = manager !== undefined && manager.nodeId !== identity.nodeId;
    await using remote = isRemote ? net.dialer.dial(manager) : undefined;
    const channel = remote ?? localManager();
    if (channel === undefined)
      throw new ShoalError('unavailable', 'the manager of this node does not serve');
    return await renewOver(channel, { identity }, signal);
  }

  async #reissue(
    action: Action,
    identity: Identity,
    signal: AbortSignal,
  ): Promise<Credentials | undefined> {
    const request = action === 'probe' ? reissueIfRetired : reissue;
    const reissued = await request({ ...this.#parts, identity }, signal);
    if (reissued?.role !== 'manager' || reissued.raftId === identity.raftId) return reissued;
    // A new manager needs the unlock key before it gets a log, and only an authenticated renewal carries that key.
    const promoted = { ...identity, ...reissued };
    await using net = this.#parts.nets.open(promoted);
    const parts = { dialer: net.dialer, picks: this.#picks, identity: promoted, logLost: false };
    return await renewCertificate(parts, signal);
  }

  /**
   * Persists a new certificate, retrying until the write succeeds. Managers learn of the new key
   * afterwards, and then refuse to reissue for the old one.
   */
  async #install(renewed: Credentials, signal: AbortSignal): Promise<void> {
    const { identity, net, clock, log } = this.#parts;
    const { certificatePem, privateKeyPem, trustRootPem } = renewed;
    let changes: Partial<Identity> = { certificatePem, privateKeyPem, trustRootPem };
    for (;;) {
      try {
        await identity.change(changes);
        break;
      } catch (error) {
        if (!isShoalError(error)) throw error;
        this.#reportFailure('renew', error);
      }
      // Retry only the write: the in-memory identity already has these credentials, or those of a
      // later role change.
      changes = {};
      await clock.sleep(limits.renewRetryMsMax, signal);
    }
    net.renew(identity.current);
    const expires = timeText(certificateFacts(certificatePem).notAfterMs);
    log.at('info', 'renewed the certificate of this node', { expires });
  }

  #reportFailure(action: Action, error: ShoalError): void {
    const { log, degraded } = this.#parts;
    this.#counters.failed(1);
    const isFirst = this.#warning === undefined;
    const isRefused = action !== 'renew' && isRefusal(error);
    // A manager's refusal tells the operator what to do, so a later connection failure does not
    // replace that message.
    if (this.#isDegraded && !isRefused) return;
    this.#warning = `the certificate of this node ${this.#condition(action)} and cannot be renewed: ${error.message}`;
    if (isFirst || (isRefused && !this.#isDegraded))
      log.at(isRefused ? 'error' : 'warn', 'cannot renew the certificate of this node; retrying', {
        error,
      });
    if (!isRefused) return;
    this.#isDegraded = true;
    degraded(this.#warning);
  }

  #condition(action: Action): string {
    if (action === 'probe') return 'is of an earlier root CA';
    const { clock, identity } = this.#parts;
    const { notBeforeMs, notAfterMs } = certificateFacts(identity.current.certificatePem);
    if (clock.wallMs() < notBeforeMs) return `is not valid before ${timeText(notBeforeMs)}`;
    return `${clock.wallMs() > notAfterMs ? 'expired' : 'expires'} at ${timeText(notAfterMs)}`;
  }

  #clearProblem(): void {
    const { isExpelled, recovered } = this.#parts;
    if (this.#isDegraded && !isExpelled()) recovered();
    this.#isDegraded = false;
    this.#warning = undefined;
  }
}
