import { constants } from 'node:fs';
import { copyFile, mkdir, readFile, rm, stat, writeFile, open } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import type { DiskRoom } from '../../../common/ports/disk-room.ts';
import { excessOf, nothing } from '../../../common/pure/host/disk-amount.ts';
import { hostFiles } from '../../../common/platform/host-files.ts';
import { runProgram } from '../../../common/platform/programs.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { replaceFile } from '../../../common/run/replace-file.ts';
import type { ShadowCopy } from '../shadow-port.ts';
import { ConfinedProcess, systemEnv as env } from '../../volumes/platform/confined-process.ts';
import { explained, unless } from '../../volumes/platform/file-errors.ts';
import { pathIn, reopen, holdDirect } from '../../volumes/platform/trees/beneath.ts';
import {
  adoptScript,
  finishScript,
  hiddenChangesScript,
  probeScript,
  unshareScript,
  updateScript,
} from './shadow-scripts.ts';
import type { Wrote } from '../../volumes/local-copies.ts';
import { watchWrites } from '../../volumes/platform/watch-writes.ts';

const readBytes = 2 ** 20;
const writeBytes = 2 ** 16;

const spaceCheckMs = 200;

export interface ShadowCopyParts {
  /** The real path of the volume's directory, or of a single file. */
  readonly source: string;
  /** A directory that only root can enter. */
  readonly work: string;
  /** Holds the listing of the volume's latest copy, named by the id of its snapshot. */
  readonly listings: string;
  readonly room: DiskRoom;
  /** Removes `work`. */
  readonly remove: () => Promise<void>;
  readonly keep: ShadowCopy['keep'];
  /** Takes over a copy that is neither kept nor lost. Without it, the copy is removed. */
  readonly leave?: (() => void) | undefined;
}

export class HostShadowCopy implements ShadowCopy {
  readonly path: string;
  readonly work: string;
  isClone = false;
  wrote?: Wrote;
  readonly #parts: ShadowCopyParts;
  readonly #lost = new AbortController();
  readonly lost: AbortSignal = this.#lost.signal;
  #isDirectory = true;
  #isKept = false;
  #watch: NodeJS.Timeout | undefined;

  constructor(parts: ShadowCopyParts) {
    this.#parts = parts;
    this.work = parts.work;
    this.path = join(parts.work, 'tree', basename(parts.source));
  }

