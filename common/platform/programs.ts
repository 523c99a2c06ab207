// The only module that starts other programs. No shell parses their arguments.
import type * as Node from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import type { CommandResult } from '../ports/commands.ts';
import { unlessThrown } from '../pure/errors.ts';

// An `import` would slow down the start of every CLI command.
const node = (): typeof Node => process.getBuiltinModule('node:child_process');

type Options = Pick<Node.SpawnOptions, 'cwd' | 'env' | 'signal' | 'timeout' | 'killSignal'>;

interface RunOptions extends Options {
  /** The program is killed if it prints more bytes. The default is 1 MiB. */
  readonly maxBuffer?: number;
  /** Lines of text. The program can open them as `/dev/stdin`, and they end with one newline. */
  readonly input?: string | undefined;
  readonly started?: (pid: number | undefined) => unknown;
}

/** `code` is the exit code, or an errno such as `ENOENT` if the program did not start. */
export type ProgramFailure = Node.ExecException & { stdout?: string; stderr?: string };

/**
 * Node.js gives a child a socket as standard input, which `wg` cannot open as `/dev/stdin`, and nftables 1.0.9 refuses. A here-document
 * is a pipe or a file. Unlike a pipeline, it lets the program keep the child's pid, so that a timeout kills it.
 */
const withInput = `command -v "$1" >/dev/null || exit 127
shoal_input=$(command -p cat) || exit
exec "$@" <<END
$shoal_input
END`;

/** Runs a program to its end. @throws ProgramFailure unless it exits with 0 */
export function runProgram(
  program: string,
  args: readonly string[],
  { input, started, ...options }: RunOptions = {},
): Promise<CommandResult> {
  const file = input ? '/bin/sh' : program;
  const words = input ? ['-c', withInput, 'sh', program, ...args] : args;
  return new Promise((resolve, reject) => {
    const child = node().execFile(file, words, options, (error, stdout, stderr) => {
      if (input && error?.code === 127 && stderr === '') error.code = 'ENOENT';
      if (error === null) resolve({ exitCode: 0, stdout, stderr });
      else reject(Object.assign(error, { stdout, stderr }));
    });
    child.stdin?.on('error', () => undefined).end(input);
    started?.(child.pid);
  });
}

/** Blocks until a program ends, and returns its output. Undefined if it fails or is not installed. */
export function outputOrNothing(
  program: string,
  args: readonly string[],
  options: Pick<RunOptions, 'env' | 'maxBuffer'> = {},
): string | undefined {
  const { status, stdout } = node().spawnSync(program, args, { ...options, encoding: 'utf8' });
  return status === 0 ? stdout : undefined;
}

export type Stdio = (Node.IOType | number)[];
type Piped<Choice, Stream> = Choice extends 'pipe' ? Stream : null;

export interface StartOptions<Io extends Stdio> extends Options {
  readonly stdio?: Io;
  readonly detached?: boolean;
}

export interface RunningProgram<Io extends Stdio = 'pipe'[]> extends Node.ChildProcess {
  stdin: Piped<Io[0], Writable>;
  stdout: Piped<Io[1], Readable>;
  stderr: Piped<Io[2], Readable>;
  /** The exit code, once the process is gone and its output was read. Undefined after a signal. */
  readonly closed: Promise<number | undefined>;
  /** Like `closed`, but resolves at once with the error if the start fails or `signal` aborts. */
  readonly ended: Promise<number | Error | undefined>;
}

/** Starts a program whose streams or lifetime the caller manages. */
export function startProgram<const Io extends Stdio = 'pipe'[]>(
  program: string,
  args: readonly string[],
  options: StartOptions<Io> = {},
): RunningProgram<Io> {
  const child = node().spawn(program, args, options);
  // A program that exits early closes its input; its exit code says why.
  child.stdin?.on('error', () => undefined);
  const failed = new Promise<Error>((resolve) => child.on('error', resolve));
  const closed = new Promise((resolve) =>
    child.once('close', (code) => resolve(code ?? undefined)),
  );
  const ended = Promise.race([failed, closed]);
  return Object.assign(child, { closed, ended }) as RunningProgram<Io>;
}

/** Signals a process, or the group `-pid`. It is no error if the target has just ended. */
export function signalProcess(pid: number, name: NodeJS.Signals): void {
  unlessThrown(() => process.kill(pid, name));
}
