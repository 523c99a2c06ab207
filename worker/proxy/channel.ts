import type { ByteSink, ByteStream } from '../../common/ports/net.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { encodeFrame, FrameReader } from './frames.ts';

/**
 * Version of the protocol between daemon and proxy process; version 2 added DNS, version 3 UDP and the balancing options, version 4 HTTP routes, version 5 pings,
 * version 6 host names and port addresses, version 7 route guards, version 8 held requests, version 9 version affinity and the reports of refusals.
 * A daemon replaces a proxy of another version, so `hello` and `stop` must read the same in every version.
 */
export const proxyProtocol = 9;

interface ChannelHandlers {
  /**
   * Called with each complete message. If it throws a `ShoalError`, the channel closes with that
   * error.
   */
  message(payload: Uint8Array): void;
  /** Called exactly once when the channel has closed. No other call follows. */
  closed(error: Error | undefined): void;
}

/**
 * Sends and receives length-prefixed messages over the byte stream between the daemon and the
 * proxy.
 */
export class Channel implements ByteSink {
  readonly #stream: ByteStream;
  readonly #frames = new FrameReader();
  readonly #handlers: ChannelHandlers;
  #isClosed = false;
  #error: Error | undefined;

  /** Takes ownership of `stream`, which must not have been started. */
  constructor(stream: ByteStream, handlers: ChannelHandlers) {
    this.#stream = stream;
    this.#handlers = handlers;
    stream.start(this);
  }

  /** Sends one message. Does nothing when the channel is closed. */
  send(payload: Uint8Array): void {
    if (!this.#isClosed) this.#stream.write(encodeFrame(payload));
  }

  /** Closes the channel. Idempotent. */
  close(error?: Error): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#error = error;
    this.#stream.destroy();
  }

  data(chunk: Uint8Array): void {
    if (this.#isClosed) return;
    try {
      for (const payload of this.#frames.push(chunk)) this.#handlers.message(payload);
    } catch (error) {
      if (!isShoalError(error)) throw error;
      this.close(error);
    }
  }

  end(): void {
    this.close();
  }

  drained(): void {
    // No backpressure is needed: both sides limit their outstanding requests, which bounds the
    // write buffer.
  }

  closed(error: Error | undefined): void {
    this.#isClosed = true;
    this.#handlers.closed(this.#error ?? error);
  }
}
