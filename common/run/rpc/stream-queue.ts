import { Wakeup } from '../wakeup.ts';

/**
 * The message buffer of one in-memory RPC stream, bounded by bytes. It has one writer and one
 * reader.
 */
export class StreamQueue {
  readonly #messages: Uint8Array[] = [];
  readonly #maxBytes: number;
  #bytes = 0;
  #end: { readonly error: unknown } | undefined;
  readonly #readable = new Wakeup();
  readonly #writable = new Wakeup();

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /**
   * Resolves when a message of `bytes` fits into the queue. An empty queue accepts a message of any
   * size.
   */
  async room(bytes: number): Promise<void> {
    while (this.#bytes > 0 && this.#bytes + bytes > this.#maxBytes) {
      await this.#writable.next();
    }
  }

  push(message: Uint8Array): void {
    this.#messages.push(message);
    this.#bytes += message.length;
    this.#readable.notify();
  }

  /**
   * Ends the stream. After the queued messages the reader gets `error`, or a normal end if it is
   * undefined.
   */
  finish(error: unknown): void {
    this.#end ??= { error };
    this.#readable.notify();
  }

  /**
   * Waits for the next message; undefined at the end of the stream.
   * @throws the error passed to `finish`
   */
  async take(): Promise<Uint8Array | undefined> {
    for (;;) {
      const message = this.#messages.shift();
      if (message !== undefined) {
        this.#bytes -= message.length;
        this.#writable.notify();
        return message;
      }
      if (this.#end !== undefined) return this.#ended();
      await this.#readable.next();
    }
  }

  #ended(): undefined {
    if (this.#end?.error !== undefined) throw this.#end.error;
    return undefined;
  }
}
