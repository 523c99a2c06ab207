import type { Random } from '../../../common/pure/random.ts';

export interface LinkRates {
  /** The mean delay of one message on the link, in milliseconds. */
  readonly delayMs: number;
  /** The probability that a message breaks its connection. */
  readonly breaks: number;
}

export type LinkDirection = 'up' | 'down';

/**
 * One machine's link to the simulated network. Its outgoing and incoming directions can be cut
 * separately.
 */
export class NodeLink {
  readonly #random: Random;
  readonly #isCut = { up: false, down: false };
  rates: LinkRates;

  constructor(random: Random, rates: LinkRates) {
    this.#random = random;
    this.rates = rates;
  }

  get isCut(): boolean {
    return this.#isCut.up || this.#isCut.down;
  }

  carries(direction: LinkDirection): boolean {
    return !this.#isCut[direction];
  }

  cut(direction: LinkDirection | 'both'): void {
    if (direction !== 'down') this.#isCut.up = true;
    if (direction !== 'up') this.#isCut.down = true;
  }

  heal(): void {
    this.#isCut.up = false;
    this.#isCut.down = false;
  }

  /**
   * Draws the delay of one message in milliseconds: exponentially distributed, with occasional long
   * spikes.
   */
  delayMs(): number {
    const spike = this.#random.below(200) === 0 ? 20 : 1;
    return -Math.log(1 - this.#random.unit()) * this.rates.delayMs * spike;
  }

  /** Decides at random whether the current message breaks its connection. */
  breaks(): boolean {
    return this.#random.unit() < this.rates.breaks;
  }
}
