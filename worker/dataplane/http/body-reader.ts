import type { HeadReader } from './head-reader.ts';
import { unknownLength } from './header-fields.ts';
import { LocalResponse, refusal } from './local-response.ts';
import { parseTrailers } from './trailers.ts';

/** Size of the line that begins a chunk of a chunked body. */
const maxHttpChunkLineBytes = 4_096;

/** Receives the content of a body, without chunk framing. */
export interface BodySink {
  content(bytes: Uint8Array): void;
}

/** Finds the content and the end of one HTTP/1.x message body. */
export interface BodyReader {
  readonly isDone: boolean;
  /** The trailer lines, each ending in CRLF. Valid once `isDone`. */
  readonly trailers: string;
  /** Consumes bytes up to the end of the body and returns their number. */
  push(chunk: Uint8Array, sink: BodySink): number | LocalResponse;
}

/** Reads a body of `length` bytes. With `unknownLength` it reads everything until the connection ends. */
export class PlainBodyReader implements BodyReader {
  readonly trailers: string = '';
  #left: number;

  constructor(length: number) {
    this.#left = length;
  }

  get isDone(): boolean {
    return this.#left === 0;
  }

  push(chunk: Uint8Array, sink: BodySink): number {
    let used = chunk.length;
    if (this.#left !== unknownLength) {
      used = Math.min(used, this.#left);
      this.#left -= used;
    }
    sink.content(used === chunk.length ? chunk : chunk.subarray(0, used));
    return used;
  }
}

const token = /[!#$%&'*+.^_`|~\w-]+/.source;
const quoted = /"(?:[\t !#-[\]-~\x80-\xff]|\\[\t -~\x80-\xff])*"/.source;
const blanks = '[ \\t]*';
const extension = `;${blanks}(?:${token}${blanks}(?:=${blanks}(?:${token}|${quoted})${blanks})?)?`;
/**
 * RFC 9112, section 7.1.1. Parsers disagree about a bare LF and about an open quote, so both are refused. Twelve hexadecimal digits keep a chunk's
 * size a safe integer.
 */
const sizeLine = new RegExp(`^0*[\\dA-Fa-f]{1,12}${blanks}(?:${extension})*\\r\\n$`);

/** Reads a chunked body (RFC 9112, section 7.1). It drops chunk extensions. */
export class ChunkedBodyReader implements BodyReader {
  trailers = '';
  readonly #heads: HeadReader;
  #state: 'size' | 'content' | 'contentEnd' | 'trailers' | 'done' = 'size';
  #line = '';
  #left = 0;

  /** @param heads the connection's head reader, which collects the trailers. */
  constructor(heads: HeadReader) {
    this.#heads = heads;
  }

  get isDone(): boolean {
    return this.#state === 'done';
  }

  push(chunk: Uint8Array, sink: BodySink): number | LocalResponse {
    let at = 0;
    while (at < chunk.length && this.#state !== 'done') {
      if (this.#state === 'content') {
        const end = Math.min(chunk.length, at + this.#left);
        this.#left -= end - at;
        if (this.#left === 0) this.#state = 'contentEnd';
        sink.content(chunk.subarray(at, end));
        at = end;
      } else if (this.#state === 'trailers') {
        const used = this.#readTrailers(chunk.subarray(at));
        if (used instanceof LocalResponse) return used;
        at += used;
      } else {
        if (!this.#readLineByte(chunk[at] ?? 0)) return refusal(400, 'malformed chunked body');
        at += 1;
      }
    }
    return at;
  }

  /** Adds a byte to a size line or to the line ending after a chunk. Returns false if that line is malformed. */
  #readLineByte(byte: number): boolean {
    const line = this.#line + String.fromCharCode(byte);
    this.#line = byte === 0x0a ? '' : line;
    if (this.#state === 'contentEnd') {
      if (line === '\r\n') this.#state = 'size';
      return line === '\r' || line === '\r\n';
    }
    if (byte !== 0x0a) return line.length < maxHttpChunkLineBytes;
    if (!sizeLine.test(line)) return false;
    this.#left = Number.parseInt(line, 16);
    this.#state = this.#left === 0 ? 'trailers' : 'content';
    if (this.#left === 0) this.#heads.expectTrailers();
    return true;
  }

  #readTrailers(chunk: Uint8Array): number | LocalResponse {
    const used = this.#heads.push(chunk);
    const text = this.#heads.take();
    if (text === undefined) return used;
    const trailers = parseTrailers(text);
    if (trailers === undefined) return refusal(400, 'malformed or forbidden trailer field');
    this.trailers = trailers;
    this.#state = 'done';
    return used;
  }
}
