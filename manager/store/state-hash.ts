import { spread } from './checksum.ts';

/** Offset basis of FNV-1a, 32 bits, and another one. */
const [basis, otherBasis] = [0x811c9dc5, 0x9e3779b9];
const prime = 0x01000193;

/**
 * Hash of a whole state, from the canonical bytes of its records, as they stand in a snapshot; 53 bits, against divergence and damage,
 * not against an adversary.
 *
 * Rows, claims and buckets have no order: their hashes are added up, so that a store that was filled in another order has the same
 * one. Lines of the timeline are chained, because their order is state.
 */
export class StateHash {
  #low = 0;
  #high = 0;
  #chain = basis;

  /** Adds a record that has no place among the others. */
  add(record: Uint8Array): void {
    let [low, high] = [basis, otherBasis];
    // Both at one go: this is a quarter of what a snapshot costs.
    for (const byte of record) {
      low = Math.imul(low ^ byte, prime);
      high = Math.imul(high ^ byte, prime);
    }
    this.#low = (this.#low + spread(low)) >>> 0;
    this.#high = (this.#high + spread(high)) >>> 0;
  }

  /** Adds a record that comes after those before. */
  addInOrder(record: Uint8Array): void {
    for (const byte of record) this.#chain = Math.imul(this.#chain ^ byte, prime);
    this.#chain = spread(this.#chain);
  }

  /** A whole number in [0, 2^53). */
  value(): number {
    const low = (this.#low ^ this.#chain) >>> 0;
    const high = (this.#high ^ Math.imul(this.#chain, 0x85ebca6b)) >>> 11;
    return high * 0x1_0000_0000 + low;
  }
}
