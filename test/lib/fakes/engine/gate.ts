import type { Clock } from '../../../../common/ports/clock.ts';
import type { Random } from '../../../../common/pure/random.ts';
import { unreachable } from './failure.ts';

/** Random faults and latency of the fake engine. Probabilities are in [0, 1). */
export interface FakeFaults {
  /** The probability that an engine call fails before it takes effect. */
  readonly refusedCalls: number;
  /** The probability that an engine call takes effect but its response is lost. */
  readonly lostAnswers: number;
  /** The maximum random latency of an engine call, in milliseconds. */
  readonly callMsMax: number;
  /** The maximum random delay of an engine event, in milliseconds. Events stay in order. */
  readonly eventMsMax: number;
}

const noFaults: FakeFaults = { refusedCalls: 0, lostAnswers: 0, callMsMax: 0, eventMsMax: 0 };

/** Injects outages, hangs, latency and lost responses into every call to the fake engine. */
export class Gate {
  readonly #clock: Clock;
  readonly #random: Random;
  #faults: FakeFaults;
  #state: 'open' | 'closed' | 'hung' = 'open';
  readonly #counts = new Map<string, number>();
  /**
   * Aborted whenever the engine starts, stops or hangs, to wake the calls that wait on a hung
   * engine.
   */
  #epoch = new AbortController();

  constructor(clock: Clock, random: Random, faults: Partial<FakeFaults>) {
    this.#clock = clock;
    this.#random = random;
    this.#faults = { ...noFaults, ...faults };
  }

  open(): void {
    this.#enter('open');
  }

  close(): void {
    this.#enter('closed');
  }

  hang(): void {
    this.#enter('hung');
  }

  setFaults(faults: Partial<FakeFaults>): void {
    this.#faults = { ...this.#faults, ...faults };
  }

  eventDelayMs(): number {
    const { eventMsMax } = this.#faults;
    return eventMsMax === 0 ? 0 : this.#random.below(eventMsMax + 1);
  }

  checkOpen(): void {
    if (this.#state === 'closed') throw unreachable('cannot connect to the engine');
  }

  /** The number of calls named `call` that have reached the engine, including failed ones. */
  count(call: string): number {
    return this.#counts.get(call) ?? 0;
  }

  /**
   * Runs one engine call with the injected latency and faults. On a hung engine the call fails
   * after `limitMs`.
   */
  async pass<T>(call: string, limitMs: number, signal: AbortSignal, action: () => T): Promise<T> {
    signal.throwIfAborted();
    this.checkOpen();
    this.#counts.set(call, this.count(call) + 1);
    if (this.#chance(this.#faults.refusedCalls)) {
      throw unreachable('the connection to the engine broke');
    }
    await this.#latency(signal);
    await this.#whileHung(limitMs, signal);
    const result = action();
    if (this.#chance(this.#faults.lostAnswers)) {
      throw unreachable('the connection to the engine broke');
    }
    return result;
  }

  #enter(state: 'open' | 'closed' | 'hung'): void {
    this.#state = state;
    this.#epoch.abort(unreachable('the connection to the engine broke'));
    this.#epoch = new AbortController();
  }

  #chance(probability: number): boolean {
    return probability > 0 && this.#random.unit() < probability;
  }

  async #latency(signal: AbortSignal): Promise<void> {
    const { callMsMax } = this.#faults;
    if (callMsMax === 0) return;
    await this.#clock.sleep(this.#random.below(callMsMax + 1), signal);
    this.checkOpen();
  }

  async #whileHung(limitMs: number, signal: AbortSignal): Promise<void> {
    const deadlineMs = this.#clock.nowMs() + limitMs;
    while (this.#state === 'hung') {
      const leftMs = deadlineMs - this.#clock.nowMs();
      if (leftMs <= 0) throw unreachable('the engine does not answer');
      const epoch = this.#epoch.signal;
      await this.#clock.sleep(leftMs, AbortSignal.any([signal, epoch])).catch(() => undefined);
      signal.throwIfAborted();
      this.checkOpen();
    }
  }
}
