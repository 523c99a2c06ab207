import type { NodeConnection } from '../../../common/ports/streams.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { RpcLink } from '../../../common/run/rpc/memory-channel.ts';
import { memoryConnection } from '../../../common/run/rpc/memory-connection.ts';

/**
 * Carries a byte stream's connection over a simulated link, so that it is delayed, stalled and
 * broken like the calls. Returns the client's end, and the job that carries the bytes.
 * @param server the connection whose other end the manager serves
 * @param signal aborts when the link is lost
 */
export function overLink(
  server: NodeConnection,
  link: RpcLink,
  signal: AbortSignal,
): { readonly client: NodeConnection; readonly carry: () => Promise<void> } {
  const [client, near] = memoryConnection(signal);
  const copy = async (direction: 'up' | 'down'): Promise<void> => {
    const [from, to] = direction === 'up' ? [near, server] : [server, near];
    try {
      for (;;) {
        const bytes = await from.read();
        await link.deliver(direction, bytes?.length ?? 0);
        if (bytes === undefined) return;
        await to.write(bytes);
      }
    } catch (error) {
      if (!isShoalError(error, 'unavailable')) throw error;
    }
  };
  const carry = async (): Promise<void> => {
    const close = (): void => {
      signal.removeEventListener('abort', close);
      near.close();
      server.close();
    };
    signal.addEventListener('abort', close);
    await Promise.race([copy('up'), copy('down')]);
    close();
  };
  return { client, carry };
}
