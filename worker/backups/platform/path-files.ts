import { hash } from 'node:crypto';
import {
  chmod,
  chown,
  link,
  lstat,
  mkdir,
  readdir,
  readFile,
  rm,
  rmdir,
  writeFile,
  type FileHandle,
} from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { syncDirectory } from '../../../common/platform/host-files.ts';
import { runProgram } from '../../../common/platform/programs.ts';
import { isShoalError, lastingRefusal, refused, ShoalError } from '../../../common/pure/errors.ts';
import type { PathFiles, PathTarget } from '../port.ts';
import { removeRewindSlots } from './log-files.ts';
import { ConfinedProcess, systemEnv as env } from '../../volumes/platform/confined-process.ts';
import { explained, failedProgram, unless } from '../../volumes/platform/file-errors.ts';
import type { HostPaths } from '../../volumes/platform/host-paths.ts';
import {
  directPath,
  failReplaced,
  openBeneath,
  openDirect,
  openDirectory,
  pathIn,
} from '../../volumes/platform/trees/beneath.ts';
import { exists, removeTree } from './backup-files.ts';
import type { Scratch, ScratchSpace } from './scratch-space.ts';
import { renameDurably } from '../../volumes/platform/pairs/kept-directories.ts';

type Fill = (target: string) => Promise<void>;

/** A container may change any directory here, so each call names one entry of an open directory. */
interface Layout {
  /** The host path, after its links. */
  readonly path: string;
  /** A mount point cannot be replaced, so `work` is inside it and the entries move one by one. */
  readonly isMount: boolean;
  /** Reaches `path`. */
  readonly place: string;
  /** Its entry `new` is the complete new content, until that is in place. */
  readonly work: string;
  /** Holds `STEP OPERATION`. It outlasts the restore, so that a repeated request recognizes the files. */
  readonly note: string;
  readonly step: string;
  readonly operationId: string;
}

export class HostPathFiles implements PathFiles {
  readonly #noteDirectory: string;
  readonly #paths: HostPaths;
  readonly #scratch: ScratchSpace;

  constructor(noteDirectory: string, paths: HostPaths, scratch: ScratchSpace) {
    this.#noteDirectory = noteDirectory;
    this.#paths = paths;
    this.#scratch = scratch;
  }

  stage(
    { name, operationId }: PathTarget,
    sizeBytes: number,
    fill: Fill,
    signal: AbortSignal,
  ): Promise<void> {
    return this.#with(name, signal, async (layout) => {
      if (layout.operationId === operationId) return;
      await cleanUp(layout);
      await requireNoFiles(layout);
      try {
        await using scratch = await this.#scratchFor(layout, sizeBytes, signal);
        const path = dirname(layout.work);
        const isClaimed = scratch && (await this.#scratch.isOnDiskOf(path));
        const what = 'the snapshot';
        const wants = isClaimed ? [] : [{ path, bytes: sizeBytes }];
        using _room = await this.#scratch.room.claim({ work: 'data', what, wants }, signal);
        await fillDurably(layout, async (target) => {
          const filled = scratch?.path ?? (await directPath(pathIn(target)));
          await fill(filled);
          await removeRewindSlots(filled);
          if (scratch) await copyConfined(scratch.path, pathIn(target), signal);
        });
        await writeNote(layout, `staged ${operationId}`);
      } catch (error) {
        await removeTree(layout.work);
        throw error;
      }
    });
  }

  check({ name, operationId }: PathTarget, signal: AbortSignal): Promise<void> {
    return this.#with(name, signal, async (layout) => {
      if (layout.operationId !== operationId || layout.step === 'staged')
        await requireNoFiles(layout);
    });
  }

  place({ name, operationId }: PathTarget, signal: AbortSignal): Promise<void> {
    return this.#with(name, signal, async (layout) => {
      await using work = await openDirectory(layout.work);
      const fresh = work && (await unless(['ENOENT'], lstat(pathIn(work, 'new'))));
      const isStaged = layout.step === 'staged';
      const isThere = fresh?.isSymbolicLink() === false;
      if (layout.operationId !== operationId || (isStaged && !isThere))
        throw refused(`the restored files of ${name} are no longer on the node`);
      if (isStaged) {
        await requireNoFiles(layout);
        await writeNote(layout, `moving ${operationId}`);
      }
      if (layout.isMount) await moveEntries(layout);
      else if (work && isThere) await move(pathIn(work, 'new'), layout.place, layout);
      await removeTree(layout.work);
    });
  }

  discard({ name, operationId }: PathTarget, signal: AbortSignal): Promise<void> {
    return this.#with(name, signal, async (layout) => {
      if (['', operationId].includes(layout.operationId)) await cleanUp(layout);
    });
  }

  /** restic follows a link that appears in its target, so it gets none that a container can reach. */
  async #scratchFor(
    { path, isMount }: Layout,
    sizeBytes: number,
    signal: AbortSignal,
  ): Promise<Scratch | undefined> {
    const directory = isMount ? path : dirname(path);
    const writers = await this.#paths.writersOf(directory, signal);
    if (writers.length === 0) return undefined;
    try {
      const copies = (await this.#scratch.isOnDiskOf(directory)) ? 2 : 1;
      return await this.#scratch.take(signal, copies * sizeBytes);
    } catch (error) {
      if (!isShoalError(error, 'diskFull')) throw error;
      const running = writers.find(({ isRunning }) => isRunning);
      if (running === undefined) return undefined;
      const advice = `stop the container ${running.containerName}, which can write to ${path}, and it needs none`;
      throw new ShoalError('diskFull', `${error.message}: ${advice}`);
    }
  }

  #with(name: string, signal: AbortSignal, work: (layout: Layout) => Promise<void>): Promise<void> {
    const run = async (): Promise<void> => {
      const { path } = await this.#paths.resolve(name, signal);
      await using parent = await openDirect(dirname(path), { creates: true });
      if (parent === undefined) throw lastingRefusal(`${dirname(path)} is not a directory`);
      await using own = await openDirectory(pathIn(parent, basename(path)));
      await work(await this.#layoutOf(name, path, parent, own));
    };
    return explained(`restore ${name}`, run());
  }

  async #layoutOf(
    name: string,
    path: string,
    parent: FileHandle,
    own: FileHandle | undefined,
  ): Promise<Layout> {
    const escaped = path.replaceAll(
      /[ \t\n\\]/g,
      (one) => `\\${one.codePointAt(0)?.toString(8).padStart(3, '0')}`,
    );
    const mounts = (await readFile('/proc/self/mounts', 'utf8')).split('\n');
    const isMount = own !== undefined && mounts.some((line) => line.split(' ')[1] === escaped);
    const key = hash('sha256', name).slice(0, 16);
    const place = isMount ? pathIn(own, '.') : pathIn(parent, basename(path));
    const work = pathIn(isMount ? own : parent, `.shoal-restore-${key}`);
    const note = join(this.#noteDirectory, key);
    const [step = '', operationId = ''] =
      (await unless(['ENOENT'], readFile(note, 'utf8')))?.split(' ') ?? [];
    return { path, isMount, place, work, note, step, operationId };
  }
}

