import { concatBytes } from '../../pure/text/bytes.ts';
import { ShoalError } from '../../pure/errors.ts';

export const blockBytes = 512;

/** The fields of a tar header that an image archive needs. */
export interface TarEntry {
  readonly name: string;
  /** `0` for a file, `2` for a symbolic link, `5` for a directory, `x` for the PAX header of the next entry. */
  readonly type: string;
  readonly size: number;
  readonly link: string;
  /** The permission bits of an entry that is written. */
  readonly mode?: number;
  readonly modifiedSeconds?: number;
}

export function damaged(reason: string): ShoalError {
  return new ShoalError('corrupt', `the image archive ${reason}`);
}

/** Reads a tar archive from chunks of any size. */
export class TarReader {
  readonly #next: () => Promise<Uint8Array | undefined>;
  #rest: Uint8Array = new Uint8Array(0);

  constructor(next: () => Promise<Uint8Array | undefined>) {
    this.#next = next;
  }

  /** The next header, or undefined at the archive's end marker. */
  async header(): Promise<TarEntry | undefined> {
    const block = await this.whole(blockBytes);
    if (block[0] === 0) return undefined;
    const text = (start: number, length: number): string =>
      String.fromCodePoint(...block.subarray(start, start + length)).split('\0')[0] ?? '';
    const size = sizeIn(block);
    if (size === undefined) throw damaged('has an invalid header');
    return { name: text(0, 100), type: text(156, 1) || '0', size, link: text(157, 100) };
  }

  /** Yields the next `count` bytes as they arrive. */
  async *chunks(count: number): AsyncGenerator<Uint8Array> {
    for (let left = count; left > 0;) {
      const bytes = this.#rest.length > 0 ? this.#rest : await this.#next();
      if (bytes === undefined) throw damaged('is incomplete');
      const chunk = bytes.subarray(0, left);
      this.#rest = bytes.subarray(chunk.length);
      left -= chunk.length;
      yield chunk;
    }
  }

  /** Yields all that is left. */
  async *rest(): AsyncGenerator<Uint8Array> {
    for (let bytes: Uint8Array | undefined = this.#rest; bytes; bytes = await this.#next())
      yield bytes;
  }

  async skip(count: number): Promise<void> {
    for await (const _ of this.chunks(count));
  }

  async whole(count: number): Promise<Uint8Array> {
    return concatBytes(await Array.fromAsync(this.chunks(count)));
  }
}

/** The size that a header gives its entry. Undefined if that is no number. */
export function sizeIn(header: Uint8Array): number | undefined {
  const [digits = ''] = String.fromCodePoint(...header.subarray(124, 136)).split('\0');
  const size =
    header[124] === 0x80
      ? header.subarray(125, 136).reduce((sum, byte) => sum * 256 + byte, 0)
      : Number.parseInt(digits.trim() || '0', 8);
  return size >= 0 && Number.isSafeInteger(size) ? size : undefined;
}

/** A reader of `chunks`. Disposing it ends their iteration. */
export function readerOf(
  chunks: AsyncIterable<Uint8Array>,
): AsyncDisposable & { readonly reader: TarReader } {
  const iterator = chunks[Symbol.asyncIterator]();
  return {
    reader: new TarReader(async () => (await iterator.next()).value as Uint8Array | undefined),
    [Symbol.asyncDispose]: async () => {
      await iterator.return?.();
    },
  };
}

/** The length of an entry's content, padded to whole blocks. */
export function padded(size: number): number {
  return Math.ceil(size / blockBytes) * blockBytes;
}

export function tarHeader({ name, type, size, link, mode, modifiedSeconds }: TarEntry): Uint8Array {
  const block = new Uint8Array(blockBytes);
  const put = (start: number, text: string): void => {
    block.set(new TextEncoder().encode(text), start);
  };
  put(0, name);
  put(100, (mode ?? (type === '5' ? 0o755 : 0o644)).toString(8).padStart(7, '0'));
  if (size < 8 ** 11) put(124, size.toString(8).padStart(11, '0'));
  else {
    // GNU's binary form, for 8 GiB and more.
    block[124] = 0x80;
    new DataView(block.buffer).setBigUint64(128, BigInt(size));
  }
  if (modifiedSeconds !== undefined) put(136, modifiedSeconds.toString(8).padStart(11, '0'));
  put(148, `        ${type}${link}`);
  put(257, 'ustar  ');
  const checksum = block.reduce((sum, byte) => sum + byte, 0);
  put(148, `${checksum.toString(8).padStart(6, '0')}\0`);
  return block;
}

/** A whole file with its header and padding. */
export function tarFile(name: string, content: Uint8Array): Uint8Array {
  const size = content.length;
  const header = tarHeader({ name, type: '0', size, link: '' });
  return concatBytes([header, content, new Uint8Array(padded(size) - size)]);
}

export function jsonFile(name: string, value: object): Uint8Array {
  return tarFile(name, new TextEncoder().encode(JSON.stringify(value)));
}

export async function* streamedFile(
  name: string,
  size: number,
  content: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  yield tarHeader({ name, type: '0', size, link: '' });
  yield* content;
  if (padded(size) > size) yield new Uint8Array(padded(size) - size);
}

/** Joins chunks, so that all but the last have at least that many bytes. */
export async function* inBlocks(
  chunks: AsyncIterable<Uint8Array> | readonly Uint8Array[],
  bytes: number,
  firstBytes: number = bytes,
): AsyncGenerator<Uint8Array> {
  let parts = new Array<Uint8Array>();
  let left = firstBytes;
  for await (const chunk of chunks) {
    parts.push(chunk);
    if ((left -= chunk.length) > 0) continue;
    yield parts.length === 1 ? chunk : concatBytes(parts);
    [parts, left] = [[], bytes];
  }
  if (parts.length > 0) yield concatBytes(parts);
}
