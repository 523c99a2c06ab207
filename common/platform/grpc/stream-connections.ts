// The connections of byte streams. They share the cluster port with gRPC; the TLS server name tells them apart.
import { once } from 'node:events';
import type { Socket } from 'node:net';
import {
  connect,
  createServer,
  type ConnectionOptions,
  type Server,
  type TLSSocket,
} from 'node:tls';
import type { ConnectionServer, NodeConnection } from '../../ports/streams.ts';
import { freeBytes } from '../../pure/text/bytes.ts';
import { ShoalError } from '../../pure/errors.ts';
import { limits } from '../../pure/limits.ts';
import { Wakeup } from '../../run/wakeup.ts';
import { contextOptions, type NodeCredentials } from '../tls/credentials.ts';
import { awakeTimer } from './awake-timer.ts';
import { remoteOf, type PeerReader } from './peer-reader.ts';

/** The TLS server name (SNI) that selects the stream endpoint. */
export const streamServername = 'swarm-stream';
const protocol = 'shoal-stream/1';
/** TLS records, of at most 16 KiB each, that wait for one read. */
const unreadRecordsMax = 64;

/** The stream endpoint of the cluster port. It accepts only nodes of the cluster. */
export class StreamEndpoint {
  readonly #server: Server;

  constructor(credentials: NodeCredentials, peers: PeerReader, serve: ConnectionServer) {
    const options = {
      ...contextOptions(credentials),
      requestCert: true,
      rejectUnauthorized: true,
      handshakeTimeout: limits.rpcHandshakeMs,
      ALPNProtocols: [protocol],
    };
    this.#server = createServer(options, (socket) => {
      const connection = new SocketConnection(socket);
      const certificate = socket.getPeerX509Certificate()?.raw;
      const peer = certificate && peers.read(certificate, remoteOf(socket), Date.now());
      if (peer === undefined) connection.close();
      else void serve(connection, peer);
    });
    this.#server.on('tlsClientError', (_error, socket) => socket.destroy());
  }

  inject(socket: Socket): void {
    this.#server.emit('connection', socket);
  }

  update(credentials: NodeCredentials): void {
    this.#server.setSecureContext(contextOptions(credentials));
  }
}

/**
 * Connects to a manager's stream endpoint.
 * @param address host:port
 * @throws ShoalError `unavailable`
 */
export async function connectForStream(
  address: string,
  tls: Pick<ConnectionOptions, 'secureContext' | 'checkServerIdentity'>,
  signal: AbortSignal,
): Promise<NodeConnection> {
  const colon = address.lastIndexOf(':');
  const socket = connect({
    ...tls,
    host: address.slice(0, colon).replace(/^\[|\]$/g, ''),
    port: Number(address.slice(colon + 1)),
    servername: streamServername,
    ALPNProtocols: [protocol],
  });
  const connection = new SocketConnection(socket);
  const giveUp = (): void => void socket.destroy(new Error('timed out'));
  const timers = [
    awakeTimer(limits.rpcConnectMs, () => socket.connecting && giveUp()),
    awakeTimer(limits.rpcHandshakeMs, giveUp),
  ];
  try {
    await once(socket, 'secureConnect', { signal });
  } catch (cause) {
    connection.close();
    signal.throwIfAborted();
    throw new ShoalError('unavailable', 'the manager on the way cannot be reached', { cause });
  } finally {
    for (const stop of timers) stop();
  }
  socket.setNoDelay(true);
  return connection;
}

/** Reads and writes in batches, because passing on each TLS record costs more than decrypting it. */
class SocketConnection implements NodeConnection {
  readonly #socket: TLSSocket;
  readonly #readable = new Wakeup();
  readonly #writable = new Wakeup();
  readonly #unread: Buffer[] = [];

  constructor(socket: TLSSocket) {
    this.#socket = socket;
    // Both ends of a stream send pings, so an idle connection has lost them both. A stall of this process counts too.
    socket.setTimeout(2 * limits.nodeGraceMs, () => socket.destroy());
    socket.on('error', () => undefined);
    socket.on('data', (record: Buffer) => {
      const count = this.#unread.push(record);
      if (count === 1) setImmediate(() => this.#readable.notify());
      if (count >= unreadRecordsMax) socket.pause();
    });
    socket.on('drain', () => {
      this.#writable.notify();
    });
    socket.on('close', () => {
      this.#readable.notify();
      this.#writable.notify();
    });
  }

  async read(): Promise<Uint8Array | undefined> {
    while (this.#unread.length === 0 && !this.#socket.destroyed) await this.#readable.next();
    if (this.#unread.length === 0) return undefined;
    const batch = Buffer.concat(this.#unread);
    for (const record of this.#unread.splice(0)) freeBytes(record);
    this.#socket.resume();
    return batch;
  }

  async write(bytes: Uint8Array): Promise<void> {
    const socket = this.#socket;
    if (!socket.writable) return;
    if (socket.writableCorked === 0) {
      socket.cork();
      process.nextTick(() => socket.uncork());
    }
    if (!socket.write(bytes)) await this.#writable.next();
  }

  close(): void {
    this.#unread.length = 0;
    this.#socket.uncork();
    this.#socket.destroy();
  }
}
