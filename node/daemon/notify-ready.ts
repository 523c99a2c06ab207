import { runProgram } from '../../common/platform/programs.ts';
import type { Log } from '../../common/ports/log.ts';

/** Tells systemd that the daemon is ready. Does nothing outside a unit of `Type=notify`. */
export function notifyReady(log: Log): void {
  if (process.env['NOTIFY_SOCKET'] === undefined) return;
  // Node.js has no Unix datagram sockets.
  runProgram('systemd-notify', ['--ready']).catch((error: unknown) => {
    log.at('warn', 'cannot tell systemd that the daemon is ready', { error });
  });
}
