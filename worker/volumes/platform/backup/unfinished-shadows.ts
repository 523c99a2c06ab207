import { exists } from './backup-files.ts';
import type { ShadowCopyParts } from './shadow-copy.ts';
import { spareAt } from './shadow-space.ts';

const checkMs = 5000;
const keptMs = 7 * 86_400_000;

interface Unfinished {
  readonly timer: NodeJS.Timeout;
  checked: Promise<void>;
}

/**
 * The copies that a later checkpoint can continue, by their directories. One goes with its volume, after a week, or when its disk
 * runs low. The next daemon removes them all, because they were never flushed.
 */
export class UnfinishedShadows {
  readonly #all = new Map<string, Unfinished>();

  add({ work, source, remove }: Pick<ShadowCopyParts, 'work' | 'source' | 'remove'>): void {
    const untilMs = performance.now() + keptMs;
    const check = async (): Promise<void> => {
      const spare = await spareAt({ work, isClone: false }).catch(() => undefined);
      const hasRoom = spare !== undefined && Math.min(spare.bytes, spare.inodes) >= 0;
      if (hasRoom && performance.now() < untilMs && (await exists(source)))
        return void timer.refresh();
      await remove().finally(() => this.#all.delete(work));
    };
    const timer = setTimeout(() => {
      one.checked = check().catch(() => undefined);
    }, checkMs).unref();
    const one: Unfinished = { timer, checked: Promise.resolve() };
    this.#all.set(work, one);
  }

  /** True if there is such a copy. It then belongs to the caller. */
  async take(work: string): Promise<boolean> {
    const one = this.#all.get(work);
    await one?.checked;
    clearTimeout(one?.timer);
    return this.#all.delete(work) && (await exists(work));
  }
}
