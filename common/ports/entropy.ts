/** Unpredictable bytes for tokens, keys, nonces, session ids and seeds. Not for jitter: that is `Random`. */
export interface Entropy {
  /** Returns `length` cryptographically secure random bytes. */
  bytes(length: number): Uint8Array;
}
