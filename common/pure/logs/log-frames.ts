import { concatBytes } from '../text/bytes.ts';

/**
 * The stream that a log frame belongs to. `failure` carries the sender's error text when it aborts
 * the log. `gap` is Shoal's own, and says which lines are gone.
 */
export type LogSource = 'stdout' | 'stderr' | 'failure' | 'gap';

/** One frame of a container's output. */
export interface LogFrame {
  readonly source: LogSource;
  /** The frame's payload: a view into the pushed bytes, not a copy. */
  readonly bytes: Uint8Array;
}

/** Size of a frame header: the stream id, three zeros, and the big-endian length. */
const headerBytes = 8;
const sources: readonly LogSource[] = ['stdout', 'stdout', 'stderr', 'failure', 'gap'];

/**
 * Parses Docker's multiplexed stream format, which containers without a TTY use. Input chunks may
 * be split anywhere.
 */
export class LogFrames {
  readonly #frameBytesMax: number;
  readonly #hasGaps: boolean;
  readonly #pending = new ByteQueue();
  #header: Uint8Array | undefined;

  /** @param frameBytesMax the longest frame that is accepted */
  constructor(frameBytesMax: number, { hasGaps = false }: { readonly hasGaps?: boolean } = {}) {
    this.#hasGaps = hasGaps;
    this.#frameBytesMax = frameBytesMax;
  }

  /** True between frames, the only place where a stream may end. */
  get isWhole(): boolean {
    return this.#header === undefined && this.#pending.length === 0;
  }

  /**
   * Parses the next chunk.
   * @returns the completed frames, or undefined if the input is malformed; nothing more may be
   *   pushed then
   */
  push(piece: Uint8Array): readonly LogFrame[] | undefined {
    this.#pending.push(piece);
    const frames: LogFrame[] = [];
    for (;;) {
      this.#header ??= this.#pending.take(headerBytes);
      if (this.#header === undefined) return frames;
      const source = sourceOf(this.#header);
      const length = lengthOf(this.#header);
      if (source === undefined || length > this.#frameBytesMax) return undefined;
      if (source === 'gap' && !this.#hasGaps) return undefined;
      const bytes = this.#pending.take(length);
      if (bytes === undefined) return frames;
      frames.push({ source, bytes });
      this.#header = undefined;
    }
  }
}

function sourceOf([source = 0, ...zeros]: Uint8Array): LogSource | undefined {
  return zeros.slice(0, 3).every((byte) => byte === 0) ? sources[source] : undefined;
}

function lengthOf(header: Uint8Array): number {
  return new DataView(header.buffer, header.byteOffset).getUint32(4);
}

/** A FIFO of received bytes that have not been consumed. */
class ByteQueue {
  #chunks: Uint8Array[] = [];
  #length = 0;

  get length(): number {
    return this.#length;
  }

  push(chunk: Uint8Array): void {
    this.#chunks.push(chunk);
    this.#length += chunk.length;
  }

  /** Removes and returns the next `count` bytes; undefined until that many have arrived. */
  take(count: number): Uint8Array | undefined {
    if (this.#length < count) return undefined;
    let [first = new Uint8Array(0), ...others] = this.#chunks;
    if (first.length < count) [first, others] = [concatBytes(this.#chunks), []];
    const rest = first.subarray(count);
    this.#chunks = rest.length > 0 ? [rest, ...others] : others;
    this.#length -= count;
    return first.subarray(0, count);
  }
}
