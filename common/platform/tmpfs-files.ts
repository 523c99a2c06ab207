import { hostIdOf, type RemappedRoot } from '../pure/volumes/id-mapping.ts';
import { readSubordinateIds } from './subordinate-ids.ts';
import * as fs from 'node:fs/promises';
import { dirname } from 'node:path';

import type { TaskFile, TaskFiles } from '../ports/task-files.ts';
import { errnoOf, ShoalError } from '../pure/errors.ts';
import { runProgram } from './programs.ts';
import { NodeClock } from './clock.ts';
import { limits } from '../pure/limits.ts';
import { withStallLimit } from '../run/deadline.ts';

/** `f_type` of a tmpfs; see statfs(2). */
const tmpfsMagic = 0x01_02_19_94;
const readableByAll = 0o004;
const executableByAny = 0o111;
/** The file in a task's folder that marks its files as placeholders. */
const blankMark = 'blank';

/**
 * Stores tasks' secret and config files in `<base>/<node id>/<task id>/files/`. If that is not on a
 * tmpfs, one is mounted on the node's directory.
 *
 * Nothing is created until a task needs a file.
 */
export class TmpfsFiles implements TaskFiles {
  readonly #root: string;
  #lastCall: Promise<unknown> = Promise.resolve();

  constructor(nodeId: string, base: string = defaultBase()) {
    this.#root = `${base}/${nodeId}`;
  }

  pathOf(taskId: string, index: number): string {
    return `${this.#root}/${taskId}/files/${index}`;
  }

