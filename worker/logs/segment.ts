// A segment is one file of a kept log: a skippable zstd frame with its `LogSegment`, then its compressed text. `zstdcat` can read it.
// The text has a row for each line: `TIME STREAM DETAILS TEXT`. STREAM is `o` or `e`, in upper case if the line had no line feed.
import type { ContainerLogLine } from '../../common/ports/engine-api.ts';
import { concatBytes } from '../../common/pure/text/bytes.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import {
  decodeLogSegment,
  encodeLogSegment,
  type KeptLog,
  type LogSegment,
} from '../../proto/gen/logs.ts';
import { plainLogText } from '../../proto/streams/log-filter.ts';

/** The text at which a segment is complete. */
export const segmentBytes: number = 2 ** 20;
/** A file's header is shorter than this. */
export const headerBytesMax = 4096;
/** A string of this size is cheap to allocate. One of a whole segment costs more in page faults than its search. */
const sliceBytes = 32_768;
const skippableMagic = 0x184d2a50;
const frameHeadBytes = 8;
const space = 0x20;
const newline = 0x0a;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function segmentFile(segment: LogSegment, compressed: Uint8Array): Uint8Array {
  const header = encodeLogSegment(segment);
  const head = new DataView(new ArrayBuffer(frameHeadBytes));
  head.setUint32(0, skippableMagic, true);
  head.setUint32(4, header.length, true);
  return concatBytes([new Uint8Array(head.buffer), header, compressed]);
}

/** @param file may end after the header. @throws ShoalError if the header is damaged */
export function parseSegment(file: Uint8Array): { segment: LogSegment; compressed: Uint8Array } {
  const head = new DataView(file.buffer, file.byteOffset, file.length);
  if (file.length < frameHeadBytes || head.getUint32(0, true) !== skippableMagic)
    throw new ShoalError('corrupt', 'the file is no segment of a log');
  const end = frameHeadBytes + head.getUint32(4, true);
  const segment = decodeLogSegment(file.subarray(frameHeadBytes, end));
  return { segment, compressed: file.subarray(end) };
}

/** Collects the rows of one segment. */
export class SegmentText {
  bytes = 0;
  rows = 0;
  first = '';
  last = '';
  readonly #pieces: Uint8Array[] = [];

  add({ source, timestamp, details, text }: ContainerLogLine): void {
    const letter = source === 'stderr' ? 'e' : 'o';
    let start = 0;
    do {
      const end = text.indexOf(newline, start) + 1;
      this.#push(encoder.encode(`${timestamp} ${end ? letter : letter.toUpperCase()} ${details} `));
      this.#push(text.subarray(start, end || text.length));
      if (end === 0) this.#push(Uint8Array.of(newline));
      this.rows += 1;
      start = end || text.length;
    } while (start < text.length);
    if (this.first === '' || timestamp < this.first) this.first = timestamp;
    if (timestamp > this.last) this.last = timestamp;
  }

  joined(): Uint8Array {
    return concatBytes(this.#pieces);
  }

  #push(piece: Uint8Array): void {
    this.#pieces.push(piece);
    this.bytes += piece.length;
  }
}

/** Yields the rows from `offset` on that may contain `wanted`. One search of many rows is much faster than one of each row. */
export function* rowsOf(
  text: Uint8Array,
  offset: number,
  wanted: string,
): Generator<{ readonly start: number; readonly line: ContainerLogLine }, void> {
  const pattern = new RegExp(wanted.replaceAll(/[$()*+./?[\\\]^{|}]/g, String.raw`\$&`), 'iu');
  for (let start = offset; start < text.length;) {
    const end = endOf(text, start + sliceBytes);
    const plain = plainLogText(text.subarray(start, end));
    for (const row of pattern.test(plain) ? plain.split('\n').slice(0, -1) : []) {
      const next = endOf(text, start);
      if (pattern.test(row)) yield { start, line: parseRow(text.subarray(start, next)) };
      start = next;
    }
    start = end;
  }
}

/** The offset after the given number of rows. */
export function offsetOf(text: Uint8Array, rows: number): number {
  let start = 0;
  for (let row = 0; row < rows; row += 1) start = endOf(text, start);
  return start;
}

function endOf(text: Uint8Array, start: number): number {
  return text.indexOf(newline, start) + 1 || text.length;
}

/** Copies the line's text, so that it does not hold the segment in memory. */
function parseRow(row: Uint8Array): ContainerLogLine {
  const timeEnd = row.indexOf(space);
  const textStart = row.indexOf(space, timeEnd + 3) + 1;
  const [timestamp = '', letter = '', details = ''] = decoder
    .decode(row.subarray(0, textStart))
    .split(' ');
  const text = new Uint8Array(row.subarray(textStart, letter < 'a' ? -1 : row.length));
  return { source: letter.toLowerCase() === 'e' ? 'stderr' : 'stdout', timestamp, details, text };
}

/** Extends `log` to the time of `other`. */
export function joinLogs(other: KeptLog, log: KeptLog): KeptLog {
  return {
    ...log,
    createdAtMs: Math.min(log.createdAtMs, other.createdAtMs),
    releasedAtMs: Math.min(log.releasedAtMs, other.releasedAtMs),
    firstMs: Math.min(log.firstMs, other.firstMs),
    lastMs: Math.max(log.lastMs, other.lastMs),
  };
}
