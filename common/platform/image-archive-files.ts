import { createHash } from 'node:crypto';
import type { Disk, DiskEntry } from '../ports/disk.ts';
import type { ImageArchives } from '../ports/image-archives.ts';
import { sumOf, type Amount } from '../pure/amount.ts';
import { isShoalError, ShoalError } from '../pure/errors.ts';
import { encodeUtf8 } from '../pure/utf8.ts';
import { blockBytes, damaged, padded, readerOf, tarHeader } from '../run/image-archive/tar.ts';
import type { TarEntry, TarReader } from '../run/image-archive/tar.ts';
import { replaceFile } from '../run/replace-file.ts';

const readBytes = 262_144;
const indexName = /^[0-9a-f]{64}$/;
const indexText = /^(?:[0-9a-f]{64}-\d+\n)+$/;

/**
 * Stores each entry of an archive, with its header, as `entries/SHA256-BYTES`. The file `index/ID` lists an image's entries, one
 * on each line, and is written last.
 */
export class ImageArchiveFiles implements ImageArchives {
  readonly #disk: Disk;
  readonly #index: string;
  readonly #entries: string;
  /** The entries of the archive that is being written, which a sweep leaves. */
  #written: Set<string> | undefined;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#index = `${directory}/index`;
    this.#entries = `${directory}/entries`;
  }

  async list(): Promise<readonly string[]> {
    return [...(await this.#complete()).keys()].map((hex) => `sha256:${hex}`);
  }

  async has(imageId: string): Promise<boolean> {
    const names = await this.#entriesOf(hexOf(imageId));
    const found = await Promise.all(names.map((name) => this.#disk.exists(this.#pathOf(name))));
    return names.length > 0 && found.every(Boolean);
  }

  async *read(imageId: string): AsyncGenerator<Uint8Array> {
    const names = await this.#entriesOf(hexOf(imageId));
    if (names.length === 0) throw new ShoalError('notFound', 'the node has no such archive');
    for (const name of names) yield* this.#readEntry(name);
    yield new Uint8Array(2 * blockBytes);
  }

  async write(
    imageId: string,
    archive: AsyncIterable<Uint8Array>,
    admit: (bytes: number) => Promise<Disposable>,
  ): Promise<void> {
    const path = `${this.#index}/${hexOf(imageId)}`;
    for (const one of [this.#index, this.#entries]) await this.#disk.makeDirectory(one);
    await using source = readerOf(archive);
    this.#written = new Set(['new']);
    using _ = { [Symbol.dispose]: () => (this.#written = undefined) };
    let text = '';
    for (let entry = await source.reader.header(); entry; entry = await source.reader.header()) {
      using _claim = await admit(entry.size);
      text += `${await this.#writeEntry(entry, source.reader)}\n`;
    }
    await this.#disk.syncDirectory(this.#entries);
    await replaceFile(this.#disk, { path }, (file) => file.write(0, encodeUtf8(text)));
  }

  async remove(imageId: string): Promise<void> {
    await this.#disk.remove(`${this.#index}/${hexOf(imageId)}`);
  }

  async sweep(): Promise<void> {
    const [indexes, entries] = [await this.#files(this.#index), await this.#files(this.#entries)];
    const written = this.#written;
    const complete = await this.#complete();
    const used = new Set([...[...complete.values()].flat(), ...(written ?? [])]);
    for (const { name } of written ? [] : indexes)
      if (!complete.has(name)) await this.#disk.remove(`${this.#index}/${name}`);
    for (const { name } of entries)
      if (!used.has(name) && !this.#written?.has(name)) await this.#disk.remove(this.#pathOf(name));
  }

  async sizeOf(imageIds: readonly string[]): Promise<Amount> {
    const complete = await this.#complete();
    const own = new Set([...complete.values()].flat());
    for (const [hex, names] of complete)
      if (!imageIds.includes(`sha256:${hex}`)) for (const name of names) own.delete(name);
    return sumOf([...own].map((name) => ({ bytes: Number(name.split('-')[1]), inodes: 1 })));
  }

  async *#readEntry(name: string): AsyncGenerator<Uint8Array> {
    await using file = await this.#disk.open(this.#pathOf(name), 'read');
    const hash = createHash('sha256');
    let offset = 0;
    for (let bytes = await file.read(0, readBytes); bytes.length > 0;) {
      hash.update(bytes);
      offset += bytes.length;
      const next = await file.read(offset, readBytes);
      // A reader may stop at the last chunk, so the check comes before it.
      if (next.length === 0 && `${hash.digest('hex')}-${offset}` !== name) {
        await this.#disk.remove(this.#pathOf(name));
        throw damaged('has a damaged file');
      }
      yield bytes;
      bytes = next;
    }
  }

  /** Returns the file's name. It replaces an equal file, which may have been damaged. */
  async #writeEntry(entry: TarEntry, reader: TarReader): Promise<string> {
    const temporary = this.#pathOf('new');
    await this.#disk.remove(temporary);
    await using file = await this.#disk.open(temporary, 'create');
    const hash = createHash('sha256');
    let offset = 0;
    const append = async (bytes: Uint8Array): Promise<void> => {
      hash.update(bytes);
      await file.write(offset, bytes);
      offset += bytes.length;
    };
    await append(tarHeader(entry));
    for await (const chunk of reader.chunks(padded(entry.size))) await append(chunk);
    await file.sync();
    const name = `${hash.digest('hex')}-${offset}`;
    this.#written?.add(name);
    await this.#disk.rename(temporary, this.#pathOf(name));
    return name;
  }

  /** The entries of the archives that lack none, by the name of their index. */
  async #complete(): Promise<ReadonlyMap<string, readonly string[]>> {
    // The order matters: an index is written after its entries.
    const indexes = (await this.#files(this.#index)).filter(({ name }) => indexName.test(name));
    const whole = (await this.#files(this.#entries)).filter(({ name, bytes }) =>
      name.endsWith(`-${bytes}`),
    );
    const present = new Set(whole.map(({ name }) => name));
    const complete = new Map<string, readonly string[]>();
    for (const { name } of indexes) {
      const names = await this.#entriesOf(name);
      if (names.length > 0 && names.every((one) => present.has(one))) complete.set(name, names);
    }
    return complete;
  }

  /** Empty if the index is missing or damaged. */
  async #entriesOf(hex: string): Promise<readonly string[]> {
    const bytes = await unlessMissing(this.#disk.readFile(`${this.#index}/${hex}`));
    const text = new TextDecoder().decode(bytes);
    return indexText.test(text) ? text.trim().split('\n') : [];
  }

  async #files(directory: string): Promise<readonly DiskEntry[]> {
    return (await unlessMissing(this.#disk.list(directory))) ?? [];
  }

  #pathOf(entry: string): string {
    return `${this.#entries}/${entry}`;
  }
}

function hexOf(imageId: string): string {
  const hex = imageId.replace('sha256:', '');
  if (indexName.test(hex)) return hex;
  throw new ShoalError('invalidArgument', 'the request names no image id');
}

async function unlessMissing<Result>(call: Promise<Result>): Promise<Result | undefined> {
  try {
    return await call;
  } catch (error) {
    if (isShoalError(error, 'notFound')) return undefined;
    throw error;
  }
}
