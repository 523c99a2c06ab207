import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs/promises';

import { errnoOf, ShoalError } from '../../common/pure/errors.ts';
import { readIfThere } from './files.ts';

/** Attempts to take the lock while other processes are racing for it. */
const attemptsMax = 8;

/** Characters of the boot id in the lock. A symbolic link of up to 59 bytes needs no disk block. */
const bootLength = 16;

/**
 * A directory's `LOCK`: a dangling symbolic link whose target is the holder's `pid start-time
 * boot-id nonce`.
 *
 * Creating the link is atomic and needs no free space, so the daemon also starts on a full disk.
 */
export class Lock implements AsyncDisposable {
  readonly #path: string;
  readonly #mine: string;
  #isHeld = true;

  private constructor(path: string, mine: string) {
    this.#path = path;
    this.#mine = mine;
  }

  /** Takes the lock. @throws ShoalError `dataRootInUse {pid}` if a live process holds it */
  static async take(folder: string): Promise<Lock> {
    const path = `${folder}/LOCK`;
    const nonce = randomUUID().slice(-12);
    const mine = [process.pid, await startTime(process.pid), await bootId(), nonce].join(' ');
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      if (await linkExclusively(mine, path)) return new Lock(path, mine);
      const holder = await readLock(path);
      if (holder === undefined) continue;
      await refuseLiving(holder);
      await dropStale(path, `${path}.${nonce}.stale`, holder);
    }
    throw new ShoalError(
      'dataRootInUse',
      'the lock of the data root changes hands all the time: is another process starting?',
    );
  }

  /** Releases the lock, unless another process has replaced the link. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    if ((await readLock(this.#path)) === this.#mine) await fs.rm(this.#path, { force: true });
  }
}

async function linkExclusively(text: string, path: string): Promise<boolean> {
  try {
    await fs.symlink(text, path);
    return true;
  } catch (error) {
    if (errnoOf(error) === 'EEXIST') return false;
    throw error;
  }
}

/**
 * Returns the lock's content, or undefined if there is no lock. Earlier versions wrote a regular
 * file instead of a link.
 */
async function readLock(path: string): Promise<string | undefined> {
  try {
    return await fs.readlink(path);
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return undefined;
    if (errnoOf(error) === 'EINVAL') return (await readIfThere(path))?.trim();
    throw error;
  }
}

async function refuseLiving(holder: string): Promise<void> {
  const [pidText = '', started = '', boot = ''] = holder.split(' ');
  const pid = Number(pidText);
  if (!Number.isSafeInteger(pid) || pid < 1 || started === '') return;
  if (boot.slice(0, bootLength) !== (await bootId()) || (await startTime(pid)) !== started) return;
  throw new ShoalError(
    'dataRootInUse',
    'another process uses this data root: stop it, or choose another --data-root',
    { fields: { pid } },
  );
}

/** Removes a stale lock. If another process took the lock in the meantime, its lock is put back. */
async function dropStale(path: string, aside: string, holder: string): Promise<void> {
  try {
    await fs.rename(path, aside);
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return;
    throw error;
  }
  const taken = await readLock(aside);
  if (taken !== undefined && taken !== holder) await linkExclusively(taken, path);
  await fs.rm(aside, { force: true });
}

/**
 * Returns a process's start time in clock ticks after boot (proc(5), field 22 of stat), or '' if
 * there is no such process.
 */
async function startTime(pid: number): Promise<string> {
  const stat = await readIfThere(`/proc/${pid}/stat`).catch(() => undefined);
  if (stat === undefined) return '';
  const [state = '', ...rest] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  // A zombie counts as exited: its parent has just not reaped it yet.
  return state === 'Z' ? '' : (rest[18] ?? '');
}

/** Returns the kernel's boot id. Process start times are comparable only within one boot. */
async function bootId(): Promise<string> {
  const text = (await readIfThere('/proc/sys/kernel/random/boot_id')) ?? 'unknown';
  return text.slice(0, bootLength).trim();
}
