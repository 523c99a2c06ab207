import type { Disk, DiskFile } from '../../common/ports/disk.ts';
import type { Entropy } from '../../common/ports/entropy.ts';
import { concatBytes, hexOf } from '../../common/pure/bytes.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { maxTreeBytes } from '../../common/pure/file-tree.ts';
import { encodeUtf8 } from '../../common/pure/utf8.ts';
import { replaceFile } from '../../common/run/replace-file.ts';
import { nonceBytes, tagBytes, type LogCipher } from '../consensus/wal/cipher.ts';

const blockBytes = 256 * 1024;
const recordBytes = nonceBytes + blockBytes + tagBytes;

export interface ArchivePlace {
  readonly disk: Disk;
  readonly directory: string;
  /** Has this manager's data key. */
  readonly cipher: LogCipher;
  readonly entropy: Entropy;
}

type Pieces = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/**
 * The archives of file trees on one manager's disk. A file is a sequence of encrypted blocks, each
 * bound to its tree and position. The last block is shorter than the others, so a cut file is noticed.
 */
export class TreeArchives {
  readonly #place: ArchivePlace;
  readonly #writing = new Set<string>();

  constructor(place: ArchivePlace) {
    this.#place = place;
  }

  has(hash: string): Promise<boolean> {
    return this.#place.disk.exists(this.#pathOf(hash));
  }

  /** Lists the hashes, and the names of the files that a crash has left. */
  async list(): Promise<readonly string[]> {
    const { disk, directory } = this.#place;
    const entries = (await disk.exists(directory)) ? await disk.list(directory) : [];
    return entries.map(({ name }) => name).filter((name) => !this.#writing.has(name));
  }

  remove(name: string): Promise<void> {
    return this.#place.disk.remove(this.#pathOf(name));
  }

  /** Stores an archive atomically and durably. @throws ShoalError `invalidArgument` if it has another hash */
  async write(hash: string, pieces: Pieces): Promise<void> {
    const { disk, directory, entropy } = this.#place;
    const name = `${hash}.${hexOf(entropy.bytes(8))}`;
    this.#writing.add(name);
    try {
      if (!(await disk.exists(directory))) {
        await disk.makeDirectory(directory);
        await disk.syncDirectory(directory.slice(0, directory.lastIndexOf('/')));
      }
      const target = { path: this.#pathOf(hash), temporary: this.#pathOf(name) };
      await replaceFile(disk, target, (file) => this.#fill(file, hash, pieces));
    } finally {
      this.#writing.delete(name);
    }
  }

  /** @throws ShoalError `notFound`; `corrupt` after it has removed a damaged file */
  async *read(hash: string): AsyncGenerator<Uint8Array> {
    const { disk, cipher } = this.#place;
    await using file = await disk.open(this.#pathOf(hash), 'read');
    for (let index = 0; ; index += 1) {
      const record = await file.read(index * recordBytes, recordBytes);
      const context = { nonce: record.subarray(0, nonceBytes), associated: placeOf(hash, index) };
      const block = cipher.open(record.subarray(nonceBytes), context);
      if (block === undefined) {
        await this.remove(hash);
        throw new ShoalError('corrupt', "a manager's copy of the file tree was damaged");
      }
      if (block.length > 0) yield block;
      if (block.length < blockBytes) return;
    }
  }

  async #fill(file: DiskFile, hash: string, pieces: Pieces): Promise<void> {
    const { cipher, entropy } = this.#place;
    const digest = cipher.digest();
    let index = 0;
    for await (const block of inBlocks(pieces)) {
      if (index * blockBytes + block.length > maxTreeBytes)
        throw new ShoalError('limitExceeded', 'the file tree is too large');
      digest.update(block);
      const nonce = entropy.bytes(nonceBytes);
      const sealed = cipher.seal(block, { nonce, associated: placeOf(hash, index) });
      await file.write(index * recordBytes, concatBytes([nonce, sealed]));
      index += 1;
    }
    const found = hexOf(digest.finish());
    if (found !== hash)
      throw new ShoalError('invalidArgument', `the file tree has the hash ${found}, not ${hash}`);
  }

  #pathOf(name: string): string {
    return `${this.#place.directory}/${name}`;
  }
}

/** Yields full blocks, and then the rest, which may be empty. */
async function* inBlocks(pieces: Pieces): AsyncGenerator<Uint8Array> {
  let rest: Uint8Array = new Uint8Array();
  for await (const piece of pieces) {
    rest = rest.length === 0 ? piece : concatBytes([rest, piece]);
    for (; rest.length >= blockBytes; rest = rest.subarray(blockBytes))
      yield rest.subarray(0, blockBytes);
  }
  yield rest;
}

function placeOf(hash: string, index: number): Uint8Array {
  return encodeUtf8(`shoal tree ${hash} ${index}`);
}
