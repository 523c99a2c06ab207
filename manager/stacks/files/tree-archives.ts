import type { Disk, DiskFile } from '../../../common/ports/disk.ts';
import type { Entropy } from '../../../common/ports/entropy.ts';
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { invalid, isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { maxTreeBytes } from '../../../common/pure/stacks/file-tree.ts';
import { replaceFile } from '../../../common/run/replace-file.ts';
import { nonceBytes, tagBytes, type LogCipher } from '../../consensus/wal/cipher.ts';
import { applyPatch, baseOfPatch, chunkId } from '../../../common/pure/stacks/tree-patch.ts';

const blockBytes = 256 * 1024;
const recordBytes = nonceBytes + blockBytes + tagBytes;
const maxChainFiles = 64;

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
 * A file holds an archive, or a patch whose base stays for as long as the patch does.
 */
export class TreeArchives {
  readonly #place: ArchivePlace;
  readonly #writing = new Set<string>();
  /** The base of each file that has been read; empty for an archive. */
  readonly #bases = new Map<string, string>();
  /** The nodes of one deploy ask for the same tree at once, and share this copy. */
  #loaded: { readonly hash: string; readonly archive: Promise<Uint8Array> } | undefined;

  constructor(place: ArchivePlace) {
    this.#place = place;
  }

  async has(hash: string): Promise<boolean> {
    return (await this.chainOf(hash)).length > 0;
  }

  /** The tree and all its bases, the oldest last. Empty if one is lost. */
  async chainOf(hash: string): Promise<readonly string[]> {
    const chain: string[] = [];
    for (let name = hash; name !== '';) {
      if (chain.includes(name) || !(await this.#place.disk.exists(this.#pathOf(name)))) return [];
      let base = this.#bases.get(name);
      try {
        if (base === undefined)
          for await (const block of this.readFile(name)) {
            base = baseOfPatch(block);
            break;
          }
      } catch (error) {
        if (isShoalError(error, 'corrupt') || isShoalError(error, 'notFound')) return [];
        throw error;
      }
      chain.push(name);
      name = base ?? '';
    }
    return chain;
  }

  chunkId(chunk: Uint8Array): string {
    const digest = this.#place.cipher.digest();
    digest.update(chunk);
    return chunkId(chunk, digest.finish().toHex());
  }

  /** Lists the hashes, and the names of the files that a crash has left. Also frees the memory of `load`. */
  async list(): Promise<readonly string[]> {
    const { disk, directory } = this.#place;
    this.#loaded = undefined;
    const entries = (await disk.exists(directory)) ? await disk.list(directory) : [];
    return entries.map(({ name }) => name).filter((name) => !this.#writing.has(name));
  }

  remove(name: string): Promise<void> {
    this.#bases.delete(name);
    return this.#place.disk.remove(this.#pathOf(name));
  }

  /** True if the patch should be stored in place of its archive. A tree that is here may be among the patch's own bases. */
  async takesPatch(hash: string, archive: Uint8Array, patch: Uint8Array): Promise<boolean> {
    const { length } = await this.chainOf(baseOfPatch(patch) ?? '');
    const pays = length > 0 && length < maxChainFiles && patch.length < archive.length / 8;
    return pays && !(await this.has(hash));
  }

  /** Stores an archive, or the patch that builds it, atomically and durably. @throws ShoalError `invalidArgument` if it has another hash */
  async write(hash: string, pieces: Pieces, patch?: Uint8Array): Promise<void> {
    const { disk, directory, entropy } = this.#place;
    const name = `${hash}.${entropy.bytes(8).toHex()}`;
    this.#writing.add(name);
    try {
      if (!(await disk.exists(directory))) {
        await disk.makeDirectory(directory);
        await disk.syncDirectory(directory.slice(0, directory.lastIndexOf('/')));
      }
      const target = { path: this.#pathOf(hash), temporary: this.#pathOf(name) };
      await replaceFile(disk, target, (file) => this.#fill(file, hash, pieces, patch));
    } finally {
      this.#bases.delete(hash);
      this.#writing.delete(name);
    }
  }

  /** @throws ShoalError `notFound`; `corrupt` after it has removed a damaged file */
  async *read(hash: string): AsyncGenerator<Uint8Array> {
    let isFirst = true;
    for await (const block of this.readFile(hash)) {
      if (isFirst && baseOfPatch(block)) return yield* inBlocks([await this.load(hash)]);
      isFirst = false;
      yield block;
    }
  }

  /** Like `read`, in one piece. */
  load(hash: string): Promise<Uint8Array> {
    const build = async (): Promise<Uint8Array> => {
      let parts: Uint8Array[] = [];
      for (const name of (await this.chainOf(hash)).toReversed()) {
        const blocks: Uint8Array[] = [];
        for await (const block of this.readFile(name)) blocks.push(block);
        parts =
          blocks[0] && baseOfPatch(blocks[0]) ? applyPatch(parts, concatBytes(blocks)) : blocks;
      }
      if (parts.length > 0) return concatBytes(parts);
      throw new ShoalError('notFound', "a manager's copy of the file tree is lost");
    };
    if (this.#loaded?.hash !== hash) this.#loaded = { hash, archive: build() };
    this.#loaded.archive.catch(() => (this.#loaded = undefined));
    return this.#loaded.archive;
  }

  /** Reads the archive or the patch that is stored. */
  async *readFile(hash: string): AsyncGenerator<Uint8Array> {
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
      if (index === 0) this.#bases.set(hash, baseOfPatch(block) ?? '');
      if (block.length > 0) yield block;
      if (block.length < blockBytes) return;
    }
  }

  async #fill(file: DiskFile, hash: string, pieces: Pieces, patch?: Uint8Array): Promise<void> {
    const { cipher, entropy } = this.#place;
    const digest = cipher.digest();
    let index = 0;
    // Each call of the disk lets the event loop run.
    if (patch)
      for await (const block of inBlocks(pieces))
        await file.size().then(() => digest.update(block));
    for await (const block of inBlocks(patch ? [patch] : pieces)) {
      if (index * blockBytes + block.length > maxTreeBytes)
        throw new ShoalError('limitExceeded', 'the file tree is too large');
      if (!patch) digest.update(block);
      const nonce = entropy.bytes(nonceBytes);
      const sealed = cipher.seal(block, { nonce, associated: placeOf(hash, index) });
      await file.write(index * recordBytes, concatBytes([nonce, sealed]));
      index += 1;
    }
    const found = digest.finish().toHex();
    if (found !== hash) throw invalid(`the file tree has the hash ${found}, not ${hash}`);
  }

  #pathOf(name: string): string {
    return `${this.#place.directory}/${name}`;
  }
}

/** Yields full blocks, and then the rest, which may be empty. */
async function* inBlocks(pieces: Pieces): AsyncGenerator<Uint8Array, undefined> {
  let rest: Uint8Array = new Uint8Array();
  for await (const piece of pieces) {
    rest = rest.length === 0 ? piece : concatBytes([rest, piece]);
    for (; rest.length >= blockBytes; rest = rest.subarray(blockBytes))
      yield rest.subarray(0, blockBytes);
  }
  yield rest;
}

function placeOf(hash: string, index: number): Uint8Array {
  return new TextEncoder().encode(`shoal tree ${hash} ${index}`);
}
