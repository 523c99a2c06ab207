import { createServer } from 'node:net';

import { ShoalError } from '../../common/pure/errors.ts';
import { consensusHostPort, type HostPort, hostPortText } from './addresses.ts';

/**
 * Checks that the manager port and the Raft port after it can be bound, so that an init or join
 * does not fail on them later.
 * @throws ShoalError `unavailable`
 */
export async function requireManagerPorts(listen: HostPort): Promise<void> {
  for (const place of [listen, consensusHostPort(listen)]) await requirePort(place, listen);
}

async function requirePort(place: HostPort, listen: HostPort): Promise<void> {
  const server = createServer();
  try {
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen({ ...place, exclusive: true }, resolve);
    });
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new ShoalError(
      'unavailable',
      `a manager cannot listen on ${hostPortText(place)} (${why}): free the port, or give another --listen-addr than ${hostPortText(listen)}; the port after it is needed too`,
      { cause },
    );
  } finally {
    if (server.listening) await new Promise((resolve) => server.close(resolve));
  }
}
