import { type HistoryRange, historyRanges } from '../../common/pure/time/history-ranges.ts';
import { limits } from '../../common/pure/limits.ts';

/** The three sums that a series keeps for each step. */
export type Sums = readonly [number, number, number];

export interface Series {
  /** One ring for each range, one after the other. */
  readonly values: Float32Array;
  writtenAtMs: number;
}

const columns = 3;
const ranges = Object.values(historyRanges);
const rings = ranges.map((range, index) => ({
  ...range,
  start: ranges.slice(0, index).reduce((sum, { points }) => sum + points, 0),
}));
type Ring = (typeof rings)[number];

/** The length of `Series.values`. */
export const seriesLength: number = ranges.reduce((sum, { points }) => sum + points, 0) * columns;
const keepMs = Math.max(...ranges.map(({ stepMs, points }) => stepMs * points));
/** A full table gives up a series only after this long without a value, so that live series do not evict each other. */
const evictAfterMs = 900_000;

/** Named series of sums in ring buffers of fixed size. Its time never goes back. */
export class SeriesTable {
  readonly series: Map<string, Series>;
  #timeMs: number;

  constructor(timeMs: number, series: Map<string, Series> = new Map()) {
    this.#timeMs = timeMs;
    this.series = series;
  }

  get timeMs(): number {
    return this.#timeMs;
  }

  /** Moves the time forward, and forgets what has become too old. */
  advance(timeMs: number): void {
    if (timeMs <= this.#timeMs) return;
    for (const [key, { writtenAtMs }] of this.series)
      if (timeMs - writtenAtMs > keepMs) this.series.delete(key);
    for (const ring of rings) {
      const last = stepOf(ring, timeMs);
      const first = Math.max(stepOf(ring, this.#timeMs), last - ring.points) + 1;
      for (let step = first; step <= last; step++) {
        const at = offsetOf(ring, step);
        for (const { values } of this.series.values()) values.fill(0, at, at + columns);
      }
    }
    this.#timeMs = timeMs;
  }

  /** Adds to the current step of every range. Returns false if the table has no room for a new series. */
  add(key: string, sums: Sums): boolean {
    const series = this.series.get(key) ?? this.#create(key);
    if (series === undefined) return false;
    series.writtenAtMs = this.#timeMs;
    for (const ring of rings) {
      const at = offsetOf(ring, stepOf(ring, this.#timeMs));
      for (const [column, sum] of sums.entries())
        series.values[at + column] = (series.values[at + column] ?? 0) + sum;
    }
    return true;
  }

  /** Returns the steps of a range up to `lastStep`, which counts from time 0. Steps without values have zeros. */
  read(key: string, range: HistoryRange, lastStep: number): readonly Sums[] {
    const { stepMs, points } = historyRanges[range];
    const ring = rings.find((each) => each.stepMs === stepMs);
    const values = this.series.get(key)?.values;
    return Array.from({ length: points }, (_, index) => {
      const step = lastStep - points + 1 + index;
      const age = Math.floor(this.#timeMs / stepMs) - step;
      if (ring === undefined || values === undefined || age < 0 || age >= points) return [0, 0, 0];
      const at = offsetOf(ring, step);
      return [values[at] ?? 0, values[at + 1] ?? 0, values[at + 2] ?? 0];
    });
  }

  #create(key: string): Series | undefined {
    if (this.series.size >= limits.historySeries) {
      let oldest = '';
      let oldestMs = this.#timeMs - evictAfterMs;
      for (const [other, { writtenAtMs }] of this.series)
        if (writtenAtMs < oldestMs) [oldest, oldestMs] = [other, writtenAtMs];
      if (!this.series.delete(oldest)) return undefined;
    }
    const series = { values: new Float32Array(seriesLength), writtenAtMs: this.#timeMs };
    this.series.set(key, series);
    return series;
  }
}

function stepOf({ stepMs }: Ring, timeMs: number): number {
  return Math.floor(timeMs / stepMs);
}

function offsetOf({ start, points }: Ring, step: number): number {
  return (start + (((step % points) + points) % points)) * columns;
}
