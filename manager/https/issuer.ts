import { isShoalError } from '../../common/pure/errors.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { isRehearsal } from '../store/cluster-restore.ts';
import { attemptCertificate, type AttemptParts } from './attempt.ts';
import { hostId, internalIssuer, storedHosts } from './records.ts';
import { followHint } from './renewal-hint.ts';
import {
  deletionMs,
  goalOf,
  hasNeedlessFailure,
  nextAttemptMs,
  type Goal,
  certificateRetryFirstMs,
} from './schedule.ts';
import { certificateSources } from './sources.ts';

/** Certificates that the leader orders or signs at the same time. */
const maxCertificateOrders = 4;

/** The longest time between passes over the hosts. Due times are wall times, which can jump. */
const passMs = 60_000;

interface IssuerParts extends AttemptParts {
  /** Calls `wake` after each change that `affectsCertificates`, and returns a function that stops that. */
  readonly watch: (wake: () => void) => () => void;
}

/** The next piece of work for a host. */
interface Step {
  readonly dueMs: number;
  /** Each kind has its own share of the running steps, so that a slow CA or DNS provider delays nothing else. */
  readonly kind: 'local' | 'hint' | 'http-01' | 'dns-01';
  /** The zone whose records it changes. */
  readonly zone?: string | undefined;
  readonly run: (signal: AbortSignal) => Promise<void>;
}

interface Running {
  readonly scope: string | undefined;
  readonly step: Step;
  readonly cancel: AbortController;
}

/** The leader's job that issues, renews and deletes the certificates of routes. It runs at most one step for each host at a time. */
export class CertificateIssuer {
  readonly #parts: IssuerParts;
  readonly #running = new Map<string, Running>();
  /** The monotonic time of the next request for each host's renewal hint. A new leader asks at once. */
  readonly #hintsDueMs = new Map<string, number>();
  readonly #wakeup = new Wakeup();

  constructor(parts: IssuerParts) {
    this.#parts = parts;
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, watch } = this.#parts;
    await using group = new TaskGroup(signal);
    const stopWatching = watch(() => {
      this.#wakeup.notify();
    });
    try {
      while (!group.signal.aborted) {
        await this.#wakeup.waitUpTo({ clock, durationMs: this.#pass(group), signal: group.signal });
      }
    } finally {
      stopWatching();
    }
  }

  /** Starts the steps that are due and cancels those that are outdated. Returns the delay until the next pass. */
  #pass(group: TaskGroup): number {
    const view = this.#parts.view();
    const wallMs = this.#parts.clock.wallMs();
    const sources = certificateSources(view);
    let delayMs = passMs;
    for (const host of new Set([
      ...sources.keys(),
      ...storedHosts(view),
      ...this.#running.keys(),
    ])) {
      const goal = goalOf(view, host, sources.get(host));
      const running = this.#running.get(host);
      if (running !== undefined) {
        if (running.scope !== goal?.scope) running.cancel.abort();
        continue;
      }
      const step = goal === undefined ? this.#cleanUpStep(host) : this.#issueStep(host, goal);
      if (step === undefined) continue;
      if (step.dueMs > wallMs) delayMs = Math.min(delayMs, step.dueMs - wallMs);
      else if (this.#hasRoomFor(step)) this.#start(group, host, goal?.scope, step);
    }
    return delayMs;
  }

  /** A zone takes one order at a time: a wildcard and its apex share a TXT name, and some providers rewrite the whole zone. */
  #hasRoomFor({ kind, zone }: Step): boolean {
    const alike = [...this.#running.values()].filter(({ step }) => step.kind === kind);
    const isZoneBusy = zone !== undefined && alike.some(({ step }) => step.zone === zone);
    return !isZoneBusy && alike.length < maxCertificateOrders;
  }

  #issueStep(host: string, goal: Goal): Step | undefined {
    const { records, view, clock } = this.#parts;
    const state = records.get(hostId(host));
    if (hasNeedlessFailure(state, goal, clock.wallMs())) {
      const settled = { failure: undefined, order: undefined };
      return quickStep(0, (signal) =>
        records.update(hostId(host), settled, 'certificate in use again', signal),
      );
    }
    if (state.unusedSinceMs !== 0) {
      return quickStep(0, (signal) =>
        records.update(hostId(host), { unusedSinceMs: 0 }, 'certificate in use again', signal),
      );
    }
    // What the internal CA has signed in the future counts as no certificate.
    const isEarly = state.issuer === internalIssuer && state.notBeforeMs > clock.wallMs();
    const dueMs = nextAttemptMs(isEarly ? { ...state, issuer: '' } : state, goal);
    const run: Step['run'] = (signal) => {
      this.#hintsDueMs.delete(host);
      return attemptCertificate(this.#parts, { host, ...goal }, signal);
    };
    if (goal.issuer === internalIssuer) return quickStep(dueMs, run);
    if (isRehearsal(view()) || goal.obstacle !== undefined) return undefined;
    // A renewal that has begun is completed, whatever the CA suggests meanwhile.
    const isSettled =
      state.issuer === goal.issuer && state.failure?.scope !== goal.scope && dueMs > clock.wallMs();
    const hint = this.#hintStep(host);
    if (isSettled && hint.dueMs < dueMs) return hint;
    return { dueMs, kind: goal.zone ? 'dns-01' : 'http-01', zone: goal.zone?.name, run };
  }

  #hintStep(host: string): Step {
    const run: Step['run'] = async (signal) => {
      const delayMs = await followHint(this.#parts, host, signal);
      this.#hintsDueMs.set(host, this.#parts.clock.nowMs() + delayMs);
    };
    const { clock } = this.#parts;
    const leftMs = (this.#hintsDueMs.get(host) ?? -Infinity) - clock.nowMs();
    return { dueMs: leftMs > 0 ? clock.wallMs() + leftMs : 0, kind: 'hint', run };
  }

  #cleanUpStep(host: string): Step | undefined {
    const { records, clock } = this.#parts;
    const id = hostId(host);
    this.#hintsDueMs.delete(host);
    if (!records.has(id)) return undefined;
    const dueMs = deletionMs(records.get(id));
    if (dueMs !== Infinity) return quickStep(dueMs, (signal) => records.delete(id, signal));
    const unused = { unusedSinceMs: Math.floor(clock.wallMs()), order: undefined };
    return quickStep(0, (signal) => records.update(id, unused, 'certificate unused', signal));
  }

  #start(group: TaskGroup, host: string, scope: string | undefined, step: Step): void {
    const cancel = new AbortController();
    this.#running.set(host, { scope, step, cancel });
    group.spawn(host, async (outer) => {
      const signal = AbortSignal.any([outer, cancel.signal]);
      try {
        await this.#runStep(host, step, signal);
      } catch (error) {
        if (!signal.aborted) throw error;
      } finally {
        this.#running.delete(host);
        this.#wakeup.notify();
      }
    });
  }

  async #runStep(host: string, step: Step, signal: AbortSignal): Promise<void> {
    try {
      await step.run(signal);
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      // The store takes no writes, so the backoff has to be kept here.
      this.#parts.log.at('warn', 'cannot store the state of a certificate', { host, error });
      await this.#parts.clock.sleep(certificateRetryFirstMs, signal);
    }
  }
}

function quickStep(dueMs: number, run: Step['run']): Step {
  return { dueMs, kind: 'local', run };
}
