import { spread } from './checksum.ts';

/** Seeds of the two 32-bit hashes: the FNV-1a offset basis and a second constant. */
const basis = 0x811c9dc5;
const otherBasis = 0x9e3779b9;
const prime = 0x01000193;

/**
 * A 53-bit hash of the whole state, computed from its snapshot records. It detects divergence and
 * corruption and is not cryptographic.
 *
 * The hashes of rows, claims and buckets are added, so insertion order does not matter. Timeline
 * lines are chained, because their order is part of the state.
 */
export class StateHash {
  #low = 0;
  #high = 0;
  #chain = basis;

  /** Adds a record whose position does not matter. */
  add(record: Uint8Array): void {
    let low = basis;
    let high = otherBasis;
    // Compute both halves in one pass: hashing is a quarter of a snapshot's cost.
    for (const byte of record) {
      low = Math.imul(low ^ byte, prime);
      high = Math.imul(high ^ byte, prime);
    }
    this.#low = (this.#low + spread(low)) >>> 0;
    this.#high = (this.#high + spread(high)) >>> 0;
  }

  /** Adds a record whose position matters. */
  addInOrder(record: Uint8Array): void {
    for (const byte of record) this.#chain = Math.imul(this.#chain ^ byte, prime);
    this.#chain = spread(this.#chain);
  }

  /** Returns the hash as an integer in [0, 2^53). */
  value(): number {
    const low = (this.#low ^ this.#chain) >>> 0;
    const high = (this.#high ^ Math.imul(this.#chain, 0x85ebca6b)) >>> 11;
    return high * 0x1_0000_0000 + low;
  }
}
