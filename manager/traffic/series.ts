import type { VersionTraffic } from '../../proto/gen/traffic.ts';
import { openMax } from './clamp.ts';
import { noTraffic, trafficWindowMsMax, type TrafficFigures } from './traffic-view.ts';

/** Samples older than this are thinned to one in `coarseMs`. */
const fineMs = 10_000;
const coarseMs = 5_000;

type Counts = Omit<TrafficFigures, 'meanInFlight' | 'inFlight' | 'hanging' | 'webSockets'> &
  Pick<VersionTraffic, 'busyMs'>;

/** The running totals at one time. */
interface Sample extends Counts {
  readonly atMs: number;
}

const zero: Sample = { ...noTraffic, atMs: 0, busyMs: 0 };

/** The recent traffic of one spec version of a service on one node. */
export class Series {
  #samples: Sample[] = [];
  #inFlight = 0;
  #hanging = 0;
  #webSockets = 0;

  get isOpen(): boolean {
    return this.#inFlight + this.#webSockets > 0;
  }

  get lastMs(): number {
    return this.#samples.at(-1)?.atMs ?? -Infinity;
  }

  /** Adds a report, whose counts are spread evenly from `fromMs` to `toMs`. */
  add(report: VersionTraffic, fromMs: number, toMs: number): void {
    const start = this.#at(fromMs);
    if (fromMs > this.lastMs) this.#samples.push(start);
    // Before `fromMs`, the requests in flight were constant, and `start` includes them.
    const busyMs = toMs > fromMs ? report.busyMs : 0;
    this.#samples.push(plus(start, { ...report, busyMs }, 1, toMs));
    this.#inFlight = report.inFlight;
    this.#hanging = report.hanging;
    this.#webSockets = report.webSockets;
    this.#thin(toMs);
  }

  figures(endMs: number, windowMs: number): TrafficFigures {
    const start = windowMs === Infinity ? zero : this.#at(endMs - windowMs);
    const { atMs: _, busyMs, ...counts } = plus(this.#at(endMs), start, -1, 0);
    return {
      ...counts,
      errors: Math.min(counts.errors, counts.requests),
      meanInFlight: Math.min(openMax, busyMs / windowMs),
      inFlight: this.#inFlight,
      hanging: this.#hanging,
      webSockets: this.#webSockets,
    };
  }

  #at(atMs: number): Sample {
    const index = this.#samples.findLastIndex((sample) => sample.atMs <= atMs);
    const before = this.#samples[index];
    const after = this.#samples[index + 1];
    if (before === undefined) return { ...(after ?? zero), atMs };
    const sinceMs = atMs - before.atMs;
    if (after === undefined)
      return { ...before, atMs, busyMs: before.busyMs + this.#inFlight * sinceMs };
    return plus(before, plus(after, before, -1, 0), sinceMs / (after.atMs - before.atMs), atMs);
  }

  #thin(nowMs: number): void {
    const kept: Sample[] = [];
    for (const [index, sample] of this.#samples.entries()) {
      const nextMs = this.#samples[index + 1]?.atMs ?? Infinity;
      const isExpired = nextMs < nowMs - trafficWindowMsMax;
      const isDense =
        nextMs < nowMs - fineMs && nextMs - (kept.at(-1)?.atMs ?? -Infinity) <= coarseMs;
      if (!isExpired && !isDense) kept.push(sample);
    }
    this.#samples = kept;
  }
}

function plus(left: Counts, right: Counts, factor: number, atMs: number): Sample {
  return {
    atMs,
    requests: left.requests + factor * right.requests,
    errors: left.errors + factor * right.errors,
    retried: left.retried + factor * right.retried,
    abandoned: left.abandoned + factor * right.abandoned,
    clientErrors: left.clientErrors + factor * right.clientErrors,
    newlyRefused: left.newlyRefused + factor * right.newlyRefused,
    newlyStalled: left.newlyStalled + factor * right.newlyStalled,
    latencySumMs: left.latencySumMs + factor * right.latencySumMs,
    busyMs: left.busyMs + factor * right.busyMs,
  };
}
