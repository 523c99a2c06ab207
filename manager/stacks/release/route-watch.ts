// Gathers the evidence about the routes of a released stack. An update watches only its own route, and only its visitors.
import { shortList } from '../../../common/pure/text/phrases.ts';
import {
  newProbedRoute,
  PartAction,
  type ProbedRoute,
  type Release,
} from '../../../proto/gen/objects.ts';
import type { HttpRoute } from '../../../proto/gen/specs.ts';
import { mayMigrate } from '../../lifecycle/tie.ts';
import { isWanted } from '../../orchestrator/slot/slot.ts';
import type { Inquiry } from '../../orchestrator/verdict/disturbances.ts';
import type { Evidence } from '../../orchestrator/verdict/evidence.ts';
import { slowPageMs } from '../../orchestrator/verdict/verdict.ts';
import type { TrafficSource } from '../../orchestrator/update/update-watch.ts';
import { upSinceMs } from '../../specs/tasks/exits.ts';
import { repeats, servesTraffic } from '../../specs/tasks/serving.ts';
import { isGoodStatus, probeOf } from '../../specs/routes/route-probe.ts';
import type { DecideTime } from '../../store/decider.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { PartRow } from '../../store/tables/stacks.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import {
  allFailed,
  fewRequests,
  hasAttempts,
  manyRequests,
  momentMs,
  quietBelow,
  recentMs,
  sampleOf,
  strengthOf,
  windowsMs,
  type Sample,
  type Samples,
} from '../../traffic/route-judge.ts';
import { RouteTrial } from '../../traffic/route-trial.ts';
import { trafficWindowMsMax, type TrafficReading } from '../../traffic/traffic-view.ts';
import { faultWith, isSettled, type PartProgress, type ReleaseEvidence } from './rules/progress.ts';
import { noticeMs } from './rules/outage.ts';
import { gatewayTimeout, statusBefore } from './rules/route-probes.ts';
import { isMember, partsOf, serviceOfPart, servicesOfStack } from '../rules/stack.ts';
import { routesOf, routeTitle } from '../../../common/pure/routes/service-routes.ts';
import { commonHosts, formerRoute } from '../../specs/routes/routes.ts';
import { isTurnedOff } from '../../specs/routes/forward-auth.ts';

const probeAdvice = ' (x-shoal.route.probe sets another path, or "off")';

interface Moment {
  readonly view: StoreView;
  readonly release: Release;
  readonly now: DecideTime;
}

/** A service with routes. */
interface Site extends Moment, Inquiry {
  readonly part: PartRow;
  /** The parts that the release has written. */
  readonly changed: readonly PartRow[];
}

interface Route extends Site {
  readonly config: HttpRoute;
}

/** What visitors or probes have shown, with the words for a verdict. */
type Observation = (Samples | Evidence) & { readonly cause: string; readonly route?: string };

/** Watches one release, on the monotonic clock. A new leader starts again, and takes the visitors' figures that it then sees for normal. */
export class RouteWatch {
  readonly releaseId: string;
  readonly #source: TrafficSource;
  /** By `keyOf`: the visitors of the minute before the release, and the probes before and after it. */
  readonly #visitors = new Map<string, Sample>();
  readonly #before = new Map<string, RouteTrial>();
  readonly #after = new Map<string, RouteTrial>();
  #settledAtMs: number | undefined;

  constructor(source: TrafficSource, moment: Moment) {
    this.releaseId = moment.release.id;
    this.#source = source;
    for (const route of moment.release.hasFallback ? formerRoutes(moment) : [])
      if (route.service === serviceOfPart(moment.view, route.part))
        this.#visitors.set(
          keyOf(route.part.spec.name, route.next),
          sampleOf(this.#read(route, trafficWindowMsMax).sum),
        );
  }

