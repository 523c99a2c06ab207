import { once } from 'node:events';
import { startProgram, signalProcess } from '../../../common/platform/programs.ts';

/**
 * Runs the program with the address as its argument. It gets the daemon's environment, where a provider's token may be.
 * Its output may contain that token, so it goes only to the daemon's standard error.
 * @returns how it failed, or empty
 */
export async function runAddressProgram(
  program: string,
  address: string,
  { limitMs, signal }: { readonly limitMs: number; readonly signal: AbortSignal },
): Promise<string> {
  const env = { ...process.env, NOTIFY_SOCKET: undefined };
  const limit = AbortSignal.timeout(limitMs);
  let pid: number | undefined;
  try {
    const child = startProgram(program, [address], {
      cwd: '/',
      env,
      detached: true,
      stdio: ['ignore', 2, 2],
    });
    pid = child.pid;
    await once(child, 'exit', { signal: AbortSignal.any([signal, limit]) });
    return child.exitCode === 0
      ? ''
      : `${program} ended with ${child.signalCode ?? `exit code ${child.exitCode}`}`;
  } catch (error) {
    if (pid === undefined)
      return `${program} cannot be started (${(error as NodeJS.ErrnoException).code})`;
    signalProcess(-pid, 'SIGKILL');
    return limit.aborted
      ? `${program} did not end within ${limitMs / 1000} s`
      : `${program} was stopped`;
  }
}
