/** One client operation and its result. */
export interface Operation<Input, Output> {
  /** The name of the client that made the call, used only in failure messages. */
  readonly client: string;
  readonly input: Input;
  /**
   * The monotonic time of the invocation. An operation invoked at or before another's return may be
   * linearized before it.
   */
  readonly invokedAt: number;
  /**
   * The operation's return time and output. Undefined if the outcome is unknown: the operation took
   * effect at any time after its invocation, or never.
   */
  readonly returned: { readonly at: number; readonly output: Output } | undefined;
}

/** A recorded client operation that has not returned yet. */
export interface PendingOperation<Output> {
  readonly returns: (output: Output) => void;
  /**
   * Removes the operation from the history, because it certainly had no effect and revealed no
   * state.
   */
  readonly hadNoEffect: () => void;
}

/**
 * Records the clients' invocations and returns in a total order. An operation that never returns
 * has an unknown outcome.
 */
export class HistoryRecorder<Input, Output> {
  readonly #operations = new Map<number, Operation<Input, Output>>();
  #moment = 0;

  get operations(): readonly Operation<Input, Output>[] {
    return [...this.#operations.values()];
  }

  invoke(client: string, input: Input): PendingOperation<Output> {
    const invokedAt = this.#next();
    const operation = { client, input, invokedAt };
    this.#operations.set(invokedAt, { ...operation, returned: undefined });
    return {
      returns: (output) => {
        this.#operations.set(invokedAt, { ...operation, returned: { at: this.#next(), output } });
      },
      hadNoEffect: () => {
        this.#operations.delete(invokedAt);
      },
    };
  }

  #next(): number {
    this.#moment += 1;
    return this.#moment;
  }
}
