/** The source of randomness for election timeouts. */
export interface Randomness {
  /** Returns a uniformly distributed integer in [0, `bound`). `bound` is at least 1. */
  below(bound: number): number;
}
