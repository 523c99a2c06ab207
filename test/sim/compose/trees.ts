import { hash } from 'node:crypto';

import type { MountBody } from '../../../common/ports/engine-api.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import type { TreeEntry } from '../../../common/pure/stacks/file-tree.ts';
import type { TreeHost } from '../../../worker/volumes/trees/port.ts';
import { notFaked } from '../../lib/fakes/not-faked.ts';
import type { NodeCopies } from '../volumes/node-copies.ts';

/** A simulated volume holds numbered writes. A writable copy has one, which stands for its tree in all moves, backups and checkpoints. */
export type TreeWrites = Map<number, readonly TreeEntry[]>;

/** The project files on one machine's disk. No container changes them. */
export class NodeTreeFiles {
  readonly #copies: NodeCopies;
  readonly #writes: TreeWrites;
  readonly #cache = new Map<string, { entries: readonly TreeEntry[]; askedAtMs: number }>();

  constructor(copies: NodeCopies, writes: TreeWrites) {
    this.#copies = copies;
    this.#writes = writes;
  }

  /** Reads a relative path below a mount. Undefined if there is no such file. */
  read({ Type, Source }: MountBody, path: string): string | undefined {
    const entries = Type === 'bind' ? this.#cache.get(Source)?.entries : this.copyIn(Source);
    const data = entries?.find((entry) => entry.path === path)?.data;
    return data && Buffer.from(data).toString();
  }

  copyIn(volume: string): readonly TreeEntry[] | undefined {
    return this.#writes.get(this.#copies.writesOf(volume)[0]);
  }

  /** @param delay waits for the disk, and ends only while the daemon runs */
  host(clock: Clock, delay: () => Promise<void>): TreeHost {
    return {
      sha256: async (bytes) => hash('sha256', bytes),
      cached: async ({ version, load }) => {
        const path = `/engine/shoal-trees/${hash('sha256', version)}/root`;
        const entries = this.#cache.get(path)?.entries ?? (await load());
        await delay();
        if (!this.#cache.has(path)) this.#copies.space.require('project files');
        this.#cache.set(path, { entries, askedAtMs: clock.wallMs() });
        return { path, isFile: false };
      },
      sweep: async (mounted, idleMs) => {
        const used = await mounted();
        for (const [path, { askedAtMs }] of this.#cache)
          if (!used.includes(path) && clock.wallMs() - askedAtMs >= idleMs)
            this.#cache.delete(path);
      },
      updateCopy: async ({ name }, { version, load }) => {
        const write = Number.parseInt(version.slice(0, 12), 16);
        await delay();
        if (!this.#copies.writesOf(name).includes(write)) {
          this.#writes.set(write, await load());
          await delay();
          this.#copies.space.require('project files');
          this.#copies.store(name, [write]);
        }
        return { conflicts: [], kept: [], file: undefined };
      },
      prepareCopy: (_, { load }) => load().then(delay),
      own: delay,
      makeDirectories: delay,
      isFile: notFaked('isFile'),
      isEmpty: notFaked('isEmpty'),
      seed: notFaked('seed'),
    };
  }
}
