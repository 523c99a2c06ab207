import type { Clock } from '../../../common/ports/clock.ts';

const pauseMs = 1000;

/**
 * Flushes now and then until `copying` ends, so that the disk and the network work at the same time.
 * @throws the error of the copy, or else that of a flush: the kernel reports a write error to one flush only
 */
export async function flushDuring(
  copying: Promise<void>,
  flush: () => Promise<void>,
  clock: Clock,
): Promise<void> {
  const ended = new AbortController();
  const keepFlushing = async (): Promise<void> => {
    for (;;) {
      await clock.sleep(pauseMs, ended.signal).catch(() => undefined);
      if (ended.signal.aborted) return;
      await flush();
    }
  };
  const results = await Promise.allSettled([copying.finally(() => ended.abort()), keepFlushing()]);
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}
