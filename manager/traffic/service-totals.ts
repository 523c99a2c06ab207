import type { VersionTraffic } from '../../proto/gen/traffic.ts';
import type { TrafficTotals } from './traffic-view.ts';

/** Waits are rounded up to a multiple of this. As `clampReport` limits their length, that also limits how many are kept. */
const waitStepMs = 100;

interface Wait {
  readonly atMs: number;
  readonly waitMs: number;
}

/** The running totals of one service, over all nodes, routes and spec versions. */
export class ServiceTotals implements TrafficTotals {
  requests = 0;
  errors = 0;
  abandoned = 0;
  clientErrors = 0;
  /** The waits that are longer than every later one, oldest first. */
  readonly #waits: Wait[] = [];

  add(report: VersionTraffic, nowMs: number): void {
    this.requests += report.requests;
    this.errors += report.errors;
    this.abandoned += report.abandoned;
    this.clientErrors += report.clientErrors;
    if (report.longestWaitMs > 0) this.#addWait(report.longestWaitMs, nowMs);
  }

  longestWaitMs(sinceMs: number): number {
    return this.#waits.find(({ atMs }) => atMs > sinceMs)?.waitMs ?? 0;
  }

  #addWait(exactMs: number, atMs: number): void {
    const waitMs = Math.ceil(exactMs / waitStepMs) * waitStepMs;
    this.#waits.length = this.#waits.findLastIndex((one) => one.waitMs > waitMs) + 1;
    this.#waits.push({ atMs, waitMs });
  }
}
