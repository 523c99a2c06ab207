import { ShoalError } from '../../../common/pure/errors.ts';
import { member } from '../../../common/platform/engine/parse.ts';

/** The code of a failed system call, such as `ENOENT`; empty for any other error. */
function errnoOf(error: unknown): string {
  const isOfCall = error instanceof Error && 'syscall' in error && 'code' in error;
  return isOfCall ? String(error.code) : '';
}

/** Resolves to undefined if `work` fails with one of the `errnos`. */
export async function unless<T>(
  errnos: readonly string[],
  work: Promise<T>,
): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (errnos.includes(errnoOf(error))) return undefined;
    throw error;
  }
}

/** Turns a failed system call of `work` into a `ShoalError` that begins with `cannot ${action}`. */
export async function explained<T>(action: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (cause) {
    const errno = errnoOf(cause);
    if (errno === '' || !(cause instanceof Error)) throw cause;
    const code = errno === 'ENOSPC' || errno === 'EDQUOT' ? 'diskFull' : 'storageFailed';
    const reason = /^\w+: ([^,]+)/.exec(cause.message)?.[1] ?? errno;
    throw new ShoalError(code, `cannot ${action}: ${reason}`, { cause });
  }
}

export function failedProgram(action: string): (cause: unknown) => never {
  return (cause) => {
    const stderr = member(cause, 'stderr');
    const reason = typeof stderr === 'string' ? stderr.split('\n')[0] : '';
    throw new ShoalError('storageFailed', `cannot ${action}: ${reason}`, { cause });
  };
}
