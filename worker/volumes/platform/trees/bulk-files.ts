import { once } from 'node:events';
import { dirname } from 'node:path';
import { Worker } from 'node:worker_threads';
import { runProgram } from '../../../../common/platform/programs.ts';
import { maxTreeBytes, type TreeEntry } from '../../../../common/pure/stacks/file-tree.ts';
import type { DiskRoom } from '../../../../common/ports/disk-room.ts';
import { counted } from '../../../../common/pure/text/phrases.ts';
import { awaitSignal } from '../../../../common/run/await-signal.ts';
import type { FileWork } from '../../trees/port.ts';
import type { FileJobs, FoundEntry, NewEntry } from './thread/jobs.ts';
import { failedProgram } from '../file-errors.ts';

const main = new URL(`./thread/main.${import.meta.url.slice(-2)}`, import.meta.url);
const idleMs = 10_000;
const batchFiles = 500;
const blockBytes = 4096;
/** So few entries are flushed one by one, because `syncfs` also waits for the writes of all other programs. */
const fewEntries = 32;

/** Reads and writes whole trees. Each running job has its own thread, so a disk that hangs delays no other. */
export class BulkFiles {
  readonly #idle = new Map<Worker, NodeJS.Timeout>();
  readonly #room: DiskRoom | undefined;

  constructor(room: DiskRoom | undefined) {
    this.#room = room;
  }

  async run<Name extends keyof FileJobs>(
    name: Name,
    ...args: Parameters<FileJobs[Name]>
  ): Promise<ReturnType<FileJobs[Name]>> {
    const [thread = new Worker(main, { name: 'files' })] = this.#idle.keys();
    clearTimeout(this.#idle.get(thread));
    this.#idle.delete(thread);
    thread.postMessage([name, args], []);
    const [result] = (await once(thread, 'message')) as [ReturnType<FileJobs[Name]>];
    const end = (): void => void (this.#idle.delete(thread) && thread.terminate());
    this.#idle.set(thread, setTimeout(end, idleMs).unref());
    thread.unref();
    return result;
  }

  /** Writes a tree durably at `root`, which must not exist, in a directory that only the daemon can enter. */
  async write(root: string, entries: readonly NewEntry[], work: FileWork): Promise<void> {
    const created = entries.filter(({ twin }) => twin === undefined);
    const bytes = created.reduce((sum, { data }) => sum + data.length + blockBytes, 0);
    const wants = [{ path: dirname(root), bytes, inodes: created.length }];
    using _room = await this.#room?.claim({ work: 'image', what: 'the files', wants }, work.signal);
    for (const batch of batchesOf(entries, 'writing', work)) {
      // A message would carry the whole archive of which `data` is a part.
      const own = batch.map((one) => ({ ...one, data: new Uint8Array(one.twin ? [] : one.data) }));
      await this.run('write', root, own);
    }
    work.progress?.(`flushing ${counted(entries.length, 'project file')} to disk`);
    const paths = entries.filter(({ kind }) => kind !== 'link').map(({ path }) => path);
    if (paths.length <= fewEntries) return await this.run('flush', root, paths);
    const flushed = runProgram('sync', ['-f', root]);
    await awaitSignal(flushed.catch(failedProgram('flush the project files')), work.signal);
  }

  /** Reads those of the paths that exist, in the order in which the client packs them. */
  async read(
    root: string,
    paths: Iterable<string>,
    work: FileWork,
  ): Promise<Map<string, FoundEntry>> {
    const keys = Array.from(paths, (path) => path.replaceAll('/', '\0')).toSorted();
    const sorted = keys.map((key) => key.replaceAll('\0', '/'));
    const found = new Map<string, FoundEntry>();
    let bytes = maxTreeBytes;
    for (const batch of batchesOf(sorted, 'comparing', work))
      for (const entry of await this.run('read', root, batch, bytes)) {
        found.set(entry.path, entry);
        bytes -= entry.data.length;
      }
    return found;
  }
}

/** Before each batch, reports the progress and checks the signal. */
export function* batchesOf<T>(
  all: readonly T[],
  verb: string,
  work: FileWork,
  size: number = batchFiles,
): Generator<T[]> {
  for (let done = 0; done < all.length; done += size) {
    work.signal.throwIfAborted();
    work.progress?.(`${verb} project files: ${done} of ${all.length}`);
    yield all.slice(done, done + size);
  }
}

export function hasContentOf(entry: TreeEntry, other: TreeEntry | undefined): other is TreeEntry {
  return entry.kind === other?.kind && Buffer.compare(entry.data, other.data) === 0;
}
