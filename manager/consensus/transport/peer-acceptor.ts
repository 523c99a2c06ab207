import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import {
  ConnectionQuota,
  type QuotaRefusal,
} from '../../../common/platform/grpc/connection-quota.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { nodeAddress } from '../../../common/pure/net/node-address.ts';

/**
 * Incoming peer connections, in total and per address. A peer uses one for Raft messages and one
 * per snapshot.
 */
export const maxPeerConnections = 256;
export const maxPeerConnectionsPerAddress = 64;

export interface PeerAcceptorEvents {
  readonly accepted: (socket: Socket) => void;
  readonly refused: (reason: QuotaRefusal) => void;
  /** True if the IP address belongs to a known Raft member. */
  readonly isOfMember: (address: string) => boolean;
}

/**
 * Accepts TCP connections from other managers, up to a quota. Unknown addresses have a separate
 * quota, so they cannot crowd out members.
 */
export class PeerAcceptor implements AsyncDisposable {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #members = newQuota();
  readonly #strangers = newQuota();

  constructor(events: PeerAcceptorEvents) {
    this.#server = createServer({ noDelay: true }, (socket) => {
      const address = nodeAddress(socket.remoteAddress ?? '') ?? '';
      const quota = events.isOfMember(address) ? this.#members : this.#strangers;
      const leave = quota.enter(address);
      if (typeof leave === 'string') {
        socket.destroy();
        events.refused(leave);
        return;
      }
      this.#sockets.add(socket);
      socket.on('error', () => undefined);
      socket.on('close', () => {
        leave();
        this.#sockets.delete(socket);
      });
      events.accepted(socket);
    });
  }

  /** @throws ShoalError `unavailable` when the address cannot be bound */
  async listen({ host, port }: { readonly host: string; readonly port: number }): Promise<void> {
    this.#server.listen({ host, port });
    try {
      await once(this.#server, 'listening');
    } catch (cause) {
      const address = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
      throw new ShoalError(
        'unavailable',
        'cannot listen on the Raft port: free the port, or choose another with --listen-addr',
        { fields: { address }, cause },
      );
    }
    this.#server.on('error', () => undefined);
  }

  /** Closes the listener and all connections. Idempotent. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    if (!this.#server.listening) return;
    const closed = once(this.#server, 'close');
    this.#server.close();
    await closed;
  }
}

function newQuota(): ConnectionQuota {
  return new ConnectionQuota({
    total: maxPeerConnections,
    perAddress: maxPeerConnectionsPerAddress,
  });
}
