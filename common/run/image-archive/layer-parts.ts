// Cuts a layer into parts that stay the same when the bytes around them change. Each tar header is a part, because a rebuild gives every
// file a new time. A file's content is cut where a rolling hash says, so an edit changes only the parts near it.
import type { Chunks } from '../../ports/layer-files.ts';
import { concatBytes } from '../../pure/text/bytes.ts';
import { blockBytes, padded, sizeIn } from './tar.ts';

type Digest = (content: Uint8Array) => string;

// A sender and a receiver that cut differently still transfer the right bytes, but more of them.
const minPartBytes = 4096;
const maxPartBytes = 32_768;
/** A cut follows the shortest part after 4 KiB on average. */
const cutShift = 20;
const byteHashes = Int32Array.from({ length: 256 }, (_, byte) => {
  const mixed = Math.imul(byte + 1, 0x9e3779b1);
  const again = Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b);
  return Math.imul(again ^ (again >>> 13), 0xc2b2ae35);
});

/** An entry of an index has 8 bytes of the part's digest, and its length. */
const entryBytes = 10;
/** An index lists no more, which bounds the sender's memory at 26 MiB. They cover about 8 GB or 500,000 files. */
const maxParts = 2 ** 20;

export interface Part {
  readonly bytes: Uint8Array;
  /** The start of its digest. A collision fails the check of the rebuilt layer. */
  readonly high: number;
  readonly low: number;
}

/** Yields the parts of an uncompressed layer in batches. */
export async function* partsOf(plain: Chunks, digest: Digest): AsyncGenerator<readonly Part[]> {
  let rest: Uint8Array = new Uint8Array(0);
  /** What is left of the current file. At 0, a header follows. */
  let left = 0;
  const cut = (isEnd: boolean): readonly Part[] => {
    const parts: Part[] = [];
    for (;;) {
      const most = left === 0 ? blockBytes : Math.min(left, maxPartBytes);
      if (rest.length === 0 || (rest.length < most && !isEnd)) return parts;
      const bytes = rest.subarray(0, cutAt(rest, Math.min(most, rest.length)));
      left = left === 0 ? contentBytes(bytes) : left - bytes.length;
      const hex = digest(bytes);
      const high = wordOf(hex, 7);
      const low = wordOf(hex, 15);
      parts.push({ bytes, high, low });
      rest = rest.subarray(bytes.length);
    }
  };
  for await (const chunk of plain) {
    rest = rest.length === 0 ? chunk : concatBytes([rest, chunk]);
    yield cut(false);
  }
  yield cut(true);
}

function wordOf(hex: string, at: number): number {
  return Number.parseInt(hex.slice(at, at + 8), 16) | 0;
}

function cutAt(bytes: Uint8Array, most: number): number {
  // The hash depends on the last 32 bytes.
  for (let at = minPartBytes - 32, hash = 0; at < most; at++) {
    hash = ((hash << 1) + (byteHashes[bytes[at] ?? 0] ?? 0)) | 0;
    if (hash >>> cutShift === 0 && at >= minPartBytes) return at + 1;
  }
  return most;
}

/** After a block that is no header, the rest of the layer counts as one file. */
function contentBytes(header: Uint8Array): number {
  const size = header[257] === 117 || header[0] === 0 ? sizeIn(header) : undefined;
  return size === undefined ? Infinity : padded(size);
}

/** Lists the parts of layers, as if the layers were one file. It reads all of them. */
export async function* writeIndex(layers: Iterable<Chunks>, digest: Digest): Chunks {
  let room = maxParts;
  for (const plain of layers)
    for await (const all of partsOf(plain, digest)) {
      const parts = all.slice(0, room);
      room -= parts.length;
      const entries = new DataView(new ArrayBuffer(parts.length * entryBytes));
      for (const [index, { bytes, high, low }] of parts.entries()) {
        entries.setInt32(index * entryBytes, high);
        entries.setInt32(index * entryBytes + 4, low);
        entries.setUint16(index * entryBytes + 8, bytes.length);
      }
      if (parts.length > 0) yield new Uint8Array(entries.buffer);
    }
}

/** Says where the receiver has a part. */
export class PartIndex {
  readonly #entries: DataView;
  readonly #offsets: Float64Array;
  /** A hash table of the entries' numbers, which start at 1. It has the first of equal parts. */
  readonly #slots: Int32Array;
  #next = 0;

  /** Reads what `writeIndex` wrote. */
  static async read(chunks: Chunks): Promise<PartIndex> {
    const all: Uint8Array[] = [];
    let bytes = 0;
    for await (const chunk of chunks)
      if ((bytes += chunk.length) <= maxParts * entryBytes) all.push(chunk);
    return new PartIndex(concatBytes(all));
  }

  private constructor(bytes: Uint8Array) {
    const count = Math.floor(bytes.length / entryBytes);
    const entries = (this.#entries = new DataView(bytes.buffer));
    this.#offsets = new Float64Array(count);
    this.#slots = new Int32Array(2 * count + 1);
    for (let index = 0, offset = 0; index < count; index++) {
      const at = index * entryBytes;
      this.#offsets[index] = offset;
      offset += entries.getUint16(at + 8);
      this.#slots[this.#slotOf(entries.getInt32(at), entries.getInt32(at + 4))] ||= index + 1;
    }
  }

  /** The offset of an equal part. It prefers one shortly after the last, so that copies join and the receiver reads in order. */
  find({ high, low }: Part): number | undefined {
    let index = this.#next;
    while (index < this.#next + 4 && !this.#is(index, high, low)) index++;
    if (index === this.#next + 4) index = (this.#slots[this.#slotOf(high, low)] ?? 0) - 1;
    if (index < 0) return undefined;
    this.#next = index + 1;
    return this.#offsets[index];
  }

  #slotOf(high: number, low: number): number {
    for (let slot = (low >>> 0) % this.#slots.length; ; slot = (slot + 1) % this.#slots.length) {
      const number = this.#slots[slot] ?? 0;
      if (number === 0 || this.#is(number - 1, high, low)) return slot;
    }
  }

  #is(index: number, high: number, low: number): boolean {
    const entries = this.#entries;
    const at = index * entryBytes;
    return (
      index < this.#offsets.length &&
      entries.getInt32(at) === high &&
      entries.getInt32(at + 4) === low
    );
  }
}
