// Holds the verdict of a release while a route of its stack fails. An update judges only its own route, but a database or a backend can break another's.
import type { Release, ReleaseFault } from '../../../proto/gen/objects.ts';
import { shortList } from '../../../proto/http/doctor-report.ts';
import { maxErrorsDefault } from '../../specs/rollout-labels.ts';
import { isAsleep, isStopped, replicasOf } from '../../store/replicas.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { hasAttempts, looksWorse, type Sample } from '../../traffic/error-shares.ts';
import { servedIn } from '../../traffic/regressions.ts';
import { trafficWindowMsMax, type TrafficView } from '../../traffic/traffic-view.ts';
import { faultWith, type PartProgress } from '../progress.ts';
import { partsOf, serviceOfPart } from '../stack.ts';

/** A service that counts as ready may need this long until it answers, as a database does for its recovery. */
const warmUpMs = 90_000;
/** A route that has had a request within this time gets as long to have the next one. */
const activeMs = 10_000;
/** Until then, the figures may be of requests from before the services settled. */
const reportMs = 1000;
/** The lowest limit for the rise in a route's share of failures. */
const limitMin = 0.2;
/** Fewer failures in the last minute do not fail a release. */
const failuresMin = 3;
/** The shortest of these that has a request says how a route does now. */
const windowsMs = [2_000, 10_000, trafficWindowMsMax];

interface Watched {
  readonly releaseId: string;
  /** By service id: the minute before the release. */
  readonly before: ReadonlyMap<string, Sample>;
  settledAtMs: number | undefined;
}

/** Times are on the monotonic clock. A new leader starts again, and takes what it then sees for normal. */
export class RouteWatch {
  readonly #traffic: TrafficView;
  readonly #stacks = new Map<string, Watched>();

  constructor(traffic: TrafficView) {
    this.#traffic = traffic;
  }

  /** Called at each decision about a stack, with its running release if it has one. */
  note(view: StoreView, stack: string, release: Release | undefined, nowMs: number): void {
    if (release?.hasFallback !== true) this.#stacks.delete(stack);
    else if (this.#stacks.get(stack)?.releaseId !== release.id) {
      const services = partsOf(view, release).flatMap((part) => serviceOfPart(view, part) ?? []);
      const before = new Map(
        services
          .filter(({ current }) => current.spec.route !== undefined)
          .map((one) => [one.id, this.#sample(view, one, nowMs, trafficWindowMsMax)] as const),
      );
      this.#stacks.set(stack, { releaseId: release.id, before, settledAtMs: undefined });
    }
  }

  /** Called when all services have settled. Returns undefined if the release may succeed. */
  judge(
    view: StoreView,
    stack: string,
    all: readonly PartProgress[],
    { nowMs, isLate }: { readonly nowMs: number; readonly isLate: boolean },
  ): ReleaseFault | 'wait' | undefined {
    const watched = this.#stacks.get(stack);
    if (watched === undefined || all.some(isTurnedOff)) return undefined;
    watched.settledAtMs ??= nowMs;
    const sinceMs = Math.max(1, nowMs - watched.settledAtMs);
    const isOver = isLate || sinceMs >= warmUpMs;
    for (const { part, service } of all) {
      const before = service && watched.before.get(service.id);
      const changed = all.filter((one) => one.part !== part && one.part.step !== undefined);
      const limit = Math.max(
        limitMin,
        service?.current.spec.rollout?.maxErrors ?? maxErrorsDefault,
      );
      if (!service || !before || changed.length === 0 || limit >= 1) continue;
      const samples = windowsMs.map((ms) =>
        this.#sample(view, service, nowMs, Math.min(ms, sinceMs)),
      );
      const [latest, minute = before] = [samples.find(hasAttempts), samples.at(-1)];
      const isDoubtful =
        latest && sinceMs >= reportMs
          ? looksWorse(latest, before, limit)
          : sinceMs < activeMs && this.#isActive(view, service, nowMs);
      if (isDoubtful && !isOver) return 'wait';
      if (isDoubtful && Math.round(minute.failures) >= failuresMin)
        return faultFor(part.spec.name, minute, changed);
    }
    return undefined;
  }

  #sample(view: StoreView, { id }: ServiceRow, nowMs: number, windowMs: number): Sample {
    const { sum } = this.#traffic.read(view, { serviceId: id, nowMs, windowMs });
    const failures = sum.errors + sum.newlyRefused;
    // Clients also abandon long polls, so that counts only while nothing is served.
    const abandoned = servedIn(sum) < 0.5 ? sum.abandoned : 0;
    return { attempts: servedIn(sum) + failures + abandoned, failures: failures + abandoned };
  }

  #isActive(view: StoreView, { id }: ServiceRow, nowMs: number): boolean {
    const query = { serviceId: id, nowMs, windowMs: activeMs };
    return nowMs - (this.#traffic.read(view, query).lastActiveMs ?? -Infinity) < activeMs;
  }
}

/** True if the release stops the service or scales it to 0, so failed requests are expected. */
function isTurnedOff({ part, service }: PartProgress): boolean {
  if (part.step === undefined || service === undefined) return false;
  return isStopped(service.current.spec) || (replicasOf(service) === 0 && !isAsleep(service));
}

function faultFor(name: string, sample: Sample, changed: readonly PartProgress[]): ReleaseFault {
  const names = changed.map(({ part }) => part.spec.name);
  const count = `${Math.round(sample.failures)} of its last ${Math.round(sample.attempts)} requests`;
  const cause = `the route of ${name} has failed ${count} since the release changed ${shortList(names)}`;
  return faultWith(name, cause);
}
