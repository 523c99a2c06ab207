import { execFile } from 'node:child_process';

import type { Log } from '../../common/ports/log.ts';

/** Tells systemd that the daemon is ready. Does nothing outside a unit of `Type=notify`. */
export function notifyReady(log: Log): void {
  if (process.env['NOTIFY_SOCKET'] === undefined) return;
  // Node.js has no Unix datagram sockets.
  execFile('systemd-notify', ['--ready'], (error) => {
    if (error !== null) log.at('warn', 'cannot tell systemd that the daemon is ready', { error });
  });
}
