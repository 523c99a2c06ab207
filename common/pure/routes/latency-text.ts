/** A cumulative latency histogram, as `GET /shoal/routes/{service}` returns it. */
export interface LatencyHistogram {
  readonly Requests: number;
  readonly LatencySumMs: number;
  readonly LatencyBuckets: readonly { readonly UpperMs: number; readonly Count: number }[];
}

/** Describes a histogram by its mean and the buckets of its percentiles. Returns an empty string without requests. */
export function latencyText({ Requests, LatencySumMs, LatencyBuckets }: LatencyHistogram): string {
  if (Requests === 0) return '';
  const percentiles = [50, 99].map((percent) => {
    const bucket = LatencyBuckets.find(({ Count }) => Count * 100 >= Requests * percent);
    return bucket === undefined
      ? `p${percent} over ${LatencyBuckets.at(-1)?.UpperMs ?? 0} ms`
      : `p${percent} within ${bucket.UpperMs} ms`;
  });
  return [`mean ${(LatencySumMs / Requests).toFixed(1)} ms`, ...percentiles].join(', ');
}
