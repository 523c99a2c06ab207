import type { ByteSink, ByteStream } from '../../../common/ports/net.ts';

/** Reads that bypass the batch after a batch of one, which costs more than it saves. */
export const unbatchedReads = 16;

/**
 * Orders the work of one event-loop iteration: all reads, then all parsing and routing, then all writes. The request path stays in the CPU's
 * caches when no system call interrupts it, and peers are woken less often. A batch never waits for more input.
 */
export class IoBatch {
  readonly #defer: (run: () => void) => void;
  #readers: BatchedStream[] = [];
  /** Defined while the batch delivers its input. */
  #writers: BatchedStream[] | undefined;
  #readsToSkip = 0;

  /** @param defer calls its argument after the I/O events of this event-loop iteration. */
  constructor(defer: (run: () => void) => void) {
    this.#defer = defer;
  }

  /** Returns false if the stream must deliver its input itself. */
  addReader(stream: BatchedStream): boolean {
    if (this.#readsToSkip > 0) {
      this.#readsToSkip -= 1;
      return false;
    }
    if (this.#readers.push(stream) === 1) this.#defer(this.#run);
    return true;
  }

  /** Returns false if the stream must send its output itself. */
  addWriter(stream: BatchedStream): boolean {
    this.#writers?.push(stream);
    return this.#writers !== undefined;
  }

  readonly #run = (): void => {
    const readers = this.#readers;
    const writers: BatchedStream[] = [];
    this.#readers = [];
    this.#writers = writers;
    if (readers.length === 1) this.#readsToSkip = unbatchedReads;
    for (const stream of readers) stream.deliver();
    this.#writers = undefined;
    for (const stream of writers) stream.send();
  };
}

/** A stream that takes part in an `IoBatch`. It holds at most one chunk in each direction, so `pause` may act one chunk late. */
export class BatchedStream {
  readonly #batch: IoBatch;
  readonly #stream: ByteStream;
  #sink: ByteSink | undefined;
  #input: Uint8Array | undefined;
  #output: Uint8Array | undefined;
  /** Only the first chunk after a write is held. A pooled connection must see stray bytes at once, before another request takes it. */
  #awaitsInput = false;
  #isBlocked = false;
  #isDestroyed = false;

  /** Takes ownership of `stream`, which must not have been started. */
  constructor(batch: IoBatch, stream: ByteStream) {
    this.#batch = batch;
    this.#stream = stream;
  }

  /** True from a write that filled the stream's buffer until `drained`. */
  get isBlocked(): boolean {
    return this.#isBlocked;
  }

  start(sink: ByteSink): void {
    this.#sink = sink;
    this.#stream.start({
      data: (chunk) => {
        this.deliver();
        this.#input = chunk;
        if (!this.#awaitsInput || !this.#batch.addReader(this)) this.deliver();
      },
      end: () => {
        this.deliver();
        if (!this.#isDestroyed) sink.end();
      },
      drained: () => {
        this.#isBlocked = false;
        sink.drained();
      },
      closed: (error) => {
        this.deliver();
        sink.closed(error);
      },
    });
  }

  /** @param endsMessage lets the batch hold the chunk. In the middle of a message, the caller needs `isBlocked` at once. */
  write(chunk: Uint8Array, endsMessage: boolean): void {
    this.send();
    this.#awaitsInput = true;
    this.#output = chunk;
    if (!endsMessage || !this.#batch.addWriter(this)) this.send();
  }

  end(): void {
    this.send();
    this.#stream.end();
  }

  pause(): void {
    this.#stream.pause();
  }

  resume(): void {
    this.#stream.resume();
  }

  destroy(): void {
    this.send();
    this.#isDestroyed = true;
    this.#stream.destroy();
  }

  /** Passes the held input to the sink. */
  deliver(): void {
    const chunk = this.#input;
    if (chunk === undefined) return;
    this.#input = undefined;
    this.#awaitsInput = false;
    if (!this.#isDestroyed) this.#sink?.data(chunk);
  }

  /** Writes the held output. */
  send(): void {
    const chunk = this.#output;
    if (chunk === undefined) return;
    this.#output = undefined;
    if (!this.#stream.write(chunk)) this.#isBlocked = true;
  }
}
