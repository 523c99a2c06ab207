/** The clocks of one process. */
export interface LocalTime {
  /** Monotonic clock reading. */
  readonly nowMs: number;
  /** Wall-clock reading, which may jump. */
  readonly wallMs: number;
}

/**
 * The current cluster time in whole milliseconds, for code that has no `ClusterTime`. The stored
 * time advances only with change sets, so the wall clock counts whenever it is ahead.
 */
export function clusterNowMs(stored: { readonly clusterMs: number }, wallMs: number): number {
  return Math.max(stored.clusterMs, Math.floor(wallMs));
}

/** Minimum rate of cluster time, relative to real time, while it is ahead of the wall clock. */
const paceMin = 0.9;

/**
 * Estimates cluster time between change sets by advancing the store's time with the monotonic
 * clock.
 *
 * If it is ahead of the wall clock, for example after that was set back, it runs slightly slower
 * until the two meet. It never decreases, and durations stay nearly exact.
 */
export class ClusterTime {
  #clusterMs: number;
  #atMs: number;

  constructor(storeMs: number, nowMs: number) {
    this.#clusterMs = storeMs;
    this.#atMs = nowMs;
  }

  /**
   * Returns the current cluster time. `storeMs` is the cluster time of the last applied change set.
   */
  at(storeMs: number, { nowMs, wallMs }: LocalTime): number {
    const passedMs = nowMs - this.#atMs;
    const earliestMs = this.#clusterMs + passedMs * paceMin;
    const latestMs = this.#clusterMs + passedMs;
    this.#clusterMs = Math.max(storeMs, earliestMs, Math.min(latestMs, wallMs));
    this.#atMs = nowMs;
    return Math.floor(this.#clusterMs);
  }
}
