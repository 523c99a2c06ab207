import { isShoalError } from '../../common/pure/errors.ts';

/** Undefined if a call to a node fails. */
export async function unlessFailed<Result>(
  call: Promise<Result>,
  signal: AbortSignal,
): Promise<Result | undefined> {
  try {
    return await call;
  } catch (error) {
    signal.throwIfAborted();
    if (!isShoalError(error)) throw error;
    return undefined;
  }
}
