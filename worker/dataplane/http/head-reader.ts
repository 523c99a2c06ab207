import { limits } from '../../../common/pure/limits.ts';
import { refusal, type LocalResponse } from './local-response.ts';

/** Converts the first `length` bytes to text with one character per byte (Latin-1). */
export type DecodeLatin1 = (bytes: Uint8Array, length: number) => string;

const cr = 0x0d;
const lf = 0x0a;
const space = 0x20;

/** Collects the bytes of an HTTP/1.x message head or trailer section, up to the empty line that ends it. It can be used repeatedly. */
export class HeadReader {
  readonly #decode: DecodeLatin1;
  /** Holds the first `#length` bytes of a head that spans several chunks. */
  #buffer: Uint8Array | undefined;
  #length = 0;
  #isTrailers = false;
  /** True while the current line has no byte other than a CR. */
  #isLineEmpty = true;
  #isAfterCr = false;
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
    this.#isTrailers = true;
  }

  /** Consumes bytes up to the end of the head and returns their number. A NUL or a bare CR is refused without waiting for the rest. */
  push(chunk: Uint8Array): number | LocalResponse {
    if (this.#length === 0 && !this.#isTrailers && (chunk[0] ?? space) < space)
      return skipEmptyLines(chunk);
    const end = Math.min(chunk.length, limits.httpHeadBytes - this.#length);
    let isLineEmpty = this.#isLineEmpty;
    let isAfterCr = this.#isAfterCr;
    let isComplete = false;
    let used = 0;
    while (used < end && !isComplete) {
      const byte = chunk[used] ?? 0;
      used += 1;
      if (byte === lf) {
        isComplete = isLineEmpty;
        isLineEmpty = true;
      } else if (isAfterCr || byte === 0) return refusal(400, 'NUL or bare CR in the headers');
      else if (byte !== cr) {
        isLineEmpty = false;
        while (used < end && (chunk[used] ?? 0) > cr) used += 1;
      }
      isAfterCr = byte === cr;
    }
    this.#isLineEmpty = isLineEmpty;
    this.#isAfterCr = isAfterCr;
    if (!isComplete) {
      if (used < chunk.length) return refusal(431, 'headers are too large');
      this.#append(chunk);
      return used;
    }
    this.#text =
      this.#buffer === undefined
        ? this.#decode(chunk, used)
        : this.#decode(this.#append(chunk.subarray(0, used)), this.#length);
    this.#buffer = undefined;
    this.#length = 0;
    this.#isTrailers = false;
    return used;
  }

  /** Returns the head with its own line endings, including its empty line, once after the `push` that completed it. */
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

/** Counts the line endings before a start line, which are ignored (RFC 9112, section 2.2). Refuses binary data, such as a TLS handshake. */
function skipEmptyLines(chunk: Uint8Array): number | LocalResponse {
  let used = 0;
  while (chunk[used] === cr || chunk[used] === lf) used += 1;
  return used === 0 ? refusal(400, 'control character before the request line') : used;
}
