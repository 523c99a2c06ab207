import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { netError } from '../../../common/platform/net.ts';
import { errnoOf } from '../../../common/pure/errors.ts';
import type {
  DatagramConnection,
  DatagramListener,
  DatagramReceiver,
  Datagrams,
  DatagramSink,
  UdpAddress,
} from '../datagrams.ts';

/** Datagrams queued on one UDP socket of the proxy. Further datagrams are dropped. */
const maxProxyUdpQueue = 64;

/** UDP sockets over `node:dgram`. */
export class NodeDatagrams implements Datagrams {
  async listen(address: UdpAddress, receive: DatagramReceiver): Promise<DatagramListener> {
    const listener = new SocketListener(receive);
    try {
      if (address.host === '') await listener.bindWildcards(address.port);
      else await listener.bind(address);
      return listener;
    } catch (error) {
      listener.close();
      throw netError(error, { kind: 'tcp', ...address });
    }
  }

  connect(to: UdpAddress, sink: DatagramSink): DatagramConnection {
    return new SocketConnection(to, sink);
  }
}

/** Has one socket per address family, because a dual-stack UDP socket would depend on the sysctl `net.ipv6.bindv6only`. */
class SocketListener implements DatagramListener {
  readonly #receive: DatagramReceiver;
  readonly #sockets = new Map<number, Socket>();

  constructor(receive: DatagramReceiver) {
    this.#receive = receive;
  }

  async bindWildcards(port: number): Promise<void> {
    await this.bind({ host: '0.0.0.0', port });
    try {
      await this.bind({ host: '::', port });
    } catch (error) {
      // The kernel may have no IPv6.
      if (errnoOf(error) !== 'EAFNOSUPPORT') throw error;
    }
  }

  async bind({ host, port }: UdpAddress): Promise<void> {
    const socket = newSocket(host);
    // An error affects only one datagram, so the socket stays open.
    socket.on('error', () => undefined);
    socket.on('message', (data, from) => {
      // Nothing can be sent back to source port 0.
      if (from.port !== 0) this.#receive(data, { host: from.address, port: from.port }, this);
    });
    const bound = once(socket, 'listening');
    socket.bind(port, host);
    try {
      await bound;
    } catch (error) {
      socket.close();
      throw error;
    }
    this.#sockets.set(familyOf(host), socket);
  }

  send(data: Uint8Array, { host, port }: UdpAddress): void {
    const socket = this.#sockets.get(familyOf(host));
    if (socket !== undefined && hasRoom(socket)) socket.send(data, port, host);
  }

  close(): void {
    for (const socket of this.#sockets.values()) socket.close();
    this.#sockets.clear();
  }
}

class SocketConnection implements DatagramConnection {
  readonly #socket: Socket;
  /** Datagrams that wait for the socket to be connected, which takes one tick. Undefined afterwards. */
  #early: Uint8Array[] | undefined = [];
  #isClosed = false;

  constructor({ host, port }: UdpAddress, sink: DatagramSink) {
    const socket = newSocket(host);
    this.#socket = socket;
    socket.on('message', (data) => {
      sink.received(data);
    });
    socket.on('error', (error) => {
      // EMSGSIZE reports a smaller path MTU, not a failed backend: the kernel fragments the next
      // datagram.
      if (errnoOf(error) === 'EMSGSIZE') return;
      queueMicrotask(() => {
        if (!this.#isClosed) sink.failed();
      });
    });
    socket.once('connect', () => {
      const early = this.#early ?? [];
      this.#early = undefined;
      for (const data of early) this.send(data);
    });
    socket.connect(port, host);
  }

  send(data: Uint8Array): void {
    if (this.#isClosed) return;
    if (this.#early !== undefined) this.#early.push(data);
    else if (hasRoom(this.#socket)) this.#socket.send(data);
  }

  close(): void {
    if (!this.#isClosed) this.#socket.close();
    this.#isClosed = true;
  }
}

function newSocket(host: string): Socket {
  const family = familyOf(host);
  return createSocket({
    type: family === 6 ? 'udp6' : 'udp4',
    ipv6Only: family === 6,
    // Every destination is an IP address. The default lookup would defer each send.
    lookup: (address, _options, done) => {
      done(null, address, family);
    },
  });
}

function familyOf(host: string): number {
  return isIP(host) === 4 ? 4 : 6;
}

/**
 * True while the socket's send queue is below its limit. Node itself queues datagrams without
 * bound.
 */
function hasRoom(socket: Socket): boolean {
  return socket.getSendQueueCount() < maxProxyUdpQueue;
}
