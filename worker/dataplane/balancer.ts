import { backoffMs } from '../../common/pure/backoff.ts';
import { invariant } from '../../common/pure/invariant.ts';
import { avalanche, mixName, type Random } from '../../common/pure/random.ts';
import type { Target } from './port-plan.ts';

/** Endpoints that the load balancer examines for one pick. */
const maxProxyPickScan = 64;

/** How long the balancer avoids an endpoint after consecutive failed connects. */
const avoidBackoff = { firstMs: 500, maxMs: 15_000 };

/**
 * One backend of the balancer. Callers hold it for the life of a connection; only the balancer
 * modifies it.
 */
export interface BalancedEndpoint {
  readonly target: Target;
  /** Connections that are open or being dialled. */
  readonly open: number;
  /** True when the backend was removed from the service and gets no new connections. */
  readonly removed: boolean;
}

interface EndpointState {
  readonly target: Target;
  /** Hash of the task's id. */
  readonly hash: number;
  open: number;
  /** Number of consecutive failed connection attempts. */
  failures: number;
  avoidUntilMs: number;
  /**
   * Orders backends by when they were last picked. Those never picked come first, in random order.
   */
  lastPick: number;
  removed: boolean;
}

/**
 * Balances the connections of one published port across its backends.
 *
 * It picks the backend with the fewest open connections, then the least recently used, so N
 * sequential connections reach N backends. Each node starts at a random backend. A backend that
 * failed to connect is avoided for a while if others exist. A removed backend gets no new
 * connections, but its open ones are still counted.
 */
