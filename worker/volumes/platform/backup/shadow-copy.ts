import { copyFile, mkdir, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { hostFiles } from '../../../../common/platform/host-files.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { replaceFile } from '../../../../common/run/replace-file.ts';
import type { ShadowCopy, TreeSurvey } from '../../backup/shadow-port.ts';
import { ConfinedProcess, systemEnv as env } from '../confined-process.ts';
import { explained, unless } from '../file-errors.ts';
import { pathIn, reopen } from '../trees/beneath.ts';
import { finishScript, hiddenChangesScript, probeScript, updateScript } from './shadow-scripts.ts';
import type { ShadowSpace } from './shadow-space.ts';

const spaceCheckMs = 200;

export interface ShadowCopyParts {
  /** The real path of the volume's directory, or of a single file. */
  readonly source: string;
  /** An empty directory that only root can enter. */
  readonly work: string;
  /** Holds the listing of the volume's latest copy, named by the id of its snapshot. */
  readonly listings: string;
  readonly space: ShadowSpace;
  /** Removes `work`. */
  readonly remove: () => Promise<void>;
  readonly keep: ShadowCopy['keep'];
}

export class HostShadowCopy implements ShadowCopy {
  readonly path: string;
  readonly work: string;
  isClone = false;
  readonly #parts: ShadowCopyParts;
  readonly #lost = new AbortController();
  readonly lost: AbortSignal = this.#lost.signal;
  #isDirectory = true;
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
    await writeFile(join(this.work, 'listing'), '');
    this.isClone = (await this.#run(probeScript, [], signal)) === 'clone\n';
  }

  async reserve(survey: TreeSurvey, freeShare?: number): Promise<void> {
    const { space } = this.#parts;
    await this.#step(space.claim({ work: this.work, isClone: this.isClone, freeShare }, survey));
    this.#watch = setInterval(() => {
      void this.#step(space.check(this)).catch(() => undefined);
    }, spaceCheckMs);
  }

  async update(flushedMs: number, signal: AbortSignal): Promise<void> {
    await this.#run(updateScript, [(flushedMs / 1000).toFixed(3)], signal);
  }

  async finish(signal: AbortSignal): Promise<void> {
    await this.#run(finishScript, [], signal);
    this.#parts.space.release(this);
  }

  async keep(checkpointId: string): Promise<void> {
    clearInterval(this.#watch);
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
    this.#parts.space.release(this);
    await this.#parts.remove();
  }

  async #run(script: string, more: readonly string[], signal: AbortSignal): Promise<string> {
    const { source, work: scratch } = this.#parts;
    const [path, tree, target] = this.#isDirectory
      ? [source, '.', `/scratch/tree/${basename(source)}`]
      : [dirname(source), `./${basename(source)}`, '/scratch/tree'];
    await using opened = await this.#step(reopen(path));
    const [directory, args] = [pathIn(opened), [tree, target, ...more]];
    const command = { directory, access: 'ro', scratch, script, args, env } as const;
    await using child = new ConfinedProcess(command, signal);
    const output = await readText(child.pipe(1)).catch(() => undefined);
    const { exitCode, errors } = await child.ended();
    if (exitCode === 0 && output !== undefined) return output;
    const error = new ShoalError(
      'storageFailed',
      `the local copy failed: ${errors[0] ?? 'killed'}`,
    );
    this.#lost.abort(error);
    throw error;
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
