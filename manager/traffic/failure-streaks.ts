import { asId, type ServiceId } from '../../common/pure/ids.ts';
import type { VersionTraffic } from '../../proto/gen/traffic.ts';
import { upSinceMs } from '../specs/exits.ts';
import { isServing } from '../specs/serving.ts';
import type { StoreView } from '../store/view.ts';
import { noTaskVersion } from './traffic-view.ts';

/** A streak is a problem with this many failures over this time, which a restart or a wake does not take. */
const failuresMin = 3;
const spanMsMin = 40_000;
/** A streak without a request for this long is forgotten. */
const keptMs = 86_400_000;
/** A client that leaves sooner says nothing about the service. */
const patienceMsMin = 900;

/** The requests that a route has failed since it last served one. Times are on the manager's monotonic clock. */
export interface FailureStreak {
  readonly serviceId: ServiceId;
  readonly firstMs: number;
  readonly lastMs: number;
  /** Requests that got a 5xx status from a task, or from the proxy because the task did not answer. */
  readonly errors: number;
  /** Requests whose client gave up. */
  readonly abandoned: number;
  /** Requests that no task was available for. */
  readonly taskless: number;
  /** Requests that got a 4xx status for a page that worked before. */
  readonly missing: number;
}

/** Finds the routes that fail all their requests, however few those are. Any other 4xx status neither extends a streak nor ends it. */
export class FailureStreaks {
  readonly #streaks = new Map<ServiceId, FailureStreak>();

  note(traffic: VersionTraffic, nowMs: number): void {
    const { requests, errors, clientErrors, latencySumMs } = traffic;
    const serviceId = asId<'service'>(traffic.serviceId);
    if (requests > errors + clientErrors + traffic.abandoned) {
      this.#streaks.delete(serviceId);
      return;
    }
    const waitedMs = requests > 0 ? latencySumMs / requests : 0;
    const abandoned = waitedMs >= patienceMsMin ? traffic.abandoned : 0;
    if (errors + abandoned + traffic.newlyRefused === 0) return;
    const fresh = { firstMs: nowMs - waitedMs, errors: 0, abandoned: 0, taskless: 0, missing: 0 };
    const known = this.#streaks.get(serviceId) ?? fresh;
    const added =
      traffic.specVersion === noTaskVersion
        ? { taskless: known.taskless + errors + abandoned }
        : { errors: known.errors + errors, abandoned: known.abandoned + abandoned };
    const missing = known.missing + traffic.newlyRefused;
    this.#streaks.set(serviceId, { ...known, ...added, missing, serviceId, lastMs: nowMs });
  }

  /** The streaks that are a problem. One is left out while a task that started after its last failure has had no request. */
  list(view: StoreView, nowMs: number, clusterMs: number): FailureStreak[] {
    this.prune(view, nowMs);
    const hasNewTask = ({ serviceId, lastMs }: FailureStreak): boolean =>
      view
        .tasksOfService(serviceId)
        .some((task) => isServing(view, task) && clusterMs - upSinceMs(task) < nowMs - lastMs);
    return [...this.#streaks.values()].filter(
      (one) =>
        failuresOf(one) >= failuresMin && one.lastMs - one.firstMs >= spanMsMin && !hasNewTask(one),
    );
  }

  prune(view: StoreView, nowMs: number): void {
    for (const [id, { lastMs }] of this.#streaks)
      if (view.service(id)?.current.spec.route === undefined || nowMs - lastMs > keptMs)
        this.#streaks.delete(id);
  }
}

export function failuresOf({ errors, abandoned, taskless, missing }: FailureStreak): number {
  return errors + abandoned + taskless + missing;
}
