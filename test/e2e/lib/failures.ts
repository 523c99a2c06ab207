/** A request that was not answered in full. */
export interface RequestFailure {
  /** Wall time at which the failed request was sent, in milliseconds. */
  readonly atMs: number;
  readonly tookMs: number;
  readonly error: string;
}

/** The start and end, in wall time, of a period in which a process was killed or down. */
export type Outage = readonly [fromMs: number, toMs: number];

/** The failures that no outage explains: a container or proxy that is killed may fail what was in flight on it, and nothing else. */
export function unexplained<Failure extends RequestFailure>(
  failures: readonly Failure[],
  outages: readonly Outage[],
): readonly Failure[] {
  return failures.filter(
    ({ atMs, tookMs }) =>
      !outages.some(([fromMs, toMs]) => atMs <= toMs && atMs + tookMs >= fromMs),
  );
}
