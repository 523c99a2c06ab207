import * as fs from 'node:fs/promises';

import { hostFiles } from '../../common/platform/host-files.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { replaceFile } from '../../common/run/replace-file.ts';
import { readIfThere } from './files.ts';
import { Lock } from './lock.ts';

/**
 * Version of the data root's layout. Increment it with each change that an older build cannot read.
 */
const layoutVersion = 1;

/** The subdirectories of the data root. Each belongs to one component. */
export interface DataRootPaths {
  readonly node: string;
  readonly raft: string;
  readonly worker: string;
  readonly proxy: string;
}

/**
 * The directory that holds all of a node's state, locked by one process.
 *
 * `LOCK` identifies the holder by pid, start time and boot id. A stale lock (kill -9, power loss)
 * is therefore taken over at once, even if the pid was reused.
 */
export class DataRoot implements AsyncDisposable {
  readonly path: string;
  readonly paths: DataRootPaths;
  readonly #lock: Lock;

  private constructor(path: string, lock: Lock) {
    this.path = path;
    this.paths = {
      node: `${path}/node`,
      raft: `${path}/raft`,
      worker: `${path}/worker`,
      proxy: `${path}/proxy`,
    };
    this.#lock = lock;
  }

  /**
   * Creates the data root if missing (mode 0700), checks its layout version, and locks it.
   * @throws ShoalError `dataRootTooNew`, `dataRootInUse {pid}`, `corrupt`, `storageFailed`
   */
  static async open(path: string): Promise<DataRoot> {
    try {
      await fs.mkdir(path, { recursive: true, mode: 0o700 });
      await checkVersion(path);
      return new DataRoot(path, await Lock.take(path));
    } catch (error) {
      if (isShoalError(error)) throw error;
      const why = error instanceof Error ? error.message : String(error);
      throw new ShoalError('storageFailed', `the data root cannot be used: ${why}`, {
        fields: { path },
        cause: error,
      });
    }
  }

  /** Releases the lock on the data root. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#lock[Symbol.asyncDispose]();
  }
}

async function checkVersion(path: string): Promise<void> {
  const file = `${path}/VERSION`;
  const text = await readIfThere(file);
  if (text === undefined) {
    // The data root is not locked yet, so another process may write the version too.
    const target = { path: file, temporary: `${file}.${process.pid}` };
    await replaceFile(hostFiles, target, (handle) => handle.writeFile(`${layoutVersion}\n`));
    return;
  }
  const version = Number(text.trim());
  if (!Number.isSafeInteger(version) || version < 1) {
    throw new ShoalError(
      'corrupt',
      'the file VERSION of the data root is damaged: restore it, or choose another --data-root',
      { fields: { path } },
    );
  }
  if (version > layoutVersion) {
    throw new ShoalError(
      'dataRootTooNew',
      'the data root was written by a newer version: upgrade this node',
      { fields: { path, version, supported: layoutVersion } },
    );
  }
}
