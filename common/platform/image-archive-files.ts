import { createHash } from 'node:crypto';

import type { Disk, DiskEntry } from '../ports/disk.ts';
import { unfinished, type ImageArchives } from '../ports/image-archives.ts';
import { sumOf, type Amount } from '../pure/host/disk-amount.ts';
import { ShoalError } from '../pure/errors.ts';
import { blockBytes, padded, readerOf, tarHeader } from '../run/image-archive/tar.ts';
import type { TarEntry, TarReader } from '../run/image-archive/tar.ts';
import { replaceFile } from '../run/replace-file.ts';
import type { LayerBlob } from '../ports/layer-files.ts';
import { unlessCode } from '../run/failures.ts';
import { layerArchive } from '../run/image-archive/layer-archive.ts';
import { blobOf, type Compress, filesIn, LayerDirectory, nameOf } from './layer-directory.ts';

const indexName = /^[0-9a-f]{64}$/;
const indexText = /^(?:(?:[0-9a-f]{64}-){1,2}\d+\n)+$/;

/**
 * The file `index/ID` lists an image's files in `entries`, one on each line, and is written last. They are the blobs of a
 * `LayerDirectory`, or else the entries of a tar archive with their headers, named `SHA256-BYTES`.
 */
export class ImageArchiveFiles implements ImageArchives {
  readonly layers: LayerDirectory;
  readonly #disk: Disk;
  readonly #index: string;
  readonly #entries: string;
  /** The entries of the archive that is being written, which a sweep leaves. */
  #written: Set<string> | undefined;
  #commits = 0;

  constructor(disk: Disk, directory: string, compress?: Compress) {
    this.#disk = disk;
    this.#index = `${directory}/index`;
    this.#entries = `${directory}/entries`;
    this.layers = new LayerDirectory(disk, this.#entries, compress);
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
    for (const name of names) for await (const _ of this.layers.readFile(name));
    const [config, ...blobs] = names.flatMap((name) => blobOf(name) ?? []);
    if (config) {
      yield* layerArchive(this.layers, { config, blobs, held: [] });
      return;
    }
    for (const name of names) yield* this.layers.readFile(name);
    yield new Uint8Array(2 * blockBytes);
  }

  async write(
    imageId: string,
    archive: AsyncIterable<Uint8Array>,
    admit: (bytes: number) => Promise<Disposable>,
  ): Promise<void> {
    await using source = readerOf(archive);
    await this.#commit(imageId, async () => {
      const names: string[] = [];
      for (let entry = await source.reader.header(); entry; entry = await source.reader.header()) {
        using _claim = await admit(entry.size);
        names.push(await this.#writeEntry(entry, source.reader));
      }
      return names;
    });
  }

  async adopt(imageId: string, blobs: readonly LayerBlob[]): Promise<void> {
    await this.#commit(imageId, () => Promise.resolve(blobs.map(nameOf)));
  }

  async remove(imageId: string): Promise<void> {
    await this.#disk.remove(`${this.#index}/${hexOf(imageId)}`);
  }

  async sweep(isKept?: (layer: string) => boolean): Promise<void> {
    const indexes = await this.#files(this.#index);
    const entries = await this.#files(this.#entries);
    const written = this.#written;
    const commits = this.#commits;
    const complete = await this.#complete();
    const used = new Set([...[...complete.values()].flat(), ...(written ?? [])]);
    for (const { name } of indexes)
      if (!complete.has(name) && !written && !this.#written && commits === this.#commits)
        await this.#disk.remove(`${this.#index}/${name}`);
    for (const { name } of entries)
      // A new archive may have taken the file.
      if (commits !== this.#commits) return await this.sweep(isKept);
      else if (!used.has(name) && !this.#isBusy(name, isKept))
        await this.#disk.remove(this.#pathOf(name));
  }

  async sizeOf(imageIds: readonly string[], isKept?: (layer: string) => boolean): Promise<Amount> {
    const others = [...(await this.#complete())].filter(
      ([hex]) => !imageIds.includes(`sha256:${hex}`),
    );
    const used = new Set(others.flatMap(([, names]) => names));
    const all = await this.#files(this.#entries);
    const loose = all.filter(({ name }) => !used.has(name) && !this.#isBusy(name, isKept));
    return sumOf(loose.map(({ bytes }) => ({ bytes, inodes: 1 })));
  }

  #isBusy(name: string, isKept?: (layer: string) => boolean): boolean {
    const isWritten = this.#written?.has(name) === true || this.layers.writing.has(name);
    const keys = [`sha256:${name.slice(0, 64)}`, ...(/-\w+\./.test(name) ? [unfinished] : [])];
    return isWritten || keys.some((key) => isKept?.(key));
  }

  /** Writes an archive's index once `store` has returned the names of its entries. */
  async #commit(imageId: string, store: () => Promise<readonly string[]>): Promise<void> {
    const path = `${this.#index}/${hexOf(imageId)}`;
    for (const one of [this.#index, this.#entries]) await this.#disk.makeDirectory(one);
    this.#written = new Set(['new']);
    using _ = { [Symbol.dispose]: () => (this.#written = undefined) };
    const text = new TextEncoder().encode(`${(await store()).join('\n')}\n`);
    await this.#disk.syncDirectory(this.#entries);
    await replaceFile(this.#disk, { path }, (file) => file.write(0, text));
    this.#commits += 1;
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
    const bytes = await unlessCode('notFound', this.#disk.readFile(`${this.#index}/${hex}`));
    const text = new TextDecoder().decode(bytes);
    return indexText.test(text) ? text.trim().split('\n') : [];
  }

  async #files(directory: string): Promise<readonly DiskEntry[]> {
    return await filesIn(this.#disk, directory);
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
