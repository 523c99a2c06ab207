import { hash } from 'node:crypto';
import {
  chmod,
  chown,
  link,
  lstat,
  mkdir,
  readdir,
  readFile,
  realpath,
  rm,
  rmdir,
  statfs,
  writeFile,
} from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { syncDirectory } from '../../../../common/platform/host-files.ts';
import { runProgram } from '../../../../common/platform/programs.ts';
import { humanBytes } from '../../../../common/pure/byte-size.ts';
import { lastingRefusal, ShoalError } from '../../../../common/pure/errors.ts';
import type { PathFiles, PathTarget } from '../../backup/port.ts';
import { explained, unless } from '../file-errors.ts';
import { exists, failedProgram, removeTree, renameDurably } from './backup-files.ts';

interface Layout {
  /** The host path, after its links. */
  readonly path: string;
  /** A mount point cannot be replaced, so `work` is inside it and the entries move one by one. */
  readonly isMount: boolean;
  readonly work: string;
  /** The complete new content, until it is in place. */
  readonly fresh: string;
  /** Holds `STEP OPERATION`. It outlasts the restore, so that a repeated request recognizes the files. */
  readonly note: string;
  readonly step: string;
  readonly operationId: string;
}

export class HostPathFiles implements PathFiles {
  readonly #noteDirectory: string;

  constructor(noteDirectory: string) {
    this.#noteDirectory = noteDirectory;
  }

  stage(
    { name, operationId }: PathTarget,
    sizeBytes: number,
    fill: (target: string) => Promise<void>,
  ): Promise<void> {
    return this.#with(name, async (layout) => {
      if (layout.operationId === operationId) return;
      await cleanUp(layout);
      await requireNoFiles(layout);
      try {
        await fillDurably(layout, sizeBytes, fill);
        await writeNote(layout, `staged ${operationId}`);
      } catch (error) {
        await removeTree(layout.work);
        throw error;
      }
    });
  }

  place({ name, operationId }: PathTarget): Promise<void> {
    return this.#with(name, async (layout) => {
      const [isStaged, isThere] = [layout.step === 'staged', await exists(layout.fresh)];
      if (layout.operationId !== operationId || (isStaged && !isThere))
        throw new ShoalError(
          'failedPrecondition',
          `the restored files of ${name} are no longer on the node`,
        );
      if (isStaged) {
        await requireNoFiles(layout);
        await writeNote(layout, `moving ${operationId}`);
      }
      if (isThere) await (layout.isMount ? moveEntries(layout) : move(layout.fresh, layout.path));
      await removeTree(layout.work);
    });
  }

  discard({ name, operationId }: PathTarget): Promise<void> {
    return this.#with(name, async (layout) => {
      if (['', operationId].includes(layout.operationId)) await cleanUp(layout);
    });
  }

  #with(name: string, work: (layout: Layout) => Promise<void>): Promise<void> {
    return explained(`restore ${name}`, this.#layoutOf(name).then(work));
  }

  async #layoutOf(name: string): Promise<Layout> {
    const path = (await unless(['ENOENT'], realpath(name))) ?? name;
    const escaped = path.replaceAll(
      /[ \t\n\\]/g,
      (one) => `\\${one.codePointAt(0)?.toString(8).padStart(3, '0')}`,
    );
    const mounts = (await readFile('/proc/self/mounts', 'utf8')).split('\n');
    const isMount = mounts.some((line) => line.split(' ')[1] === escaped);
    const key = hash('sha256', name).slice(0, 16);
    const work = join(isMount ? path : dirname(path), `.shoal-restore-${key}`);
    const note = join(this.#noteDirectory, key);
    const [step = '', operationId = ''] =
      (await unless(['ENOENT'], readFile(note, 'utf8')))?.split(' ') ?? [];
    return { path, isMount, work, fresh: join(work, 'new'), note, step, operationId };
  }
}

/** A mount point that has some of its entries gets the others, because half of them could pass for all. */
async function cleanUp(layout: Layout): Promise<void> {
  if (layout.isMount && layout.step === 'moving' && (await exists(layout.fresh)))
    await moveEntries(layout);
  await rm(layout.note, { force: true });
  await removeTree(layout.work);
}

async function writeNote({ note }: Layout, text: string): Promise<void> {
  await mkdir(dirname(note), { recursive: true, mode: 0o700 });
  await writeFile(`${note}.new`, text, { flush: true });
  await renameDurably(`${note}.new`, note);
}

async function fillDurably(
  { path, work, fresh }: Layout,
  sizeBytes: number,
  fill: (target: string) => Promise<void>,
): Promise<void> {
  const filling = join(work, 'filling');
  await mkdir(dirname(work), { recursive: true, mode: 0o755 });
  // Not recursive, so that it fails if another user has put something there.
  await mkdir(work, { mode: 0o700 });
  await mkdir(filling);
  const { bavail, bsize } = await statfs(work);
  if (sizeBytes > bavail * bsize)
    throw new ShoalError(
      'diskFull',
      `the snapshot needs ${humanBytes(sizeBytes)}, and the disk of ${path} has ${humanBytes(bavail * bsize)} free`,
    );
  await fill(filling);
  const [top, other] = await readdir(filling);
  if (top === undefined || other !== undefined)
    throw new ShoalError('corrupt', 'the snapshot does not hold exactly one directory or file');
  await renameDurably(join(filling, top), fresh);
  await runProgram('sync', ['-f', work]).catch(failedProgram('flush the restored files'));
}

/** A new disk has `lost+found`, and the engine creates the directories of nested mounts. */
async function requireNoFiles({ path, work }: Layout): Promise<void> {
  if (await exists(path)) await emptyDirectories(path, work);
}

/** Lists a tree that has only directories, the deepest first. Throws for any other. */
async function emptyDirectories(path: string, skipped = ''): Promise<readonly string[]> {
  const found = [path];
  for (const one of found) {
    if (!(await lstat(one)).isDirectory())
      throw lastingRefusal(
        `Shoal never overwrites a host path, and ${path} has files: move them away, or use them with "shoal volume adopt"`,
      );
    for (const entry of await readdir(one))
      if (join(one, entry) !== skipped) found.push(join(one, entry));
  }
  return found.toReversed();
}

/** Uses only calls that fail rather than replace a file. */
async function move(from: string, to: string): Promise<void> {
  const [source, present] = [await lstat(from), await unless(['ENOENT'], lstat(to))];
  if (present?.ino === source.ino) return await rm(from);
  if (present !== undefined) for (const one of await emptyDirectories(to)) await rmdir(one);
  if (source.isDirectory()) return await renameDurably(from, to);
  await link(from, to);
  await syncDirectory(dirname(to));
  await rm(from);
}

async function moveEntries({ fresh, path }: Layout): Promise<void> {
  for (const entry of await readdir(fresh)) await move(join(fresh, entry), join(path, entry));
  const { uid, gid, mode } = await lstat(fresh);
  await chown(path, uid, gid);
  await chmod(path, mode);
}
