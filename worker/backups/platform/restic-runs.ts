import { hash } from 'node:crypto';
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** How long the record of a killed restic is kept. After that, another process may have had its pid. */
const recordKeptMs = 86_400_000;
/** A file's timestamps come from a coarser clock than restic's. */
const timestampSlackMs = 2000;

/**
 * Records on disk which restic processes this node has started on a repository, so that it knows
 * their locks after a crash. A missing record only makes the node wait longer, so errors are ignored.
 */
export class ResticRuns {
  readonly #directory: string;

  constructor(cacheDirectory: string, location: string) {
    this.#directory = join(cacheDirectory, 'runs', hash('sha256', location).slice(0, 16));
  }

  /** Keeps the record unless `leavesLock` resolves to false. */
  async record(pid: number, leavesLock: Promise<boolean>): Promise<void> {
    const path = join(this.#directory, String(pid));
    try {
      await mkdir(this.#directory, { recursive: true, mode: 0o700 });
      await writeFile(path, '');
      if (!(await leavesLock)) await rm(path);
      for (const name of await readdir(this.#directory)) {
        const other = join(this.#directory, name);
        if (Date.now() - (await stat(other)).mtimeMs > recordKeptMs) await rm(other);
      }
    } catch {
      // See the comment of the class.
    }
  }

  /** True if this node has started a restic with that pid before `timeMs`. */
  async has(pid: number, timeMs: number): Promise<boolean> {
    const record = await stat(join(this.#directory, String(pid))).catch(() => undefined);
    return record !== undefined && record.mtimeMs <= timeMs + timestampSlackMs;
  }
}

/** The name of the program that has this pid, or undefined if there is none or it is a zombie. */
export async function programOf(pid: number): Promise<string | undefined> {
  const status = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
  return /\((.*)\) [^Z] /s.exec(status)?.[1];
}
