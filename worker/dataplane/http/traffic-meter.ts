import { limits } from '../../../common/pure/limits.ts';
import {
  newTrafficReport,
  newVersionTraffic,
  type LimitRefusal,
  type TrafficReport,
  type VersionTraffic,
} from '../../../proto/gen/traffic.ts';

/** The status that the counts and the access log record when the client left before the response. */
export const abandonedStatus = 499;

/** Counts the traffic of one spec version of a route between two reports. `VersionTraffic` explains the figures. */
export class VersionCounter {
  readonly #changed: () => void;
  #requests = 0;
  #errors = 0;
  #retried = 0;
  #abandoned = 0;
  #clientErrors = 0;
  #newlyRefused = 0;
  #newlyStalled = 0;
  #latencySumMs = 0;
  #longestWaitMs = 0;
  /** The end times of requests minus their start times. Adding the time for each open one gives the integral. */
  #busyMs = 0;
  #inFlight = 0;
  #hanging = 0;
  #webSockets = 0;

  constructor(changed: () => void) {
    this.#changed = changed;
  }

  get isOpen(): boolean {
    return this.#inFlight + this.#webSockets > 0;
  }

  began(nowMs: number): void {
    this.#inFlight += 1;
    this.#busyMs -= nowMs;
    this.#changed();
  }

  ended(nowMs: number): void {
    this.#inFlight -= 1;
    this.#busyMs += nowMs;
    this.#changed();
  }

  answered(status: number, latencyMs: number): void {
    this.#requests += 1;
    if (status >= 500) this.#errors += 1;
    else if (status === abandonedStatus) this.#abandoned += 1;
    else if (status >= 400) this.#clientErrors += 1;
    this.#latencySumMs += latencyMs;
    this.#changed();
  }

  /** Counts an error for a request that was answered with a good status. */
  brokeOff(): void {
    this.#errors += 1;
    this.#changed();
  }

  /** Notes for how long a request has been held. */
  waited(waitMs: number): void {
    this.#longestWaitMs = Math.max(this.#longestWaitMs, waitMs);
  }

  retried(): void {
    this.#retried += 1;
    this.#changed();
  }

  /** Counts a request that a task has handled worse than its route did before. */
  regressed(isStall: boolean): void {
    if (isStall) this.#newlyStalled += 1;
    else this.#newlyRefused += 1;
    this.#changed();
  }

  /** Notes that a request in flight has begun or ceased to hang. */
  hangs(change: 1 | -1): void {
    this.#hanging += change;
    this.#changed();
  }

  /** Turns a request in flight into an open WebSocket. */
  upgraded(nowMs: number): void {
    this.#webSockets += 1;
    this.ended(nowMs);
  }

  webSocketClosed(): void {
    this.#webSockets -= 1;
    this.#changed();
  }

  /** Returns the figures and restarts the counts. */
  take(nowMs: number): Partial<VersionTraffic> {
    const figures = {
      requests: this.#requests,
      errors: this.#errors,
      retried: this.#retried,
      abandoned: this.#abandoned,
      clientErrors: this.#clientErrors,
      newlyRefused: this.#newlyRefused,
      newlyStalled: this.#newlyStalled,
      latencySumMs: this.#latencySumMs,
      longestWaitMs: this.#longestWaitMs,
      busyMs: Math.max(0, this.#busyMs + this.#inFlight * nowMs),
      inFlight: this.#inFlight,
      hanging: this.#hanging,
      webSockets: this.#webSockets,
    };
    [this.#requests, this.#errors, this.#retried, this.#latencySumMs] = [0, 0, 0, 0];
    [this.#abandoned, this.#clientErrors, this.#newlyRefused, this.#newlyStalled] = [0, 0, 0, 0];
    this.#longestWaitMs = 0;
    this.#busyMs = -this.#inFlight * nowMs;
    return figures;
  }
}

interface Counted {
  readonly route: string;
  readonly specVersion: number;
  readonly counter: VersionCounter;
}

/** Counts the traffic of all routes for the managers. It has no timer: the daemon takes each report. */
export class TrafficMeter {
  /** By service. Each has only a few at a time. */
  readonly #counters = new Map<string, readonly Counted[]>();
  /** The latest refusal by each limit. */
  readonly #refusals = new Map<string, LimitRefusal>();
  readonly #wake: () => void;
  #size = 0;
  #hasChanged = false;
  #owesReport = false;
  #hasGap = false;

  /** @param wake is called at the first change after a report */
  constructor(wake: () => void) {
    this.#wake = wake;
  }

  /** True when something has changed, or the last report has announced another. */
  get hasReport(): boolean {
    return this.#hasChanged || this.#owesReport;
  }

  /** The caller may keep the counter only while it has something open on it. */
  counter(serviceId: string, specVersion: number, route: string = ''): VersionCounter {
    for (const one of this.#counters.get(serviceId) ?? [])
      if (one.specVersion === specVersion && one.route === route) return one.counter;
    return this.#add(serviceId, specVersion, route);
  }

  refused(refusal: LimitRefusal): void {
    if (this.#refusals.size < limits.trafficReportRefusals)
      this.#refusals.set(`${refusal.limit} ${refusal.serviceId} ${refusal.route}`, refusal);
    this.#changed();
  }

  /** @param isFirst drops the counts, which have piled up for an unknown time */
  take(nowMs: number, isFirst: boolean): TrafficReport {
    const all = this.#takeAll(nowMs);
    const first = isFirst || this.#hasGap || all.length > limits.trafficReportVersions;
    const more = this.#hasChanged;
    [this.#owesReport, this.#hasChanged, this.#hasGap] = [more, false, false];
    const versions = first ? onlyOpen(all).slice(0, limits.trafficReportVersions) : all;
    const refusals = first ? [] : [...this.#refusals.values()];
    this.#refusals.clear();
    return newTrafficReport({ first, more, versions, refusals });
  }

  readonly #changed = (): void => {
    if (this.#hasChanged) return;
    this.#hasChanged = true;
    this.#wake();
  };

  #add(serviceId: string, specVersion: number, route: string): VersionCounter {
    const counter = new VersionCounter(this.#changed);
    if (this.#size >= limits.trafficReportVersions) {
      this.#dropClosed();
      this.#hasGap = true;
    }
    const versions = this.#counters.get(serviceId) ?? [];
    this.#counters.set(serviceId, [...versions, { route, specVersion, counter }]);
    this.#size += 1;
    return counter;
  }

  #takeAll(nowMs: number): VersionTraffic[] {
    const all = [...this.#counters].flatMap(([serviceId, versions]) =>
      versions.map(({ route, specVersion, counter }) =>
        newVersionTraffic({ serviceId, route, specVersion, ...counter.take(nowMs) }),
      ),
    );
    this.#dropClosed();
    return all;
  }

  #dropClosed(): void {
    for (const [serviceId, versions] of this.#counters) {
      const open = versions.filter(({ counter }) => counter.isOpen);
      this.#size -= versions.length - open.length;
      if (open.length === 0) this.#counters.delete(serviceId);
      else this.#counters.set(serviceId, open);
    }
  }
}

function onlyOpen(versions: readonly VersionTraffic[]): VersionTraffic[] {
  return versions
    .filter(({ inFlight, webSockets }) => inFlight + webSockets > 0)
    .map(({ serviceId, route, specVersion, inFlight, hanging, webSockets }) =>
      newVersionTraffic({ serviceId, route, specVersion, inFlight, hanging, webSockets }),
    );
}
