import { printable } from '../../render/text.ts';
import { CliError } from '../context.ts';
import { type Ssh, SshError } from '../ssh-port.ts';
import { InstallError, logPath } from './install.ts';
import { orFailure } from './node-hosts.ts';

const journal = 'timeout 10 journalctl -q -o cat -u shoal -n 10';

/** The end of the log that may explain a failed step on a host, to append to its error. Empty if it cannot be read. */
export async function logEnd(
  ssh: Ssh,
  destination: string | undefined,
  error: unknown,
  signal: AbortSignal,
): Promise<string> {
  const isUnreachable = error instanceof SshError && error.failure !== 'noDaemon';
  if (destination === undefined || signal.aborted || isUnreachable) return '';
  const script = error instanceof InstallError ? `tail -n 10 ${logPath}` : journal;
  const result = await orFailure(ssh.run(destination, { script }, signal));
  const lines = result instanceof CliError ? [] : result.stdout.split('\n').filter(Boolean);
  return lines.map((line) => `\n  | ${printable(line.slice(0, 500))}`).join('');
}
