// Finds the user at the other end of a loopback connection, on Linux.
import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';

/** The kernel shows a closed socket as root's, so only this state counts. */
const established = '01';

function readTable(): Promise<string> {
  return readFile('/proc/net/tcp', 'latin1').catch(() => '');
}

export async function showsOwners(): Promise<boolean> {
  return (await readTable()) !== '';
}

/** True if the client's socket belongs to this process's user, or to the user who ran sudo. */
export async function isOwnConnection(socket: Socket): Promise<boolean> {
  if (socket.remoteAddress !== '127.0.0.1') return false;
  const [client, server] = [socket.remotePort, socket.localPort].map(
    (port = 0) => `0100007F:${port.toString(16).toUpperCase().padStart(4, '0')}`,
  );
  const users = new Set([String(process.getuid?.()), process.env['SUDO_UID']]);
  return (await readTable()).split('\n').some((line) => {
    const [, local, remote, state, ...rest] = line.trim().split(/ +/);
    return (
      local === client && remote === server && state === established && users.has(rest[3] ?? '')
    );
  });
}
