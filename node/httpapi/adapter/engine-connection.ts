import * as net from 'node:net';

type Done = (error?: Error | null) => void;

/**
 * A half-open socket to the engine that delivers everything the engine sent before it closed.
 *
 * Node destroys a socket as soon as a write fails, and discards unread data. The engine may close
 * while the client is still sending, with its last output not yet read. This socket therefore
 * reports a write error only after that output has been read.
 */
export class EngineConnection extends net.Socket {
  constructor(path: string) {
    // Buffered data would be lost when the next read fails. Node's types lack this option.
    const readsNothingAhead = { readableHighWaterMark: 0 };
    super({ allowHalfOpen: true, ...readsNothingAhead });
    this.connect({ path });
  }

  override _write(chunk: unknown, encoding: BufferEncoding, done: Done): void {
    super._write(chunk, encoding, this.#afterReading(done));
  }

  override _writev(chunks: { chunk: unknown; encoding: BufferEncoding }[], done: Done): void {
    super._writev?.(chunks, this.#afterReading(done));
  }

  #afterReading(done: Done): Done {
    return (error) => {
      if (error === undefined || error === null || this.readableEnded) done(error);
      else this.once('end', () => done(error));
    };
  }
}
