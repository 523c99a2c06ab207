import type { Reclaimer } from '../../../common/ports/disk-room.ts';
import { cacheReclaimer, type Cached } from '../../volumes/platform/cache-reclaimer.ts';
import { exists } from './backup-files.ts';
import type { ShadowCopyParts } from './shadow-copy.ts';

const checkMs = 5000;
const keptMs = 7 * 86_400_000;

interface Unfinished {
  readonly timer: NodeJS.Timeout;
  readonly remove: () => Promise<void>;
  checked: Promise<void>;
}

/**
 * The copies that a later checkpoint can continue, by their directories. One goes with its volume, after a week, or when its disk
 * runs low. The next daemon removes them all, because they were never flushed.
 */
export class UnfinishedShadows {
  readonly #all = new Map<string, Unfinished>();
  readonly reclaimer: Reclaimer = {
    ...cacheReclaimer(() => this.unused()),
    kind: 'checkpoints',
    paths: () => [...this.#all.keys()],
  };

  add({ work, source, remove }: Pick<ShadowCopyParts, 'work' | 'source' | 'remove'>): void {
    const untilMs = performance.now() + keptMs;
    const check = (isDue: boolean): Promise<void> => {
      const run = async (): Promise<void> => {
        const stays = !isDue && (await exists(source));
        if (this.#all.get(work) !== one) return;
        if (stays) timer.refresh();
        else await remove().finally(() => this.#all.delete(work));
      };
      return (one.checked = one.checked.then(run).catch(() => undefined));
    };
    const timer = setTimeout(() => void check(performance.now() >= untilMs), checkMs).unref();
    const one: Unfinished = { timer, remove: () => check(true), checked: Promise.resolve() };
    this.#all.set(work, one);
  }

  unused(): Promise<readonly Cached[]> {
    return Promise.resolve([...this.#all].map(([path, { remove }]) => ({ path, remove })));
  }

  /** True if there is such a copy. It then belongs to the caller. */
  async take(work: string): Promise<boolean> {
    const one = this.#all.get(work);
    await one?.checked;
    clearTimeout(one?.timer);
    return this.#all.delete(work) && (await exists(work));
  }
}
