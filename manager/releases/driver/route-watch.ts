// Gathers the evidence about the routes of a released stack. An update watches only its own route, and only its visitors.
import { ProbeLabel } from '../../../common/pure/labels.ts';
import {
  newProbedRoute,
  PartAction,
  type ProbedRoute,
  type Release,
} from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { shortList } from '../../../proto/http/doctor-report.ts';
import { mayMigrate } from '../../lifecycle/tie.ts';
import { isWanted } from '../../orchestrator/slot/slot.ts';
import type { Inquiry } from '../../orchestrator/verdict/disturbances.ts';
import type { Evidence } from '../../orchestrator/verdict/evidence.ts';
import { slowPageMs } from '../../orchestrator/verdict/verdict.ts';
import type { TrafficSource } from '../../orchestrator/update/update-watch.ts';
import { upSinceMs } from '../../specs/exits.ts';
import { repeats, servesTraffic } from '../../specs/serving.ts';
import { isGoodStatus, probeOf } from '../../specs/route-probe.ts';
import type { DecideTime } from '../../store/decider.ts';
import { hasFeature } from '../../store/levels.ts';
import { isAsleep, isStopped, replicasOf } from '../../store/replicas.ts';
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
import { faultWith, isSettled, type PartProgress, type ReleaseEvidence } from '../progress.ts';
import { noticeMs } from '../outage.ts';
import { probedOf } from '../route-probes.ts';
import { isMember, partsOf, serviceOfPart, servicesOfStack } from '../stack.ts';

/** Stands for a probe without a response. */
const gatewayTimeout = 504;
const probeAdvice = ` (the label ${ProbeLabel.path} sets another path, or "off")`;

interface Moment {
  readonly view: StoreView;
  readonly release: Release;
  readonly now: DecideTime;
}

interface Route extends Moment, Inquiry {
  readonly part: PartRow;
  /** The parts that the release has written. */
  readonly changed: readonly PartRow[];
}

/** What visitors or probes have shown, with the words for a verdict. */
type Observation = (Samples | Evidence) & { readonly cause: string };

/** Watches one release, on the monotonic clock. A new leader starts again, and takes the visitors' figures that it then sees for normal. */
export class RouteWatch {
  readonly releaseId: string;
  readonly #source: TrafficSource;
  /** By the name of the part: the visitors of the minute before the release, and the probes before and after it. */
  readonly #visitors = new Map<string, Sample>();
  readonly #before = new Map<string, RouteTrial>();
  readonly #after = new Map<string, RouteTrial>();
  #settledAtMs: number | undefined;

  constructor(source: TrafficSource, moment: Moment) {
    this.releaseId = moment.release.id;
    this.#source = source;
    for (const route of moment.release.hasFallback ? routesOf(moment) : [])
      this.#visitors.set(route.part.spec.name, sampleOf(this.#read(route, trafficWindowMsMax).sum));
  }

  /** Tries the quiet routes before the first step. Returns the results that are yet to be stored. */
  probeBefore(moment: Moment): readonly ProbedRoute[] | 'wait' {
    const { view, release, now } = moment;
    const parts = partsOf(view, release);
    const isDue = release.hasFallback && release.probed.length === 0 && parts.some(isChanged);
    if (!isDue || parts.some((part) => part.step !== undefined || turnsOff(view, part))) return [];
    const open = routesOf(moment, formerServer).filter((route) => {
      const { part, service } = route;
      // The running tasks have the old port and protocol.
      const spec = { ...service.current.spec, labels: part.spec.service?.labels ?? new Map() };
      const trial = maxErrorsOf(part) < 1 ? this.#trial(this.#before, route, spec) : undefined;
      return trial?.poll(view, service, now.nowMs, false);
    });
    return open.length > 0 ? 'wait' : this.probed(release);
  }

