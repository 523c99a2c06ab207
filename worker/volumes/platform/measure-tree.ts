import { hash } from 'node:crypto';
import { constants, type BigIntStats } from 'node:fs';
import { lstat, open, opendir, stat } from 'node:fs/promises';
import type { TreeUsage } from '../../../proto/ports/volume-host.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { unless } from './file-errors.ts';

/** Each level of the walk keeps two descriptors open. */
const maxDepth = 400;
/** The errors for an entry that a container has removed or replaced during the walk. */
const changedMeanwhile = ['ENOENT', 'ENOTDIR', 'ELOOP'];
const directoryFlags = constants.O_RDONLY | constants.O_DIRECTORY;

/**
 * Walks a tree with one file system call at a time. Its memory grows only with the depth.
 *
 * Only `root` itself may be a symbolic link. Every entry is reached through its parent's open
 * descriptor, so a container cannot lead the walk elsewhere by replacing a directory with a link.
 */
export async function measureTree(root: string, signal: AbortSignal): Promise<TreeUsage> {
  const walk = new Walk(signal);
  const stats = await stat(root, { bigint: true });
  walk.add('', stats);
  if (stats.isDirectory()) {
    await using directory = await open(root, directoryFlags);
    await walk.addChildren(directory.fd, '', 0);
  }
  return walk.usage;
}

class Walk {
  readonly #signal: AbortSignal;
  #sizeBytes = 0;
  #files = 0;
  #inodes = 0;
  #changedAtMs = 0;
  /** The sum of the entries' hashes, which does not depend on their order. */
  #sum = 0n;

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  get usage(): TreeUsage {
    return {
      sizeBytes: Math.round(this.#sizeBytes),
      files: this.#files,
      inodes: Math.round(this.#inodes),
      changedAtMs: this.#changedAtMs,
      fingerprint: this.#sum.toString(16),
    };
  }

  add(path: string, stats: BigIntStats): void {
    // Each of a file's links adds its share, so the walk need not remember inodes.
    const links = stats.isDirectory() ? 1 : Math.max(1, Number(stats.nlink));
    this.#sizeBytes += (Number(stats.blocks) * 512) / links;
    this.#inodes += 1 / links;
    if (!stats.isDirectory()) this.#files += 1;
    this.#changedAtMs = Math.max(this.#changedAtMs, Number(stats.ctimeMs));
    const facts = `${path}\0${stats.ctimeNs} ${stats.mtimeNs} ${stats.size} ${stats.mode}`;
    this.#sum = BigInt.asUintN(256, this.#sum + BigInt(`0x${hash('sha256', facts)}`));
  }

  async addChildren(descriptor: number, path: string, depth: number): Promise<void> {
    if (depth > maxDepth)
      throw new ShoalError('limitExceeded', `the volume is over ${maxDepth} directories deep`);
    const parent = `/proc/self/fd/${descriptor}`;
    // Latin-1 keeps every byte of a name that is not UTF-8.
    for await (const { name } of await opendir(parent, { encoding: 'latin1' })) {
      this.#signal.throwIfAborted();
      const entry = Buffer.from(`${parent}/${name}`, 'latin1');
      await unless(changedMeanwhile, this.#addEntry(entry, `${path}/${name}`, depth));
    }
  }

  async #addEntry(entry: Buffer, path: string, depth: number): Promise<void> {
    const stats = await lstat(entry, { bigint: true });
    this.add(path, stats);
    if (!stats.isDirectory()) return;
    await using directory = await open(entry, directoryFlags | constants.O_NOFOLLOW);
    await this.addChildren(directory.fd, path, depth + 1);
  }
}
