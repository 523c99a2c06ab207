/** The inclusive upper bounds of the buckets in `HttpStats.latencyBuckets`, in milliseconds. */
export const httpLatencyBoundsMs: readonly number[] = [
  1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000,
];
