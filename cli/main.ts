import { isShoalError } from '../common/pure/errors.ts';
import { ApiClient } from './platform/api-client.ts';
import {
  CliError,
  type CommandContext,
  exitCodes,
  type ProgressScreen,
} from './commands/context.ts';
import type { Target } from './platform/contexts.ts';
import { readFile, readLine, readSecret, readVariable } from './platform/input.ts';
import { Output } from './platform/output.ts';
import { writePrivateFile } from './platform/private-file.ts';
import { buildProgram } from './program.ts';
import { systemClock } from './platform/system-clock.ts';
import { TerminalScreen } from './platform/terminal-screen.ts';
import { userTerminal } from './platform/user-terminal.ts';
import type { CommandBody } from './verbs.ts';

const stdout = new Output(1);
const stderr = new Output(2);

/** Whether the output has advised a command, and the context that this command has chosen. */
const advice: { isGiven: boolean; context?: string | undefined } = { isGiven: false };

function noteAdvice(text: string): void {
  advice.isGiven ||= /(?:"|: |run )shoal [a-z]/.test(text);
}

const print = (text: string): void => {
  noteAdvice(text);
  stdout.print(text);
};

const complain = (text: string): void => {
  noteAdvice(text);
  try {
    stderr.print(text);
  } catch {
    // The command continues without its messages, and `stderr.failure` sets the exit code.
  }
};

/**
 * Runs one command line and returns its exit code. This is the only place where errors are printed.
 */
async function main(argv: readonly string[]): Promise<number> {
  using interrupt = new Interrupt();
  const run = async (target: Target, body: CommandBody): Promise<void> => {
    using api = new ApiClient(target, complain);
    try {
      await body(contextOver(api, argv), interrupt.signal);
    } finally {
      advice.context = api.chosenContext();
    }
  };
  try {
    return await buildProgram({ run, out: print, err: complain }).run(argv);
  } catch (error) {
    return report(error, interrupt.signal);
  } finally {
    // Copied as it stands, an advised command would go to the current context.
    if (advice.isGiven && advice.context !== undefined)
      complain(
        `To reach this cluster, begin the commands above with "shoal --context ${advice.context}".\n`,
      );
  }
}

function contextOver(api: ApiClient, words: readonly string[]): CommandContext {
  return {
    api,
    words,
    clock: systemClock,
    utcOffsetMs: (wallMs) => -new Date(wallMs).getTimezoneOffset() * 60_000,
    startedAtMs: systemClock.nowMs() - process.uptime() * 1000,
    out: print,
    err: complain,
    sinks: { out: stdout, err: stderr },
    openScreen,
    terminal: userTerminal,
    variable: readVariable,
    writePrivateFile,
    readFile,
    readLine,
    readSecret,
  };
}

function openScreen(): ProgressScreen | undefined {
  const isCapable = stderr.isTerminal && process.env['TERM'] !== 'dumb';
  return isCapable ? new TerminalScreen(stderr.stream) : undefined;
}

function report(error: unknown, signal: AbortSignal): number {
  if (error instanceof CliError) {
    if (error.message !== '') complain(`${error.message}\n`);
    return error.exitCode;
  }
  if (signal.aborted) {
    complain('interrupted: what was asked of the daemon already may go on\n');
    return exitCodes.interrupted;
  }
  if (isShoalError(error, 'invalidArgument')) {
    complain(`${error.message}\n`);
    return exitCodes.failed;
  }
  complain(
    `shoal: internal error: ${error instanceof Error ? (error.stack ?? '') : String(error)}\n`,
  );
  return exitCodes.failed;
}

/** Handles Ctrl-C: the first one cancels the command, and the second exits immediately. */
class Interrupt implements Disposable {
  readonly #controller = new AbortController();
  readonly #onSignal = (): void => {
    if (this.#controller.signal.aborted) process.exit(exitCodes.interrupted);
    this.#controller.abort(new Error('interrupted'));
  };

  constructor() {
    process.on('SIGINT', this.#onSignal);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  [Symbol.dispose](): void {
    process.off('SIGINT', this.#onSignal);
  }
}

// The CommonJS bundle cannot use top-level await.
void main(process.argv.slice(2)).then((code) => {
  const isOutputLost = (stdout.failure ?? stderr.failure) !== undefined;
  process.exitCode = isOutputLost && code === exitCodes.ok ? exitCodes.failed : code;
});
