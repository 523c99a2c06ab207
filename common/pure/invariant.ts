/**
 * Signals a bug. It is never caught: the process logs it and exits, and the simulator fails the
 * seed.
 */
export class InvariantError extends Error {
  constructor(message: string) {
    super(`invariant broken: ${message}`);
    this.name = 'InvariantError';
  }
}

/** Asserts `condition`. `message` states what must hold. */
export function invariant(condition: unknown, message: string): asserts condition {
  if (
    condition === false ||
    condition === null ||
    condition === undefined ||
    condition === 0 ||
    condition === ''
  ) {
    throw new InvariantError(message);
  }
}
