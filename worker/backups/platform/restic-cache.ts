import { renameSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Cached } from '../../volumes/platform/cache-reclaimer.ts';
import { removeTree } from './backup-files.ts';

/** A backup runs restic several times, and its pause must find the cache of the pass before. */
const idleMs = 60_000;

/** Knows when restic's copies of the repositories' metadata may go. restic downloads them again. */
export class ResticCache {
  readonly #directory: string;
  #running = 0;
  #usedAtMs = -Infinity;

  constructor(directory: string) {
    this.#directory = directory;
  }

  async useUntil(exit: Promise<unknown>): Promise<void> {
    this.#running += 1;
    await Promise.allSettled([exit]);
    this.#running -= 1;
    this.#usedAtMs = performance.now();
  }

  async unused(): Promise<readonly Cached[]> {
    const isIdle = (): boolean =>
      this.#running === 0 && performance.now() > this.#usedAtMs + idleMs;
    const names = isIdle() ? await readdir(this.#directory).catch(() => []) : [];
    return names
      .filter((name) => /^[0-9a-f]{64}/.test(name))
      .map((name) => join(this.#directory, name))
      .map((path) => ({
        path,
        remove: async () => {
          if (!isIdle()) return;
          // Synchronous, so that no restic starts on a cache that is being removed.
          const doomed = `${path}.${Date.now()}`;
          renameSync(path, doomed);
          await removeTree(doomed);
        },
      }));
  }
}
