import type { Clock } from '../../common/ports/clock.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import { noWarnings, stepWarnings, type ReportedWarnings } from '../lifecycle/reported-warnings.ts';

const warningsPollMs = 3000;

/** Polls the node's warnings, and holds those that its description reports to the managers. */
export class WarningWatch {
  readonly #clock: Clock;
  readonly #current: () => readonly string[];
  #state: ReportedWarnings = noWarnings;

  constructor(clock: Clock, current: () => readonly string[]) {
    this.#clock = clock;
    this.#current = current;
  }

  get reported(): readonly string[] {
    return this.#state.reported;
  }

  /** Applies the delay and the limit of `reported` to warnings that have keys. */
  onlyReported(warnings: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
    return new Map([...warnings].filter(([, text]) => this.reported.includes(text)));
  }

  /** @throws the signal's reason once `signal` aborts */
  async run(changed: () => void, signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#clock.sleep(pollDelayMs(this.#clock, warningsPollMs), signal);
      const before = this.reported;
      this.#state = stepWarnings(this.#state, this.#current(), this.#clock.nowMs());
      if (this.reported !== before) changed();
    }
  }
}
