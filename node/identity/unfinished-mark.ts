import { dirname } from 'node:path';

import type { Disk } from '../../common/ports/disk.ts';

const fileName = 'unfinished';

/**
 * A marker file that exists while an init, join or leave is in progress. With the marker, state
 * without an identity is left over from a crash and can be deleted.
 *
 * Without the marker, a Raft log whose identity is missing is kept.
 */
export class UnfinishedMark {
  readonly #disk: Disk;
  readonly #directory: string;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
  }

  async isSet(): Promise<boolean> {
    return await this.#disk.exists(this.#path);
  }

  /** Creates the marker. It is durable once the promise resolves. */
  async set(): Promise<void> {
    await this.#disk.makeDirectory(this.#directory);
    await this.#disk.syncDirectory(dirname(this.#directory));
    if (await this.isSet()) return;
    await using _ = await this.#disk.open(this.#path, 'create');
    await this.#disk.syncDirectory(this.#directory);
  }

  /**
   * Removes the marker. It may reappear after a crash, which is harmless: it is ignored if an
   * identity exists.
   */
  async clear(): Promise<void> {
    await this.#disk.remove(this.#path);
  }

  get #path(): string {
    return `${this.#directory}/${fileName}`;
  }
}
