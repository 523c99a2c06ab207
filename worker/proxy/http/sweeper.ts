import type { Clock } from '../../../common/ports/clock.ts';
import type { TaskGroup } from '../../../common/run/task-group.ts';

/** Interval at which the proxy checks the timeouts of HTTP connections. Each may expire up to two intervals late. */
export const httpSweepMs = 1_000;

/** A connection that checks its own timeouts. */
export interface Swept {
  sweep(nowMs: number): void;
}

/** Lets each connection check its timeouts every `httpSweepMs`. That costs far less than a timer for each request. */
export class Sweeper {
  readonly #clock: Clock;
  readonly #group: TaskGroup;
  readonly #members = new Set<Swept>();
  #isRunning = false;

  constructor(clock: Clock, group: TaskGroup) {
    this.#clock = clock;
    this.#group = group;
  }

  add(member: Swept): void {
    this.#members.add(member);
    if (this.#isRunning || this.#group.signal.aborted) return;
    this.#isRunning = true;
    this.#group.spawn('http timeouts', (signal) => this.#run(signal));
  }

  delete(member: Swept): void {
    this.#members.delete(member);
  }

  async #run(signal: AbortSignal): Promise<void> {
    while (this.#members.size > 0) {
      await this.#clock.sleep(httpSweepMs, signal);
      const nowMs = this.#clock.nowMs();
      for (const member of this.#members) member.sweep(nowMs);
    }
    this.#isRunning = false;
  }
}

/** Measures how long something has been inactive, to the precision of a sweep, without reading the clock for each activity. */
export class IdleTime {
  #sinceMs: number | undefined;

  reset(): void {
    this.#sinceMs = undefined;
  }

  /** Returns the time since the first call after the last `reset`. */
  at(nowMs: number): number {
    this.#sinceMs ??= nowMs;
    return nowMs - this.#sinceMs;
  }
}
