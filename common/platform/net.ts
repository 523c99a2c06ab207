import { shortSocketPath, type SocketPath } from './socket-path.ts';
import {
  createConnection,
  createServer,
  type Server,
  type ServerOpts,
  type Socket,
} from 'node:net';
import type {
  Address,
  ByteSink,
  ByteStream,
  Connecting,
  ConnectOutcome,
  Net,
  StreamListener,
} from '../ports/net.ts';
import { ShoalError } from '../pure/errors.ts';

/** The listen backlog. The kernel's `somaxconn` also limits it. */
export const listenBacklog = 4096;
/** Idle time before TCP keepalive probes, which detect a peer that vanished. */
export const keepAliveMs = 60_000;
/**
 * The umask for a new unix socket: only its owner may connect. A caller can widen the mode
 * afterwards.
 */
const unixSocketMask = 0o177;

/** The options of every TCP socket. */
export const socketOptions: Readonly<ServerOpts> = {
  allowHalfOpen: true,
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: keepAliveMs,
};

/** `Net` on real TCP and unix sockets. */
export class NodeNet implements Net {
  /** Unix sockets are made with mode 0600. An accepted stream reads nothing before `start`. */
  async listen(address: Address, accept: (stream: ByteStream) => void): Promise<StreamListener> {
    const server = createServer({ ...socketOptions, pauseOnConnect: true }, (socket) => {
      accept(new SocketStream(socket, address.kind === 'unix' ? address : undefined));
    });
    const listening = Promise.withResolvers<void>();
    server.once('error', listening.reject);
    server.once('listening', listening.resolve);
    bind(server, address);
    try {
      await listening.promise;
    } catch (error) {
      throw netError(error, address);
    }
    server.removeListener('error', listening.reject);
    // A failed accept (no file descriptors left) drops only that connection; the listener stays
    // open.
    server.on('error', () => undefined);
    return new SocketListener(server, address);
  }

  async dial(address: Address, signal: AbortSignal): Promise<ByteStream> {
    if (address.kind !== 'unix') return await dialByConnect(this, address, signal);
    using short = shortened(address);
    return await dialByConnect(this, { ...address, path: short.path }, signal);
  }

  connect(address: Address, outcome: ConnectOutcome): Connecting {
    const target =
      address.kind === 'unix' ? { path: address.path } : { host: address.host, port: address.port };
    const socket = createConnection({ ...socketOptions, ...target });
    // Read nothing before `start`, so that no data is buffered here.
    socket.pause();
    let isOver = false;
    const onError = (error: Error): void => {
      if (isOver) return;
      isOver = true;
      outcome.failed(netError(error, address));
    };
    socket.on('error', onError);
    socket.once('connect', () => {
      isOver = true;
      socket.removeListener('error', onError);
      outcome.connected(new SocketStream(socket, address));
    });
    return {
      cancel: () => {
        if (isOver) return;
        isOver = true;
        socket.destroy();
      },
    };
  }
}

/** Implements `Net.dial` on top of `connect`. */
export async function dialByConnect(
  net: Pick<Net, 'connect'>,
  address: Address,
  signal: AbortSignal,
): Promise<ByteStream> {
  signal.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<ByteStream>();
  const connecting = net.connect(address, { connected: resolve, failed: reject });
  const onAbort = (): void => {
    connecting.cancel();
    reject(signal.reason);
  };
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    return await promise;
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}

/** One end of a TCP socket, with an IPv4-mapped address as IPv4. The host is empty when the socket is no longer connected. */
export function tcpAddress(end: {
  readonly address?: string | undefined;
  readonly port?: number | undefined;
}): Address & { kind: 'tcp' } {
  const host = (end.address ?? '').replace(/^::ffff:(?=\d+\.)/, '');
  return { kind: 'tcp', host, port: end.port ?? 0 };
}

function bind(server: Server, address: Address): void {
  if (address.kind === 'tcp') {
    const host = address.host === '' ? {} : { host: address.host };
    server.listen({ ...host, port: address.port, backlog: listenBacklog });
    return;
  }
  bindPrivately(server, address.path);
}

