import type { Entropy } from '../../common/ports/entropy.ts';

/** Generates a Raft id: 48 random bits, never 0. Collisions are negligible. */
export function newRaftId(entropy: Entropy): number {
  const id = entropy.bytes(6).reduce((number, byte) => number * 256 + byte, 0);
  return Math.max(1, id);
}