  /** Call this first. It sets `isClone`. */
  async begin(signal: AbortSignal): Promise<void> {
    this.#isDirectory = (await stat(this.#parts.source)).isDirectory();
    await mkdir(this.#isDirectory ? this.path : dirname(this.path), { recursive: true });
    await writeFile(join(this.work, 'listing'), '', { flag: 'a' });
    this.isClone = (await this.#run(probeScript, [], signal)) === 'clone\n';
  }

  /** Continues what `work` holds, after adding hard links to the files of the finished copy at `base`. */
  async adopt(base: string | undefined, signal: AbortSignal): Promise<void> {
    if (await hasCoarseTimes(this.#parts.source)) await writeFile(join(this.work, 'listing'), '');
    else if (base !== undefined) {
      const args = ['-alT', join(base, 'tree', basename(this.path)), this.path];
      // The base may be deleted meanwhile. The script finds what is missing.
      await copyFile(join(base, 'listing'), join(this.work, 'listing'))
        .then(() => runProgram('cp', args, { signal }))
        .catch(() => undefined);
      await this.#run(unshareScript, [], signal);
    }
    await this.#run(adoptScript, [], signal);
  }

  giveUp(cause: unknown): void {
    this.#lost.abort(cause);
  }

  watchDisk(): void {
    const check = async (): Promise<void> => {
      if (excessOf(nothing, await this.#parts.room.spare('scratch', this.work)))
        this.#lost.abort(
          new ShoalError('diskFull', 'the disk became too full to keep the local copy'),
        );
    };
    this.#watch = setInterval(() => void check(), spaceCheckMs);
  }

  async update(flushedMs: number, signal: AbortSignal): Promise<void> {
    await this.#run(updateScript, [(flushedMs / 1000).toFixed(3), `-${!this.isClone}`], signal);
  }

  async finish(signal: AbortSignal): Promise<void> {
    await this.#run(finishScript, [], signal);
  }

  async keep(checkpointId: string): Promise<void> {
    clearInterval(this.#watch);
    this.#isKept = true;
    await this.#step(this.#parts.keep(checkpointId));
  }

  async continues(snapshotId: string, signal: AbortSignal): Promise<boolean> {
    if (!isSnapshotId(snapshotId)) return false;
    const fetched = copyFile(
      join(this.#parts.listings, snapshotId),
      join(this.work, 'previous'),
    ).then(() => true);
    if ((await this.#step(unless(['ENOENT'], fetched))) === undefined) return false;
    return (await this.#run(hiddenChangesScript, [], signal)) === '';
  }

  async remember(snapshotId: string): Promise<void> {
    const { listings, source } = this.#parts;
    const partial = join(listings, 'partial');
    try {
      await rm(listings, { recursive: true, force: true });
      if (
        !isSnapshotId(snapshotId) ||
        (await hasCoarseTimes(source)) ||
        (await hasCoarseTimes(this.work))
      )
        return;
      await mkdir(listings, { recursive: true, mode: 0o700 });
      const target = { path: join(listings, snapshotId), temporary: partial };
      await replaceFile(hostFiles, target, () => copyFile(join(this.work, 'listing'), partial));
    } catch {
      // Without the listing, the next backup reads every file.
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#watch);
    const { leave, remove } = this.#parts;
    if (leave && !this.#isKept && !this.lost.aborted) leave();
    else await remove();
  }

  async #run(script: string, more: readonly string[], signal: AbortSignal): Promise<string> {
    const { source, work: scratch } = this.#parts;
    const [path, tree, target] = this.#isDirectory
      ? [source, '.', `/scratch/tree/${basename(source)}`]
      : [dirname(source), `./${basename(source)}`, '/scratch/tree'];
    await using opened = await this.#step(reopen(path));
    const directory = pathIn(opened);
    const args = [tree, target, ...more];
    const command = { directory, access: 'ro', scratch, script, args, env } as const;
    await using child = new ConfinedProcess(command, signal);
    using _ = watchWrites(child.pid, this.wrote);
    const printed = readText(child.pipe(1)).catch(() => undefined);
    const isAsked = await new Promise((resolve) => {
      child
        .pipe(3)
        .once('data', () => resolve(true))
        .once('close', () => resolve(false));
    });
    if (isAsked === true) {
      await this.#step(this.#patch(pathIn(opened, '.'), signal));
      child.pipe(0).write('\n');
    }
    const output = await printed;
    const { exitCode, errors } = await child.ended();
    if (exitCode === 0 && output !== undefined) return output;
    const error = new ShoalError(
      'storageFailed',
      `the local copy failed: ${errors[0] ?? 'killed'}`,
    );
    this.#lost.abort(error);
    throw error;
  }

  /** The script copies each file that is not patched, whatever the reason. */
  async #patch(source: string, signal: AbortSignal): Promise<void> {
    const roots = { source, copy: this.#isDirectory ? this.path : dirname(this.path) };
    const large = this.isClone ? '' : await readFile(join(this.work, 'large'), 'utf8');
    let patched = '';
    for (const path of large.split('\0').filter((one) => one && !one.includes('\uFFFD')))
      if (await patchFile(roots, path, signal, this.wrote).catch(() => false))
        patched += `${path}\0`;
    await writeFile(join(this.work, 'patched'), patched);
  }

  /** Gives up the copy if `work` fails. */
  async #step<T>(work: Promise<T>): Promise<T> {
    try {
      return await explained('use the local copy', work);
    } catch (error) {
      this.#lost.abort(error);
      throw error;
    }
  }
}

function isSnapshotId(text: string): boolean {
  return /^[0-9a-f]{64}$/.test(text);
}

/** Where a file system stores whole seconds, writes before and after a pause can leave the same timestamps. */
async function hasCoarseTimes(path: string): Promise<boolean> {
  return (await stat(path, { bigint: true })).ctimeNs % 1_000_000_000n === 0n;
}

/**
 * Makes the file at `path` in the copy equal to that in the source, and writes only the blocks that differ. `rsync --inplace` takes
 * about three times as long, because it computes checksums.
 * @returns false if the file has to be copied instead
 */
async function patchFile(
  roots: Readonly<Record<'source' | 'copy', string>>,
  path: string,
  signal: AbortSignal,
  compared?: (bytes: number) => void,
): Promise<boolean> {
  await using heldSource = await holdDirect(path, roots.source);
  await using heldCopy = await holdDirect(path, roots.copy);
  if (!heldSource || !heldCopy) return false;
  const wanted = await heldSource.stat();
  const found = await heldCopy.stat();
  const isSparse = wanted.blocks * 512 < wanted.size / 4;
  // Another link may belong to an earlier checkpoint.
  if (!wanted.isFile() || !found.isFile() || found.nlink > 1 || isSparse) return false;
  await using source = await open(pathIn(heldSource), constants.O_RDONLY | constants.O_NOATIME);
  await using copy = await open(pathIn(heldCopy), 'r+');
  await copy.truncate(wanted.size);
  const next = Buffer.alloc(readBytes);
  const old = Buffer.alloc(readBytes);
  for (let position = 0; position < wanted.size; position += readBytes) {
    signal.throwIfAborted();
    const length = Math.min(readBytes, wanted.size - position);
    const reads = [source.read(next, 0, length, position), copy.read(old, 0, length, position)];
    if ((await Promise.all(reads)).some(({ bytesRead }) => bytesRead < length)) return false;
    compared?.(length);
    for (let start = 0; start < length; start += writeBytes) {
      const end = Math.min(length, start + writeBytes);
      if (next.compare(old, start, end, start, end) === 0) continue;
      const { bytesWritten } = await copy.write(next, start, end - start, position + start);
      if (bytesWritten < end - start) return false;
    }
  }
  return true;
}
