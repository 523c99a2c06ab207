import { isShoalError } from '../../common/pure/errors.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { withStallLimit, type StallLimit } from '../../common/run/deadline.ts';
import type { Attempt } from './judge/observation.ts';

/** Runs `work` within a deadline, even if it ignores its signal, and turns an expected failure into text. @throws the signal's reason */
export async function attempt<Value>(
  deadline: StallLimit,
  work: (signal: AbortSignal) => Promise<Value>,
): Promise<Attempt<Value>> {
  try {
    return { value: await withStallLimit(deadline, (inner) => awaitSignal(work(inner), inner)) };
  } catch (error) {
    if (!isShoalError(error) || deadline.signal.aborted) throw error;
    const late = `no response within ${deadline.durationMs / 1000} s`;
    return { error: error.code === 'timeout' ? late : error.message };
  }
}
