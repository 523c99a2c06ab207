import {
  createSocket,
  type RemoteInfo,
  type Socket as UdpSocket,
  type SocketOptions,
} from 'node:dgram';
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import type { NameTable } from '../../name-table.ts';
import { Quota } from './quota.ts';
import type { Responder } from './responder.ts';
import { readMessages, withLength } from './tcp-messages.ts';

/** TCP connections to the DNS server, in total and per container. */
const maxDnsConnections = 512;
const maxDnsConnectionsPerClient = 64;

/** A TCP connection is closed when it has not completed a query for this long. */
const idleMs = 10_000;

/** Every destination is an IP address. The default lookup would parse it again and defer each send. */
const passAddress: NonNullable<SocketOptions['lookup']> = (address, _options, done) => {
  done(null, address, 4);
};

export interface ListenerParts {
  readonly names: NameTable;
  readonly responder: Responder;
  readonly port: number;
}

/** The UDP socket and the TCP listener of the DNS server on one address. */
export class DnsListener {
  readonly #parts: ListenerParts;
  readonly #udp: UdpSocket;
  readonly #tcp: Server;
  readonly #connections = new Set<Socket>();
  readonly #quota = new Quota({
    total: maxDnsConnections,
    perClient: maxDnsConnectionsPerClient,
  });
  #isClosed = false;

  constructor(parts: ListenerParts) {
    this.#parts = parts;
    this.#udp = createSocket({ type: 'udp4', lookup: passAddress }, (message, remote) => {
      this.#receive(message, remote);
    });
    // A client may finish sending before its forwarded query is answered.
    this.#tcp = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
      this.#accept(socket);
    });
    // An error affects only one datagram or connection, so the listening sockets stay open.
    this.#udp.on('error', () => undefined);
    this.#tcp.on('error', () => undefined);
  }

  /** @throws the system's error when either socket cannot be bound; the caller must then call `close` */
  async bind(address: string): Promise<void> {
    const { port } = this.#parts;
    const bound = once(this.#udp, 'listening');
    this.#udp.bind(port, address);
    await bound;
    await once(this.#tcp.listen(port, address), 'listening');
  }

  /** Frees the port at once and drops open connections. */
  close(): void {
    this.#isClosed = true;
    this.#udp.close();
    this.#tcp.close();
    for (const socket of this.#connections) socket.destroy();
  }

  #receive(message: Buffer, remote: RemoteInfo): void {
    const response = this.#parts.responder.respond(message, remote.address, 'udp');
    if (response instanceof Promise) {
      void response.then((forwarded) => {
        this.#send(forwarded, remote);
      });
    } else if (response !== undefined) this.#send(response, remote);
  }

  #send(response: Buffer, { port, address }: RemoteInfo): void {
    // A datagram may claim source port 0, for which `send` throws.
    if (!this.#isClosed && port !== 0) this.#udp.send(response, port, address);
  }

  #accept(socket: Socket): void {
    const source = socket.remoteAddress ?? '';
    socket.on('error', () => undefined);
    if (this.#parts.names.zone.client(source) === undefined || !this.#quota.take(source)) {
      socket.destroy();
      return;
    }
    const idle = setTimeout(() => socket.destroy(), idleMs);
    this.#connections.add(socket);
    socket.once('close', () => {
      clearTimeout(idle);
      this.#connections.delete(socket);
      this.#quota.release(source);
    });
    void this.#serve(socket, source, idle);
  }

  /** Answers one query at a time, so a client that does not read cannot make responses pile up. */
  async #serve(socket: Socket, source: string, idle: NodeJS.Timeout): Promise<void> {
    try {
      for await (const message of readMessages(socket)) {
        idle.refresh();
        const response = await this.#parts.responder.respond(message, source, 'tcp');
        if (response === undefined) break;
        await new Promise((resolve) => {
          socket.write(withLength(response), resolve);
        });
      }
    } catch (error) {
      if (!socket.destroyed) throw error;
    }
    socket.destroy();
  }
}
