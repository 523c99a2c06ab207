import type { Clock } from '../../../common/ports/clock.ts';
import type { EngineApi, PullProgress } from '../../../common/ports/engine-api.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { registryOf } from '../../../common/pure/images/image-reference.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { Log } from '../../../common/ports/log.ts';
import { withStallLimit } from '../../../common/run/deadline.ts';
import { deadlines } from '../../deadlines.ts';
import { isDiskFull } from '../../images/image-room.ts';

const tagRefreshPauseMs = 60_000;

export interface TagRefreshParts {
  readonly engine: EngineApi;
  readonly clock: Clock;
  readonly log: Log;
}

/** Pulls a tag that the engine already has, because the registry may have a newer image for it. After a failure the local image is used. */
export class TagRefresh {
  readonly #parts: TagRefreshParts;
  /** For each registry that did not respond, the time until which tag refreshes skip it. */
  readonly #silentUntilMs = new Map<string, number>();

  constructor(parts: TagRefreshParts) {
    this.#parts = parts;
  }

  /** Returns true if the pull succeeded. @throws ShoalError `engineUnavailable`, or that of a full disk */
  async pull(
    image: string,
    registryAuth: string,
    onLine: (line: PullProgress) => Promise<void>,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { engine, clock, log } = this.#parts;
    const registry = registryOf(image);
    const beganMs = clock.nowMs();
    if (beganMs < (this.#silentUntilMs.get(registry) ?? 0)) return false;
    this.#silentUntilMs.delete(registry);
    const ending = new AbortController();
    const pull = engine.pullImage(image, registryAuth, AbortSignal.any([signal, ending.signal]));
    const lines = pull[Symbol.asyncIterator]();
    let hasAnswered = false;
    try {
      // Only the first line has a deadline: a download may take long.
      let next = await withStallLimit(
        { clock, durationMs: deadlines.tagRefreshMs, signal },
        (inner) => {
          inner.addEventListener('abort', () => ending.abort(inner.reason), { once: true });
          return lines.next();
        },
      );
      hasAnswered = true;
      for (; next.done !== true; next = await lines.next()) await onLine(next.value);
      return true;
    } catch (error) {
      signal.throwIfAborted();
      if (!isShoalError(error) || error.code === 'engineUnavailable') throw error;
      if (error.code === 'diskFull' || isDiskFull(error)) throw error;
      log.at('warn', 'cannot pull the image; using the local copy', { image, error });
      if (!hasAnswered && clock.nowMs() - beganMs >= limits.apiDistributionMs)
        this.#silentUntilMs.set(registry, clock.nowMs() + tagRefreshPauseMs);
      return false;
    }
  }
}
