import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import {
  newCanary,
  newErrorSample,
  newRequestTally,
  newUpdateTraffic,
  ReleaseState,
  Table,
  UpdateState,
  type Release,
  type RequestTally,
  type ServiceLifecycle,
  type UpdateTraffic,
  type ErrorSample,
} from '../../../proto/gen/objects.ts';
import { mayMigrate } from '../../lifecycle/tie.ts';
import { isServing } from '../../specs/tasks/serving.ts';
import { maxErrorsDefault } from '../../specs/services/rollout-labels.ts';
import type { DecideTime } from '../../store/decider.ts';
import { hasFeature } from '../../store/levels.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import {
  allFailed,
  hasAttempts,
  manyRequests,
  minus,
  momentMs,
  quietBelow,
  recentMs,
  rules,
  sampleOf,
  servedIn,
  shareOf,
  strengthOf,
  windowsMs,
  worstOf,
  type Sample,
} from '../../traffic/route-judge.ts';
import type { StartProbe } from '../../traffic/route-probes.ts';
import { percentText } from '../../traffic/rollout-words.ts';
import {
  noTaskVersion,
  trafficWindowMsMax,
  type TrafficFigures,
  type TrafficReading,
  type TrafficTotals,
  type TrafficView,
} from '../../traffic/traffic-view.ts';
import type { Disturbances } from '../verdict/disturbances.ts';
import type { Evidence, FailedRequests } from '../verdict/evidence.ts';
import { exemptionMs, lastingMs } from '../verdict/verdict.ts';
import { routesOf, routeTitle } from '../../../common/pure/routes/service-routes.ts';

/** The figures of one leader term. Totals can be compared only within a term. */
export interface TrafficSource {
  readonly figures: TrafficView;
  readonly term: string;
  readonly disturbances: Disturbances;
  readonly startProbe?: StartProbe;
}

/** `text` continues a sentence after "because". */
type UpdateEvidence = Evidence & { readonly text?: string };
type Measured = Omit<FailedRequests, 'kind' | 'confirmedMs'> & { readonly text: string };

const none: Sample = { attempts: 0, failures: 0 };

/** Counts the traffic of one service's update, and gathers the evidence against its new tasks. An instance is valid for one `decide` call. */
export class UpdateWatch {
  readonly #source: TrafficSource;
  readonly #view: StoreView;
  readonly #service: ServiceRow;
  readonly #now: DecideTime;
  /** The new tasks answer only for the requests of this time. */
  #calmMs = Infinity;
  /** Limits the figures to one of several routes. */
  #route: string | undefined;

  constructor(source: TrafficSource, view: StoreView, service: ServiceRow, now: DecideTime) {
    this.#source = source;
    this.#view = view;
    this.#service = service;
    this.#now = now;
  }

