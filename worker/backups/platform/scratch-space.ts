import { randomUUID } from 'node:crypto';
import { mkdir, readdir, readlink, stat, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { DiskRoom } from '../../../common/ports/disk-room.ts';
import { syncDirectory } from '../../../common/platform/host-files.ts';
import { runProgram } from '../../../common/platform/programs.ts';
import { explained } from '../../volumes/platform/file-errors.ts';

export interface Scratch extends AsyncDisposable {
  readonly path: string;
}

/** Temporary directories. Each has an entry in `root`, by which the next daemon finds it after a crash. */
export class ScratchSpace {
  readonly room: DiskRoom;
  readonly #root: string;
  readonly #inUse = new Set<string>();

  constructor(root: string, room: DiskRoom) {
    this.#root = root;
    this.room = room;
  }

  /** Creates a directory in `parent`. @throws ShoalError `diskFull` unless `bytes` fit */
  async take(signal: AbortSignal, bytes = 0, parent: string = this.#root): Promise<Scratch> {
    const what = `the scratch space in ${parent}`;
    const wants = [{ path: parent, bytes }];
    let claim: Disposable | undefined;
    const name = `shoal-scratch-${randomUUID()}`;
    const path = join(parent, name);
    const release = async (): Promise<void> => {
      await this.#remove(name);
      this.#inUse.delete(name);
      claim?.[Symbol.dispose]();
    };
    const create = async (): Promise<void> => {
      await mkdir(this.#root, { recursive: true, mode: 0o700 });
      if (bytes > 0) claim = await this.room.claim({ work: 'scratch', what, wants }, signal);
      if (parent !== this.#root) {
        await symlink(path, join(this.#root, name));
        await syncDirectory(this.#root);
      }
      await mkdir(path, { mode: 0o700 });
    };
    this.#inUse.add(name);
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
