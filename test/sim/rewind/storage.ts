// A node's files and restic's repositories, in memory.
import { basename, dirname } from 'node:path';

import { ShoalError } from '../../../common/pure/errors.ts';
import { compareText } from '../../../manager/store/order.ts';

export class MemoryFiles {
  /** The files of each directory. Snapshots share their bytes, so only `write` with a place changes any. */
  readonly directories = new Map();

  in(directory) {
    return this.directories.getOrInsertComputed(directory, () => new Map());
  }

  async write(path, bytes, at?) {
    const files = this.in(dirname(path));
    if (at === undefined) files.set(basename(path), Buffer.from(bytes));
    else
      files.getOrInsertComputed(basename(path), () => Buffer.alloc(at.size)).set(bytes, at.offset);
  }

  async read(path, offset, length) {
    const bytes = this.in(dirname(path)).get(basename(path)) ?? Buffer.alloc(0);
    return bytes.subarray(offset, offset + length);
  }

  async list(directory) {
    const files = this.in(directory);
    return [...files.keys()]
      .toSorted(compareText)
      .map((name) => ({ name, size: files.get(name).length }));
  }

  async move(from, to) {
    await this.write(to, await this.read(from, 0, Infinity));
    this.in(dirname(from)).delete(basename(from));
  }

  async remove(path) {
    for (const name of this.directories.keys())
      if (`${name}/`.startsWith(`${path}/`)) this.directories.delete(name);
  }

  clear(directory) {
    return this.remove(directory);
  }

  async give() {}

  async realPath(path) {
    return path;
  }

  async dataDirectories(target) {
    return [{ path: `${target}/data`, top: `${target}/data`, owner: { uid: 999, gid: 999 } }];
  }
}

export class MemoryRepository {
  /** `up`, `down`, `hung`, `unconfirmed` (an upload arrives, and fails) or `hung in prune`. */
  state = 'up';
  uploads = 0;
  readonly stored = new Map();
  readonly #clock;
  readonly #files;

  constructor(clock, files) {
    this.#clock = clock;
    this.#files = files;
  }

  add(tags, content, timeMs = this.#clock.wallMs()) {
    this.uploads += 1;
    const id = this.uploads.toString(16).padStart(8, '0').padEnd(64, 'f');
    this.stored.set(id, { id, originalId: '', hostname: 'n', timeMs, tags, content });
    return id;
  }

  async snapshots(signal) {
    await this.#reach(signal);
    return [...this.stored.values()].toSorted((left, right) => left.timeMs - right.timeMs);
  }

  async saveTree({ directory, tag }, signal) {
    const timeMs = this.#clock.wallMs();
    await this.#reach(signal);
    const id = this.add(tag.split(','), new Map(this.#files.in(directory)), timeMs);
    await this.#clock.sleep(2000, signal);
    if (this.state === 'unconfirmed') throw new ShoalError('unavailable', 'the answer was lost');
    return { id, sizeBytes: 0, gaps: '' };
  }

  async restore(id, target) {
    const { content } = this.stored.get(id);
    if (content === undefined) throw new ShoalError('corrupt', 'the snapshot is damaged');
    this.#files.directories.set(`${target}/log`, new Map(content));
  }

  async remove(ids, signal) {
    await this.#reach(signal);
    for (const id of ids) this.stored.delete(id);
  }

  async prune(signal) {
    if (this.state === 'hung in prune') this.state = 'hung';
    await this.#reach(signal);
  }

  async #reach(signal) {
    while (this.state === 'hung') await this.#clock.sleep(20_000, signal);
    if (this.state === 'down') throw new ShoalError('unavailable', 'the storage is down');
  }
}
