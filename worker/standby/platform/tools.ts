import { startProgram } from '../../../common/platform/programs.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';

const maxOutputLength = 1_048_576;

export function toolEnvironment(): { readonly PATH: string; readonly LC_ALL: string } {
  return { PATH: `${process.env['PATH'] ?? '/usr/bin:/bin'}:/usr/sbin:/sbin`, LC_ALL: 'C' };
}

/**
 * Runs a program, and returns its trimmed output. When `signal` aborts, the program runs on
 * without keeping the daemon alive: it may wait for a held write, or be halfway through a change.
 * @throws ShoalError `storageFailed` with the end of the program's error output
 */
export async function runTool(
  program: string,
  args: readonly string[],
  signal: AbortSignal,
): Promise<string> {
  signal.throwIfAborted();
  const child = startProgram(program, args, {
    env: toolEnvironment(),
    cwd: '/',
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const output = { stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr'] as const)
    child[stream].setEncoding('utf8').on('data', (text: string) => {
      output[stream] = (output[stream] + text).slice(-maxOutputLength);
    });
  try {
    const end = await awaitSignal(child.ended, signal);
    if (end === 0) return output.stdout.trim();
    const said = output.stderr
      .trim()
      .replaceAll(/\s*\n\s*/g, '; ')
      .slice(-400);
    throw new ShoalError(
      'storageFailed',
      said === '' ? `${program} failed: ${String(end ?? 'killed')}` : said,
    );
  } finally {
    child.stdout.destroy();
    child.stderr.destroy();
    child.unref();
  }
}

/** Begins the message of a failed tool or system call with `cannot ${action}`. */
export async function attempt<T>(action: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (cause) {
    const isExpected =
      cause instanceof ShoalError || (cause instanceof Error && 'syscall' in cause);
    if (!isExpected) throw cause;
    const code = cause instanceof ShoalError ? cause.code : 'storageFailed';
    throw new ShoalError(code, `cannot ${action}: ${cause.message}`, { cause });
  }
}