/** Binds a unix socket with mode 0600. `listen` creates the file synchronously, so it never has a wider mode. */
export function bindPrivately(server: Server, path: string): void {
  const previousMask = process.umask(unixSocketMask);
  try {
    server.listen({ path, backlog: listenBacklog });
  } finally {
    process.umask(previousMask);
  }
}

class SocketListener implements StreamListener {
  readonly address: Address;
  readonly #server: Server;

  constructor(server: Server, asked: Address) {
    this.#server = server;
    const bound = server.address();
    this.address =
      asked.kind === 'tcp' && bound !== null && typeof bound === 'object'
        ? { kind: 'tcp', host: asked.host, port: bound.port }
        : asked;
  }

  /** Releases the port at once. Accepted streams stay open. */
  close(): Promise<void> {
    if (this.#server.listening) this.#server.close();
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** A `ByteStream` on a TCP, TLS or unix socket. */
export class SocketStream implements ByteStream {
  readonly #socket: Socket;
  readonly #known: Address | undefined;
  #sink: ByteSink | undefined;
  #error: Error | undefined;
  #closed = false;

  /** @param known the remote address; read from the socket if undefined */
  constructor(socket: Socket, known: Address | undefined) {
    this.#socket = socket;
    this.#known = known;
    socket.on('error', (error) => {
      this.#error = error;
    });
    socket.on('close', () => {
      this.#closed = true;
      this.#sink?.closed(this.#error);
    });
  }

  get remote(): Address {
    if (this.#known !== undefined) return this.#known;
    return tcpAddress({ address: this.#socket.remoteAddress, port: this.#socket.remotePort });
  }

  get local(): Address {
    if (this.#known?.kind === 'unix') return this.#known;
    return tcpAddress({ address: this.#socket.localAddress, port: this.#socket.localPort });
  }

  start(sink: ByteSink): void {
    this.#sink = sink;
    if (this.#closed) {
      queueMicrotask(() => {
        sink.closed(this.#error);
      });
      return;
    }
    const socket = this.#socket;
    socket.on('data', (chunk: Uint8Array) => {
      sink.data(chunk);
      // Otherwise Node schedules a tick for each chunk, only to make this call.
      socket.read(0);
    });
    socket.on('end', () => {
      sink.end();
    });
    socket.on('drain', () => {
      sink.drained();
    });
    socket.resume();
  }

  write(chunk: Uint8Array): boolean {
    return this.#socket.write(chunk);
  }

  end(): void {
    this.#socket.end();
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  destroy(): void {
    if (this.#socket.destroyed) return;
    // Only a plain TCP socket can be reset.
    if (this.#known?.kind === 'unix' || 'encrypted' in this.#socket) this.#socket.destroy();
    else this.#socket.resetAndDestroy();
  }
}

function shortened(address: Address & { readonly kind: 'unix' }): SocketPath {
  try {
    return shortSocketPath(address.path);
  } catch (error) {
    throw netError(error, address);
  }
}

const messages: Readonly<Record<string, string>> = {
  EADDRINUSE: 'address is already in use',
  EADDRNOTAVAIL: 'address is not one of this machine',
  EACCES: 'permission denied',
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset',
  EHOSTUNREACH: 'host is unreachable',
  ENETUNREACH: 'network is unreachable',
  ENOENT: 'socket does not exist',
  ENOTFOUND: 'host name is not known',
  EMFILE: 'no file descriptor is left',
  ETIMEDOUT: 'connection timed out',
};

/** Wraps a socket error as ShoalError `unavailable`, naming the address. */
export function netError(error: unknown, address: Address): ShoalError {
  const code = codeOf(error);
  const where = address.kind === 'unix' ? address.path : `${address.host}:${String(address.port)}`;
  return new ShoalError('unavailable', messages[code] ?? 'network failure', {
    fields: { address: where, reason: code },
    cause: error,
  });
}

function codeOf(error: unknown): string {
  if (typeof error !== 'object' || error === null || !('code' in error)) return '';
  return typeof error.code === 'string' ? error.code : '';
}
