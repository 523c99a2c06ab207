import { awakeTimer } from './awake-timer.ts';
import { HandshakeQueue } from './handshake-queue.ts';
import { createServer, type Server as NetServer, type Socket } from 'node:net';
import { once } from 'node:events';
import { Server, type ConnectionInjector } from '@grpc/grpc-js';
import { noMetrics, type Metrics } from '../../ports/metrics.ts';
import type { RpcHandler } from '../../ports/rpc.ts';
import type { ConnectionServer } from '../../ports/streams.ts';
import { ShoalError } from '../../pure/errors.ts';
import type { ClusterId } from '../../pure/ids.ts';
import { limits } from '../../pure/limits.ts';
import {
  contextOptions,
  ReloadableServerCredentials,
  UpdatableServerCredentials,
  type NodeCredentials,
} from '../tls/credentials.ts';
import { dropsRoot } from '../tls/roots.ts';
import { readClientHello } from './client-hello.ts';
import { ConnectionQuota } from './connection-quota.ts';
import { joinServername } from './dialer.ts';
import { portMetrics, type PortRefusal } from './metrics.ts';
import { joiningOptions, serverOptions } from './options.ts';
import { PeerReader, remoteOf } from './peer-reader.ts';
import { serviceOf } from './service.ts';
import { StreamEndpoint, streamServername } from './stream-connections.ts';

/** Size of the TLS ClientHello, which selects the server that handles the connection. */
export const maxTlsHelloBytes = 16_384;
/** Node connections to one manager. */
const maxRpcConnections = 20_000;
/** Connections without a client certificate (joining nodes), in total and per address. */
const maxRpcJoiningConnections = 256;
export const maxRpcJoiningConnectionsPerAddress = 32;
/** Connections between their ClientHello and their certificate, in total and per address. */
const maxRpcHandshakes = 4096;
export const maxRpcHandshakesPerAddress = 512;

/** TLS credentials of the join endpoint, which requires no client certificate. */
class OpenServerCredentials extends UpdatableServerCredentials {
  constructor(credentials: NodeCredentials) {
    super(
      { requestCert: false, handshakeTimeout: limits.tlsHandshakeMs },
      contextOptions(credentials),
    );
  }
}

type ClientHello = ReturnType<typeof readClientHello>;

interface ClusterServerParts {
  readonly credentials: NodeCredentials;
  readonly clusterId: ClusterId;
  readonly handlers: readonly RpcHandler[];
  /** Serves the connections of byte streams, if given. */
  readonly streams?: ConnectionServer | undefined;
  /** Receives the connection metrics, if given. */
  readonly metrics?: Metrics;
}

/**
 * Serves other nodes on one port. The TLS server name (SNI) selects the endpoint: the join
 * endpoint, which needs no certificate and offers only the methods open to `anyone`, or the mutual
 * TLS endpoints for calls and for byte streams, which refuse non-members in the handshake.
 */
