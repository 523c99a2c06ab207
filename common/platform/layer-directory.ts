import { createHash } from 'node:crypto';
import type { Disk, DiskEntry, DiskFile } from '../ports/disk.ts';
import type { LayerBlob, LayerFiles, Meter, PlainLayer, SentBlob } from '../ports/layer-files.ts';
import { isShoalError, ShoalError } from '../pure/errors.ts';
import { unlessCode } from '../run/failures.ts';
import { maxDocumentBytes } from '../run/image-archive/image-identity.ts';
import { damaged, inBlocks } from '../run/image-archive/tar.ts';
import { decompressorFor, digestLayer, gzipBlock, sha256 } from './engine/layer-digest.ts';

type Chunks = AsyncIterable<Uint8Array>;

/** Every write is at the end of its file. */
export interface LayerDisk extends Pick<
  Disk,
  'list' | 'exists' | 'makeDirectory' | 'rename' | 'remove'
> {
  open(
    path: string,
    mode: 'create' | 'read',
  ): Promise<Pick<DiskFile, 'read' | 'write' | 'sync'> & AsyncDisposable>;
}

/** The results of consecutive blocks together must be a blob. */
export type Compress = (block: Uint8Array) => Promise<Uint8Array>;
/** Yields a blob, and returns its layer. */
type Encoded = AsyncGenerator<Uint8Array, string>;

const blockBytes = 262_144;
const packedBlockBytes = 2 ** 20;

/** Names a blob `LAYER-DIGEST-BYTES`, an unfinished one `LAYER-DIGEST-SENDER.N`, and unpacked content `LAYER.plain`. No file ever has two writers. */
export class LayerDirectory implements LayerFiles {
  readonly digest: LayerFiles['digest'] = sha256;
  /** The unfinished files that are open. */
  readonly writing: Set<string> = new Set();
  readonly #disk: LayerDisk;
  readonly #path: string;
  readonly #compress: Compress;
  #count = 0;

  constructor(disk: LayerDisk, path: string, compress: Compress = gzipBlock) {
    this.#compress = compress;
    this.#disk = disk;
    this.#path = path;
  }

  async list(): Promise<ReadonlyMap<string, LayerBlob>> {
    const blobs = new Map<string, LayerBlob>();
    for (const { name, bytes } of await filesIn(this.#disk, this.#path)) {
      const blob = blobOf(name);
      if (blob?.size === bytes && (isDocument(blob) || !blobs.has(blob.layer)))
        blobs.set(blob.layer, blob);
    }
    return blobs;
  }

  read(blob: LayerBlob, offset = 0): Chunks {
    return this.readFile(nameOf(blob), offset);
  }

  async *readPlain(blob: LayerBlob): Chunks {
    await using file = await this.#disk.open(`${this.#path}/${nameOf(blob)}`, 'read');
    const plain = decompressorFor(await file.read(0, 4));
    const { pipeline } = process.getBuiltinModule('node:stream');
    try {
      yield* plain ? (pipeline(this.read(blob), plain, () => {}) as Chunks) : this.read(blob);
    } catch (error) {
      throw isShoalError(error) ? error : damaged('has a damaged file');
    }
  }

  async *unpack(blob: LayerBlob, meter: Meter): Chunks {
    await using file = await this.#create('new');
    for await (const block of meter(inBlocks(this.readPlain(blob), blockBytes))) {
      await file.append(block);
      yield block;
    }
    await this.#disk.rename(
      `${this.#path}/${file.name}`,
      `${this.#path}/${plainNameOf(blob.layer)}`,
    );
  }

