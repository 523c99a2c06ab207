import { mkdir, readdir, readlink, rm, stat, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Amount } from '../../../common/pure/host/disk-amount.ts';
import { freedBy } from '../../volumes/platform/cache-reclaimer.ts';
import { syncDirectory } from '../../../common/platform/host-files.ts';
import { runProgram } from '../../../common/platform/programs.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { KeptCopy, KeptName } from '../shadow-port.ts';
import { explained, failedProgram, unless } from '../../volumes/platform/file-errors.ts';
import { exists, removeTree } from './backup-files.ts';
import type { Wrote } from '../../volumes/local-copies.ts';
import { watchWrites } from '../../volumes/platform/watch-writes.ts';
import { renameDurably } from '../../volumes/platform/pairs/kept-directories.ts';

/** A removal deletes this file of a shadow copy first, so a copy that has it is whole. */
const marker = 'listing';

/** The shadow copies of checkpoints. Each has an entry `ID.VOLUME`, which holds the copy or links to it. */
export class KeptShadows {
  readonly #entries: string;

  constructor(directory: string) {
    this.#entries = join(directory, 'checkpoints');
  }

  async kept(): Promise<readonly KeptCopy[]> {
    const entries = await explained('list checkpoints', unless(['ENOENT'], readdir(this.#entries)));
    const copies = (entries ?? []).toSorted().map(async (entry) => {
      const work = join(this.#entries, entry);
      const [id = '', ...name] = entry.split('.');
      const isLost = !(await exists(join(work, marker)).catch(() => false));
      return { id, name: name.join('.'), isLost, path: work };
    });
    return await Promise.all(copies);
  }

  freedBy(copies: readonly KeptCopy[], signal: AbortSignal): Promise<Amount> {
    return freedBy(
      copies.map(({ path }) => path),
      signal,
    );
  }

  async keptTree(copy: KeptName): Promise<string | undefined> {
    const entry = this.#entryOf(copy);
    const tree = join(entry, 'tree');
    const [top] = (await explained(`read ${tree}`, unless(['ENOENT'], readdir(tree)))) ?? [];
    return top && (await exists(join(entry, marker))) ? join(tree, top) : undefined;
  }

  async copyTree(tree: string, target: string, signal: AbortSignal, wrote?: Wrote): Promise<void> {
    const args = ['-a', '--reflink=auto', tree, `${target}/`];
    using watches = new DisposableStack();
    const started = (pid?: number): unknown => watches.use(watchWrites(pid, wrote));
    await runProgram('cp', args, { signal, started }).catch(failedProgram(`copy ${tree}`));
  }

  async removeKept(copy: KeptName): Promise<void> {
    const entry = this.#entryOf(copy);
    await explained(`remove ${entry}`, rm(join(entry, marker), { force: true }));
    await removeTree(await readlink(entry).catch(() => entry));
    await removeTree(entry);
  }

  /** The volume's latest whole copy, and the time of its pause. */
  protected async newest(name: string): Promise<{ path: string; atMs: number } | undefined> {
    let newest;
    for (const entry of (await unless(['ENOENT'], readdir(this.#entries))) ?? []) {
      if (entry.slice(entry.indexOf('.') + 1) !== name) continue;
      const path = join(this.#entries, entry);
      const atMs = (await unless(['ENOENT'], stat(join(path, marker))))?.mtimeMs ?? 0;
      if (atMs > (newest?.atMs ?? 0)) newest = { path, atMs };
    }
    return newest;
  }

  /** Moves a finished copy's directory out of the next copy's way. */
  protected async keep(copy: KeptName, work: string, isBesideVolume: boolean): Promise<void> {
    const entry = this.#entryOf(copy);
    const place = isBesideVolume ? join(dirname(work), `shoal-checkpoint-${copy.id}`) : entry;
    await runProgram('sync', ['-f', work]).catch(failedProgram('flush the checkpoint'));
    await mkdir(this.#entries, { recursive: true, mode: 0o700 });
    if (isBesideVolume) await symlink(place, entry);
    for (const path of [dirname(this.#entries), this.#entries]) await syncDirectory(path);
    await renameDurably(work, place);
  }

  #entryOf({ id, name }: KeptName): string {
    if (/^\w+$/.test(id) && !name.includes('/')) return join(this.#entries, `${id}.${name}`);
    throw new ShoalError('invalidArgument', `invalid checkpoint ${id} of volume ${name}`);
  }
}
