// The only module that starts other programs. No shell parses their arguments.
import type * as Node from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import type { CommandResult } from '../ports/commands.ts';

// An `import` would slow down the start of every CLI command.
const node = (): typeof Node => process.getBuiltinModule('node:child_process');

type Options = Pick<Node.SpawnOptions, 'cwd' | 'env' | 'signal' | 'timeout' | 'killSignal'>;

interface RunOptions extends Options {
  /** The program is killed if it prints more bytes. The default is 1 MiB. */
  readonly maxBuffer?: number;
  readonly input?: string | undefined;
}

/** `code` is the exit code, or an errno such as `ENOENT` if the program did not start. */
export type ProgramFailure = Node.ExecFileException;

/** Runs a program to its end. @throws ProgramFailure unless it exits with 0 */
export function runProgram(
  program: string,
  args: readonly string[],
  { input, ...options }: RunOptions = {},
): Promise<CommandResult> {
  return new Promise((resolve, reject) => {
    const child = node().execFile(program, args, options, (error, stdout, stderr) => {
      if (error === null) resolve({ exitCode: 0, stdout, stderr });
      else reject(Object.assign(error, { stdout, stderr }));
    });
    child.stdin?.on('error', () => undefined).end(input);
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
