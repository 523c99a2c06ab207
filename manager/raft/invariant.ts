/**
 * Signals a state that Raft cannot reach, and so a bug in this library or its driver. It is not
 * recoverable.
 */
export class RaftInvariantError extends Error {
  constructor(message: string) {
    super(`raft invariant broken: ${message}`);
    this.name = 'RaftInvariantError';
  }
}

/** Asserts `condition`. `message` states the invariant that should hold. */
export function invariant(condition: boolean, message: string): asserts condition {
  if (!condition) throw new RaftInvariantError(message);
}
