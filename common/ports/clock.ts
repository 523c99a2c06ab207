/** The source of time and timers. Only entry points and tests create a real clock. */
export interface Clock {
  /** Monotonic time in milliseconds, from an arbitrary epoch. For wall time see `wallMs`. */
  nowMs(): number;
  /** Milliseconds since the Unix epoch. May jump; only for times that people read. */
  wallMs(): number;
  /** Grows by the time for which the host is suspended, which `nowMs` does not count. */
  suspendedMs?(): number;
  /**
   * Resolves after `durationMs` (0 or more), measured on this clock.
   * @throws the signal's reason if `signal` aborts first.
   */
  sleep(durationMs: number, signal: AbortSignal): Promise<void>;
}
