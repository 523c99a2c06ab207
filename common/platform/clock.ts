import { uptime } from 'node:os';

import type { Clock } from '../ports/clock.ts';

/** The longest delay that a Node timer accepts. A longer one would fire immediately. */
const timerMsMax = 2_147_483_647;

/** The real `Clock`. */
export class NodeClock implements Clock {
  nowMs(): number {
    return performance.now();
  }

  wallMs(): number {
    return Date.now();
  }

  suspendedMs(): number {
    return uptime() * 1000 - this.nowMs();
  }

  async sleep(durationMs: number, signal: AbortSignal): Promise<void> {
    const endMs = this.nowMs() + durationMs;
    for (let leftMs = durationMs; ; leftMs = endMs - this.nowMs()) {
      await sleepOnce(Math.min(Math.max(leftMs, 0), timerMsMax), signal);
      if (leftMs <= timerMsMax) return;
    }
  }
}

async function sleepOnce(durationMs: number, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const cancel = callAfter(durationMs, resolve);
  const onAbort = (): void => {
    reject(signal.reason instanceof Error ? signal.reason : new Error(String(signal.reason)));
  };
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    await promise;
  } finally {
    cancel();
    signal.removeEventListener('abort', onAbort);
  }
}

/**
 * Schedules `callback` and returns a function that cancels it. A delay of 0 avoids `setTimeout`,
 * whose 1 ms minimum would slow down work that yields often.
 */
function callAfter(durationMs: number, callback: () => void): () => void {
  if (durationMs === 0) {
    const turn = setImmediate(callback);
    return () => {
      clearImmediate(turn);
    };
  }
  const timer = setTimeout(callback, durationMs);
  return () => {
    clearTimeout(timer);
  };
}
