import { once } from 'node:events';
import { createConnection } from 'node:net';

import { ShoalError } from '../../../../common/pure/errors.ts';
import type { NatsServer } from './settings.ts';

/**
 * Checks that a NATS server answers, on a connection of its own.
 *
 * The `nats` package cannot cancel a connection attempt and never closes a socket whose peer stays
 * silent. Each attempt at a hung server would leak a socket and keep the daemon from exiting.
 */
export async function awaitGreeting(server: NatsServer, signal: AbortSignal): Promise<void> {
  const socket = createConnection(server.port, server.host);
  socket.on('end', () => socket.destroy(new Error('the server closed the connection')));
  try {
    const [data] = (await once(socket, 'data', { signal })) as [Buffer];
    if (!'INFO'.startsWith(data.toString('latin1', 0, 4)))
      throw new ShoalError('unavailable', 'this is not the client port of a NATS server');
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  } finally {
    socket.destroy();
  }
}
