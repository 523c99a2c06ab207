import type { NodeId, ServiceId } from '../../common/pure/ids.ts';
import type { StoreView } from '../store/view.ts';

/** The longest window. Windows over 10 s begin with a precision of 5 s. */
export const trafficWindowMsMax = 60_000;
/** The spec version under which nodes count the requests that no task was available for. */
export const noTaskVersion = 0;

/** The traffic of a window. A count may be fractional, because a report that spans the window's start counts in part. */
export interface TrafficFigures {
  readonly requests: number;
  /** Requests that failed for the client: a 5xx status, or a response that broke off. At most `requests`. */
  readonly errors: number;
  /** Failed connections and attempts that the proxy repeated on another task. They are in neither count above. */
  readonly retried: number;
  /** The `requests` whose client left before the response headers. They are not in `errors`. */
  readonly abandoned: number;
  /** The `requests` whose client got a 4xx status. */
  readonly clientErrors: number;
  /** Requests that an update's new tasks answered with a 4xx status, although the old tasks served their path. */
  readonly newlyRefused: number;
  /** Requests that hung or were abandoned on an update's new tasks, although they did not on the old tasks. */
  readonly newlyStalled: number;
  /** The time until the response headers, summed over `requests`. */
  readonly latencySumMs: number;
  /** The average number of requests in flight during the window. 0 for totals. */
  readonly meanInFlight: number;
  /** Requests in flight at the last report, without WebSockets. */
  readonly inFlight: number;
  /** Those of `inFlight` that a task has had for 5 s without sending response headers. They are not yet in `requests`. Long polls hang too. */
  readonly hanging: number;
  readonly webSockets: number;
}

export const noTraffic: TrafficFigures = {
  requests: 0,
  errors: 0,
  retried: 0,
  abandoned: 0,
  clientErrors: 0,
  newlyRefused: 0,
  newlyStalled: 0,
  latencySumMs: 0,
  meanInFlight: 0,
  inFlight: 0,
  hanging: 0,
  webSockets: 0,
};

export interface TrafficQuery {
  readonly serviceId: ServiceId;
  /** Selects one route by its name. By default, all routes count together. */
  readonly route?: string | undefined;
  /** The time on the manager's monotonic clock, as in `DecideTime`. */
  readonly nowMs: number;
  /** Above 0 and at most `trafficWindowMsMax`, or `Infinity` for the totals of each version. Their sum falls when an idle version or a node is dropped. */
  readonly windowMs: number;
  /** Selects the spec versions of tasks. A task keeps its version when only the replica count changes. */
  readonly versions?: (specVersion: number) => boolean;
}

/**
 * Why a node's figures are incomplete. `silent`: it has no session, no proxy or no route yet, or this manager
 * does not hear its manager. `late`: a report that it announced is overdue. `recent`: its reports began or resumed within the window.
 */
export type TrafficGap = 'silent' | 'late' | 'recent';

export interface TrafficReading {
  /** While `isComplete` is false, the figures are only lower bounds, and zero does not mean idle. */
  readonly sum: TrafficFigures;
  readonly byVersion: ReadonlyMap<number, TrafficFigures>;
  /** True when every node that is not down has reported throughout the window. Totals only need them to report now. */
  readonly isComplete: boolean;
  readonly gaps: ReadonlyMap<NodeId, TrafficGap>;
  /** Since when all those nodes have reported without a gap. Undefined while one does not report. */
  readonly completeSinceMs: number | undefined;
  /** When the selected versions last had a request or anything open, also before the window. Undefined if this manager knows of none. */
  readonly lastActiveMs: number | undefined;
}

/** All that one manager has heard of a service's requests. The counts never fall, so two readings give the requests between them. */
export interface TrafficTotals extends Pick<
  TrafficFigures,
  'requests' | 'errors' | 'abandoned' | 'clientErrors'
> {
  /** The longest time for which a request was held, in the reports that came after `sinceMs` on the manager's monotonic clock. */
  longestWaitMs(sinceMs: number): number;
}

/**
 * The traffic of routed services, as one manager has heard it. It is observed state: it is in no log, and managers differ slightly. It does not
 * change during a decision. A decider that implements `keysOfTraffic` is woken by each report, but not when a window merely moves on.
 */
export interface TrafficView {
  read(view: StoreView, query: TrafficQuery): TrafficReading;
  totals(serviceId: ServiceId): TrafficTotals;
}

export function addFigures(left: TrafficFigures, right: TrafficFigures): TrafficFigures {
  return {
    requests: left.requests + right.requests,
    errors: left.errors + right.errors,
    retried: left.retried + right.retried,
    abandoned: left.abandoned + right.abandoned,
    clientErrors: left.clientErrors + right.clientErrors,
    newlyRefused: left.newlyRefused + right.newlyRefused,
    newlyStalled: left.newlyStalled + right.newlyStalled,
    latencySumMs: left.latencySumMs + right.latencySumMs,
    meanInFlight: left.meanInFlight + right.meanInFlight,
    inFlight: left.inFlight + right.inFlight,
    hanging: left.hanging + right.hanging,
    webSockets: left.webSockets + right.webSockets,
  };
}
