import { constants } from 'node:fs';
import {
  access,
  type FileHandle,
  mkdir,
  open,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  statfs,
  unlink,
} from 'node:fs/promises';
import { join } from 'node:path';
import { errnoOf, ShoalError } from '../pure/errors.ts';
import type { Disk, DiskEntry, DiskFile } from '../ports/disk.ts';

const directoryMode = 0o700;
const fileMode = 0o600;

const openFlags = {
  create: constants.O_RDWR | constants.O_CREAT | constants.O_EXCL,
  write: constants.O_RDWR,
  read: constants.O_RDONLY,
} as const;

const durableFlags = constants.O_WRONLY | constants.O_DSYNC;

/** `Disk` on the real file system. `makeDirectory` behaves like `mkdir -p`. */
export class NodeDisk implements Disk {
  async open(path: string, mode: 'create' | 'write' | 'read'): Promise<DiskFile> {
    const handle = await mapped(path, () => open(path, openFlags[mode], fileMode));
    return new NodeFile(path, handle);
  }

  async readFile(path: string): Promise<Uint8Array> {
    const content = await mapped(path, () => readFile(path));
    return plain(content);
  }

  async list(path: string): Promise<readonly DiskEntry[]> {
    const names = await mapped(path, () => readdir(path));
    names.sort();
    const entries: DiskEntry[] = [];
    while (names.length > 0) {
      const batch = await Promise.all(names.splice(0, 32).map((name) => describe(path, name)));
      entries.push(...batch.filter((entry) => entry !== undefined));
    }
    return entries;
  }

  async exists(path: string): Promise<boolean> {
    try {
      await access(path);
      return true;
    } catch (error) {
      if (errnoOf(error) === 'ENOENT' || errnoOf(error) === 'ENOTDIR') return false;
      throw diskError(path, error);
    }
  }

  async makeDirectory(path: string): Promise<void> {
    await mapped(path, () => mkdir(path, { recursive: true, mode: directoryMode }));
  }

  async rename(from: string, to: string): Promise<void> {
    await mapped(from, () => rename(from, to));
  }

  async remove(path: string): Promise<void> {
    try {
      await unlink(path);
    } catch (error) {
      if (errnoOf(error) !== 'ENOENT') throw diskError(path, error);
    }
  }

  async removeTree(path: string): Promise<void> {
    await mapped(path, () => rm(path, { recursive: true, force: true }));
  }

  async syncDirectory(path: string): Promise<void> {
    await mapped(path, async () => {
      await using handle = await open(path, constants.O_RDONLY | constants.O_DIRECTORY);
      await handle.sync();
    });
  }

  async freeBytes(path: string): Promise<number> {
    const figures = await mapped(path, () => statfs(path));
    return figures.bavail * figures.bsize;
  }
}

class NodeFile implements DiskFile {
  readonly #path: string;
  readonly #handle: FileHandle;
  /**
   * A second handle to the file, opened for synchronous writes. A durable write then costs one
   * thread-pool round trip instead of two (write, then sync).
   */
  #durable: Promise<FileHandle> | undefined;
  #closing: Promise<void> | undefined;

  constructor(path: string, handle: FileHandle) {
    this.#path = path;
    this.#handle = handle;
  }

  async read(offset: number, length: number): Promise<Uint8Array> {
    const bytes = new Uint8Array(length);
    return await mapped(this.#path, async () => {
      let done = 0;
      while (done < length) {
        const { bytesRead } = await this.#handle.read(bytes, done, length - done, offset + done);
        if (bytesRead === 0) break;
        done += bytesRead;
      }
      return bytes.subarray(0, done);
    });
  }

  async write(offset: number, bytes: Uint8Array): Promise<void> {
    await mapped(this.#path, () => writeAll(this.#handle, offset, bytes));
  }

  async writeDurably(offset: number, bytes: Uint8Array): Promise<void> {
    await mapped(this.#path, async () => {
      // Reopen through the descriptor, because the file may have been renamed.
      this.#durable ??= open(`/proc/self/fd/${this.#handle.fd}`, durableFlags);
      await writeAll(await this.#durable, offset, bytes);
    });
  }

  async sync(): Promise<void> {
    await mapped(this.#path, () => this.#handle.datasync());
  }

  async truncate(bytes: number): Promise<void> {
    await mapped(this.#path, () => this.#handle.truncate(bytes));
  }

  async size(): Promise<number> {
    const figures = await mapped(this.#path, () => this.#handle.stat());
    return figures.size;
  }

  async close(): Promise<void> {
    this.#closing ??= mapped(this.#path, async () => {
      const durable = await this.#durable?.catch(() => undefined);
      await Promise.all([this.#handle.close(), durable?.close()]);
    });
    await this.#closing;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}

async function writeAll(handle: FileHandle, offset: number, bytes: Uint8Array): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    const left = bytes.length - done;
    const { bytesWritten } = await handle.write(bytes, done, left, offset + done);
    done += bytesWritten;
  }
}

/** Returns a directory entry's details, or undefined if it was deleted after the listing. */
async function describe(directory: string, name: string): Promise<DiskEntry | undefined> {
  try {
    const figures = await stat(join(directory, name));
    if (figures.isFile()) return { name, kind: 'file', bytes: figures.size };
    return { name, kind: figures.isDirectory() ? 'directory' : 'other', bytes: 0 };
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return undefined;
    throw diskError(join(directory, name), error);
  }
}

async function mapped<Result>(path: string, action: () => Promise<Result>): Promise<Result> {
  try {
    return await action();
  } catch (error) {
    throw diskError(path, error);
  }
}

function diskError(path: string, cause: unknown): ShoalError {
  const fields = { path, errno: errnoOf(cause) ?? 'unknown' };
  switch (fields.errno) {
    case 'ENOENT':
      return new ShoalError('notFound', 'no such file or directory', { fields, cause });
    case 'ENOSPC':
    case 'EDQUOT':
      return new ShoalError('limitExceeded', 'disk is full', { fields, cause });
    default:
      return new ShoalError('storageFailed', `disk error ${fields.errno} at ${path}`, {
        fields,
        cause,
      });
  }
}

/** Views a Buffer as a plain Uint8Array, because Buffer's `slice` does not copy. */
function plain(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
