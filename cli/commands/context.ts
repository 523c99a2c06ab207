import type { Clock } from '../../common/ports/clock.ts';
import type { RefusalCode } from '../../proto/http/error-codes.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import type { PhaseTimer } from './phase-timer.ts';

/** One request to the daemon's API. */
export interface ApiRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** The request path, with any names already escaped; see `apiPath`. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | readonly string[]>>;
  readonly headers?: Readonly<Record<string, string>>;
  /** A `Uint8Array` is sent as it is, anything else as JSON. */
  readonly body?: unknown;
  /** A tar archive that is streamed in place of `body`. If it throws, so does the request. */
  readonly upload?: AsyncIterable<Uint8Array> | undefined;
  /** Lifts the time limit for the response to begin. */
  readonly isSlow?: boolean;
}

/** The daemon's API, as the commands call it. */
export interface DaemonApi {
  /**
   * Sends a request and waits for the complete response.
   * @returns the decoded JSON, or `undefined` for an empty body. Integers too large for a `number`
   *   keep their exact value when sent back.
   * @throws DaemonError for an error response; CliError if the daemon is unreachable or the
   *   response is not JSON.
   */
  call(request: ApiRequest, signal: AbortSignal): Promise<unknown>;

  /**
   * Sends a request and streams the response body. Stopping the iteration early closes the
   * connection.
   * @returns once the response headers have arrived; the body has no time limit.
   * @throws like `call`, also during iteration.
   */
  stream(request: ApiRequest, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>>;

  /**
   * Sends a request that upgrades the connection to a raw stream. Sends `input`, half-closes at its
   * end, and returns the daemon's bytes.
   * @throws like `stream`.
   */
  attach(
    request: ApiRequest,
    input: AsyncIterable<Uint8Array> | undefined,
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array>>;

  /** Whether requests move to another manager when one fails. */
  canFailOver?(): boolean;
  /** The daemon at the context's own address; see `onOwnNode`. */
  ownNode?(): DaemonApi;
  /** The addresses at which the context looks for each manager, by node id. */
  managerAddresses?(): ReadonlyMap<string, readonly string[]>;
  /** Only the API that the user's flags, variables and contexts choose has one. */
  readonly target?: TargetChoice | undefined;
}

/** The cluster that a context or an address leads to. */
export interface ReachedCluster {
  readonly context: string;
  /** Empty if it is not known. */
  readonly id: string;
  /** Empty if the cluster has no name, or it is not known. */
  readonly name: string;
  /** Why the cluster could not be asked. The id and the name are then those that it last gave. */
  readonly failure?: string;
}

/** The user's contexts, and the choice among them. */
export interface TargetChoice {
  /** The flag or variable that names the daemon, with its value. Undefined if the current context counts. */
  givenBy(): string | undefined;
  /** The context in use, or else the address. */
  place(): { readonly context: string | undefined; readonly host: string };
  /** Sends all later requests through this context. @param isUsual whether a command without flags would choose it too, in this folder */
  use(context: string, isUsual: boolean): void;
  /** The cluster of each context. Unless `isFresh`, remote ones are not asked, and give what they last said. */
  survey(isFresh: boolean, signal: AbortSignal): Promise<readonly ReachedCluster[]>;
  /** Asks one context, given by its name or address, for its cluster. Undefined if the user has no such context. */
  ask(
    target: { readonly context: string } | { readonly host: string },
    signal: AbortSignal,
  ): Promise<ReachedCluster | undefined>;
}

/** The user's side of an interactive command. */
export interface UserTerminal {
  /** True if standard input is a terminal. */
  isInteractive(): boolean;
  /** True if standard input is a pipe, or a file with content. */
  isRedirected?(): boolean;
  /** Starts to read standard input. In raw mode the terminal passes every key on and echoes nothing. */
  openInput(options: {
    readonly isRaw: boolean;
  }): Disposable & { readonly bytes: AsyncIterable<Uint8Array> };
  /** Reports the size of the window, if there is one, now and after each change. */
  watchSize(changed: (rows: number, columns: number) => void): Disposable;
}

/** A progress display at the bottom of the terminal that is redrawn in place. */
export interface ProgressScreen {
  /** The terminal's current width in characters. */
  columns(): number;
  /** The terminal's current height in lines. */
  rows(): number;
  /**
   * Replaces the previously drawn lines. The caller must already have escaped control characters.
   */
  draw(lines: readonly string[]): void;
  /** Ends the progress display and leaves its last lines on the screen. */
  done(): void;
}

/** An output stream for bytes, with backpressure. */
export interface ByteSink {
  readonly isTerminal: boolean;
  /** Writes bytes, and resolves once the stream can accept more. @throws CliError like `CommandContext.out` */
  write(bytes: Uint8Array): Promise<void>;
}

/** All the I/O that a CLI command may use. */
export interface CommandContext {
  readonly api: DaemonApi;
  readonly clock: Clock;
  /** The command line, without `shoal`. */
  readonly words: readonly string[];
  /** How far the user's time zone is ahead of UTC at an instant. Without it, the user is in UTC. */
  readonly utcOffsetMs?: (wallMs: number) => number;
  /** The clock's `nowMs` at the start of the process. */
  readonly startedAtMs?: number;
  /** Only a deploy has one. */
  readonly timer?: PhaseTimer | undefined;
  /** True in a command that has `--verbose`, unless the user gave that flag. */
  readonly isBrief?: boolean;
  /**
   * Writes results to standard output. The text must include its own line feeds.
   * @throws CliError if the output is a file that does not take the text
   */
  readonly out: (text: string) => void;
  /** Writes progress and errors to standard error. */
  readonly err: (text: string) => void;
  /**
   * Standard output and standard error as byte streams, for output too large to buffer, such as
   * logs.
   */
  readonly sinks: { readonly out: ByteSink; readonly err: ByteSink };
  /** Opens a progress display. Returns `undefined` when standard error is not a terminal. */
  readonly openScreen: () => ProgressScreen | undefined;
  readonly terminal: UserTerminal;
  /** Reads an environment variable of the CLI process, as for `--env NAME`: with `decodeValue`, unless `isRaw`. */
  readonly variable: (name: string, options?: { readonly isRaw: boolean }) => string | undefined;
  /**
   * Replaces a file atomically and durably, with mode 0600. After a failure the old file is unchanged and no new one is left.
   * @throws CliError whose message is only the reason, without the path.
   */
  readonly writePrivateFile: (path: string, bytes: Uint8Array) => Promise<void>;
  /**
   * Reads a whole file, or standard input if `path` is `-`. Text is read with `readText`.
   * @throws CliError whose message is only the reason, without the path; also for more than `bytesMax` bytes.
   */
  readonly readFile: (path: string, bytesMax: number, signal: AbortSignal) => Promise<Uint8Array>;
  /** Reads the user's answer to a question from standard input; empty at the end of the input. */
  readonly readLine: (signal: AbortSignal) => Promise<string>;
  /** Like `readLine`. On a terminal it shows `prompt` and does not echo the input. */
  readonly readSecret: (prompt: string, signal: AbortSignal) => Promise<string>;
}

/** For a command that means one node, and so must not fail over. */
export function onOwnNode(context: CommandContext): CommandContext {
  return { ...context, api: context.api.ownNode?.() ?? context.api };
}

/** Prints a line of progress that a brief command leaves out. */
export function printDetail(context: CommandContext, line: string): void {
  if (context.isBrief !== true) context.err(`${line}\n`);
}

/** The flags that choose how a command prints its result. */
export interface OutputFlags {
  readonly json?: boolean;
  readonly format?: string;
}

/** The CLI's exit codes. */
export const exitCodes = {
  ok: 0,
  failed: 1,
  usage: 2,
  /** The update was rolled back, and the service runs its previous spec. */
  rolledBack: 3,
  /** An update or a rollback paused halfway, so tasks of both specs exist. */
  stoppedHalfway: 4,
  interrupted: 130,
} as const;

/**
 * An error that ends the CLI. `message` is the complete text for the user, and `exitCode` is one of
 * `exitCodes`.
 */
export class CliError extends Error {
  readonly exitCode: number;

  constructor(message: string, exitCode: number = exitCodes.failed, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause });
    this.name = 'CliError';
    this.exitCode = exitCode;
  }
}