export class ClusterServer implements AsyncDisposable {
  readonly #known: Server;
  readonly #open: Server;
  readonly #knownCredentials: ReloadableServerCredentials;
  readonly #openCredentials: OpenServerCredentials;
  readonly #knownInjector: ConnectionInjector;
  readonly #openInjector: ConnectionInjector;
  readonly #streams: StreamEndpoint | undefined;
  readonly #acceptor: NetServer;
  readonly #sockets = new Set<Socket>();
  readonly #handshakes = new HandshakeQueue();
  /** Limits connections that have not sent their TLS ClientHello yet. */
  readonly #hello = new ConnectionQuota({
    total: limits.rpcGreetings,
    perAddress: limits.rpcGreetingsPerAddress,
  });
  /** Limits connections that have sent their ClientHello, and are not known to have a certificate. */
  readonly #unverified = new ConnectionQuota({
    total: maxRpcHandshakes,
    perAddress: maxRpcHandshakesPerAddress,
  });
  /** Takes a connection out of that quota, by its `address:port`. */
  readonly #releases = new Map<string, () => void>();
  /** Limits connections to the join endpoint. */
  readonly #joining = new ConnectionQuota({
    total: maxRpcJoiningConnections,
    perAddress: maxRpcJoiningConnectionsPerAddress,
  });
  readonly #refused: ReturnType<typeof portMetrics>;
  #trustRootPem: string;

  constructor(parts: ClusterServerParts) {
    const { credentials, clusterId, handlers, streams, metrics = noMetrics } = parts;
    this.#refused = portMetrics(metrics);
    this.#trustRootPem = credentials.trustRootPem;
    this.#knownCredentials = new ReloadableServerCredentials(credentials, limits.rpcHandshakeMs);
    this.#openCredentials = new OpenServerCredentials(credentials);
    this.#known = new Server(serverOptions);
    this.#open = new Server(joiningOptions);
    const peers = new PeerReader(clusterId, (remote) => this.#releases.get(remote)?.());
    this.#streams = streams && new StreamEndpoint(credentials, peers, streams);
    const known = serviceOf(handlers, peers);
    const forAnyone = handlers.filter(({ method }) => method.roles.includes('anyone'));
    const open = serviceOf(forAnyone, undefined);
    this.#known.addService(known.definition, known.implementation);
    if (forAnyone.length > 0) this.#open.addService(open.definition, open.implementation);
    this.#knownInjector = this.#known.createConnectionInjector(this.#knownCredentials);
    this.#openInjector = this.#open.createConnectionInjector(this.#openCredentials);
    this.#acceptor = createServer({ noDelay: true }, (socket) => {
      this.#accept(socket);
    });
    this.#acceptor.maxConnections = maxRpcConnections;
    this.#acceptor.on('drop', () => {
      this.#refused.total();
    });
  }

  /** @throws ShoalError `unavailable` when the address cannot be bound */
  async listen(host: string, port: number): Promise<void> {
    this.#acceptor.listen({ host, port, backlog: limits.rpcBacklog });
    try {
      await once(this.#acceptor, 'listening');
    } catch (cause) {
      const address = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
      throw new ShoalError(
        'unavailable',
        `other nodes cannot be answered on ${address}: free the port, or choose another with --listen-addr`,
        { fields: { address }, cause },
      );
    }
    this.#acceptor.on('error', () => undefined);
  }

  /**
   * Uses this certificate for new connections. Open connections stay, unless a root CA was dropped:
   * then every peer must authenticate again.
   */
  update(credentials: NodeCredentials): void {
    this.#knownCredentials.update(credentials);
    this.#openCredentials.update(credentials);
    this.#streams?.update(credentials);
    if (dropsRoot(this.#trustRootPem, credentials.trustRootPem))
      for (const socket of this.#sockets) socket.destroy();
    this.#trustRootPem = credentials.trustRootPem;
  }

  /** Closes all connections; calls fail as `unavailable`. Idempotent. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#knownInjector.destroy();
    this.#openInjector.destroy();
    this.#known.forceShutdown();
    this.#open.forceShutdown();
    for (const socket of this.#sockets) socket.destroy();
    if (!this.#acceptor.listening) return;
    const closed = once(this.#acceptor, 'close');
    this.#acceptor.close();
    await closed;
  }

  /** Waits for the TLS ClientHello, and passes the connection to the endpoint that it names. */
  #accept(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('error', () => undefined);
    socket.on('close', () => this.#sockets.delete(socket));
    const greeted = this.#admit(socket, this.#hello, {
      timeMs: limits.tlsHandshakeMs,
      refusal: 'greeting',
    });
    if (greeted === undefined) return;
    let received = Buffer.alloc(0);
    const read = (): void => {
      for (let chunk = take(socket); chunk !== undefined; chunk = take(socket)) {
        received = Buffer.concat([received, chunk]);
        const hello = readClientHello(received);
        if (hello.kind === 'more' && received.length < maxTlsHelloBytes) continue;
        greeted();
        socket.off('readable', read);
        if (hello.kind === 'more') this.#refuse(socket, 'greeting');
        else this.#queueHandshake(socket, received, hello);
        return;
      }
    };
    socket.on('readable', read);
  }

  #queueHandshake(socket: Socket, received: Buffer, hello: ClientHello): void {
    const leave = this.#unverified.enter(socket.remoteAddress ?? '');
    if (typeof leave === 'string') {
      this.#refuse(socket, leave);
      return;
    }
    const remote = remoteOf(socket);
    let timer: NodeJS.Timeout | undefined;
    const release = (): void => {
      clearTimeout(timer);
      if (this.#releases.get(remote) === release) this.#releases.delete(remote);
      leave();
    };
    this.#releases.set(remote, release);
    socket.once('close', release);
    this.#handshakes.add(socket, () => {
      // gRPC reports only calls. A connection without one has a certificate if it outlasts the handshake's timeout.
      timer = setTimeout(release, limits.rpcHandshakeMs).unref();
      this.#handOver(socket, received, hello);
    });
  }

  #handOver(socket: Socket, received: Buffer, hello: ClientHello): void {
    socket.unshift(received);
    const servername = hello.kind === 'named' ? hello.servername : '';
    if (servername === streamServername && this.#streams) this.#streams.inject(socket);
    else if (servername !== joinServername) this.#knownInjector.injectConnection(socket);
    else if (this.#admit(socket, this.#joining, { timeMs: limits.rpcJoiningMs, refusal: 'time' }))
      this.#openInjector.injectConnection(socket);
  }

  /**
   * Admits a connection under a quota, and closes it after a time limit unless the returned
   * function is called first. If the quota is full, closes the connection and returns undefined.
   */
  #admit(
    socket: Socket,
    quota: ConnectionQuota,
    { timeMs, refusal }: { readonly timeMs: number; readonly refusal: PortRefusal },
  ): (() => void) | undefined {
    const leave = quota.enter(socket.remoteAddress ?? '');
    if (typeof leave === 'string') {
      this.#refuse(socket, leave);
      return undefined;
    }
    const stopTimer = awakeTimer(timeMs, () => {
      this.#refuse(socket, refusal);
    });
    const end = (): void => {
      stopTimer();
      leave();
    };
    socket.once('close', end);
    return end;
  }

  #refuse(socket: Socket, reason: PortRefusal): void {
    this.#refused[reason]();
    socket.destroy();
  }
}

function take(socket: Socket): Buffer | undefined {
  const chunk: unknown = socket.read();
  return Buffer.isBuffer(chunk) ? chunk : undefined;
}
