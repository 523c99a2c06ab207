import type { Clock } from '../../common/ports/clock.ts';
import { timeSlackMs } from '../store/time/step-plan.ts';
import type { StoreView } from '../store/view.ts';

/** A stamp that is this much behind the estimate was merely slow to commit. */
const commitMs = 5000;

/**
 * The clock of a manager's components. Its wall time is the host's while that is near cluster time.
 * Otherwise it is cluster time, so a wrong clock has no effect until the leader commits a step.
 */
export class ClusterClock implements Clock {
  readonly host: Clock;
  readonly #view: Pick<StoreView, 'clusterMs'>;
  #storeMs = 0;
  /** Cluster time minus monotonic time. */
  #offsetMs = 0;

  constructor(host: Clock, view: Pick<StoreView, 'clusterMs'>) {
    this.host = host;
    this.#view = view;
  }

  nowMs(): number {
    return this.host.nowMs();
  }

  wallMs(): number {
    const hostMs = this.host.wallMs();
    const steadyMs = this.steadyMs();
    const isNear = Math.abs(hostMs - steadyMs) <= timeSlackMs;
    // A store without a cluster has no time yet.
    return isNear || this.#view.clusterMs === 0 ? hostMs : steadyMs;
  }

  /** The store's time, advanced by the monotonic clock since it was first read. The proposer reads it after each apply. */
  steadyMs(): number {
    const storeMs = this.#view.clusterMs;
    const nowMs = this.host.nowMs();
    const lagMs = this.#offsetMs + nowMs - storeMs;
    if (storeMs !== this.#storeMs && (lagMs < 0 || lagMs > commitMs)) this.#offsetMs -= lagMs;
    this.#storeMs = storeMs;
    return Math.floor(this.#offsetMs + nowMs);
  }

  sleep(durationMs: number, signal: AbortSignal): Promise<void> {
    return this.host.sleep(durationMs, signal);
  }
}
