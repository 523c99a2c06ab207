import type { Clock } from '../ports/clock.ts';
import { ShoalError } from '../pure/errors.ts';
import { awaitSignal } from './await-signal.ts';

interface TimeLimit {
  readonly clock: Clock;
  readonly durationMs: number;
  /** Creates the abort reason when the time is up. The default is a `ShoalError` with code `timeout`. */
  readonly error?: () => Error;
}

export interface Deadline extends TimeLimit {
  readonly signal: AbortSignal;
}

/**
 * Runs `work` with a signal that aborts after `durationMs`, or when `signal` aborts.
 *
 * Always waits for `work` to end, so `work` must honour its signal.
 */
export function withDeadline<T>(
  deadline: Deadline,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  return abortAfter(deadline, (signal) => deadline.clock.sleep(deadline.durationMs, signal), work);
}

export interface StallLimit extends Deadline {
  /** Returns a value that changes whenever the work advances. Each change starts `durationMs` again. */
  readonly progress?: () => unknown;
  /** Called whenever the limit moves because this process runs late. */
  readonly stretched?: () => void;
}

/** The factor by which a stall limit grows on a machine that is always short of CPU. */
export const maxStretch = 10;
/** No multiple of a CPU quota's period of 100 ms, or every step would end just as the quota is refilled. */
const stepMs = 250;
/** A timer that is this late has waited for the CPU. */
const lateMs = 20;

/**
 * Like `withDeadline`, for work that must not fail merely because it is slow. `durationMs` counts from the last progress. A pause of this
 * process does not count, and time in which its timers run late counts a tenth, because the machine is then busy and not stuck.
 */
export function withStallLimit<T>(
  limit: StallLimit,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  return abortAfter(limit, (signal) => untilStalled(limit, signal), work);
}

/** Sleeps until a stall limit has passed. @throws the reason of `signal` */
export async function untilStalled(
  limit: Omit<StallLimit, 'signal'>,
  signal: AbortSignal,
): Promise<void> {
  const { clock, durationMs, progress, stretched } = limit;
  let seen = progress?.();
  let leftMs = durationMs;
  let isLate = false;
  do {
    const sleepMs: number = isLate ? stepMs : Math.min(leftMs, stepMs);
    const dueMs: number = clock.nowMs() + sleepMs;
    await clock.sleep(sleepMs, signal);
    signal.throwIfAborted();
    isLate = clock.nowMs() - dueMs > lateMs;
    if (isLate) stretched?.();
    const latest = progress?.();
    leftMs = latest === seen ? leftMs - (isLate ? stepMs / maxStretch : stepMs) : durationMs;
    seen = latest;
  } while (leftMs > 0);
}

async function abortAfter<T>(
  deadline: Deadline,
  wait: (signal: AbortSignal) => Promise<void>,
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
  const sleeping = expire(deadline, () => wait(timer.signal), inner);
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
  wait: () => Promise<void>,
  target: AbortController,
): Promise<void> {
  try {
    await wait();
  } catch {
    return;
  }
  target.abort(limit.error?.() ?? new ShoalError('timeout', 'deadline passed'));
}
