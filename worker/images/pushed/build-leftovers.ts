import type { Clock } from '../../../common/ports/clock.ts';
import type { EngineImages } from '../../../common/ports/engine-images.ts';
import type { Log } from '../../../common/ports/log.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import {
  buildRepository,
  keeperTag,
  resultTagOf,
} from '../../../common/pure/images/image-reference.ts';
import { GracePeriod } from './grace-period.ts';

const collectionPauseMs = 300_000;

interface BuildLeftoversParts {
  readonly engine: Pick<EngineImages, 'list' | 'find' | 'remove'>;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Removes the tags that `shoal deploy` gave to the images of a build on this node, once no service needs the build's result. Until then
 * they are the cache that lets an unchanged project build the same image. An image with any other tag stays.
 */
export class BuildLeftovers {
  readonly #parts: BuildLeftoversParts;
  readonly #unused: GracePeriod;
  #collectedAtMs = -Infinity;

  constructor(parts: BuildLeftoversParts) {
    this.#parts = parts;
    this.#unused = new GracePeriod(parts.clock);
  }

  /** @param needed the ids of the pushed images that services need */
  async collect(needed: readonly string[], signal: AbortSignal): Promise<void> {
    const { engine, clock, log } = this.#parts;
    if (clock.nowMs() - this.#collectedAtMs < collectionPauseMs) return;
    this.#collectedAtMs = clock.nowMs();
    const keepers = new Set(needed.map(keeperTag));
    const all = (await engine.list(buildRepository, signal)).flatMap(({ tags }) => tags);
    // The key has the result's id, so that each new build gets the whole period.
    const unused = new Map<string, string>();
    for (const [resultTag, tags] of Map.groupBy(all, resultTagOf)) {
      if (resultTag === undefined) continue;
      const result = await engine.find(resultTag, signal);
      if (result?.tags.some((tag) => keepers.has(tag)) === true) continue;
      for (const tag of tags) unused.set(`${tag} ${result?.id ?? ''}`, tag);
    }
    const expired = new Set(this.#unused.expired([...unused.keys()]));
    for (const [key, tag] of unused) {
      if (!expired.has(key)) continue;
      try {
        await engine.remove(tag, signal);
        log.at('info', 'removed the leftover of a build', { tag });
      } catch (error) {
        // The engine refuses while a stopped container uses the image.
        if (!isShoalError(error)) throw error;
        log.at('debug', 'kept the leftover of a build', { tag, error: error.message });
      }
    }
  }
}