  write(taskId: string, files: readonly TaskFile[], root?: RemappedRoot): Promise<void> {
    return this.#inOrder('cannot be stored', async () => {
      const owned = root === undefined ? files : await withHostOwners(files, root);
      await this.#replace(taskId, async (folder) => {
        if (files.some(({ mode }) => (mode & executableByAny) !== 0)) await allowPrograms(folder);
        await fs.mkdir(`${folder}/new`, { mode: 0o700 });
        for (const [index, file] of owned.entries()) await writeOne(`${folder}/new/${index}`, file);
      });
    });
  }

  has(taskId: string): Promise<boolean> {
    return this.#inOrder('cannot be read', async () => {
      const names = await namesIn(`${this.#root}/${taskId}`);
      return names.includes('files') && !names.includes(blankMark);
    });
  }

  blank(taskId: string, count: number): Promise<void> {
    return this.#inOrder('cannot be removed', async () => {
      const names = await namesIn(`${this.#root}/${taskId}`);
      if (names.includes('files') && names.includes(blankMark)) return;
      await this.#replace(taskId, async (folder) => {
        await fs.writeFile(`${folder}/${blankMark}`, '');
        await fs.mkdir(`${folder}/new`, { mode: 0o700 });
        for (let index = 0; index < count; index += 1)
          await fs.writeFile(`${folder}/new/${index}`, '', { mode: 0o444 });
      });
    });
  }

  remove(taskId: string): Promise<void> {
    return this.#inOrder('cannot be removed', () => removeTree(`${this.#root}/${taskId}`));
  }

  list(): Promise<readonly string[]> {
    return this.#inOrder('cannot be read', () => namesIn(this.#root));
  }

  /** Removes the node's directory and any tmpfs mounted on it, when the node leaves the swarm. */
  removeAll(): Promise<void> {
    return this.#inOrder('cannot be removed', async () => {
      for (const name of await namesIn(this.#root)) await removeTree(`${this.#root}/${name}`);
      await removeTree(this.#root);
    });
  }

  /** Removes a task's files, and puts those that `fill` writes to `<folder>/new` in their place: all or none. */
  async #replace(taskId: string, fill: (folder: string) => Promise<void>): Promise<void> {
    await this.#ensureTmpfs();
    const folder = `${this.#root}/${taskId}`;
    await removeTree(folder);
    try {
      await fs.mkdir(folder, { mode: 0o700 });
      await fill(folder);
      await fs.rename(`${folder}/new`, `${folder}/files`);
    } catch (error) {
      await removeTree(folder);
      throw error;
    }
  }

  async #ensureTmpfs(): Promise<void> {
    const base = dirname(this.#root);
    await fs.mkdir(base, { recursive: true, mode: 0o700 });
    // Check the owner: in /dev/shm any user could have created the directory first.
    const stats = await fs.lstat(base);
    if (!stats.isDirectory() || stats.uid !== process.geteuid?.())
      throw new Error(`${base} is not a folder of the daemon's user`);
    await fs.mkdir(this.#root, { recursive: true, mode: 0o700 });
    if (await isTmpfs(this.#root)) return;
    try {
      await mountTmpfs(this.#root, 'noexec');
    } catch (cause) {
      throw new Error(`it is not on a tmpfs, and mounting one failed: ${textOf(cause)}`, { cause });
    }
    if (!(await isTmpfs(this.#root))) throw new Error('it is not on a tmpfs');
  }

  #inOrder<Result>(failure: string, call: () => Promise<Result>): Promise<Result> {
    const result = this.#lastCall.then(call).catch((cause: unknown) => {
      const message = `secrets and configs ${failure} in ${this.#root}: ${textOf(cause)}`;
      throw new ShoalError('storageFailed', message, { cause });
    });
    this.#lastCall = result.catch(() => undefined);
    return result;
  }
}

function isRoot(): boolean {
  return process.geteuid?.() === 0;
}

/**
 * Returns the base directory for task files, which depends on the user: only root may write to
 * /run.
 */
function defaultBase(): string {
  return isRoot() ? '/run/shoal-secrets' : `/dev/shm/shoal-secrets-${process.geteuid?.() ?? ''}`;
}

async function withHostOwners(files: readonly TaskFile[], root: RemappedRoot): Promise<TaskFile[]> {
  const [users, groups] = await readSubordinateIds();
  return files.map((file) => {
    const uid = hostIdOf(file.uid, root.uid, users);
    const gid = hostIdOf(file.gid, root.gid, groups);
    if (uid === undefined || gid === undefined)
      throw new Error(`the engine's userns-remap does not map the owner ${file.uid}:${file.gid}`);
    return { ...file, uid, gid };
  });
}

async function writeOne(path: string, { data, uid, gid, mode }: TaskFile): Promise<void> {
  await using file = await fs.open(path, 'wx', 0o600);
  await file.writeFile(data);
  await file.chmod(mode);
  // Only root can chown a file. With the defaults (0:0, world-readable) the owner makes no
  // difference to a reader, so skip it.
  if (!isRoot() && uid === 0 && gid === 0 && (mode & readableByAll) !== 0) return;
  await file.chown(uid, gid).catch((cause: unknown) => {
    const hint = isRoot() ? textOf(cause) : 'the daemon does not run as root';
    throw new Error(`a file cannot be given to ${uid}:${gid}: ${hint}`, { cause });
  });
}

/**
 * A config may be a script. Bind mounts inherit `noexec`, which /run usually has, so such a task gets a tmpfs of its own. If that fails, the
 * files are still on a tmpfs and can be read.
 */
async function allowPrograms(folder: string): Promise<void> {
  const probe = `${folder}/probe`;
  await fs.writeFile(probe, '', { mode: 0o700 });
  const isAllowed = await fs.access(probe, fs.constants.X_OK).then(
    () => true,
    () => false,
  );
  await fs.rm(probe);
  if (!isAllowed) await mountTmpfs(folder, 'exec').catch(() => undefined);
}

async function mountTmpfs(path: string, programs: 'exec' | 'noexec'): Promise<void> {
  await run('mount', '-t', 'tmpfs', '-o', `${programs},nodev,nosuid,mode=0700`, 'shoal', path);
}

async function isTmpfs(path: string): Promise<boolean> {
  return (await fs.statfs(path)).type === tmpfsMagic;
}

async function isMountPoint(path: string): Promise<boolean> {
  try {
    return (await fs.stat(path)).dev !== (await fs.stat(dirname(path))).dev;
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return false;
    throw error;
  }
}

async function namesIn(path: string): Promise<string[]> {
  try {
    return await fs.readdir(path);
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return [];
    throw error;
  }
}

/** Removes a folder, and a tmpfs that is mounted on it. */
async function removeTree(path: string): Promise<void> {
  if (await isMountPoint(path)) await run('umount', '--lazy', path);
  await fs.rm(path, { recursive: true, force: true });
}

async function run(program: string, ...args: readonly string[]): Promise<void> {
  const limit = {
    clock: new NodeClock(),
    durationMs: limits.tmpfsMountMs,
    signal: new AbortController().signal,
  };
  await withStallLimit(limit, (signal) => runProgram(program, args, { signal }));
}

/** Returns an error's message; for a failed command, the first line of its stderr. */
function textOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const stderr = 'stderr' in error && typeof error.stderr === 'string' ? error.stderr : '';
  return stderr.split('\n', 1)[0] || error.message;
}
