import { asId, type ServiceId } from '../../common/pure/ids.ts';
import type { VersionTraffic } from '../../proto/gen/traffic.ts';
import { deployedStack } from '../stacks/rules/deployed.ts';
import { upSinceMs } from '../specs/tasks/exits.ts';
import { isServing } from '../specs/tasks/serving.ts';
import type { StoreView } from '../store/view.ts';
import {
  allFailed,
  manyRequests,
  momentMs,
  outageMs,
  recentMs,
  servedIn,
  strengthOf,
} from './route-judge.ts';
import {
  noTaskVersion,
  trafficWindowMsMax,
  type TrafficFigures,
  type TrafficView,
} from './traffic-view.ts';
import { namedRoute } from '../specs/routes/routes.ts';

/** A streak without a request for this long is forgotten. */
const keptMs = 86_400_000;
/** A client that leaves sooner says nothing about the service. */
const patienceMsMin = 900;

export type FailingRoute = FailingShare | (Failing & { readonly streak: FailureStreak });

interface Failing {
  readonly serviceId: ServiceId;
  /** The route's name. */
  readonly route?: string;
  /** For how long the route has been failing. */
  readonly forMs: number;
}

interface FailingShare extends Failing {
  readonly windowMs: number;
  readonly figures: TrafficFigures;
  /** True when the errors are requests that waited in vain for a service that scales to zero. */
  readonly isUnready?: true;
}

/** The requests that a route has failed since it last served one. Times are on the manager's monotonic clock. */
export interface FailureStreak {
  readonly firstMs: number;
  readonly lastMs: number;
  /** Requests that got a 5xx status from a task, or from the proxy because the task did not answer. */
  readonly errors: number;
  /** Requests whose client gave up. */
  readonly abandoned: number;
  /** Requests that no task was available for. */
  readonly taskless: number;
  /** Requests that got a 4xx status for a page that worked before. Any other 4xx status neither extends a streak nor ends it. */
  readonly missing: number;
}

interface Watched {
  readonly serviceId: ServiceId;
  readonly name: string;
  streak?: FailureStreak | undefined;
  judgedMs: number;
  failingSinceMs?: number | undefined;
  /** The errors before this time belong to a failure that is over. */
  recoveredMs: number;
}

/** Follows the requests of every route, for `shoal status`. */
export class FailingRoutes {
  readonly #traffic: TrafficView;
  readonly #routes = new Map<string, Watched>();

  constructor(traffic: TrafficView) {
    this.#traffic = traffic;
  }

