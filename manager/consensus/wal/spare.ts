import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import type { Disk, DiskFile } from '../../../common/ports/disk.ts';
import type { TaskGroup } from '../../../common/run/task-group.ts';

/**
 * Size of each write when zero-filling a new segment. Each is synced separately, so that the log's
 * own syncs never wait long.
 */
const fillBytes = 1024 * 1024;

/** File name of the preallocated next segment. */
const spareName = 'spare.tmp';

/** Path of the preallocated next segment of the log in `directory`. */
export function sparePath(directory: string): string {
  return `${directory}/${spareName}`;
}

/**
 * Opens the file for the next segment; its content is undefined. An existing one is reused, which
 * needs no free space, so startup works on a full disk.
 * @throws `limitExceeded` up front if a new file would not fit, because the log keeps accepting
 *   entries until it knows that the disk is full.
 */
export async function openSpare(disk: Disk, directory: string, bytes: number): Promise<DiskFile> {
  const path = sparePath(directory);
  if (await disk.exists(path)) {
    const file = await disk.open(path, 'write');
    if ((await file.size()) === bytes) return file;
    await file.close();
    await disk.remove(path);
  }
  if ((await disk.freeBytes(directory)) < bytes)
    throw new ShoalError('limitExceeded', 'not enough disk space for another log segment');
  return await disk.open(path, 'create');
}

type Making =
  | { readonly kind: 'file'; readonly file: DiskFile }
  | { readonly kind: 'failed'; readonly error: unknown };

/**
 * Preallocates the next log segment by zero-filling it in the background. Appends thus never wait
 * for allocation, and a full disk is detected one segment early.
 */
export class SpareSegment {
  readonly path: string;
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #bytes: number;
  readonly #group: TaskGroup;
  #making: Promise<Making> | undefined;
  #isDiskFull = false;

  constructor(options: {
    readonly disk: Disk;
    readonly directory: string;
    readonly bytes: number;
    readonly group: TaskGroup;
  }) {
    this.#disk = options.disk;
    this.#directory = options.directory;
    this.#bytes = options.bytes;
    this.#group = options.group;
    this.path = sparePath(options.directory);
  }

  /** True from when preallocation hits a full disk until it succeeds. */
  get isDiskFull(): boolean {
    return this.#isDiskFull;
  }

  /** Starts preallocating the next segment, unless it is ready or in progress. */
  prepare(): void {
    if (this.#making !== undefined) return;
    const { promise, resolve } = Promise.withResolvers<Making>();
    this.#making = promise;
    this.#group.spawn('fill the next segment', async () => {
      try {
        resolve({ kind: 'file', file: await this.#make() });
      } catch (error) {
        // The next `prepare` or `take` retries.
        this.#making = undefined;
        resolve({ kind: 'failed', error });
      }
    });
  }

  /**
   * Returns the zero-filled, synced file at `path`. The caller owns it and renames it.
   * @throws disk errors.
   */
  async take(): Promise<DiskFile> {
    this.prepare();
    const made = await this.#making;
    if (made?.kind !== 'file') throw made?.error;
    this.#making = undefined;
    return made.file;
  }

  /** Closes the preallocated file if it was not taken. */
  async close(): Promise<void> {
    const made = await this.#making;
    this.#making = undefined;
    if (made?.kind === 'file') await made.file.close();
  }

  async #make(): Promise<DiskFile> {
    let file: DiskFile | undefined;
    try {
      file = await openSpare(this.#disk, this.#directory, this.#bytes);
      await this.#fill(file);
      await this.#disk.syncDirectory(this.#directory);
      this.#isDiskFull = false;
      return file;
    } catch (error) {
      if (isShoalError(error, 'limitExceeded')) this.#isDiskFull = true;
      // Close the file first: deleting an open file does not free its space.
      await file?.close();
      if (this.#isDiskFull) await this.#disk.remove(this.path);
      throw error;
    }
  }

  async #fill(file: DiskFile): Promise<void> {
    const zeros = new Uint8Array(Math.min(fillBytes, this.#bytes));
    for (let offset = 0; offset < this.#bytes; offset += zeros.length) {
      await file.write(offset, zeros.subarray(0, Math.min(zeros.length, this.#bytes - offset)));
      await file.sync();
    }
  }
}
