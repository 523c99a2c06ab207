import type { Clock } from '../../../common/ports/clock.ts';

/** Long enough for a service to be removed and created again, and for a user to accept the plan of a build. */
const graceMs = 3_600_000;

/** Delays the removal of unused things. A restart of the daemon starts the period again. */
export class GracePeriod {
  readonly #clock: Clock;
  #sinceMs: ReadonlyMap<string, number> = new Map();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Takes everything that is unused now, and returns what every call of the last hour has named. */
  expired(unused: readonly string[]): readonly string[] {
    const nowMs = this.#clock.nowMs();
    this.#sinceMs = new Map(unused.map((key) => [key, this.#sinceMs.get(key) ?? nowMs]));
    return unused.filter((key) => nowMs - (this.#sinceMs.get(key) ?? nowMs) >= graceMs);
  }
}
