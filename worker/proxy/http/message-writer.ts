import type { BatchedStream } from './io-batch.ts';
import type { Latin1 } from './latin1.ts';

/** Writes HTTP/1.1 messages. It queues their parts, so that a head and a small body take one system call. */
export class MessageWriter {
  readonly #stream: BatchedStream;
  readonly #latin1: Latin1;
  #parts: (string | Uint8Array)[] | undefined;
  #length = 0;
  #isChunked = false;

  constructor(stream: BatchedStream, latin1: Latin1) {
    this.#stream = stream;
    this.#latin1 = latin1;
  }

  /** @param isChunked whether the body that follows needs chunk framing. */
  head(text: string, isChunked: boolean): void {
    this.#isChunked = isChunked;
    this.#queue(text);
  }

  content(bytes: Uint8Array): void {
    // An empty chunk would end the body.
    if (bytes.length === 0) return;
    if (this.#isChunked) this.#queue(`${bytes.length.toString(16)}\r\n`);
    this.#queue(bytes);
    if (this.#isChunked) this.#queue('\r\n');
  }

  /** Ends the body. Only a chunked one can carry the trailers. */
  end(trailers: string): void {
    if (this.#isChunked) this.#queue(`0\r\n${trailers}\r\n`);
  }

  /** Writes the queued parts. Returns false while the stream is blocked. */
  flush(endsMessage = false): boolean {
    const parts = this.#parts;
    if (parts === undefined) return !this.#stream.isBlocked;
    const only = parts.length === 1 ? parts[0] : undefined;
    const bytes = typeof only === 'object' ? only : this.#latin1.join(parts, this.#length);
    this.#parts = undefined;
    this.#length = 0;
    this.#stream.write(bytes, endsMessage);
    return !this.#stream.isBlocked;
  }

  #queue(part: string | Uint8Array): void {
    if (this.#parts === undefined) this.#parts = [part];
    else this.#parts.push(part);
    this.#length += part.length;
  }
}
