import { mixName } from '../../../common/pure/random.ts';
import type { RequestHead } from './request-head.ts';
import { isAssetPath, pathOf } from './request-path.ts';

/** `stalled`: the request hung, or its client gave up. `missing`: 404, or 403 for the front page, as from a web server without its files. `refused`: another 4xx status. */
export type Outcome = 'served' | 'stalled' | 'missing' | 'refused';

/** Paths that are kept for one route. A further one evicts the oldest. */
const pathsMax = 1024;
/** The shares of a path are moving averages over this many requests. */
const sampleSize = 32;
/** A path is reliable while less than this share of its requests has had an outcome. */
const reliableBelow = 0.1;
/** A version that has served nothing may stall this many requests for unknown paths, which may be slow by nature. */
const unknownStallsFree = 2;
/** The front page counts as one that works after this many requests. */
const frontRequestsMin = 3;

interface PathRecord {
  requests: number;
  stalled: number;
  refused: number;
  /** The last version on trial that has served the path. */
  servedBy: number;
  /** The path is the front page, which used to work and is missing since. */
  isLost: boolean;
}

/**
 * Remembers how a service's established tasks answered each path, to tell a new version's faults from its clients' habits: a scanner asks for
 * paths that never worked, and a long poll has always been slow.
 */
export class PathMemory {
  readonly #paths = new Map<number, PathRecord>();
  #trial = { version: 0, hasServed: false, unknownStalls: 0 };

  /** Records the outcome on an established task. Returns true if the front page is lost; any other page may have been removed on purpose. */
  learn(request: RequestHead, outcome: Outcome): boolean {
    const key = keyOf(request);
    const isRefused = outcome === 'refused' || outcome === 'missing';
    const path = this.#paths.get(key) ?? (isRefused ? undefined : this.#add(key));
    if (path === undefined) return false;
    const hasWorked = path.requests >= frontRequestsMin && path.refused < reliableBelow;
    path.isLost =
      outcome === 'missing' && (path.isLost || (hasWorked && pathOf(request.target) === '/'));
    path.requests = Math.min(sampleSize, path.requests + 1);
    path.stalled += (Number(outcome === 'stalled') - path.stalled) / path.requests;
    path.refused += (Number(isRefused) - path.refused) / path.requests;
    return path.isLost;
  }

  /** Records the outcome on a task of an unfinished update. Returns true if the established tasks did better. */
  isRegression(request: RequestHead, outcome: Outcome, version: number): boolean {
    if (this.#trial.version !== version)
      this.#trial = { version, hasServed: false, unknownStalls: 0 };
    const trial = this.#trial;
    const path = this.#paths.get(keyOf(request));
    if (outcome === 'served') {
      trial.hasServed = true;
      if (path !== undefined) path.servedBy = version;
      return false;
    }
    if (outcome === 'stalled') {
      if (path !== undefined) return path.stalled < reliableBelow;
      trial.unknownStalls += 1;
      return !trial.hasServed && trial.unknownStalls > unknownStallsFree;
    }
    // A good version also lacks the assets of the old one.
    if (path === undefined || isAssetPath(pathOf(request.target))) return false;
    return path.refused < reliableBelow && path.servedBy !== version;
  }

  #add(key: number): PathRecord {
    const [oldest] = this.#paths.keys();
    if (oldest !== undefined && this.#paths.size >= pathsMax) this.#paths.delete(oldest);
    const path = { requests: 0, stalled: 0, refused: 0, servedBy: 0, isLost: false };
    this.#paths.set(key, path);
    return path;
  }
}

/** Returns undefined for a status that says nothing about the path: a 5xx, or a refusal of the client's rate, login or input. */
export function outcomeOf({ method, target }: RequestHead, status: number): Outcome | undefined {
  if (status < 400) return 'served';
  const isLogin = status === 401 || (status === 403 && pathOf(target) !== '/');
  if (status >= 500 || status === 429 || isLogin) return undefined;
  const isRead = method === 'GET' || method === 'HEAD';
  if (isRead) return status === 403 || status === 404 ? 'missing' : 'refused';
  return status === 404 || status === 405 ? 'refused' : undefined;
}

/** Paths that differ only in their numbers and hexadecimal ids share a key. */
function keyOf({ method, host, target }: RequestHead): number {
  const path = pathOf(target.slice(0, 128));
  const shape = /\d/.test(path) ? path.replaceAll(/[\da-f]*\d[\da-f]*/g, '0') : path;
  return mixName(mixName(mixName(0, method), host), shape);
}
