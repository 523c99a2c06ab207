import type { Machine } from '../machines/machine.ts';
import type { SimClock } from '../runner/sim-clock.ts';

/**
 * The network between machines: reachability and latency. A machine always reaches itself without
 * delay.
 */
export class Ways {
  readonly #clock: SimClock;
  /**
   * The number of active faults that block traffic from one machine to another, by the pair of
   * machine names.
   */
  readonly #blocked = new Map<string, number>();
  #changed = Promise.withResolvers<void>();

  constructor(clock: SimClock) {
    this.#clock = clock;
  }

  /**
   * True if no partition is active between machines. Cuts of a single machine's own link are not
   * counted.
   */
  get isWhole(): boolean {
    return this.#blocked.size === 0;
  }

  isOpen(from: Machine, to: Machine): boolean {
    if (from === to) return true;
    if (!from.link.carries('up') || !to.link.carries('down')) return false;
    return !this.#blocked.has(pairOf(from, to));
  }

  /**
   * Blocks traffic from each of `from` to each of `to`. Returns a function, to be called once, that
   * unblocks it.
   */
  block(from: readonly Machine[], to: readonly Machine[]): () => void {
    const pairs = from.flatMap((one) => to.map((other) => pairOf(one, other)));
    for (const pair of pairs) this.#blocked.set(pair, (this.#blocked.get(pair) ?? 0) + 1);
    return () => {
      for (const pair of pairs.splice(0)) {
        const left = (this.#blocked.get(pair) ?? 0) - 1;
        if (left > 0) this.#blocked.set(pair, left);
        else this.#blocked.delete(pair);
      }
      this.freed();
    };
  }

  /** Wakes the messages that wait for a blocked link. */
  freed(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers<void>();
  }

  /**
   * Waits for one message to travel between two machines. While the path is cut the message waits,
   * as in a TCP connection.
   */
  async pass(from: Machine, to: Machine): Promise<void> {
    if (from === to) return;
    await this.#clock.sleep(from.link.delayMs(), new AbortController().signal);
    while (!this.isOpen(from, to)) await this.#changed.promise;
  }
}

function pairOf(from: Machine, to: Machine): string {
  return `${from.name} ${to.name}`;
}