/** A mount point that has some of its entries gets the others, because half of them could pass for all. */
async function cleanUp(layout: Layout): Promise<void> {
  if (layout.isMount && layout.step === 'moving') await moveEntries(layout);
  await rm(layout.note, { force: true });
  await removeTree(layout.work);
}

async function writeNote({ note }: Layout, text: string): Promise<void> {
  await mkdir(dirname(note), { recursive: true, mode: 0o700 });
  await writeFile(`${note}.new`, text, { flush: true });
  await renameDurably(`${note}.new`, note);
}

async function fillDurably(
  { work }: Layout,
  fill: (target: FileHandle) => Promise<void>,
): Promise<void> {
  // Not recursive, so that it fails if another user has put something there.
  await mkdir(work, { mode: 0o700 });
  await using outer = (await openDirectory(work)) ?? failReplaced(basename(work));
  await mkdir(pathIn(outer, 'filling'));
  await using filling =
    (await openDirectory(pathIn(outer, 'filling'))) ?? failReplaced(basename(work));
  await fill(filling);
  const [top, other] = await readdir(pathIn(filling));
  if (top === undefined || other !== undefined)
    throw new ShoalError('corrupt', 'the snapshot does not hold exactly one directory or file');
  await renameDurably(pathIn(filling, top), pathIn(outer, 'new'));
  await runProgram('sync', ['-f', pathIn(outer)]).catch(failedProgram('flush the restored files'));
}

async function copyConfined(
  scratch: string,
  directory: string,
  signal: AbortSignal,
): Promise<void> {
  const script = 'exec cp -a --reflink=auto /scratch/. .';
  const command = { directory, access: 'rw', scratch, script, args: [], env } as const;
  await using cp = new ConfinedProcess(command, signal);
  const { exitCode, errors } = await cp.ended();
  if (exitCode !== 0)
    throw new ShoalError(
      'storageFailed',
      `cannot copy the restored files: ${errors[0] ?? 'killed'}`,
    );
}

/** A new disk has `lost+found`, and the engine creates the directories of nested mounts. */
async function requireNoFiles(layout: Layout): Promise<void> {
  if (await exists(layout.place)) await visitEmpty(layout.place, layout);
}

/** Visits a tree that has only directories, the deepest first. Throws for any other. */
async function visitEmpty(
  place: string,
  layout: Layout,
  visit?: (place: string) => Promise<void>,
): Promise<void> {
  await using directory = await openDirectory(place);
  if (directory === undefined)
    throw lastingRefusal(
      `Shoal never overwrites a host path, and ${layout.path} has files: move them away, or use them with "shoal volume adopt"`,
    );
  for (const entry of await readdir(pathIn(directory)))
    if (entry !== basename(layout.work)) await visitEmpty(pathIn(directory, entry), layout, visit);
  await visit?.(place);
}

/** Uses only calls that fail rather than replace a file. */
async function move(from: string, to: string, layout: Layout): Promise<void> {
  const source = await lstat(from);
  const present = await unless(['ENOENT'], lstat(to));
  if (present?.ino === source.ino) return await rm(from);
  if (present !== undefined) await visitEmpty(to, layout, rmdir);
  if (source.isDirectory()) return await renameDurably(from, to);
  await link(from, to);
  await syncDirectory(dirname(to));
  await rm(from);
}

async function moveEntries(layout: Layout): Promise<void> {
  if (!(await exists(join(layout.work, 'new')))) return;
  await using fresh = await openBeneath(layout.work, ['new']);
  if (fresh === undefined)
    throw lastingRefusal(`only a directory can be restored to the mount point ${layout.path}`);
  for (const entry of await readdir(pathIn(fresh)))
    await move(pathIn(fresh, entry), join(layout.place, entry), layout);
  const { uid, gid, mode } = await fresh.stat();
  await chown(layout.place, uid, gid);
  await chmod(layout.place, mode);
}
