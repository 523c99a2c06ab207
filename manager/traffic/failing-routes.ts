import type { ServiceId } from '../../common/pure/ids.ts';
import type { StoreView } from '../store/view.ts';
import type { FailureStreak } from './failure-streaks.ts';
import {
  noTaskVersion,
  trafficWindowMsMax,
  type TrafficFigures,
  type TrafficView,
} from './traffic-view.ts';

/** A route begins to fail with this many errors that are this share of its requests. */
const errorsMin = 20;
const failingShare = 0.1;
/** It has recovered below this share. */
const recoveredShare = 0.05;
/** A route with `errorsMin` requests in this window is judged by it, and any other by the longest window. */
const shortWindowMs = 10_000;
/** Reports trigger at most one judgement of a route in this time. */
const judgeEveryMs = 1_000;

export type FailingRoute = FailingShare | (Failing & { readonly streak: FailureStreak });

interface Failing {
  readonly serviceId: ServiceId;
  /** For how long the route has been failing. */
  readonly forMs: number;
}

interface FailingShare extends Failing {
  readonly windowMs: number;
  readonly figures: TrafficFigures;
  /** True when the errors are requests that waited in vain for a service that scales to zero. */
  readonly isUnready?: true;
}

interface Verdict {
  judgedMs: number;
  failingSinceMs: number | undefined;
  /** The errors before this time belong to a failure that is over. */
  recoveredMs: number;
}

/** Tracks which routes fail too many requests. Requests that found no task count only in `FailureStreaks`. */
export class FailingRoutes {
  readonly #traffic: TrafficView;
  readonly #verdicts = new Map<ServiceId, Verdict>();

  constructor(traffic: TrafficView) {
    this.#traffic = traffic;
  }

  /** Called when a service's figures have changed. */
  note(view: StoreView, serviceId: ServiceId, nowMs: number): void {
    const judgedMs = this.#verdicts.get(serviceId)?.judgedMs ?? -Infinity;
    if (nowMs - judgedMs >= judgeEveryMs) this.#judge(view, serviceId, nowMs);
  }

  list(view: StoreView, nowMs: number): FailingRoute[] {
    this.prune(view);
    return [...this.#verdicts.keys()].flatMap(
      (id) => this.#judge(view, id, nowMs) ?? this.#unready(view, id, nowMs) ?? [],
    );
  }

  prune(view: StoreView): void {
    for (const id of this.#verdicts.keys())
      if (view.service(id)?.current.spec.route === undefined) this.#verdicts.delete(id);
  }

  #unready(view: StoreView, serviceId: ServiceId, nowMs: number): FailingRoute | undefined {
    if (view.service(serviceId)?.current.spec.scaling?.min !== 0) return undefined;
    const windowMs = trafficWindowMsMax;
    const { byVersion } = this.#traffic.read(view, { serviceId, nowMs, windowMs });
    const figures = byVersion.get(noTaskVersion);
    if (figures === undefined || figures.errors === 0) return undefined;
    return { serviceId, forMs: 0, windowMs, figures, isUnready: true };
  }

  #judge(view: StoreView, serviceId: ServiceId, nowMs: number): FailingRoute | undefined {
    const known = this.#verdicts.get(serviceId);
    const verdict = known ?? { judgedMs: nowMs, failingSinceMs: undefined, recoveredMs: -Infinity };
    this.#verdicts.set(serviceId, verdict);
    verdict.judgedMs = nowMs;
    const read = (wantedMs: number): Pick<FailingShare, 'windowMs' | 'figures'> => {
      const windowMs = Math.min(wantedMs, Math.max(1, nowMs - verdict.recoveredMs));
      const query = { serviceId, nowMs, windowMs, versions: isOfTask };
      return { windowMs, figures: this.#traffic.read(view, query).sum };
    };
    const [short, long] = [read(shortWindowMs), read(trafficWindowMsMax)];
    const { windowMs, figures } = short.figures.requests >= errorsMin ? short : long;
    const share = figures.errors > 0 ? figures.errors / figures.requests : 0;
    if (verdict.failingSinceMs === undefined) {
      if (share < failingShare || long.figures.errors < errorsMin) return undefined;
      verdict.failingSinceMs = nowMs;
    } else if (share < recoveredShare) {
      verdict.failingSinceMs = undefined;
      verdict.recoveredMs = nowMs - windowMs;
      return undefined;
    }
    return { serviceId, forMs: nowMs - verdict.failingSinceMs, windowMs, figures };
  }
}

function isOfTask(specVersion: number): boolean {
  return specVersion !== noTaskVersion;
}
