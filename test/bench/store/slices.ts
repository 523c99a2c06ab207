// Times slices (uninterrupted runs of work) on the main thread. Garbage collection pauses are
// subtracted and reported separately.
import { constants, performance, PerformanceObserver } from 'node:perf_hooks';
import { setFlagsFromString } from 'node:v8';

/**
 * Durations of the work slices with one name, in milliseconds, without garbage collection pauses.
 */
export interface SliceFigures {
  readonly count: number;
  readonly totalMs: number;
  /** The 99.9th percentile of the slice durations, in milliseconds. */
  readonly nearlyAllMs: number;
  readonly longestMs: number;
}

/** Durations of the garbage collection pauses, in milliseconds. */
export interface PauseFigures {
  readonly count: number;
  readonly totalMs: number;
  readonly longestMs: number;
}

interface Span {
  readonly startMs: number;
  readonly endMs: number;
}

interface Slice extends Span {
  readonly cpuMs: number;
}

const tickMs = 2;

/**
 * Runs one slice per event-loop iteration, as Shoal does, so that garbage collection runs between
 * slices.
 *
 * A slice's time is the smaller of its wall time without collection pauses and its thread's CPU
 * time. Pauses are reported late, so all slices are kept.
 */
export class Slices implements Disposable {
  readonly #pauses: (Span & { readonly isForced: boolean })[] = [];
  readonly #slices = new Map<string, Slice[]>();
  readonly #observer: PerformanceObserver;

  constructor() {
    // Incremental marking cannot be timed. Without it, all collection work appears as reported
    // pauses.
    setFlagsFromString('--no-incremental-marking');
    this.#observer = new PerformanceObserver((list) => {
      for (const pause of list.getEntries()) {
        const { startTime, duration } = pause;
        const { flags } = (pause as { detail?: { readonly flags: number } }).detail ?? { flags: 0 };
        const isForced = (flags & constants.NODE_PERFORMANCE_GC_FLAGS_FORCED) !== 0;
        this.#pauses.push({ startMs: startTime, endMs: startTime + duration, isForced });
      }
    });
    this.#observer.observe({ entryTypes: ['gc'] });
  }

  /** Times `work` as one slice. The caller must yield to the event loop afterwards. */
  time<Value>(name: string, work: () => Value): Value {
    const end = this.begin(name);
    const value = work();
    end();
    return value;
  }

  /** Starts timing a slice, and returns the function that ends it. */
  begin(name: string): () => void {
    const cpu = process.threadCpuUsage();
    const startMs = performance.now();
    return () => {
      const endMs = performance.now();
      const { user, system } = process.threadCpuUsage(cpu);
      const slices = this.#slices.get(name) ?? [];
      this.#slices.set(name, slices);
      slices.push({ startMs, endMs, cpuMs: (user + system) / 1000 });
    };
  }

  /** Yields to the event loop, as Shoal does after each slice of work. */
  async turn(): Promise<void> {
    await new Promise((resolve) => {
      setImmediate(resolve);
    });
  }

  figures(name: string): SliceFigures {
    const took = (this.#slices.get(name) ?? []).map((slice) => this.#ownMs(slice));
    took.sort((left, right) => left - right);
    return {
      count: took.length,
      totalMs: took.reduce((sum, ms) => sum + ms, 0),
      nearlyAllMs: took[Math.ceil(took.length * 0.999) - 1] ?? 0,
      longestMs: took.at(-1) ?? 0,
    };
  }

  forget(): void {
    this.#slices.clear();
  }

  /**
   * All garbage collection pauses except those that the benchmark forces. Node reports them only
   * after the next event-loop iteration.
   */
  pauses(): PauseFigures {
    const took = this.#pauses
      .filter(({ isForced }) => !isForced)
      .map(({ startMs, endMs }) => endMs - startMs);
    return {
      count: took.length,
      totalMs: took.reduce((sum, ms) => sum + ms, 0),
      longestMs: took.reduce((longest, ms) => Math.max(longest, ms), 0),
    };
  }

  [Symbol.dispose](): void {
    this.#observer.disconnect();
  }

  /** The clock of a thread's CPU time ticks too coarsely for short slices. */
  #ownMs(slice: Slice): number {
    const wallMs = slice.endMs - slice.startMs;
    if (wallMs < tickMs) return wallMs;
    return Math.min(slice.cpuMs, wallMs - this.#pausedIn(slice));
  }

  #pausedIn(slice: Span): number {
    let ms = 0;
    for (const pause of this.#pauses) {
      ms += Math.max(
        0,
        Math.min(pause.endMs, slice.endMs) - Math.max(pause.startMs, slice.startMs),
      );
    }
    return ms;
  }
}
