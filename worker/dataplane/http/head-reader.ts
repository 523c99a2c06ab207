import { limits } from '../../../common/pure/limits.ts';
import { refusal, type LocalResponse } from './local-response.ts';

/** Converts the first `length` bytes to text with one character per byte (Latin-1). */
export type DecodeLatin1 = (bytes: Uint8Array, length: number) => string;

const cr = 0x0d;
const lf = 0x0a;
const tab = 0x09;

/** Collects the bytes of an HTTP/1.x message head or trailer section, up to the empty line that ends it. It can be used repeatedly. */
export class HeadReader {
  readonly #decode: DecodeLatin1;
  /** Holds the first `#length` bytes of a head that spans several chunks. */
  #buffer: Uint8Array | undefined;
  #length = 0;
  /** How many bytes of CR LF CR LF the input ended with. */
  #matched = 0;
  #text: string | undefined;

  constructor(decode: DecodeLatin1) {
    this.#decode = decode;
  }

  /** True when a part of a head has arrived. */
  get hasBegun(): boolean {
    return this.#length > 0;
  }

  /** Declares that the next head has no start line, so that it may consist of the empty line alone. */
  expectTrailers(): void {
    this.#matched = 2;
  }

  /** Consumes bytes up to the end of the head and returns their number. A stray control character is refused without waiting for the rest. */
  push(chunk: Uint8Array): number | LocalResponse {
    const end = Math.min(chunk.length, limits.httpHeadBytes - this.#length);
    let matched = this.#matched;
    let used = 0;
    while (used < end && matched < 4) {
      const byte = chunk[used] ?? 0;
      used += 1;
      const isAfterCr = (matched & 1) === 1;
      if (!isAfterCr && (byte >= 0x20 || byte === tab)) matched = 0;
      else if (byte === (isAfterCr ? lf : cr)) matched += 1;
      else return refusal(400, 'control character or bare line ending in the headers');
    }
    if (matched < 4) {
      if (used < chunk.length) return refusal(431, 'headers are too large');
      this.#matched = matched;
      this.#append(chunk);
      return used;
    }
    this.#text =
      this.#buffer === undefined
        ? this.#decode(chunk, used)
        : this.#decode(this.#append(chunk.subarray(0, used)), this.#length);
    this.#buffer = undefined;
    this.#length = 0;
    this.#matched = 0;
    return used;
  }

  /** Returns the head, including its empty line, once after the `push` that completed it. */
  take(): string | undefined {
    const text = this.#text;
    this.#text = undefined;
    return text;
  }

  #append(bytes: Uint8Array): Uint8Array {
    const length = this.#length + bytes.length;
    let buffer = this.#buffer;
    if (buffer === undefined || buffer.length < length) {
      buffer = new Uint8Array(Math.min(length * 2, limits.httpHeadBytes));
      if (this.#buffer !== undefined) buffer.set(this.#buffer);
      this.#buffer = buffer;
    }
    buffer.set(bytes, this.#length);
    this.#length = length;
    return buffer;
  }
}
