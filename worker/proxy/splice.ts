import type { ByteSink, ByteStream } from '../../common/ports/net.ts';

/** Receives the byte counts and the close event of a spliced connection. */
export interface SpliceObserver {
  /** Called with the number of bytes relayed from client to server. */
  up(bytes: number): void;
  /** Called with the number of bytes relayed from server to client. */
  down(bytes: number): void;
  /** Called once, when both streams are closed. */
  closed(): void;
}

/**
 * Relays data between two streams in both directions, including half-close and reset.
 *
 * A slow reader pauses the other side (backpressure), so memory use is limited to the streams' own
 * buffers. There is no idle timeout.
 */
export class Splice {
  readonly #client: Side;
  readonly #server: Side;
  readonly #observer: SpliceObserver;
  #open = 2;

  /** Takes ownership of both streams, which must not have been started. */
  constructor(client: ByteStream, server: ByteStream, observer: SpliceObserver) {
    this.#observer = observer;
    this.#client = new Side(client, server, this);
    this.#server = new Side(server, client, this);
    server.start(this.#server);
    client.start(this.#client);
  }

  /** Aborts both streams immediately. */
  destroy(): void {
    this.#client.own.destroy();
    this.#server.own.destroy();
  }

  /** Called by either side of the splice to count the bytes that it received. */
  carried(side: Side, bytes: number): void {
    if (side === this.#client) this.#observer.up(bytes);
    else this.#observer.down(bytes);
  }

  /** True when both sides of the splice have received end of file. */
  get isComplete(): boolean {
    return this.#client.hasEnded && this.#server.hasEnded;
  }

  /** Called by either side of the splice when its stream has closed. */
  sideClosed(): void {
    this.#open -= 1;
    if (this.#open === 0) this.#observer.closed();
  }
}

/** Receives from `own` and sends to `peer`. */
class Side implements ByteSink {
  readonly own: ByteStream;
  readonly #peer: ByteStream;
  readonly #splice: Splice;
  hasEnded = false;

  constructor(own: ByteStream, peer: ByteStream, splice: Splice) {
    this.own = own;
    this.#peer = peer;
    this.#splice = splice;
  }

  data(chunk: Uint8Array): void {
    this.#splice.carried(this, chunk.length);
    if (!this.#peer.write(chunk)) this.own.pause();
  }

  end(): void {
    this.hasEnded = true;
    this.#peer.end();
  }

  drained(): void {
    this.#peer.resume();
  }

  closed(error: Error | undefined): void {
    // After a clean close in both directions, let the peer flush its pending data. Treat any other
    // close as a reset and pass it on.
    if (error !== undefined || !this.#splice.isComplete) this.#peer.destroy();
    this.#splice.sideClosed();
  }
}
