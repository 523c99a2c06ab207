import type { Log } from '../../common/ports/log.ts';

/**
 * Signal handling. SIGTERM or SIGINT starts a graceful shutdown, and a second one exits
 * immediately. SIGHUP is only logged: options are read once at startup.
 */
export class StopSignals implements Disposable {
  readonly #log: Log;
  readonly #stop = Promise.withResolvers<void>();
  readonly #ended = new AbortController();
  #isAsked = false;
  readonly #onSignal = (signal: NodeJS.Signals): void => {
    if (this.#isAsked) {
      this.#log.at('warn', 'received a second stop signal; exiting immediately', { signal });
      process.exit(1);
    }
    this.#isAsked = true;
    this.#log.at('info', 'stopping', { signal });
    this.#stop.resolve();
  };
  readonly #onHangUp = (): void => {
    this.#log.at('info', 'options are read at start only: restart the daemon to change them');
  };

  constructor(log: Log) {
    this.#log = log;
    process.on('SIGTERM', this.#onSignal);
    process.on('SIGINT', this.#onSignal);
    process.on('SIGHUP', this.#onHangUp);
    // Avoid an unhandled rejection if the daemon fails before anything awaits this promise.
    this.#stop.promise.catch(() => undefined);
  }

  /** Resolves when the daemon receives a stop signal. @throws the error passed to `fail` */
  get requested(): Promise<void> {
    return this.#stop.promise;
  }

  /** Aborts once the daemon has stopped. Whatever is still open then keeps the process alive. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  /** Stops the daemon because of a fatal error. */
  fail(error: unknown): void {
    this.#isAsked = true;
    this.#stop.reject(error);
  }

  [Symbol.dispose](): void {
    this.#ended.abort();
    process.off('SIGTERM', this.#onSignal);
    process.off('SIGINT', this.#onSignal);
    process.off('SIGHUP', this.#onHangUp);
  }
}
