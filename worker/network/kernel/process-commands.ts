import {
  runProgram,
  startProgram,
  type ProgramFailure,
} from '../../../common/platform/programs.ts';
import type { Command, CommandResult, Commands, Program } from '../../../common/ports/commands.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { Launcher } from './launcher.ts';
import { deadlines } from '../../deadlines.ts';
import { maxStretch, withStallLimit } from '../../../common/run/deadline.ts';
import { NodeClock } from '../../../common/platform/clock.ts';

const maxCommandOutputBytes = 268_435_456;
/** The programs that run often. They leave no process behind, and get no key. */
const launched: ReadonlySet<Program> = new Set([
  'bridge',
  'conntrack',
  'ip',
  'iptables',
  'nft',
  'sysctl',
]);
/** A reconcile pass reads three listings at once. Further commands are started directly. */
const launcherCount = 3;

/** Runs each command through a free launcher, or else as a child process. */
export class ProcessCommands implements Commands {
  readonly #env: NodeJS.ProcessEnv;
  readonly #prefix: readonly string[];
  readonly #launchers: readonly Launcher[];

  /**
   * @param path the daemon's `PATH`; the `sbin` directories are searched after it
   * @param prefix a command that runs the program, such as `nsenter`
   */
  constructor(path: string | undefined, prefix: readonly string[] = []) {
    this.#env = { PATH: `${path ?? '/usr/bin:/bin'}:/usr/sbin:/sbin`, LC_ALL: 'C' };
    this.#prefix = prefix;
    this.#launchers = Array.from({ length: launcherCount }, () => new Launcher(this.#env));
  }

  run(command: Command, signal: AbortSignal): Promise<CommandResult> {
    const error = (): Error =>
      failure(command, Object.assign(new Error('stalled'), { killed: true }));
    const limit = { clock: new NodeClock(), durationMs: deadlines.networkCommandMs, signal, error };
    return withStallLimit(limit, (inner) => this.#run(command, inner));
  }

  async #run(command: Command, signal: AbortSignal): Promise<CommandResult> {
    const [file = '', ...args] = [...this.#prefix, command.program, ...command.args];
    const options = {
      env: this.#env,
      input: command.input ?? '',
      signal,
      timeout: maxStretch * deadlines.networkCommandMs,
      killSignal: 'SIGKILL',
      maxBuffer: maxCommandOutputBytes,
    } as const;
    try {
      const launcher = this.#launchers.find((one) => one.accepts([file, ...args], options.input));
      if (launcher !== undefined && launched.has(command.program))
        return await launcher.run([file, ...args], options);
      return await runProgram(file, args, options);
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
    fields: { isFaulty: reason === 'SIGSEGV' || reason === 'signal 11' },
  });
}
