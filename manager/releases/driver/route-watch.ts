// Holds the verdict of a release while a route of its stack fails. An update judges only its own route, and only by its visitors.
import { ProbeLabel } from '../../../common/pure/labels.ts';
import {
  newProbedRoute,
  PartAction,
  type ProbedRoute,
  type Release,
  type ReleaseFault,
} from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { shortList } from '../../../proto/http/doctor-report.ts';
import { mayMigrate } from '../../lifecycle/tie.ts';
import { isWanted } from '../../orchestrator/slot/slot.ts';
import type { Inquiry } from '../../orchestrator/update/disturbances.ts';
import type { TrafficSource } from '../../orchestrator/update/update-watch.ts';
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
  judgeRoute,
  manyRequests,
  momentMs,
  quietBelow,
  recentMs,
  sampleOf,
  windowsMs,
  type Evidence,
  type Sample,
} from '../../traffic/route-judge.ts';
import { RouteTrial } from '../../traffic/route-trial.ts';
import { trafficWindowMsMax, type TrafficReading } from '../../traffic/traffic-view.ts';
import { faultWith, isSettled, type PartProgress } from '../progress.ts';
import { probedOf } from '../route-probes.ts';
import { isMember, partsOf, serviceOfPart, servicesOfStack } from '../stack.ts';

/** A page that has worked gets this long to answer, because a new task's caches are cold. */
const slowPageMs = 25_000;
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

/** What speaks against a route. */
interface Complaint extends Evidence {
  readonly cause: string;
}

/** Watches one release, on the monotonic clock. A new leader starts again, and takes the visitors' figures that it then sees for normal. */
export class RouteWatch {
  readonly releaseId: string;
  readonly #source: TrafficSource;
  /** By the name of the part: the visitors of the minute before the release, and the probes before and after it. */
  readonly #visitors = new Map<string, Sample>();
  readonly #before = new Map<string, RouteTrial>();
  readonly #after = new Map<string, RouteTrial>();
  /** The probes that ask how a failing route fails, which the visitors' figures do not say. */
  readonly #failing = new Map<string, RouteTrial>();
  readonly #migratingAtMs = new Map<string, number>();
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

  /** Judges the routes once each service has settled, or waits only for its probe. Returns undefined if they give no reason to wait or to fail. */
  judge(
    moment: Moment,
    all: readonly PartProgress[],
    isLate: boolean,
  ): ReleaseFault | 'wait' | undefined {
    const open = all.filter((progress) => !isSettled(progress));
    if (!open.every(({ service }) => service && heldTask(moment.view, service))) {
      this.#settledAtMs = undefined;
      return undefined;
    }
    if (all.some(({ part }) => turnsOff(moment.view, part))) return undefined;
    this.#settledAtMs ??= moment.now.nowMs;
    const verdicts = routesOf(moment).flatMap((route) => {
      if (route.changed.length === 0) return [];
      const found =
        open.length > 0
          ? [ofHeldTask(route)]
          : [this.#ofVisitors(route, isLate), this.#ofProbes(route, isLate)];
      return found.map((one) => (typeof one === 'object' ? this.#weigh(route, one, isLate) : one));
    });
    return verdicts.find((one) => typeof one === 'object') ?? verdicts.find(Boolean);
  }

  #weigh(route: Route, complaint: Complaint, isLate: boolean): ReleaseFault | 'wait' | undefined {
    if (judgeRoute('release', complaint) === 'fine') return undefined;
    const { isPending, note } = this.#source.disturbances.inquire(route);
    const { part, now } = route;
    if (this.#awaitsMigration(route)) this.#migratingAtMs.set(part.spec.name, now.nowMs);
    const migratedMs = now.nowMs - (this.#migratingAtMs.get(part.spec.name) ?? -Infinity);
    const forMs = isPending
      ? 0
      : Math.min(this.#settledMs(route), migratedMs, this.#source.disturbances.calmMs(route));
    const verdict = judgeRoute('release', { ...complaint, forMs: isLate ? Infinity : forMs });
    if (verdict !== 'failing') return verdict === 'unproven' ? undefined : 'wait';
    const held = heldTask(route.view, route.service);
    return {
      ...faultWith(part.spec.name, complaint.cause + note),
      taskIds: held ? [held.id] : [],
    };
  }

  /** A changed service may be migrating its data, so it gets the release's whole timeout. */
  #awaitsMigration({ view, part, service, changed, now }: Route): boolean {
    const held = heldTask(view, service);
    const probe = probeOf(service.current.spec);
    if (!probe || !changed.some((one) => writesData(view, one))) return false;
    const writer = held && mayMigrate(view, held) ? held : undefined;
    const key = writer?.id ?? part.spec.name;
    const trial =
      this.#failing.get(key) ??
      new RouteTrial(probe, this.#source.startProbe, writer && ((_, { id }) => id === key));
    this.#failing.set(key, trial);
    return trial.suggestsMigration(view, service, now.nowMs);
  }

  #ofVisitors(route: Route, isLate: boolean): Complaint | 'wait' | undefined {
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
      return !isLate && Math.max(sinceMs, now.nowMs - lastActiveMs) < recentMs ? 'wait' : undefined;
    }
    const count = `${Math.round(minute.failures)} of its last ${Math.round(minute.attempts)} requests`;
    const cause = causeOf(route, `has failed ${count}`);
    return { latest, before, totals: [minute], maxErrors, cause };
  }

  #ofProbes(route: Route, isLate: boolean): Complaint | 'wait' | undefined {
    const { view, release, part, service, now } = route;
    const before = probedOf(release, part)?.before;
    const trial = this.#trial(this.#after, route, service.current.spec);
    if (!trial?.poll(view, service, now.nowMs, isGoodStatus(before))) return undefined;
    const { status, probe } = trial;
    // The first probe gets its time, also past the deadline.
    const isOverdue = isLate && isGoodStatus(before) && this.#settledMs(route) > slowPageMs;
    if (status === undefined && !isOverdue) return 'wait';
    const answer = !status
      ? `has not answered GET ${probe.path}`
      : `has answered GET ${probe.path} with status ${status} instead of ${before}`;
    // The trial goes on until a probe passes, so time proves the fault. A page that hangs allows only few probes.
    return { latest: allFailed(fewRequests), cause: causeOf(route, answer) + probeAdvice };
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
      ? { ...moment, startedAtMs: release.startedAtMs, part, service, changed }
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
function ofHeldTask({ view, release, part, service }: Route): Complaint | undefined {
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
