import type { Clock } from '../ports/clock.ts';
import { ShoalError } from '../pure/errors.ts';
import { awaitSignal } from './await-signal.ts';

interface TimeLimit {
  readonly clock: Clock;
  readonly durationMs: number;
  /** Creates the abort reason when the time is up. The default is a `ShoalError` with code `timeout`. */
  readonly error?: () => Error;
}

interface Deadline extends TimeLimit {
  readonly signal: AbortSignal;
}

/**
 * Runs `work` with a signal that aborts after `durationMs`, or when `signal` aborts.
 *
 * Always waits for `work` to end, so `work` must honour its signal.
 */
export async function withDeadline<T>(
  deadline: Deadline,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { signal } = deadline;
  signal.throwIfAborted();
  const inner = new AbortController();
  const timer = new AbortController();
  const onAbort = (): void => {
    inner.abort(signal.reason);
  };
  signal.addEventListener('abort', onAbort, { once: true });
  const sleeping = expire(deadline, timer.signal, inner);
  try {
    return await work(inner.signal);
  } finally {
    signal.removeEventListener('abort', onAbort);
    timer.abort(finished);
    await sleeping;
  }
}

/**
 * Waits for `promise`, but rejects after `durationMs` or when `signal` aborts. The work behind
 * `promise` is not cancelled.
 */
export function awaitWithin<T>(limit: TimeLimit | Deadline, promise: Promise<T>): Promise<T> {
  const deadline = { signal: new AbortController().signal, ...limit };
  // With an aborted signal `withDeadline` never runs its work, and a rejection would be unhandled.
  promise.catch(() => undefined);
  return withDeadline(deadline, (inner) => awaitSignal(promise, inner));
}

const finished = new Error('finished before the deadline');

async function expire(
  limit: TimeLimit,
  cancelled: AbortSignal,
  target: AbortController,
): Promise<void> {
  try {
    await limit.clock.sleep(limit.durationMs, cancelled);
  } catch {
    return;
  }
  target.abort(limit.error?.() ?? new ShoalError('timeout', 'deadline passed'));
}
