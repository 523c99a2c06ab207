/**
 * Whether a failed call may be retried: `safe` means unchanged, `same id` means with the same
 * change set id.
 */
export type Retry = 'never' | 'safe' | 'read again' | 'same id' | 'later';

export interface CodeFacts {
  /** The gRPC status code that carries this error between nodes. */
  readonly grpc: number;
  readonly retry: Retry;
}

/**
 * The codes of all expected errors that may leave the process. Only node/httpapi maps them to
 * Docker's statuses and texts.
 */
export const ErrorCode = {
  invalidArgument: { grpc: 3, retry: 'never' },
  invalidSpec: { grpc: 3, retry: 'never' },
  notFound: { grpc: 5, retry: 'never' },
  ambiguous: { grpc: 3, retry: 'never' },
  nameConflict: { grpc: 6, retry: 'never' },
  portConflict: { grpc: 3, retry: 'never' },
  outOfSequence: { grpc: 10, retry: 'read again' },
  conflict: { grpc: 10, retry: 'read again' },
  failedPrecondition: { grpc: 9, retry: 'never' },
  notImplemented: { grpc: 12, retry: 'never' },
  permissionDenied: { grpc: 7, retry: 'never' },
  unauthenticated: { grpc: 16, retry: 'never' },
  unavailable: { grpc: 14, retry: 'later' },
  notSwarmManager: { grpc: 9, retry: 'never' },
  notInSwarm: { grpc: 9, retry: 'never' },
  alreadyInSwarm: { grpc: 9, retry: 'never' },
  locked: { grpc: 9, retry: 'never' },
  notLeader: { grpc: 9, retry: 'safe' },
  lostQuorum: { grpc: 14, retry: 'later' },
  unknownOutcome: { grpc: 2, retry: 'same id' },
  tooBusy: { grpc: 8, retry: 'later' },
  diskFull: { grpc: 8, retry: 'later' },
  limitExceeded: { grpc: 8, retry: 'never' },
  levelTooLow: { grpc: 9, retry: 'never' },
  timeout: { grpc: 4, retry: 'later' },
  cancelled: { grpc: 1, retry: 'safe' },
  engineUnavailable: { grpc: 14, retry: 'later' },
  engineRefused: { grpc: 9, retry: 'never' },
  storageFailed: { grpc: 13, retry: 'never' },
  corrupt: { grpc: 15, retry: 'never' },
  dataRootInUse: { grpc: 9, retry: 'later' },
  dataRootTooNew: { grpc: 9, retry: 'never' },
  internal: { grpc: 13, retry: 'never' },
} as const;

export type ErrorCodeName = keyof typeof ErrorCode;

/** An error's variable data: ids, names, field paths. Never secrets. */
export type ErrorFields = Readonly<Record<string, string | number | boolean>>;

interface ShoalErrorOptions {
  readonly fields?: ErrorFields;
  readonly cause?: unknown;
}

/**
 * An expected failure. Callers branch on `code`, people read `message` (lower case, no full stop, no ids: those are fields).
 */
export class ShoalError extends Error {
  readonly code: ErrorCodeName;
  readonly fields: ErrorFields;

  constructor(code: ErrorCodeName, message: string, options: ShoalErrorOptions = {}) {
    super(message, options.cause === undefined ? {} : { cause: options.cause });
    this.name = 'ShoalError';
    this.code = code;
    this.fields = options.fields ?? {};
  }

  /** The gRPC status and retry policy of this error's code. */
  get facts(): CodeFacts {
    return ErrorCode[this.code];
  }
}

/** True when `value` names a code of this release. */
export function isErrorCode(value: unknown): value is ErrorCodeName {
  return typeof value === 'string' && Object.hasOwn(ErrorCode, value);
}

/** True when `error` is a `ShoalError`, of `code` if one is given. */
export function isShoalError(error: unknown, code?: ErrorCodeName): error is ShoalError {
  return error instanceof ShoalError && (code === undefined || error.code === code);
}

/** Returns the expected error of `work` instead of throwing it. */
export function attempt<Result>(work: () => Result): Result | ShoalError {
  try {
    return work();
  } catch (error) {
    if (!isShoalError(error)) throw error;
    return error;
  }
}

/** The result of `work`, or undefined if it throws anything. */
export function unlessThrown<Result>(work: () => Result): Result | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}

/** Creates the error for a request that the current state does not allow. */
export function refused(message: string): ShoalError {
  return new ShoalError('failedPrecondition', message);
}

/** Creates the error for input that is wrong in any state. */
export function invalid(message: string): ShoalError {
  return new ShoalError('invalidArgument', message);
}

/** Throws `invalid(message)`, also from within an expression. */
export function refuseInput(message: string): never {
  throw invalid(message);
}

/** A refusal that another attempt of the same volume operation would meet again. */
export function lastingRefusal(message: string): ShoalError {
  return new ShoalError('failedPrecondition', message, { fields: { isLasting: true } });
}

/** The code of a failed system call, such as `ENOENT`. */
export function errnoOf(error: unknown): string | undefined {
  if (!(error instanceof Error) || !('code' in error)) return undefined;
  return typeof error.code === 'string' ? error.code : undefined;
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
