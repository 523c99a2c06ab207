import { ShoalError } from '../../pure/errors.ts';

/**
 * The state of one in-memory RPC, shared by client and server. Ending it early rejects the client's
 * pending waits and aborts the handler.
 */
export class MemoryCall {
  readonly #handler = new AbortController();
  readonly #waiters = new Set<(error: unknown) => void>();
  readonly #client: AbortSignal;
  readonly #onClientAbort: () => void;
  #failure: { readonly error: unknown } | undefined;

  /** @param client the client's signal; its abort fails the call with the same reason */
  constructor(client: AbortSignal) {
    this.#client = client;
    this.#onClientAbort = () => {
      this.fail(client.reason, 'client gave up');
    };
    client.addEventListener('abort', this.#onClientAbort, { once: true });
  }

  /** The RPC handler's signal. It aborts when the client no longer waits for a response. */
  get signal(): AbortSignal {
    return this.#handler.signal;
  }

  /** Waits for `work`, but rejects as soon as the RPC fails. `work` is not cancelled. */
  async race<T>(work: Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    this.#waiters.add(reject);
    work.then(resolve, reject);
    if (this.#failure !== undefined) reject(this.#failure.error);
    try {
      return await promise;
    } finally {
      this.#waiters.delete(reject);
    }
  }

  /**
   * Fails the RPC: the client gets `error`, and the handler is aborted with `cancelled` and `why`.
   * Only the first failure counts.
   */
  fail(error: unknown, why: string): void {
    if (this.#failure !== undefined) return;
    this.#failure = { error };
    this.#handler.abort(new ShoalError('cancelled', 'call has ended', { fields: { why } }));
    for (const reject of this.#waiters) reject(error);
  }

  /** Ends the RPC after the client has finished with it. Idempotent. */
  end(): void {
    this.#client.removeEventListener('abort', this.#onClientAbort);
    this.fail(new ShoalError('cancelled', 'call has ended'), 'client has finished');
  }
}
