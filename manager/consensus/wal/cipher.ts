import type { Entropy } from '../../../common/ports/entropy.ts';
import { viewOf } from './numbers.ts';

/** Sizes of an AES-GCM nonce and of the authentication tag that `seal` appends. */
export const nonceBytes = 12;
export const tagBytes = 16;
/** Sizes of `LogCipher.keyId` and of a SHA-256 digest. */
export const keyIdBytes = 8;
export const digestBytes = 32;

/**
 * AES-GCM inputs: a nonce that is never reused with one key, and associated data that must match on
 * decryption.
 */
export interface SealContext {
  readonly nonce: Uint8Array;
  readonly associated: Uint8Array;
}

/** An incremental SHA-256 hash. */
export interface Digest {
  update(bytes: Uint8Array): void;
  /** Returns the 32-byte digest. Call it once, at the end. */
  finish(): Uint8Array;
}

/**
 * AES-256-GCM with this member's data key, and SHA-256. It is synchronous, so a group of log frames
 * is encrypted without yielding.
 */
export interface LogCipher {
  /** An 8-byte identifier of the data key that reveals nothing about the key. */
  readonly keyId: Uint8Array;
  /** Encrypts `plain` and returns the ciphertext followed by its 16-byte authentication tag. */
  seal(plain: Uint8Array, context: SealContext): Uint8Array;
  /** Decrypts `sealed`. Returns undefined if authentication fails: wrong key, context or data. */
  open(sealed: Uint8Array, context: SealContext): Uint8Array | undefined;
  digest(): Digest;
}

/**
 * Generates the nonces for one open of the log: a random 32-bit epoch, and a 64-bit counter whose
 * upper half also starts at random.
 *
 * After a crash, the log's tail is rewritten at the same offsets with the same key. The new epoch,
 * which is recorded in the first write, prevents nonce reuse.
 */
export class NonceSource {
  readonly epoch: number;
  /** The first nonce generated, which the log stores in its key epoch record. */
  readonly first: Uint8Array;
  #high: number;
  #low = 0;

  constructor(entropy: Entropy) {
    const view = viewOf(entropy.bytes(8));
    this.epoch = view.getUint32(0, true);
    this.#high = view.getUint32(4, true);
    this.first = this.#current();
  }

  next(): Uint8Array {
    const nonce = this.#current();
    this.#low = (this.#low + 1) >>> 0;
    if (this.#low === 0) this.#high = (this.#high + 1) >>> 0;
    return nonce;
  }

  #current(): Uint8Array {
    const nonce = new Uint8Array(nonceBytes);
    const view = viewOf(nonce);
    view.setUint32(0, this.epoch, true);
    view.setUint32(4, this.#low, true);
    view.setUint32(8, this.#high, true);
    return nonce;
  }
}
