import type { Clock } from '../../common/ports/clock.ts';
import type { Wakeup } from '../../common/run/wakeup.ts';
import { backoffMs } from '../../common/pure/backoff.ts';
import { deadlines } from '../deadlines.ts';

/** Backoff between failed attempts to stop a container. */
const stopBackoff = { firstMs: 1_000, maxMs: 30_000 };

/** Retry backoff for one container that the engine fails to stop. */
export class StopRetry {
  readonly #clock: Clock;
  #retries = 0;
  #beganAtMs: number | undefined;
  #nextAtMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get hasBegun(): boolean {
    return this.#beganAtMs !== undefined;
  }

  /** Records the time of the first stop attempt. */
  begin(): void {
    this.#beganAtMs ??= this.#clock.nowMs();
  }

  /**
   * Records a failed stop attempt with grace period `graceMs`. @returns true when stops have failed
   * for so long that the task should be reported as FAILED
   */
  failed(graceMs: number): boolean {
    const nowMs = this.#clock.nowMs();
    this.#nextAtMs = nowMs + backoffMs(stopBackoff, this.#retries);
    this.#retries += 1;
    return nowMs - (this.#beganAtMs ?? nowMs) >= graceMs + deadlines.engineStopMs;
  }

  /**
   * Waits until the next attempt is due or `kicked` signals a change. @returns true when a stop may
   * be tried now; false when the caller must re-evaluate the task first
   */
  async wait(kicked: Wakeup, signal: AbortSignal): Promise<boolean> {
    const durationMs = this.#nextAtMs - this.#clock.nowMs();
    if (durationMs <= 0) return true;
    await kicked.waitUpTo({ clock: this.#clock, durationMs, signal });
    return false;
  }
}