  async openPlain(blob: LayerBlob, meter: Meter): Promise<PlainLayer> {
    const name = plainNameOf(blob.layer);
    const open = async (): Promise<PlainLayer | undefined> => {
      const size = (await filesIn(this.#disk, this.#path)).find((one) => one.name === name)?.bytes;
      if (size === undefined) return undefined;
      const file = await this.#disk.open(`${this.#path}/${name}`, 'read');
      return {
        size,
        read: (...range) => file.read(...range),
        [Symbol.asyncDispose]: () => file[Symbol.asyncDispose](),
      };
    };
    // Another delta's rebuild may remove the file at any time.
    for (;;) {
      const plain = await unlessCode('notFound', open());
      if (plain) return plain;
      for await (const _ of this.unpack(blob, meter));
    }
  }

  removePlain(layer: string): Promise<void> {
    return this.#remove(plainNameOf(layer));
  }

  async pack(
    plain: Chunks,
    { layer, meter }: Parameters<LayerFiles['pack']>[1],
  ): Promise<LayerBlob | undefined> {
    const hash = createHash('sha256');
    const compress = this.#compress;
    async function* members(): Chunks {
      // Two blocks are compressed while the next is read.
      const running: Promise<Uint8Array>[] = [];
      for await (const block of inBlocks(plain, packedBlockBytes)) {
        if (running.length === 2) yield* running.splice(0, 1);
        running.push(compress(block));
        hash.update(block);
      }
      yield* running;
    }
    async function* encoded(): Encoded {
      yield* meter(members());
      return `sha256:${hash.digest('hex')}`;
    }
    return await this.#write('new', encoded(), (made) => made.layer === (layer ?? made.layer));
  }

  /** Reads and checks a file whose name ends with `DIGEST-BYTES`. */
  async *readFile(name: string, from = 0): AsyncGenerator<Uint8Array> {
    await using file = await this.#disk.open(`${this.#path}/${name}`, 'read');
    const hash = createHash('sha256');
    for (let offset = 0, bytes = await file.read(0, blockBytes); bytes.length > 0;) {
      const wanted = bytes.subarray(Math.max(0, from - offset));
      hash.update(bytes);
      offset += bytes.length;
      const next = await file.read(offset, blockBytes);
      // A reader may stop at the last chunk, so the check comes before it.
      if (next.length === 0 && !name.endsWith(`${hash.digest('hex')}-${offset}`)) {
        await this.#remove(name);
        throw damaged('has a damaged file');
      }
      if (wanted.length > 0) yield wanted;
      bytes = next;
    }
  }

  async add(content: Chunks | readonly Uint8Array[], wanted: readonly string[]): Promise<void> {
    await this.#write('new', digested(content), ({ layer }) => wanted.includes(layer));
  }

  async partial(layers: readonly string[], sender: string): Promise<Record<string, number>> {
    const found: Record<string, number> = {};
    for (const { name, bytes } of await filesIn(this.#disk, this.#path)) {
      const [layer = '', digest = ''] = name.split('-').map((hex) => `sha256:${hex}`);
      if (layers.includes(layer) && name.startsWith(stemOf({ layer, digest }, sender)))
        found[digest] = Math.max(found[digest] ?? 0, bytes);
    }
    return found;
  }

  async receive(blob: SentBlob, sender: string, rest: Chunks): Promise<void> {
    const stem = stemOf(blob, sender);
    const content = this.#continued(stem, blob.offset, rest);
    if (await this.#write(stem, digested(content), (found) => nameOf(found) === nameOf(blob)))
      return;
    throw blob.offset > 0 ? lostPart() : damaged(`has other content for the layer ${blob.layer}`);
  }

  /** The earlier part is copied, because its writer may not know yet that its connection is cut. */
  async *#continued(stem: string, offset: number, rest: Chunks): Chunks {
    const all = offset > 0 ? await filesIn(this.#disk, this.#path) : [];
    const earlier = all.find(({ name, bytes }) => name.startsWith(stem) && bytes >= offset);
    if (earlier !== undefined) {
      await using file = await this.#disk.open(`${this.#path}/${earlier.name}`, 'read');
      for (let at = 0; at < offset; at += blockBytes)
        yield await file.read(at, Math.min(blockBytes, offset - at));
      if (!this.writing.has(earlier.name)) await this.#remove(earlier.name);
    } else if (offset > 0) throw lostPart();
    yield* rest;
  }

  /** Returns undefined, and keeps nothing, unless it `accepts` what the content turns out to be. */
  async #write(
    stem: string,
    content: Encoded,
    accepts: (blob: LayerBlob) => boolean,
  ): Promise<LayerBlob | undefined> {
    await using file = await this.#create(stem);
    const hash = createHash('sha256');
    let size = 0;
    let layer = '';
    async function* blocks(): Chunks {
      layer = yield* content;
    }
    for await (const block of blocks()) {
      hash.update(block);
      await file.append(block);
      size += block.length;
    }
    const blob = { layer, digest: `sha256:${hash.digest('hex')}`, size };
    // It replaces an equal file, which may have been damaged.
    const { digest } = (await this.list()).get(layer) ?? blob;
    if (accepts(blob) && (isDocument(blob) || digest === blob.digest)) {
      await file.sync();
      await this.#disk.rename(`${this.#path}/${file.name}`, `${this.#path}/${nameOf(blob)}`);
    } else await this.#remove(file.name);
    return accepts(blob) ? blob : undefined;
  }

  async #create(stem: string): Promise<NewFile> {
    const disk = this.#disk;
    if (!(await disk.exists(this.#path))) await disk.makeDirectory(this.#path);
    let name: string;
    do name = `${stem}.${(this.#count += 1)}`;
    while (await disk.exists(`${this.#path}/${name}`));
    await using opened = new AsyncDisposableStack();
    opened.adopt(this.writing.add(name), (names) => void names.delete(name));
    // Only a sender can continue a file.
    if (stem === 'new')
      opened.defer(async () => {
        if (await disk.exists(`${this.#path}/${name}`)) await this.#remove(name);
      });
    const file = opened.use(await disk.open(`${this.#path}/${name}`, 'create'));
    let size = 0;
    const append = (bytes: Uint8Array): Promise<void> =>
      file.write((size += bytes.length) - bytes.length, bytes);
    return Object.assign(opened.move(), { name, append, sync: () => file.sync() });
  }

  #remove(name: string): Promise<void> {
    return this.#disk.remove(`${this.#path}/${name}`);
  }
}

interface NewFile extends AsyncDisposable, Pick<DiskFile, 'sync'> {
  readonly name: string;
  append(bytes: Uint8Array): Promise<void>;
}

async function* digested(content: Chunks | readonly Uint8Array[]): Encoded {
  const blocks = inBlocks(content, blockBytes);
  await using _ = {
    [Symbol.asyncDispose]: async () => {
      await blocks.return(0);
    },
  };
  const first = await blocks.next();
  return yield* digestLayer(first.done === true ? new Uint8Array(0) : first.value, blocks);
}

function plainNameOf(layer: string): string {
  return `${layer.slice(7)}.plain`;
}

/** A config is of use only uncompressed, so such a blob wins over others of its content. */
function isDocument({ layer, digest, size }: LayerBlob): boolean {
  return layer === digest && size <= maxDocumentBytes;
}

function lostPart(): ShoalError {
  return new ShoalError('conflict', 'the earlier part of a layer is lost: send it again');
}

function stemOf({ layer, digest }: Omit<LayerBlob, 'size'>, sender: string): string {
  return [layer, digest, sha256(new TextEncoder().encode(sender))]
    .map((one) => one.slice(7))
    .join('-');
}

export function nameOf({ layer, digest, size }: LayerBlob): string {
  return `${layer.slice(7)}-${digest.slice(7)}-${size}`;
}

export function blobOf(name: string): LayerBlob | undefined {
  const [, layer, digest, size] = /^([0-9a-f]{64})-([0-9a-f]{64})-(\d+)$/.exec(name) ?? [];
  if (size === undefined) return undefined;
  return { layer: `sha256:${layer}`, digest: `sha256:${digest}`, size: Number(size) };
}

export async function filesIn(disk: LayerDisk, directory: string): Promise<readonly DiskEntry[]> {
  return (await unlessCode('notFound', disk.list(directory))) ?? [];
}
