import { isShoalError } from '../../common/pure/errors.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { Wakeup } from '../../common/run/wakeup.ts';

/** Delay before a failed send is retried, in milliseconds. */
const retryMs = 250;

export interface LatestValueSenderParts<Value> {
  readonly clock: Clock;
  readonly log: Log;
  /**
   * Sends one value to the manager. @throws ShoalError `notFound` when the session no longer
   * exists, which ends `run`
   */
  readonly send: (value: Value, signal: AbortSignal) => Promise<void>;
}

/**
 * Sends the newest value to the manager and retries until it is accepted. A value that is replaced
 * before it is sent is dropped.
 */
export class LatestValueSender<Value> {
  readonly #changed = new Wakeup();
  #value: Value | undefined;
  #sent: Value | undefined;

  /** @param sent the value that the manager already has */
  constructor(sent?: Value) {
    this.#value = sent;
    this.#sent = sent;
  }

  put(value: Value): void {
    this.#value = value;
    this.#changed.notify();
  }

  /**
   * Sends each new value until `signal` aborts. @throws ShoalError `notFound` when the session no
   * longer exists
   */
  async run(parts: LatestValueSenderParts<Value>, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const value = this.#value;
      if (value === undefined || value === this.#sent) await this.#changed.wait(signal);
      else await this.#trySend(parts, value, signal);
    }
  }

  async #trySend(
    { clock, log, send }: LatestValueSenderParts<Value>,
    value: Value,
    signal: AbortSignal,
  ): Promise<void> {
    try {
      await send(value, signal);
      this.#sent = value;
    } catch (error) {
      if (signal.aborted) return;
      if (!isShoalError(error) || error.code === 'notFound') throw error;
      log.at('debug', 'cannot send an update to the manager; retrying', { error });
      await clock.sleep(retryMs, signal).catch(() => undefined);
    }
  }
}
