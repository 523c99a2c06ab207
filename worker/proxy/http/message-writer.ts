import type { ByteStream } from '../../../common/ports/net.ts';
import type { Latin1 } from './latin1.ts';

/** Writes HTTP/1.1 messages. It queues their parts, so that a head and a small body take one system call. */
export class MessageWriter {
  readonly #stream: ByteStream;
  readonly #latin1: Latin1;
  #parts: (string | Uint8Array)[] | undefined;
  #length = 0;
  #isChunked = false;
  #isBlocked = false;

  constructor(stream: ByteStream, latin1: Latin1) {
    this.#stream = stream;
    this.#latin1 = latin1;
  }

  /** True from a write that filled the stream's buffer until `drained`. */
  get isBlocked(): boolean {
    return this.#isBlocked;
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
  flush(): boolean {
    const parts = this.#parts;
    if (parts === undefined) return !this.#isBlocked;
    const only = parts.length === 1 ? parts[0] : undefined;
    const bytes = typeof only === 'object' ? only : this.#latin1.join(parts, this.#length);
    this.#parts = undefined;
    this.#length = 0;
    if (!this.#stream.write(bytes)) this.#isBlocked = true;
    return !this.#isBlocked;
  }

  drained(): void {
    this.#isBlocked = false;
  }

  #queue(part: string | Uint8Array): void {
    if (this.#parts === undefined) this.#parts = [part];
    else this.#parts.push(part);
    this.#length += part.length;
  }
}