  /** Adds the record to the status of an update that starts now, if its labels or its release ask for that. */
  started(status: ServiceLifecycle): ServiceLifecycle {
    const { route, rollout } = this.#service.current.spec;
    const isFirstRun = status.updateState === UpdateState.updating && status.completedAtMs === 0;
    if (route === undefined || !isFirstRun) return status;
    const release = this.#release();
    if (rollout === undefined && release === undefined) return status;
    const { maxErrors = maxErrorsDefault, canaryShare = 0, canaryMs = 0 } = rollout ?? {};
    const isBack = release !== undefined && release.rollbackTo !== 0;
    const hasCanary = canaryShare > 0 && !isBack;
    const traffic = newUpdateTraffic({
      maxErrors: isBack ? 1 : maxErrors,
      canary: hasCanary ? newCanary({ share: canaryShare, durationMs: canaryMs }) : undefined,
      startedAtMs: this.#now.clusterMs,
      term: this.#source.term,
      offset: tallyOf(this.#totals),
    });
    return { ...status, traffic };
  }

  /** Returns `status` with what a later decision could no longer read: a new leader's offset, and the last figures of the old tasks. */
  noted(status: ServiceLifecycle, hasOldTask: boolean): ServiceLifecycle {
    let { traffic } = status;
    if (traffic === undefined) return status;
    const { term } = this.#source;
    if (traffic.term !== term) {
      const windowMs = Math.min(trafficWindowMsMax, this.#elapsedMs(traffic));
      const offset = less(tallyOf(this.#totals), tallyOf(this.#read(windowMs).sum));
      traffic = { ...traffic, term, offset: { ...offset, isIncomplete: true } };
    }
    if (hasOldTask && traffic.lastOld !== undefined)
      traffic = { ...traffic, lastOld: undefined, lastOldRoutes: [] };
    if (!hasOldTask && traffic.lastOld === undefined && isJudged(status)) {
      const lastOldRoutes = this.#byRoute().flatMap((one) =>
        one === this ? [] : one.#worstOld(status),
      );
      traffic = { ...traffic, lastOld: this.#worstOld(status), lastOldRoutes };
    }
    return traffic === status.traffic ? status : { ...status, traffic };
  }

  /** Returns `status` with the requests since the update started. */
  tallied(status: ServiceLifecycle): ServiceLifecycle {
    const { traffic } = status;
    if (traffic === undefined) return status;
    const tally = this.#tally(traffic);
    // The requests that are still in flight on a version that has failed by stalling are lost too.
    const lost = [...this.#read(Infinity).byVersion.values()].reduce(
      (sum, { inFlight, newlyStalled }) => sum + Math.min(inFlight, Math.round(newlyStalled)),
      0,
    );
    const unanswered = tally.unanswered + (traffic.fault === '' ? 0 : lost);
    const waitMs = this.#totals.longestWaitMs(this.#now.nowMs - this.#elapsedMs(traffic));
    const longestWaitMs = hasFeature(this.#view, 'plannedRestarts')
      ? Math.max(waitMs, traffic.tally?.longestWaitMs ?? 0)
      : 0;
    return { ...status, traffic: { ...traffic, tally: { ...tally, unanswered, longestWaitMs } } };
  }

  /** Missing figures only make the samples smaller, so they cannot fail an update. */
  evidence(status: ServiceLifecycle): readonly UpdateEvidence[] {
    const { traffic, specVersion } = status;
    if (traffic === undefined || !isJudged(status)) return [];
    const { disturbances } = this.#source;
    const view = this.#view;
    const service = this.#service;
    const now = this.#now;
    const { startedAtMs, lastOld, maxErrors } = traffic;
    const inquiry = {
      view,
      service,
      now,
      startedAtMs,
      hasOldTasks: !lastOld,
      of: 'update',
    } as const;
    this.#calmMs = disturbances.calmMs(inquiry);
    const routes = this.#byRoute();
    const measured =
      this.#calmMs <= 0 ? [] : routes.flatMap((one) => one.#measure(status, traffic));
    const proven = measured.find(({ strength }) => strength === 'proven');
    const isProven = proven !== undefined;
    const isTried = (latest: StoreView, task: TaskRow): boolean =>
      task.revision.version >= specVersion && isServing(latest, task) && mayMigrate(latest, task);
    // Outside a release, no deadline ends the wait for a migration.
    const mayWait = this.#release() !== undefined || this.#elapsedMs(traffic) < exemptionMs;
    const { confirmedMs, note } = disturbances.inquire(inquiry, {
      isFailing: isProven || routes.some((one) => one.#isFailing(maxErrors)),
      isProven,
      route: proven?.route,
      writers: mayWait ? { key: String(specVersion), isTried } : undefined,
    });
    this.#calmMs = disturbances.calmMs(inquiry);
    const reasons = this.#byRoute().flatMap((one) =>
      this.#calmMs < recentMs ? 'disturbed' : (one.#shortage(status) ?? []),
    );
    return [
      ...measured.map((one): UpdateEvidence => ({
        ...one,
        kind: 'requests',
        confirmedMs,
        text: one.text + note,
      })),
      ...reasons.map((reason) => ({ kind: 'no-sample', reason }) as const),
    ];
  }

  /** True if the new tasks have served nothing, and one of them could bear the whole route. Call `evidence` first. */
  wantsAll(status: ServiceLifecycle): boolean {
    return (
      this.#calmMs >= recentMs &&
      servedIn(this.#fresh(status, Infinity)) < 0.5 &&
      this.#read(trafficWindowMsMax).sum.requests < quietBelow
    );
  }

  /** Each route is judged alone, so that a busy one cannot hide the failures of a quiet one. */
  #byRoute(): readonly UpdateWatch[] {
    const routes = routesOf(this.#service.current.spec);
    if (routes.length <= 1) return [this];
    return routes.map(({ name }) => {
      const watch = new UpdateWatch(this.#source, this.#view, this.#service, this.#now);
      [watch.#route, watch.#calmMs] = [name, this.#calmMs];
      return watch;
    });
  }

  #measure(status: ServiceLifecycle, traffic: UpdateTraffic): (Measured & { route: string })[] {
    const route = this.#route ?? '';
    return [
      ...this.#errors(status, traffic),
      this.#regression(status, 'newlyStalled', traffic.maxErrors),
      this.#regression(status, 'newlyRefused', traffic.maxErrors),
    ].map((one) => ({ ...one, route, text: (route && `on ${routeTitle(route)}, `) + one.text }));
  }

  #worstOld(status: ServiceLifecycle): ErrorSample {
    const worst = worstOf(windowsMs.map((windowMs) => this.#sides(status, windowMs).old));
    return newErrorSample({ ...worst, route: this.#route ?? '' });
  }

  /** True while any version of the route fails requests, also those that a retry hides. */
  #isFailing(maxErrors: number): boolean {
    const recent = this.#read(2 * momentMs).sum;
    const { attempts, failures } = sampleOf(recent);
    const hidden = recent.retried + recent.newlyStalled;
    const latest = { attempts: attempts + hidden, failures: failures + hidden };
    return strengthOf('errors', { latest, maxErrors }) !== 'fine';
  }

  #release(): Release | undefined {
    const name = this.#service.current.spec.labels.get(stackNamespaceLabel) ?? '';
    const history = this.#view.row(Table.stacks, name)?.releases.history;
    return history?.findLast(({ state }) => state === ReleaseState.releaseRunning);
  }

  #errors(status: ServiceLifecycle, traffic: UpdateTraffic): readonly Measured[] {
    const { maxErrors, lastOldRoutes } = traffic;
    const lastOld = lastOldRoutes.find(({ route }) => route === this.#route) ?? traffic.lastOld;
    const windows = windowsMs.map((windowMs) => this.#sides(status, windowMs));
    // The old tasks count with their worst window, so that an outage which has just begun or ended is not held against the new ones.
    const old = lastOld ?? worstOf(windows.map((window) => window.old));
    const { fresh: all, old: everOld } = this.#sides(status, Infinity);
    const { served, failed, unanswered } = this.#tally(traffic);
    const tally = { attempts: served + failed + unanswered, failures: failed };
    // The tally is that of all routes together.
    const allOld = this.#route === undefined ? minus(tally, this.#answers(status)) : everOld;
    const pairs = [
      { fresh: all, old: worstOf(lastOld ? [old] : [old, allOld]) },
      ...windows.map(({ fresh }) => ({ fresh, old })),
    ];
    const forMs = worseForMs(windows, lastOld ?? none, maxErrors);
    const agoMs =
      windowsMs[windows.findIndex(({ fresh }) => fresh.failures >= 0.5)] ?? trafficWindowMsMax;
    return pairs
      .filter((pair) => hasAttempts(pair.old))
      .map((pair) => {
        const strength = strengthOf('errors', { latest: pair.fresh, before: pair.old, maxErrors });
        return { rule: 'errors', strength, forMs, agoMs, text: causeOf(pair, maxErrors) };
      });
  }

  #shortage(status: ServiceLifecycle): 'untried' | 'unseen' | undefined {
    const all = this.#fresh(status, Infinity);
    const { sum, lastActiveMs = -Infinity } = this.#read(trafficWindowMsMax);
    if (servedIn(all) < 0.5 && this.#now.nowMs - lastActiveMs < recentMs) return 'untried';
    const isUnseen = sum.requests >= manyRequests && all.requests + all.retried < manyRequests;
    return isUnseen ? 'unseen' : undefined;
  }

  /** Measures the requests that the new tasks stall or refuse, although the old tasks served their paths. The proxies make that comparison. */
  #regression(
    status: ServiceLifecycle,
    kind: 'newlyStalled' | 'newlyRefused',
    maxErrors: number,
  ): Measured {
    const sample = (windowMs: number): Sample => {
      const figures = this.#fresh(status, windowMs);
      return { attempts: servedIn(figures) + figures[kind], failures: figures[kind] };
    };
    const spanMs = lastingMs[kind];
    const isStall = kind === 'newlyStalled';
    const recent = sample(recentMs);
    const all = sample(Infinity);
    const old = this.#old(status, spanMs);
    const totals = [recent, sample(trafficWindowMsMax), all];
    // A client that still waits sends no second request.
    if (isStall && this.#fresh(status, Infinity).hanging > 0)
      totals.push(allFailed(rules[kind].failures));
    const isOutage = isStall && servedIn(old) < 0.5 && old.abandoned >= 0.5;
    const forMs = !isOutage && minus(all, sample(spanMs)).failures >= 0.5 ? spanMs : 0;
    const latest = hasAttempts(recent) ? recent : all;
    const strength = strengthOf(kind, { latest, totals, maxErrors });
    const count = `${Math.round(all.failures)} of ${Math.round(all.attempts)} requests`;
    const text = isStall
      ? `the new tasks left ${count} unanswered, which the old tasks did not`
      : `the new tasks answered ${count} with a 4xx status, for paths that the old tasks served`;
    return { rule: kind, strength, forMs, agoMs: recentMs, text };
  }

  #tally(traffic: UpdateTraffic): RequestTally {
    const { completeSinceMs = Infinity } = this.#read(Infinity);
    // Nodes report only once a route exists, so the update that adds one needs no earlier reports.
    const { previous } = this.#service;
    const isNewRoute = previous !== undefined && previous.spec.route === undefined;
    const neededMs = isNewRoute ? 0 : this.#elapsedMs(traffic);
    const hasGap = completeSinceMs > this.#now.nowMs - neededMs + 1;
    const offset = traffic.offset ?? newRequestTally();
    const { served, failed, unanswered, clientErrors } = less(tallyOf(this.#totals), offset);
    const known = offset.isIncomplete ? traffic.tally : undefined;
    // A new leader may know of fewer requests than the update has already reported.
    return newRequestTally({
      served: Math.max(served, traffic.tally?.served ?? 0),
      failed: Math.max(failed, traffic.tally?.failed ?? 0),
      unanswered: Math.max(unanswered, known?.unanswered ?? 0),
      clientErrors: Math.max(clientErrors, known?.clientErrors ?? 0),
      isIncomplete: hasGap || offset.isIncomplete,
    });
  }

  #elapsedMs({ startedAtMs }: UpdateTraffic): number {
    return Math.max(1, this.#now.clusterMs - startedAtMs);
  }

  get #totals(): TrafficTotals {
    return this.#source.figures.totals(this.#service.id);
  }

  /** The new tasks' part of the tally. */
  #answers({ specVersion }: ServiceLifecycle): Sample {
    const { requests, errors } = this.#read(Infinity, (version) => version >= specVersion).sum;
    return { attempts: requests, failures: errors };
  }

  #sides(status: ServiceLifecycle, windowMs: number): Sides {
    return {
      fresh: errorsIn(this.#fresh(status, windowMs)),
      old: errorsIn(this.#old(status, windowMs)),
    };
  }

  #fresh({ specVersion }: ServiceLifecycle, wantedMs: number): TrafficFigures {
    const windowMs =
      wantedMs > this.#calmMs ? Math.min(this.#calmMs, trafficWindowMsMax) : wantedMs;
    return this.#read(windowMs, (version) => version >= specVersion).sum;
  }

  #old({ specVersion }: ServiceLifecycle, windowMs: number): TrafficFigures {
    return this.#read(windowMs, (version) => version !== noTaskVersion && version < specVersion)
      .sum;
  }

  #read(windowMs: number, versions: (version: number) => boolean = () => true): TrafficReading {
    const query = { serviceId: this.#service.id, nowMs: this.#now.nowMs, windowMs, versions };
    return this.#source.figures.read(this.#view, { ...query, route: this.#route });
  }
}

interface Sides {
  readonly fresh: Sample;
  readonly old: Sample;
}

function errorsIn({ requests, errors, retried }: TrafficFigures): Sample {
  return { attempts: requests + retried, failures: errors + retried };
}

function isJudged({ updateState, traffic }: ServiceLifecycle): boolean {
  return updateState === UpdateState.updating && (traffic?.maxErrors ?? 1) < 1;
}

function tallyOf(counts: TrafficFigures | TrafficTotals): RequestTally {
  const { requests, errors, abandoned, clientErrors } = counts;
  return newRequestTally({
    served: Math.max(0, Math.round(requests - errors - abandoned)),
    failed: Math.round(errors),
    unanswered: Math.round(abandoned),
    clientErrors: Math.round(clientErrors),
  });
}

function less(left: RequestTally, right: RequestTally): RequestTally {
  return newRequestTally({
    served: Math.max(0, left.served - right.served),
    failed: Math.max(0, left.failed - right.failed),
    unanswered: Math.max(0, left.unanswered - right.unanswered),
    clientErrors: Math.max(0, left.clientErrors - right.clientErrors),
  });
}

/**
 * For how long the new tasks have been worse at least; 0 unless they were in the last two periods in which they had requests. An outage that
 * begins together with a new task looks like that task's fault for one period.
 */
function worseForMs(windows: readonly Sides[], lastOld: Sample, limit: number): number {
  const periods = windows.map(({ fresh, old }, index) => ({
    index,
    fresh: minus(fresh, windows[index - 1]?.fresh ?? none),
    old: minus(old, windows[index - 1]?.old ?? none),
  }));
  const latest = periods.filter(({ fresh }) => hasAttempts(fresh)).slice(0, 2);
  const isWorse = latest.every(({ index, fresh }) => {
    const since = periods.slice(0, index + 1).map(({ old }) => old);
    const before = worstOf([lastOld, ...since]);
    return strengthOf('errors', { latest: fresh, before, maxErrors: limit }) !== 'fine';
  });
  return isWorse ? (windowsMs[(latest.at(-1)?.index ?? 0) - 1] ?? 0) : 0;
}

function causeOf({ fresh, old }: Sides, limit: number): string {
  const failures = Math.round(fresh.failures);
  const attempts = Math.round(fresh.attempts);
  return `the new tasks failed ${failures} of ${attempts} requests (${percentText(shareOf(fresh))}, against ${percentText(shareOf(old))} for the old tasks; ${percentText(limit)} more is allowed)`;
}
