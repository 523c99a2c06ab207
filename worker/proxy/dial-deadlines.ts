import type { Clock } from '../../common/ports/clock.ts';
import type { TaskGroup } from '../../common/run/task-group.ts';

/** Timeout for connecting to one endpoint. The last attempt gets twice as long. */
export const proxyDialMs = 1_000;

/** A connection attempt to a backend that is subject to a timeout. */
export interface TimedDial {
  /** Called after `proxyDialMs`, when the attempt is no longer tracked. */
  expired(): void;
}

/**
 * Times out connection attempts to backends. All have the same timeout, so one timer serves them
 * all.
 */
export class DialDeadlines {
  readonly #clock: Clock;
  readonly #group: TaskGroup;
  /** The deadline of each connection attempt, earliest first. */
  readonly #endMs = new Map<TimedDial, number>();
  #isWatched = false;

  constructor(clock: Clock, group: TaskGroup) {
    this.#clock = clock;
    this.#group = group;
  }

  add(dial: TimedDial): void {
    this.#endMs.set(dial, this.#clock.nowMs() + proxyDialMs);
    if (this.#isWatched) return;
    this.#isWatched = true;
    this.#group.spawn('dial deadlines', (signal) => this.#watch(signal));
  }

  /** Cancels the timeout of a connection attempt. Idempotent. */
  delete(dial: TimedDial): void {
    this.#endMs.delete(dial);
  }

  async #watch(signal: AbortSignal): Promise<void> {
    for (let next = this.#nextMs(); next !== undefined; next = this.#nextMs()) {
      await this.#clock.sleep(Math.max(0, next - this.#clock.nowMs()), signal);
      this.#expire(this.#clock.nowMs());
    }
    this.#isWatched = false;
  }

  #nextMs(): number | undefined {
    for (const endMs of this.#endMs.values()) return endMs;
    return undefined;
  }

  #expire(nowMs: number): void {
    for (const [dial, endMs] of this.#endMs) {
      if (endMs > nowMs) return;
      this.#endMs.delete(dial);
      dial.expired();
    }
  }
}