  /** The results of the probes so far. */
  probed({ probed }: Release): readonly ProbedRoute[] {
    const stored = new Map(probed.map(({ service, before }) => [service, before]));
    return [...new Set([...this.#before.keys(), ...this.#after.keys()])].flatMap((service) => {
      const before = stored.get(service) ?? this.#before.get(service)?.status ?? 0;
      const after = this.#after.get(service)?.status ?? 0;
      return before + after === 0 ? [] : newProbedRoute({ service, before, after });
    });
  }

  /** The stored probes with their latest results, if an outage has begun or ended. Any manager can then report it. */
  probesToStore(moment: Moment): readonly ProbedRoute[] | undefined {
    const { probed } = moment.release;
    const next = probed.map((one) => {
      const { status } = this.#after.get(one.service) ?? {};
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
    if (all.some(({ part }) => turnsOff(moment.view, part))) return [];
    this.#settledAtMs ??= moment.now.nowMs;
    return routesOf(moment).flatMap((route) => {
      if (route.changed.length === 0) return [];
      const seen =
        open.length > 0 ? [ofHeldTask(route)] : [this.#ofVisitors(route), this.#ofProbes(route)];
      return this.#withDisturbances(
        route,
        seen.flatMap((one) => one ?? []),
      );
    });
  }

  #withDisturbances(route: Route, seen: readonly Observation[]): readonly ReleaseEvidence[] {
    const { view, part, service, changed } = route;
    const { disturbances } = this.#source;
    const strengths = seen.map((one) => ('kind' in one ? 'fine' : strengthOf('release', one)));
    const isFailing = strengths.some((strength) => strength !== 'fine');
    const held = heldTask(view, service);
    const key = held && mayMigrate(view, held) ? held.id : '';
    const isTried = key ? (_: StoreView, { id }: TaskRow): boolean => id === key : undefined;
    const { watchedMs, confirmedMs, note } = disturbances.inquire(route, {
      isFailing,
      isProven: strengths.includes('proven'),
      writers:
        isFailing && changed.some((one) => writesData(view, one)) ? { key, isTried } : undefined,
    });
    const forMs = Math.min(watchedMs, route.now.clusterMs - dataUpAtMs(route));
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
    const [before, maxErrors] = [this.#visitors.get(part.spec.name), maxErrorsOf(part)];
    const changed = route.changed.filter((one) => one !== part);
    const isJudgedByUpdate =
      changed.length === 0 && this.#source.disturbances.calmMs(route) === Infinity;
    if (before === undefined || isJudgedByUpdate || maxErrors >= 1) return undefined;
    const sinceMs = this.#settledMs(route);
    const samples = windowsMs
      .slice(1)
      .map((ms) => sampleOf(this.#read(route, Math.min(ms, sinceMs)).sum));
    const [latest, minute = before] = [samples.find(hasAttempts), samples.at(-1)];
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
    const before = probedOf(release, part)?.before;
    const trial = this.#trial(this.#after, route, service.current.spec);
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
  #trial(trials: Map<string, RouteTrial>, route: Route, spec: ServiceSpec): RouteTrial | undefined {
    const { view, release, part } = route;
    const [{ name }, probe] = [part.spec, probeOf(spec)];
    if (trials.has(name) || !probe || !hasFeature(view, 'routeProbes')) return trials.get(name);
    const isQuiet =
      this.#read(route, trafficWindowMsMax).sum.requests < quietBelow ||
      this.#read(route, recentMs).sum.requests < manyRequests;
    const hasWorked = isGoodStatus(probedOf(release, part)?.before);
    const timeoutMs = hasWorked ? slowPageMs : probe.timeoutMs;
    if (isQuiet || hasWorked || spec.name !== part.spec.service?.name)
      trials.set(name, new RouteTrial({ ...probe, timeoutMs }, this.#source.startProbe));
    return trials.get(name);
  }

  #settledMs({ now }: Moment): number {
    return Math.max(1, now.nowMs - (this.#settledAtMs ?? now.nowMs));
  }

  #read({ view, service, now }: Route, windowMs: number): TrafficReading {
    return this.#source.figures.read(view, { serviceId: service.id, nowMs: now.nowMs, windowMs });
  }
}

/** The service that has a part's route before the release: another one after a rename. */
function formerServer(view: StoreView, part: PartRow): ServiceRow | undefined {
  const [own, next] = [serviceOfPart(view, part), part.spec.service?.route];
  const serves = ({ current: { spec } }: ServiceRow): boolean =>
    spec.route?.hosts.some((host) => next?.hosts.includes(host)) === true &&
    spec.route.path === next?.path;
  return !next || (own && serves(own))
    ? own
    : (servicesOfStack(view, part.spec.stack).find(serves) ?? own);
}

function routesOf(moment: Moment, serviceOf = serviceOfPart): readonly Route[] {
  const { view, release } = moment;
  const parts = partsOf(view, release).filter(isMember);
  const changed = parts.filter(({ step }) => step !== undefined);
  return parts.flatMap((part) => {
    const service = serviceOf(view, part);
    return service?.current.spec.route
      ? {
          ...moment,
          of: 'release' as const,
          startedAtMs: release.startedAtMs,
          part,
          service,
          changed,
        }
      : [];
  });
}

/** A new task that its node keeps from visitors, because it fails its probe. */
function heldTask(view: StoreView, { id }: ServiceRow): TaskRow | undefined {
  return view
    .tasksOfService(id)
    .find((task) => isWanted(task) && task.readiness?.obstacle === 'route');
}

/** The node repeats the probe for as long as it holds the task. */
function ofHeldTask({ view, release, part, service }: Route): Observation | undefined {
  const detail = heldTask(view, service)?.readiness?.detail;
  if (detail === undefined) return undefined;
  const cause = `${part.spec.name} failed: ${detail} instead of ${probedOf(release, part)?.before}${probeAdvice}`;
  return { latest: allFailed(fewRequests), cause };
}

function causeOf({ part, changed }: Route, predicate: string): string {
  const names = shortList(changed.map(({ spec }) => spec.name));
  return `the route of ${part.spec.name} ${predicate} since the release changed ${names}`;
}

function maxErrorsOf({ spec }: PartRow): number {
  return spec.service?.rollout?.maxErrors ?? 0;
}

function isChanged(part: PartRow): boolean {
  return isMember(part) && part.spec.action !== PartAction.partUnchanged;
}

/** Cluster time at which one of the stack's servers with data last came up after an exit. A database then has to recover. */
function dataUpAtMs({ view, part }: Route): number {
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
  const [row, spec] = [serviceOfPart(view, part), part.spec.service];
  if (!isChanged(part) || row === undefined || spec === undefined) return false;
  const next = part.step ? row : { ...row, current: { ...row.current, spec } };
  return isStopped(next.current.spec) || (replicasOf(next) === 0 && !isAsleep(next));
}
