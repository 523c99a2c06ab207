import type { ByteSink, ByteStream } from '../../../common/ports/net.ts';

/**
 * The remote end of a byte stream in a test. It records what it receives and sends only on command.
 */
export class StreamPeer implements ByteSink {
  readonly stream: ByteStream;
  readonly #chunks: string[] = [];
  receivedBytes = 0;
  hasEnded = false;
  isClosed = false;
  error: Error | undefined;
  drains = 0;
  /** Called with each received chunk, after the chunk is recorded. */
  onData: ((text: string) => void) | undefined;
  onEnd: (() => void) | undefined;

  constructor(stream: ByteStream) {
    this.stream = stream;
    stream.start(this);
  }

  /** All data received on the stream, as text. */
  get text(): string {
    return this.#chunks.join('');
  }

  say(text: string): boolean {
    return this.stream.write(new TextEncoder().encode(text));
  }

  data(chunk: Uint8Array): void {
    const text = new TextDecoder().decode(chunk);
    this.receivedBytes += chunk.length;
    this.#chunks.push(text);
    this.onData?.(text);
  }

  end(): void {
    this.hasEnded = true;
    this.onEnd?.();
  }

  drained(): void {
    this.drains += 1;
  }

  closed(error: Error | undefined): void {
    this.isClosed = true;
    this.error = error;
  }
}
