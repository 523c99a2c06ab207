import { backoffMs } from '../../../common/pure/backoff.ts';
import { mixName, type Random } from '../../../common/pure/random.ts';
import type { ProxyBackend } from '../../../proto/gen/node.ts';
import { ticketCount } from './rollout-cookie.ts';

/** Consecutive failed requests that eject a task. */
export const httpEjectFailures = 5;
/** Duration of a task's first ejection. It doubles with each further one. */
export const httpEjectFirstMs = 500;
/** Duration of a task's longest ejection. */
const httpEjectMaxMs = 15_000;

/** Requests by which a new task may be busier than the old one whose 404 it is asked to answer. */
const extraLoadMax = 32;

const ejectionBackoff = { firstMs: httpEjectFirstMs, maxMs: httpEjectMaxMs };

/** One task of an HTTP route, with its load and its recent failures. */
export class Backend {
  readonly target: ProxyBackend;
  /** The value of the sticky cookie. Every node computes the same one, and it reveals neither the task's id nor its address. */
  readonly cookie: string;
  /** Requests in flight, including those that are still connecting. */
  load = 0;
  #failures = 0;
  #ejections = 0;
  #ejectedUntilMs = 0;

  constructor(target: ProxyBackend) {
    this.target = target;
    this.cookie = [1, 2].map((seed) => mixName(seed, target.taskId).toString(36)).join('-');
  }

  isEjected(nowMs: number): boolean {
    return nowMs < this.#ejectedUntilMs;
  }

  succeeded(): void {
    this.#failures = 0;
    this.#ejections = 0;
  }

  /** Records a failed request. `httpEjectFailures` of them in a row eject the backend. */
  failed(nowMs: number): void {
    this.#failures += 1;
    if (this.#failures >= httpEjectFailures) this.eject(nowMs);
  }

  /** Takes the backend out of the rotation for a time that grows with each ejection since its last success. */
  eject(nowMs: number): void {
    if (this.isEjected(nowMs)) return;
    this.#ejectedUntilMs = nowMs + backoffMs(ejectionBackoff, this.#ejections);
    this.#ejections += 1;
  }
}

/** The new backends of a route that has two versions, and their share of the requests. */
export interface VersionSplit {
  readonly isCanary: boolean;
  readonly share: number;
  readonly fresh: readonly Backend[];
}

/** What limits the choice of a backend for one request. */
export interface PickOptions {
  /** The backends that have already failed this request. */
  readonly tried: readonly Backend[];
  /** The value of the request's sticky cookie. */
  readonly cookie: string | undefined;
  readonly split?: VersionSplit | undefined;
  /** The client's ticket, which chooses the version. Without one, it is drawn. */
  readonly ticket?: number | undefined;
  readonly nowMs: number;
  readonly random: Random;
}

/**
 * Picks the backend that the cookie names, or else the less loaded of two random ones. An ejected backend is picked only when no other is left.
 * Returns undefined when all have been tried.
 */
export function pickBackend(all: readonly Backend[], options: PickOptions): Backend | undefined {
  const { tried, cookie, nowMs, random } = options;
  const untried = tried.length === 0 ? all : all.filter((backend) => !tried.includes(backend));
  if (cookie !== undefined) {
    const named = untried.find((backend) => backend.cookie === cookie);
    if (named !== undefined && !named.isEjected(nowMs)) return named;
  }
  const side = options.split ? sideOf(untried, options.split, options) : untried;
  const picked = lessLoadedOfTwo(side, random);
  if (picked === undefined || !picked.isEjected(nowMs)) return picked;
  const healthy = side.filter((backend) => !backend.isEjected(nowMs));
  return lessLoadedOfTwo(healthy, random) ?? picked;
}

/**
 * Picks the version for a request. Only a first attempt without a cookie may draw the canary, so a sticky client whose task is gone stays on the
 * old version, and a retry does not add to the canary's share. The canary takes other requests only when no old task is left to try.
 */
function sideOf(
  untried: readonly Backend[],
  { share, fresh, isCanary }: VersionSplit,
  { tried, cookie, ticket, nowMs, random }: PickOptions,
): readonly Backend[] {
  const isFirst = tried.length === 0 && cookie === undefined;
  if (!isFirst && !isCanary) return untried;
  if (isFirst && (ticket ?? random.below(ticketCount)) < share * ticketCount) {
    const usable = fresh.filter((one) => !one.isEjected(nowMs) && untried.includes(one));
    if (usable.length > 0) return usable;
  }
  const others = untried.filter((backend) => !fresh.includes(backend));
  return others.some((one) => isCanary || !one.isEjected(nowMs)) ? others : untried;
}

/** The backends of the other version that may be asked for what `backend` did not find. A small canary must not drown in a large site's 404s. */
export function otherVersion(
  all: readonly Backend[],
  { fresh }: VersionSplit,
  { backend, nowMs }: { readonly backend: Backend; readonly nowMs: number },
): readonly Backend[] {
  const isFresh = fresh.includes(backend);
  return all.filter(
    (one) =>
      fresh.includes(one) !== isFresh &&
      !one.isEjected(nowMs) &&
      (isFresh || one.load <= backend.load + extraLoadMax),
  );
}

function lessLoadedOfTwo(backends: readonly Backend[], random: Random): Backend | undefined {
  const count = backends.length;
  if (count < 2) return backends[0];
  const index = random.below(count);
  const first = backends[index];
  const second = backends[(index + 1 + random.below(count - 1)) % count];
  return first !== undefined && second !== undefined && second.load < first.load ? second : first;
}