  /** Tries the quiet routes before the first step. Returns the results that are yet to be stored. */
  probeBefore(moment: Moment): readonly ProbedRoute[] | 'wait' {
    const { view, release, now } = moment;
    const parts = partsOf(view, release);
    const isDue = release.hasFallback && release.probed.length === 0 && parts.some(isChanged);
    if (!isDue || parts.some((part) => part.step !== undefined || turnsOff(view, part))) return [];
    const open = formerRoutes(moment).filter((route) => {
      const { part, service, next } = route;
      const trial = maxErrorsOf(part) < 1 ? this.#trial(this.#before, route, next) : undefined;
      return trial?.poll(view, service, now.nowMs, false);
    });
    return open.length > 0 ? 'wait' : this.probed(release);
  }

  /** The results of the probes so far. */
  probed({ probed }: Release): readonly ProbedRoute[] {
    const stored = new Map(probed.map((one) => [keyOf(one.service, one.route), one.before]));
    const keys = [...this.#before.keys(), ...this.#after.keys()];
    return [...new Set(keys)].flatMap((key) => {
      const [service = '', route = ''] = key.split('/');
      const before = stored.get(key) ?? this.#before.get(key)?.status ?? 0;
      const after = this.#after.get(key)?.status ?? 0;
      return before + after === 0 ? [] : newProbedRoute({ service, route, before, after });
    });
  }

  /** The stored probes with their latest results, if an outage has begun or ended. Any manager can then report it. */
  probesToStore(moment: Moment): readonly ProbedRoute[] | undefined {
    const { probed } = moment.release;
    const next = probed.map((one) => {
      const { status } = this.#after.get(keyOf(one.service, one.route)) ?? {};
      if (!isGoodStatus(one.before) || status === undefined) return one;
      if (isGoodStatus(status)) return one.after === 0 ? one : { ...one, after: 0 };
      const isNews = one.after === 0 && this.#settledMs(moment) >= noticeMs;
      return isNews ? { ...one, after: status || gatewayTimeout } : one;
    });
    return next.some((one, index) => one !== probed[index]) ? next : undefined;
  }

  /** Routes are evidence once each service has settled, or waits only for its probe. */
  evidence(moment: Moment, all: readonly PartProgress[]): readonly ReleaseEvidence[] {
    const open = all.filter((progress) => !isSettled(progress));
    if (!open.every(({ service }) => service && heldTask(moment.view, service))) {
      this.#settledAtMs = undefined;
      return [];
    }
    // A service that is turned off explains failed requests.
    if (all.some(({ part }) => turnsOff(moment.view, part))) return [];
    this.#settledAtMs ??= moment.now.nowMs;
    return sitesOf(moment).flatMap((site) => {
      if (site.changed.length === 0) return [];
      if (open.length > 0) return this.#withDisturbances(site, ofHeldTask(site));
      const seen = routesOf(site.service.current.spec).flatMap((config) => {
        const route = { ...site, config };
        const found = [this.#ofVisitors(route), this.#ofProbes(route)];
        return found.flatMap((one) => (one ? { ...one, route: config.name } : []));
      });
      return this.#withDisturbances(site, seen);
    });
  }

  #withDisturbances(site: Site, seen: readonly Observation[]): readonly ReleaseEvidence[] {
    const { view, part, service, changed } = site;
    const { disturbances } = this.#source;
    const strengths = seen.map((one) => ('kind' in one ? 'fine' : strengthOf('release', one)));
    const isFailing = strengths.some((strength) => strength !== 'fine');
    const held = heldTask(view, service);
    const key = held && mayMigrate(view, held) ? held.id : '';
    const isTried = key ? (_: StoreView, { id }: TaskRow): boolean => id === key : undefined;
    const { watchedMs, confirmedMs, note } = disturbances.inquire(site, {
      route: seen[strengths.indexOf('proven')]?.route,
      isFailing,
      isProven: strengths.includes('proven'),
      writers:
        isFailing && changed.some((one) => writesData(view, one)) ? { key, isTried } : undefined,
    });
    const forMs = Math.min(watchedMs, site.now.clusterMs - dataUpAtMs(site));
    const taskIds = held ? [held.id] : [];
    return seen.map((one, index) => {
      const fault = { ...faultWith(part.spec.name, one.cause + note), taskIds };
      if ('kind' in one) return { ...one, fault };
      const strength = strengths[index] ?? 'fine';
      return {
        kind: 'requests',
        rule: 'release',
        strength,
        forMs,
        agoMs: recentMs,
        confirmedMs,
        fault,
      };
    });
  }

  #ofVisitors(route: Route): Observation | undefined {
    const { part, now } = route;
    const before = this.#visitors.get(keyOf(part.spec.name, route.config.name));
    const maxErrors = maxErrorsOf(part);
    const changed = route.changed.filter((one) => one !== part);
    const isJudgedByUpdate =
      changed.length === 0 && this.#source.disturbances.calmMs(route) === Infinity;
    if (before === undefined || isJudgedByUpdate || maxErrors >= 1) return undefined;
    const sinceMs = this.#settledMs(route);
    const samples = windowsMs
      .slice(1)
      .map((ms) => sampleOf(this.#read(route, Math.min(ms, sinceMs)).sum));
    const latest = samples.find(hasAttempts);
    const minute = samples.at(-1) ?? before;
    // At first, the figures may be of requests from before the services settled.
    if (latest === undefined || sinceMs < momentMs) {
      const { lastActiveMs = -Infinity } = this.#read(route, recentMs);
      const isInUse = Math.max(sinceMs, now.nowMs - lastActiveMs) < recentMs;
      return isInUse ? { kind: 'no-sample', reason: 'settling', cause: '' } : undefined;
    }
    const count = `${Math.round(minute.failures)} of its last ${Math.round(minute.attempts)} requests`;
    const cause = causeOf(route, `has failed ${count}`);
    return { latest, before, totals: [minute], maxErrors, cause };
  }

  #ofProbes(route: Route): Observation | undefined {
    const { view, release, part, service, now } = route;
    const { name } = route.config;
    const before = statusBefore(release, part, name);
    const trial = this.#trial(this.#after, route, name);
    if (!trial?.poll(view, service, now.nowMs, isGoodStatus(before))) return undefined;
    const { status, probe } = trial;
    const answer = !status
      ? `has not answered GET ${probe.path}`
      : `has answered GET ${probe.path} with status ${status} instead of ${before}`;
    const cause = causeOf(route, answer) + probeAdvice;
    if (status === undefined)
      return {
        kind: 'probe',
        forMs: this.#settledMs(route),
        hasWorked: isGoodStatus(before),
        cause,
      };
    // The trial goes on until a probe passes, so time proves the fault. A page that hangs allows only few probes.
    return { latest: allFailed(fewRequests), cause };
  }

  /** Returns the route's trial, and begins one if the route has too few visitors, was tried before, or moves to another service. */
  #trial(trials: Map<string, RouteTrial>, route: Route, name: string): RouteTrial | undefined {
    const { release, part, service, config } = route;
    const key = keyOf(part.spec.name, name);
    const { spec } = service.current;
    // The running tasks have the port and protocol of `config`, and the release's labels choose the path.
    const probe = probeOf({ ...config, name }, part.spec.service ?? spec);
    if (trials.has(key) || !probe) return trials.get(key);
    const isQuiet =
      this.#read(route, trafficWindowMsMax).sum.requests < quietBelow ||
      this.#read(route, recentMs).sum.requests < manyRequests;
    const hasWorked = isGoodStatus(statusBefore(release, part, name));
    const timeoutMs = hasWorked ? slowPageMs : probe.timeoutMs;
    if (isQuiet || hasWorked || spec.name !== part.spec.service?.name)
      trials.set(key, new RouteTrial({ ...probe, timeoutMs }, this.#source.startProbe));
    return trials.get(key);
  }

  #settledMs({ now }: Moment): number {
    return Math.max(1, now.nowMs - (this.#settledAtMs ?? now.nowMs));
  }

  #read({ view, service, now, config }: Route, windowMs: number): TrafficReading {
    const query = { serviceId: service.id, route: config.name, nowMs: now.nowMs, windowMs };
    return this.#source.figures.read(view, query);
  }
}

function keyOf(part: string, route: string): string {
  return `${part}/${route}`;
}

/** The routes that those of the release continue, with their `next` names. After a rename, another service has them. */
function formerRoutes(moment: Moment): readonly (Route & { readonly next: string })[] {
  return membersOf(moment).flatMap((member) => {
    const { view, part } = member;
    const own = serviceOfPart(view, part);
    const wanted = routesOf(part.spec.service);
    return wanted.flatMap((next) => {
      const serves = (row?: ServiceRow): boolean =>
        commonHosts([next], routesOf(row?.current.spec)).length > 0;
      const service = [own, ...servicesOfStack(view, part.spec.stack)].find(serves) ?? own;
      const config = formerRoute(next, routesOf(service?.current.spec), wanted);
      return service && config ? { ...member, service, config, next: next.name } : [];
    });
  });
}

function sitesOf(moment: Moment): readonly Site[] {
  return membersOf(moment).flatMap((member) => {
    const service = serviceOfPart(moment.view, member.part);
    return service?.current.spec.route ? { ...member, service } : [];
  });
}

function membersOf(moment: Moment): readonly Omit<Site, 'service'>[] {
  const { startedAtMs } = moment.release;
  const parts = partsOf(moment.view, moment.release).filter(isMember);
  const changed = parts.filter(({ step }) => step !== undefined);
  return parts.map((part) => ({ ...moment, of: 'release', startedAtMs, part, changed }));
}

/** A new task that its node keeps from visitors, because it fails its probe. */
function heldTask(view: StoreView, { id }: ServiceRow): TaskRow | undefined {
  return view
    .tasksOfService(id)
    .find((task) => isWanted(task) && task.readiness?.obstacle === 'route');
}

/** The node repeats the probe for as long as it holds the task. */
function ofHeldTask({ view, release, part, service }: Site): readonly Observation[] {
  const readiness = heldTask(view, service)?.readiness;
  if (readiness === undefined) return [];
  const { detail, route } = readiness;
  const cause = `${part.spec.name} failed: ${detail} instead of ${statusBefore(release, part, route)}${probeAdvice}`;
  return [{ latest: allFailed(fewRequests), cause, route }];
}

function causeOf({ part, changed, config }: Route, predicate: string): string {
  const names = shortList(changed.map(({ spec }) => spec.name));
  return `${routeTitle(config.name)} of ${part.spec.name} ${predicate} since the release changed ${names}`;
}

function maxErrorsOf({ spec }: PartRow): number {
  return spec.service?.rollout?.maxErrors ?? 0;
}

function isChanged(part: PartRow): boolean {
  return isMember(part) && part.spec.action !== PartAction.partUnchanged;
}

/** Cluster time at which one of the stack's servers with data last came up after an exit. A database then has to recover. */
function dataUpAtMs({ view, part }: Site): number {
  return servicesOfStack(view, part.spec.stack)
    .filter(({ job, current }) => !job && !current.spec.oneOff)
    .flatMap(({ id }) => view.tasksOfService(id))
    .filter((task) => servesTraffic(task) && !repeats(task) && mayMigrate(view, task))
    .filter((task) => task.restart !== undefined)
    .reduce((last, task) => Math.max(last, upSinceMs(task)), -Infinity);
}

function writesData(view: StoreView, part: PartRow): boolean {
  const service = serviceOfPart(view, part);
  const tasks = service === undefined ? [] : view.tasksOfService(service.id);
  return tasks.some((task) => isLive(task) && mayMigrate(view, task));
}

/** True if the release stops the service or scales it to 0, so failed requests are expected. */
function turnsOff(view: StoreView, part: PartRow): boolean {
  const row = serviceOfPart(view, part);
  const spec = part.spec.service;
  if (!isChanged(part) || row === undefined || spec === undefined) return false;
  const next = part.step ? row : { ...row, current: { ...row.current, spec } };
  return isTurnedOff(next);
}