export class Balancer {
  readonly #random: Random;
  #current: EndpointState[] = [];
  /** All current backends, plus removed ones that still have open connections. */
  readonly #known = new Map<string, EndpointState>();
  #picks = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /**
   * Replaces the backends. Those that remain keep their connection count, failure count and place
   * in the rotation.
   */
  follow(targets: readonly Target[]): void {
    for (const state of this.#current) state.removed = true;
    const previous = this.#current;
    this.#current = targets.map((target) => this.#stateOf(target));
    for (const state of previous) this.#forgetIfDone(state);
  }

  /**
   * Picks a backend and counts one connection on it. The caller releases it with `closed`.
   *
   * @param tried backends that this connection has already tried, which are never picked.
   * @param client the client's address, for a service with affinity. Every node with the same
   *   backends picks the same task for it.
   * @returns undefined when no backend is left.
   */
  pick(
    tried: ReadonlySet<BalancedEndpoint>,
    nowMs: number,
    client?: string,
  ): BalancedEndpoint | undefined {
    const chosen =
      client === undefined ? this.#choose(tried, nowMs) : this.#chooseFor(client, tried, nowMs);
    if (chosen === undefined) return undefined;
    this.#picks += 1;
    chosen.lastPick = this.#picks;
    chosen.open += 1;
    return chosen;
  }

  /** Records a successful connection, which clears the backend's failure backoff. */
  connected(endpoint: BalancedEndpoint): void {
    const state = this.#own(endpoint);
    state.failures = 0;
    state.avoidUntilMs = 0;
  }

  /**
   * Records a failed connection attempt and releases it. Other backends are preferred for a while.
   */
  failed(endpoint: BalancedEndpoint, nowMs: number): void {
    const state = this.#own(endpoint);
    state.failures += 1;
    state.avoidUntilMs = nowMs + backoffMs(avoidBackoff, state.failures - 1);
    this.closed(endpoint);
  }

  /**
   * Like `failed`, for a connection attempt that timed out. The backend's node may be down, so its
   * other tasks are avoided too.
   */
  timedOut(endpoint: BalancedEndpoint, nowMs: number): void {
    const silent = this.#own(endpoint);
    this.failed(endpoint, nowMs);
    for (const state of this.#current) {
      if (state.target.nodeId !== silent.target.nodeId) continue;
      state.avoidUntilMs = Math.max(state.avoidUntilMs, nowMs + avoidBackoff.firstMs);
    }
  }

  /** True when there is a backend other than `dialled` that is not in `tried`. */
  hasOther(dialled: BalancedEndpoint, tried: ReadonlySet<BalancedEndpoint>): boolean {
    return this.#current.some((state) => state !== dialled && !tried.has(state));
  }

  /** Releases a connection that `pick` counted. */
  closed(endpoint: BalancedEndpoint): void {
    const state = this.#own(endpoint);
    invariant(state.open > 0, 'a connection must be released only once');
    state.open -= 1;
    this.#forgetIfDone(state);
  }

  /** Every endpoint with open connections, the removed ones included. */
  *busy(): Generator<BalancedEndpoint> {
    for (const state of this.#known.values()) if (state.open > 0) yield state;
  }

  /** True when any backend has an open connection. */
  get isBusy(): boolean {
    for (const state of this.#known.values()) if (state.open > 0) return true;
    return false;
  }

  #stateOf(target: Target): EndpointState {
    const key = keyOf(target);
    const known = this.#known.get(key);
    if (known !== undefined) {
      known.removed = false;
      return known;
    }
    const lastPick = -this.#random.unit();
    const hash = mixName(0, target.taskId);
    const fresh = { target, hash, open: 0, failures: 0, avoidUntilMs: 0, lastPick, removed: false };
    this.#known.set(key, fresh);
    return fresh;
  }

  #choose(tried: ReadonlySet<BalancedEndpoint>, nowMs: number): EndpointState | undefined {
    const count = this.#current.length;
    const isWide = count > maxProxyPickScan;
    // With many backends, scan a bounded number from a random position. That balances almost as
    // evenly as a full scan.
    const begin = isWide ? this.#random.below(count) : 0;
    const enough = isWide ? maxProxyPickScan : count;
    let best: EndpointState | undefined;
    let seen = 0;
    for (let step = 0; step < count && seen < enough; step += 1) {
      const state = this.#current[(begin + step) % count];
      if (state === undefined || tried.has(state)) continue;
      if (best === undefined || isPreferred(state, best, nowMs)) best = state;
      // Keep scanning while every backend seen so far is in failure backoff.
      if (best.avoidUntilMs <= nowMs) seen += 1;
    }
    return best;
  }

  /** Rendezvous hashing: when a task comes or goes, only its own clients move. */
  #chooseFor(
    client: string,
    tried: ReadonlySet<BalancedEndpoint>,
    nowMs: number,
  ): EndpointState | undefined {
    const clientHash = mixName(1, client);
    let best: EndpointState | undefined;
    let bestRank = -1;
    for (const state of this.#current) {
      if (tried.has(state)) continue;
      // Every endpoint that is not avoided ranks above all that are.
      const rank = avalanche(clientHash ^ state.hash) + (state.avoidUntilMs <= nowMs ? 2 ** 32 : 0);
      if (rank <= bestRank) continue;
      best = state;
      bestRank = rank;
    }
    return best;
  }

  #forgetIfDone(state: EndpointState): void {
    if (state.removed && state.open === 0) this.#known.delete(keyOf(state.target));
  }

  #own(endpoint: BalancedEndpoint): EndpointState {
    const state = this.#known.get(keyOf(endpoint.target));
    invariant(state === endpoint, 'an endpoint belongs to the balancer that picked it');
    return state;
  }
}

function isPreferred(candidate: EndpointState, best: EndpointState, nowMs: number): boolean {
  const candidateAvoidMs = Math.max(0, candidate.avoidUntilMs - nowMs);
  const bestAvoidMs = Math.max(0, best.avoidUntilMs - nowMs);
  if (candidateAvoidMs !== bestAvoidMs) return candidateAvoidMs < bestAvoidMs;
  if (candidate.open !== best.open) return candidate.open < best.open;
  return candidate.lastPick < best.lastPick;
}

function keyOf(target: Target): string {
  return `${target.taskId} ${target.address} ${String(target.port)}`;
}
