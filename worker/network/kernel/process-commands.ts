import {
  runProgram,
  startProgram,
  type ProgramFailure,
} from '../../../common/platform/programs.ts';
import type { Command, CommandResult, Commands } from '../../../common/ports/commands.ts';
import { ShoalError } from '../../../common/pure/errors.ts';

/** Timeout and output size of an external command such as `ip` or `nft`. */
const commandMs = 20_000;
const maxCommandOutputBytes = 268_435_456;

/** Runs each command as a child process. */
export class ProcessCommands implements Commands {
  readonly #env: NodeJS.ProcessEnv;
  readonly #prefix: readonly string[];

  /**
   * @param path the daemon's `PATH`; the `sbin` directories are searched after it
   * @param prefix a command that runs the program, such as `nsenter`
   */
  constructor(path: string | undefined, prefix: readonly string[] = []) {
    this.#env = { PATH: `${path ?? '/usr/bin:/bin'}:/usr/sbin:/sbin`, LC_ALL: 'C' };
    this.#prefix = prefix;
  }

  async run(command: Command, signal: AbortSignal): Promise<CommandResult> {
    signal.throwIfAborted();
    const [file = '', ...args] = [...this.#prefix, command.program, ...command.args];
    const options = {
      env: this.#env,
      signal,
      timeout: commandMs,
      killSignal: 'SIGKILL',
      maxBuffer: maxCommandOutputBytes,
    } as const;
    try {
      return await runProgram(file, args, { ...options, input: command.input });
    } catch (error) {
      const { code, stdout = '', stderr = '' } = error as ProgramFailure;
      if (typeof code === 'number') return { exitCode: code, stdout, stderr };
      signal.throwIfAborted();
      throw failure(command, error);
    }
  }

  async follow(command: Command, printed: () => void, signal: AbortSignal): Promise<void> {
    // The kernel kills the program when this process ends, even by SIGKILL.
    const bound = ['setpriv', '--pdeathsig=KILL', command.program, ...command.args];
    const [file = '', ...args] = [...this.#prefix, ...bound];
    try {
      const options = { env: this.#env, signal, killSignal: 'SIGKILL' } as const;
      const child = startProgram(file, args, { ...options, stdio: ['ignore', 'pipe', 'ignore'] });
      child.stdout.on('data', printed).on('error', printed);
      await child.closed;
    } catch {
      // The system lacks memory or file descriptors for a new process.
    }
  }
}

function failure({ program }: Command, cause: unknown): ShoalError {
  const error: Partial<ProgramFailure> = cause instanceof Error ? cause : {};
  if (error.code === 'ENOENT')
    return new ShoalError('notFound', `the ${program} command is not installed`, {
      cause,
      fields: { program },
    });
  const reason = error.killed === true ? 'it took too long' : (error.signal ?? error.code);
  return new ShoalError('unavailable', `the ${program} command failed: ${String(reason)}`, {
    cause,
  });
}
