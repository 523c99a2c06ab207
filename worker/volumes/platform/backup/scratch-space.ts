import { randomUUID } from 'node:crypto';
import { mkdir, readdir, readlink, stat, statfs, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { syncDirectory } from '../../../../common/platform/host-files.ts';
import { runProgram } from '../../../../common/platform/programs.ts';
import { humanBytes } from '../../../../common/pure/byte-size.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { explained } from '../file-errors.ts';

/** The services on the same disk keep this much free space, or a twentieth of a smaller disk. */
const reserveBytes = 1_073_741_824;

export interface Scratch extends AsyncDisposable {
  readonly path: string;
}

/** Temporary directories. Each has an entry in `root`, by which the next daemon finds it after a crash. */
export class ScratchSpace {
  readonly #root: string;
  /** The bytes promised to each directory in use, by its name. */
  readonly #inUse = new Map<string, number>();

  constructor(root: string) {
    this.#root = root;
  }

  /** Creates a directory in `parent`. @throws ShoalError `diskFull` unless `sizeBytes` fit */
  async take(sizeBytes = 0, parent: string = this.#root): Promise<Scratch> {
    const name = `shoal-scratch-${randomUUID()}`;
    const path = join(parent, name);
    const release = async (): Promise<void> => {
      await this.#remove(name);
      this.#inUse.delete(name);
    };
    const create = async (): Promise<void> => {
      await mkdir(this.#root, { recursive: true, mode: 0o700 });
      if (sizeBytes > 0) await this.#requireSpace(parent, sizeBytes);
      if (parent !== this.#root) {
        await symlink(path, join(this.#root, name));
        await syncDirectory(this.#root);
      }
      await mkdir(path, { mode: 0o700 });
    };
    this.#inUse.set(name, sizeBytes);
    try {
      await explained('create scratch space', create());
    } catch (error) {
      await release();
      throw error;
    }
    return { path, [Symbol.asyncDispose]: release };
  }

  async isOnDiskOf(path: string): Promise<boolean> {
    await mkdir(this.#root, { recursive: true, mode: 0o700 });
    return (await stat(this.#root)).dev === (await stat(path)).dev;
  }

  async removeLeftovers(): Promise<void> {
    for (const name of await readdir(this.#root).catch(() => []))
      if (!this.#inUse.has(name)) await this.#remove(name);
  }

  async #requireSpace(parent: string, sizeBytes: number): Promise<void> {
    const { bavail, blocks, bsize } = await statfs(parent);
    const others = [...this.#inUse.values()].reduce((sum, bytes) => sum + bytes, -sizeBytes);
    const spare = bavail * bsize - others - Math.min(reserveBytes, (blocks * bsize) / 20);
    if (sizeBytes > spare)
      throw new ShoalError(
        'diskFull',
        `the snapshot needs ${humanBytes(sizeBytes)} of scratch space in ${parent}, and the disk can spare ${humanBytes(Math.max(0, spare))}`,
      );
  }

  /** After a failure the entry stays, and the next daemon tries again. */
  async #remove(name: string): Promise<void> {
    const entry = join(this.#root, name);
    const target = await readlink(entry).catch(() => '');
    try {
      for (const path of target.endsWith(name) ? [target, entry] : [entry])
        await runProgram('rm', ['-rf', '--one-file-system', path]);
    } catch {
      // The job's own result matters more.
    }
  }
}
