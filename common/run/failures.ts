// Awaits work that may fail with a `ShoalError`. Any other error is a bug, and is thrown.
import { type ErrorCodeName, isShoalError, type ShoalError } from '../pure/errors.ts';

/** The error with which `work` fails, or undefined. After `signal` has aborted, the error is thrown. */
export async function errorOf(
  work: Promise<unknown>,
  signal?: AbortSignal,
): Promise<ShoalError | undefined> {
  try {
    await work;
    return undefined;
  } catch (error) {
    if (signal?.aborted === true || !isShoalError(error)) throw error;
    return error;
  }
}

/** The result of `work`, or undefined if it fails. After `signal` has aborted, the error is thrown. */
export async function orUndefined<Result>(
  work: Promise<Result>,
  signal?: AbortSignal,
): Promise<Result | undefined> {
  try {
    return await work;
  } catch (error) {
    if (signal?.aborted === true || !isShoalError(error)) throw error;
    return undefined;
  }
}

/** The result of `work`, or undefined if it fails with `code`. */
export async function unlessCode<Result>(
  code: ErrorCodeName,
  work: Promise<Result>,
): Promise<Result | undefined> {
  try {
    return await work;
  } catch (error) {
    if (!isShoalError(error, code)) throw error;
    return undefined;
  }
}
