import { newHttpLatencyBucket, newHttpStats, type HttpStats } from '../../../proto/gen/node.ts';
import { httpLatencyBoundsMs } from './latency-bounds.ts';

/** Counts the requests of one service. */
export class RequestCounts {
  serviceName = '';
  retries = 0;
  /** Indexed by the first digit of the status. A status above 599 counts as a server error. */
  readonly #byClass = new Float64Array(6);
  readonly #byLatency = new Float64Array(httpLatencyBoundsMs.length + 1);
  #latencySumMs = 0;

  add(status: number, latencyMs: number): void {
    let bucket = 0;
    while (latencyMs > (httpLatencyBoundsMs[bucket] ?? Infinity)) bucket += 1;
    increment(this.#byLatency, bucket);
    increment(this.#byClass, Math.min(5, Math.floor(status / 100)));
    this.#latencySumMs += latencyMs;
  }

  toStats(serviceId: string): HttpStats {
    const [
      ,
      informational = 0,
      successful = 0,
      redirections = 0,
      clientErrors = 0,
      serverErrors = 0,
    ] = this.#byClass;
    return newHttpStats({
      serviceId,
      serviceName: this.serviceName,
      informational,
      successful,
      redirections,
      clientErrors,
      serverErrors,
      latencyBuckets: Array.from(this.#byLatency, (count) => newHttpLatencyBucket({ count })),
      latencySumMs: this.#latencySumMs,
      retries: this.retries,
    });
  }
}

function increment(counts: Float64Array, index: number): void {
  counts[index] = (counts[index] ?? 0) + 1;
}