  /** Called with each entry of a report, once the figures include it. */
  note(view: StoreView, traffic: VersionTraffic, nowMs: number): void {
    const serviceId = asId<'service'>(traffic.serviceId);
    const name = traffic.route;
    if (namedRoute(view, serviceId, name) === undefined) return;
    const key = `${serviceId} ${name}`;
    const route = this.#routes.getOrInsertComputed(key, () => ({
      serviceId,
      name,
      judgedMs: -Infinity,
      recoveredMs: -Infinity,
    }));
    route.streak = servedIn(traffic) > 0 ? undefined : extended(route.streak, traffic, nowMs);
    if (nowMs - route.judgedMs >= momentMs) this.#share(view, route, nowMs);
  }

  list(view: StoreView, nowMs: number, clusterMs: number): FailingRoute[] {
    this.prune(view, nowMs);
    return [...this.#routes.values()].flatMap((route) => {
      const failing =
        outageOf(view, route, nowMs, clusterMs) ??
        this.#share(view, route, nowMs) ??
        this.#unready(view, route, nowMs);
      return failing ? { ...failing, route: route.name } : [];
    });
  }

  prune(view: StoreView, nowMs: number): void {
    for (const [id, route] of this.#routes) {
      if (namedRoute(view, route.serviceId, route.name) === undefined) this.#routes.delete(id);
      if (route.streak && nowMs - route.streak.lastMs > keptMs) route.streak = undefined;
    }
  }

  #unready(view: StoreView, { serviceId }: Watched, nowMs: number): FailingRoute | undefined {
    if (view.service(serviceId)?.current.spec.scaling?.min !== 0) return undefined;
    const windowMs = trafficWindowMsMax;
    const { byVersion } = this.#traffic.read(view, { serviceId, nowMs, windowMs });
    const figures = byVersion.get(noTaskVersion);
    if (figures === undefined || figures.errors === 0) return undefined;
    return { serviceId, forMs: 0, windowMs, figures, isUnready: true };
  }

  /** Requests that found no task count only in a streak. */
  #share(view: StoreView, route: Watched, nowMs: number): FailingRoute | undefined {
    const { serviceId, failingSinceMs, recoveredMs } = route;
    route.judgedMs = nowMs;
    const read = (wantedMs: number): Pick<FailingShare, 'windowMs' | 'figures'> => {
      const windowMs = Math.min(wantedMs, Math.max(1, nowMs - recoveredMs));
      const query = { serviceId, route: route.name, nowMs, windowMs, versions: isOfTask };
      return { windowMs, figures: this.#traffic.read(view, query).sum };
    };
    const short = read(recentMs);
    const long = read(trafficWindowMsMax);
    const { windowMs, figures } = short.figures.requests >= manyRequests ? short : long;
    const strength = strengthOf(failingSinceMs === undefined ? 'degraded' : 'stillDegraded', {
      latest: { attempts: figures.requests, failures: figures.errors },
      totals: [{ attempts: long.figures.requests, failures: long.figures.errors }],
    });
    route.failingSinceMs = strength === 'proven' ? (failingSinceMs ?? nowMs) : undefined;
    if (route.failingSinceMs !== undefined)
      return { serviceId, forMs: nowMs - route.failingSinceMs, windowMs, figures };
    if (failingSinceMs !== undefined) route.recoveredMs = nowMs - windowMs;
    return undefined;
  }
}

export function failuresOf({ errors, abandoned, taskless, missing }: FailureStreak): number {
  return errors + abandoned + taskless + missing;
}

function extended(
  streak: FailureStreak | undefined,
  traffic: VersionTraffic,
  nowMs: number,
): FailureStreak | undefined {
  const { requests, errors, latencySumMs, newlyRefused } = traffic;
  const waitedMs = requests > 0 ? latencySumMs / requests : 0;
  const abandoned = waitedMs >= patienceMsMin ? traffic.abandoned : 0;
  if (errors + abandoned + newlyRefused === 0) return streak;
  const fresh = { firstMs: nowMs - waitedMs, errors: 0, abandoned: 0, taskless: 0, missing: 0 };
  const known = streak ?? fresh;
  const added = isOfTask(traffic.specVersion)
    ? { errors: known.errors + errors, abandoned: known.abandoned + abandoned }
    : { taskless: known.taskless + errors + abandoned };
  return { ...known, ...added, missing: known.missing + newlyRefused, lastMs: nowMs };
}

/**
 * A streak is left out while a task that started after its last failure has had no request.
 * If it failed during a release, that release must end first, because the new task may fail its probes.
 */
function outageOf(
  view: StoreView,
  { serviceId, streak }: Watched,
  nowMs: number,
  clusterMs: number,
): FailingRoute | undefined {
  if (streak === undefined) return undefined;
  const { firstMs, lastMs } = streak;
  const strength = strengthOf('outage', { latest: allFailed(failuresOf(streak)) });
  if (strength !== 'proven' || lastMs - firstMs < outageMs) return undefined;
  const hasNewTask = view
    .tasksOfService(serviceId)
    .some((task) => isServing(view, task) && clusterMs - upSinceMs(task) < nowMs - lastMs);
  const spec = view.service(serviceId)?.current.spec;
  const release = spec && deployedStack(view, spec)?.releases.history.at(-1);
  const isOnTrial = release?.endedAtMs === 0 && clusterMs - release.startedAtMs > nowMs - lastMs;
  return hasNewTask && !isOnTrial ? undefined : { serviceId, forMs: nowMs - firstMs, streak };
}

function isOfTask(specVersion: number): boolean {
  return specVersion !== noTaskVersion;
}
