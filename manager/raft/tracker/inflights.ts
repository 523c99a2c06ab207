import { invariant } from '../invariant.ts';

/** Limits on the unacknowledged appends to one follower. */
export interface InflightLimits {
  /** Maximum number of unacknowledged appends that carry entries; at least 1. */
  readonly messagesMax: number;
  /**
   * Limit on their payload bytes; the append that crosses it is still sent. Infinity means no
   * limit.
   */
  readonly bytesMax: number;
}

export interface Sent {
  /** Index of the last entry in the append. */
  readonly index: number;
  readonly bytes: number;
}

/** The sliding window of appends sent to one follower and not yet acknowledged, oldest first. */
export class Inflights {
  readonly limits: InflightLimits;
  /**
   * Appends before `#start` are acknowledged. They are trimmed once they make up more than half of
   * the array.
   */
  #sent: Sent[] = [];
  #start = 0;
  #bytes = 0;

  constructor(limits: InflightLimits) {
    this.limits = limits;
  }

  get count(): number {
    return this.#sent.length - this.#start;
  }

  /** The unacknowledged appends, oldest first. */
  get sent(): readonly Sent[] {
    return this.#sent.slice(this.#start);
  }

  get isFull(): boolean {
    return this.count >= this.limits.messagesMax || this.#bytes >= this.limits.bytesMax;
  }

  add(index: number, bytes: number): void {
    invariant(!this.isFull, 'nothing is sent beyond the window');
    this.#sent.push({ index, bytes });
    this.#bytes += bytes;
  }

  /** Frees the appends whose last entry is at or before the acknowledged `index`. */
  freeUpTo(index: number): void {
    let first = this.#sent[this.#start];
    while (first !== undefined && first.index <= index) {
      this.#bytes -= first.bytes;
      this.#start += 1;
      first = this.#sent[this.#start];
    }
    if (this.#start * 2 > this.#sent.length) {
      this.#sent = this.#sent.slice(this.#start);
      this.#start = 0;
    }
  }

  reset(): void {
    this.#sent = [];
    this.#start = 0;
    this.#bytes = 0;
  }

  clone(): Inflights {
    const copy = new Inflights(this.limits);
    copy.#sent = this.#sent.slice(this.#start);
    copy.#bytes = this.#bytes;
    return copy;
  }
}
