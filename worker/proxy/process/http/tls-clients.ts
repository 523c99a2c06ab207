import type { Socket } from 'node:net';
import { tcpAddress } from '../../../../common/platform/net.ts';
import { readProxyHeader } from '../../../dataplane/proxy-header.ts';
import type { ExchangeContext } from '../../http/exchange-context.ts';
import { httpHeadMs } from '../../limits.ts';

/** Finds out whose each connection to the HTTPS port is, and applies the client's limit before it costs a handshake. */
export class TlsClients {
  readonly #context: ExchangeContext;
  readonly #handshake: (socket: Socket) => void;
  /** The addresses from PROXY protocol headers. The key is `endsOf`, because a TLS socket does not expose the socket that it wraps. */
  readonly #announced = new Map<string, { readonly address: string }>();

  constructor(context: ExchangeContext, handshake: (socket: Socket) => void) {
    this.#context = context;
    this.#handshake = handshake;
  }

  accept(socket: Socket): void {
    socket.on('error', () => undefined);
    const address = remoteOf(socket);
    if (this.#context.guards.clients.sendsProxyHeader(address)) this.#readHeader(socket, address);
    else this.#connect(socket, address);
  }

  /** Returns the client's address for an accepted socket or its TLS socket. It is empty if the client has already left. */
  addressOf(socket: Socket): string {
    const announced = this.#announced.size === 0 ? undefined : this.#announced.get(endsOf(socket));
    if (announced !== undefined) return announced.address;
    const address = remoteOf(socket);
    return this.#context.guards.clients.sendsProxyHeader(address) ? '' : address;
  }

  #readHeader(socket: Socket, balancer: string): void {
    const timer = setTimeout(() => socket.destroy(), httpHeadMs);
    socket.on('close', () => {
      clearTimeout(timer);
    });
    let bytes = Buffer.alloc(0);
    const onData = (chunk: Buffer): void => {
      bytes = Buffer.concat([bytes, chunk]);
      const header = readProxyHeader(bytes);
      if (header === 'incomplete') return;
      clearTimeout(timer);
      socket.pause().off('data', onData);
      if (header === 'invalid') {
        this.#context.router.refusals.count('proxy-protocol');
        socket.destroy();
        return;
      }
      if (bytes.length > header.length) socket.unshift(bytes.subarray(header.length));
      const ends = endsOf(socket);
      const entry = { address: header.address ?? balancer };
      this.#announced.set(ends, entry);
      socket.on('close', () => {
        if (this.#announced.get(ends) === entry) this.#announced.delete(ends);
      });
      this.#connect(socket, entry.address);
    };
    socket.on('data', onData);
  }

  #connect(socket: Socket, address: string): void {
    const disconnect = this.#context.guards.clients.connect(address);
    if (disconnect === undefined) socket.destroy();
    else this.#handshake(socket.once('close', disconnect));
  }
}

function remoteOf(socket: Socket): string {
  return tcpAddress({ address: socket.remoteAddress?.split('%')[0] }).host;
}

function endsOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return [remoteAddress, remotePort, localAddress].join(' ');
}
