import { setTimeout as sleep } from 'node:timers/promises';
import { backoffMs } from '../../pure/backoff.ts';
import { isShoalError } from '../../pure/errors.ts';
import { limits } from '../../pure/limits.ts';

const retryBackoff = { firstMs: 20, maxMs: 500 };

/**
 * Calls `remove` again while the engine is removing the container for another caller. Until that
 * has ended, the container still holds its name, volumes and networks, and that removal may fail.
 */
export async function removeOrWait(
  remove: () => Promise<unknown>,
  signal: AbortSignal,
): Promise<void> {
  const endMs = performance.now() + limits.engineWorkMs;
  for (let attempt = 0; ; attempt += 1) {
    try {
      await remove();
      return;
    } catch (error) {
      if (attempt > 0 && isShoalError(error, 'notFound')) return;
      const isBusy =
        isShoalError(error, 'conflict') && error.message.includes('already in progress');
      if (!isBusy || performance.now() > endMs) throw error;
    }
    await sleep(backoffMs(retryBackoff, attempt), undefined, { signal }).catch(() =>
      signal.throwIfAborted(),
    );
  }
}
