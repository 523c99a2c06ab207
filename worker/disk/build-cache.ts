import type { Clock } from '../../common/ports/clock.ts';
import type { CleanUp, Reclaimer, TargetDisk } from '../../common/ports/disk-room.ts';
import type { Disk } from '../../common/ports/disk.ts';
import type { ImageStore, StoredImage } from '../../common/ports/image-store.ts';
import { nothing, sumOf, type Amount } from '../../common/pure/host/disk-amount.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { buildRepository, resultTagOf } from '../../common/pure/images/image-reference.ts';

/** From 42 days down to 0. `keep-storage` would need the cache's size, and knows no inodes. */
const unusedSeconds = Array.from({ length: 29 }, (_, step) => Math.floor(1.75 ** (27 - step)));
/** Time for a client that reports no phase to push the result of its build. */
const pushMs = 600_000;
const emptyMs = 90_000;

interface BuildCacheParts {
  readonly store: ImageStore;
  readonly disk: Disk;
  readonly directory: string;
  readonly clock: Clock;
}

/** Frees BuildKit's cache on a node where Shoal builds, and the images that only Shoal's builds have tagged. */
export class BuildCache implements Reclaimer {
  readonly kind = 'buildCache';
  /** The deploys that use this node's builder, by their ids. */
  readonly deploys: Map<string, { readonly isBuilding: boolean }> = new Map();
  /** When a clean-up last left no unused record, unless Shoal has built since. */
  emptiedAtMs: number = -Infinity;
  readonly #parts: BuildCacheParts;
  #hasBuilt = false;

  constructor(parts: BuildCacheParts) {
    this.#parts = parts;
  }

  /** Notices the builds that no deploy has reported, before `BuildLeftovers` removes their tags. */
  async run(signal: AbortSignal): Promise<void> {
    do await this.#parts.clock.sleep(pushMs, signal);
    while (!(await this.noteBuilds(signal).catch(ignoreFailure)));
  }

  /** Returns whether Shoal has ever built here, and persists that. On a full disk, a later call persists it. */
  async noteBuilds(signal: AbortSignal): Promise<boolean> {
    const { store, disk, directory } = this.#parts;
    this.#hasBuilt ||= this.deploys.size > 0 || (await disk.exists(`${directory}/has-built`));
    if (!this.#hasBuilt && !(await store.list(signal)).some(({ names }) => names.some(resultTagOf)))
      return false;
    this.#hasBuilt = true;
    await disk.makeDirectory(`${directory}/has-built`).catch(ignoreFailure);
    return true;
  }

  async measure(disk: TargetDisk, signal: AbortSignal): Promise<Amount> {
    if (!(await this.#isOn(disk, signal))) return nothing;
    const cache = this.#isEmpty ? 0 : await this.#parts.store.unusedBuildCacheBytes(signal);
    const bytes = cache + sumOf(await this.#leftovers(signal)).bytes;
    return { bytes, inodes: bytes > 0 ? Infinity : 0 };
  }

  async free(cleanUp: CleanUp, signal: AbortSignal, ages: number[] = unusedSeconds): Promise<void> {
    const { store } = this.#parts;
    if (!(await this.#isOn(cleanUp, signal))) return;
    for (const { names } of await this.#leftovers(signal))
      for (const tag of names.filter(resultTagOf))
        if ((await cleanUp.missing()) && !this.#isHeld(tag))
          await store.remove(tag, signal, { withParents: true }).catch(ignoreFailure);
    for (const age of this.#isEmpty ? [0] : ages) {
      if (!(await cleanUp.missing())) return;
      await store.pruneBuildCache(age, signal);
    }
    this.emptiedAtMs = this.#parts.clock.nowMs();
  }

  /** Spares a node that stays full the same work every minute. */
  get #isEmpty(): boolean {
    return this.deploys.size === 0 && this.#parts.clock.nowMs() - this.emptiedAtMs < emptyMs;
  }

  /** The cache keeps the layers of a removed image, so a reclaimer of images is followed by another prune. */
  after(other: Reclaimer): Reclaimer {
    if (other.kind !== 'images' && other.kind !== 'spares') return other;
    const free: Reclaimer['free'] = async (cleanUp, signal) => {
      try {
        await other.free(cleanUp, signal);
      } finally {
        await this.free(cleanUp, signal, [0]);
      }
    };
    return { kind: other.kind, measure: other.measure.bind(other), free };
  }

  async #isOn(disk: TargetDisk, signal: AbortSignal): Promise<boolean> {
    return (await disk.holds(await this.#parts.store.directory(signal))) && this.noteBuilds(signal);
  }

  /** A running build may reuse any stage, and a finished one has yet to push its result. */
  #isHeld(tag: string): boolean {
    return this.deploys.values().some(({ isBuilding }) => isBuilding || resultTagOf(tag) === tag);
  }

  /** Oldest first. */
  async #leftovers(signal: AbortSignal): Promise<readonly StoredImage[]> {
    const { store, clock } = this.#parts;
    return (await store.list(signal)).toReversed().filter(({ names, createdMs = 0 }) => {
      const tags = names.filter((name) => !name.startsWith(`${buildRepository}@`));
      if (clock.wallMs() - createdMs < pushMs && tags.some((tag) => resultTagOf(tag) === tag))
        return false;
      return tags.length > 0 && tags.every((tag) => resultTagOf(tag) && !this.#isHeld(tag));
    });
  }
}

function ignoreFailure(error: unknown): undefined {
  if (!isShoalError(error)) throw error;
}
