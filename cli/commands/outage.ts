// Tells the failures that end by themselves from those that need the user.
import { CliError, ConnectionError, DaemonError } from './context.ts';
import { SshError } from './ssh-port.ts';

/** True for a failure that a restart or an election explains, of a daemon that has answered before. */
export function isOutage(error: unknown): boolean {
  if (error instanceof SshError) return ['unreachable', 'noDaemon', 'lost'].includes(error.failure);
  if (!(error instanceof DaemonError)) return error instanceof ConnectionError;
  // A load balancer in front of the remote API responds with 502 and 504.
  return [500, 502, 503, 504].includes(error.status) && error.code !== 'notInSwarm';
}

/** True for any failure but a daemon's refusal. A host that boots or installs Shoal may also refuse logins, or lack the program. */
export function isHostOutage(error: unknown): boolean {
  return error instanceof DaemonError ? error.status >= 500 : error instanceof CliError;
}

/** Returns a rejection handler for a write that is not repeated. It adds `advice` to the error of an outage. */
export function adviseOnOutage(advice: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof CliError) || !isOutage(error)) throw error;
    throw new CliError(`${error.message}\n${advice}`, error.exitCode, error);
  };
}

export function reasonOf(error: CliError): string {
  return error instanceof DaemonError ? error.detail : error.message;
}