/** The connection to the daemon could not be made, broke or timed out. */
export class ConnectionError extends CliError {}

/** An error response from the daemon. `detail` is the daemon's message, without the gRPC prefix that Docker's clients expect. */
export class DaemonError extends CliError {
  readonly status: number;
  readonly detail: string;
  /** The value of `errorCodeHeader`. */
  readonly code: string | undefined;

  constructor(status: number, text: string, code?: string) {
    const detail = text.replace(/^rpc error: code = \w+ desc = /, '');
    super(`Error response from daemon: ${detail}`);
    this.name = 'DaemonError';
    this.status = status;
    this.detail = detail;
    this.code = code;
  }
}

export function isRefusal(error: unknown, code: RefusalCode): boolean {
  return error instanceof DaemonError && error.code === code;
}

/**
 * Creates the error for an invalid flag or argument. The message should name it and say what to
 * give instead.
 */
export function usageError(message: string): CliError {
  return new CliError(message, exitCodes.usage);
}

/** Runs a decoder of `common/pure/text/text.ts`, and turns its refusal into a usage error. */
export function decoded<Result>(decode: () => Result, prefix = ''): Result {
  try {
    return decode();
  } catch (error) {
    throw isShoalError(error, 'invalidArgument') ? usageError(prefix + error.message) : error;
  }
}
