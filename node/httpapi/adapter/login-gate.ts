import type * as net from 'node:net';

/** A slice this small holds only a few requests. */
const sliceBytes = 256;

const ignore = (): void => undefined;

/**
 * Lets Node's HTTP server read only the first request of a connection until its caller is known. The server otherwise parses all that has
 * arrived, even after the socket is destroyed, and each 18-byte request costs kilobytes of memory.
 */
export class LoginGate {
  readonly #socket: net.Socket;
  #isHeld = false;

  /** @param socket a connection that the HTTP server has just been given */
  constructor(socket: net.Socket) {
    this.#socket = socket;
    // Once the socket has had a `data` listener, the server gets its input through the stream.
    socket.on('data', ignore).off('data', ignore);
    socket.on('readable', this.#read);
  }

  /** Stops reading, because a request has arrived. Has no effect after `open`. */
  hold(): void {
    this.#isHeld = true;
  }

  /** Lets the server read freely from now on. */
  open(): void {
    if (this.#socket.listenerCount('readable') > 0) this.#socket.off('readable', this.#read);
  }

  readonly #read = (): void => {
    const socket = this.#socket;
    // Each `read` emits its bytes as `data`.
    while (!this.#isHeld && socket.writable && socket.readableLength > 0)
      socket.read(Math.min(sliceBytes, socket.readableLength));
    // Asks for more input, or emits `end`.
    socket.read(0);
  };
}
