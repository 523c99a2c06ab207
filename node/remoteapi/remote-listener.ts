import { constants } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import * as net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import * as tls from 'node:tls';

import { ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import type { Credential } from '../../proto/ports/token-api.ts';
import { Authenticator, type AuthenticatorParts } from '../httpapi/access/authenticator.ts';
import { flatHeaders } from '../httpapi/adapter/engine-http.ts';
import { type Admission, ApiServer, type ApiServerParts } from '../httpapi/adapter/server.ts';
import { DashboardFiles } from './dashboard-files.ts';
import { ServerCertificate, type ServerCertificateParts } from './server-certificate.ts';
import { adoptProtocolToken } from './terminal/request.ts';
import { Terminals } from './terminal/terminals.ts';

/** Open connections to `--api-addr`. */
const maxRemoteConnections = 2048;
/** Open connections to `--api-addr` from one client address. */
const maxRemoteConnectionsPerAddress = 256;
/** Size of a remote request's headers. */
const maxRemoteHeadBytes = 131_072;
/** Requests of one remote connection that may wait for their responses. One more closes the connection. */
const maxRemotePipelined = 16;
/** How long a connection may stay open without an authenticated request. */
const remoteAnonymousMs = 30_000;
/** Interval at which the tokens of open connections are checked again. */
const remoteRecheckMs = 1000;
/** How long a connection that is to close may wait for the result of its change, and how often that is checked. */
const resultWaitMs = 600_000;
const resultPollMs = 50;

export type RemoteListenerParts = ApiServerParts & AuthenticatorParts & ServerCertificateParts;

/** A resumed session would show no client certificate. */
const tlsRules: tls.SecureContextOptions = {
  minVersion: 'TLSv1.2',
  secureOptions: constants.SSL_OP_NO_TICKET,
};

/** A TLS connection of a client. */
interface Connection {
  /** The credentials that its requests have used, by token id. */
  readonly credentials: Map<string, Credential>;
  readonly closed: AbortController;
  closing?: Promise<void>;
}

/** Serves the API over TLS on `--api-addr`, to callers with a token or a client certificate, and the dashboard to anyone. */
export class RemoteListener implements AsyncDisposable {
  readonly #parts: RemoteListenerParts;
  readonly #authenticator: Authenticator;
  readonly #certificate: ServerCertificate;
  readonly #dashboard: DashboardFiles;
  readonly #api: ApiServer;
  readonly #tcp = net.createServer({ pauseOnConnect: true, allowHalfOpen: true, noDelay: true });
  readonly #tls: tls.Server;
  #tlsOptions: tls.SecureContextOptions | undefined;
  /** Every TCP connection, with the client's address. */
  readonly #sockets = new Map<net.Socket, string>();
  readonly #connections = new Map<tls.TLSSocket, Connection>();
  readonly #terminals: Terminals;

  /** @throws ShoalError `invalidArgument` when `--api-cert` or `--api-key` cannot be used */
  constructor(parts: RemoteListenerParts) {
    this.#parts = parts;
    this.#authenticator = new Authenticator(parts);
    this.#certificate = new ServerCertificate(parts);
    this.#dashboard = new DashboardFiles(parts.log);
    this.#terminals = new Terminals(parts);
    this.#api = new ApiServer({
      ...parts,
      headBytesMax: maxRemoteHeadBytes,
      pipelinedMax: maxRemotePipelined,
      admit: (request) => this.#admit(request),
      upgraderOf: this.#terminals.upgraderOf,
    });
    this.#tls = tls.createServer({
      requestCert: true,
      rejectUnauthorized: false,
      allowHalfOpen: true,
      handshakeTimeout: limits.tlsHandshakeMs,
    });
    this.#tls.on('secureConnection', (socket) => {
      this.#serve(socket);
    });
    this.#tls.on('tlsClientError', (_, socket) => socket.destroy());
    this.#tcp.maxConnections = maxRemoteConnections;
    this.#tcp.on('connection', (socket) => void this.#accept(socket));
  }

  /**
   * Returns the port that was bound.
   * @throws ShoalError `unavailable` when the address cannot be bound
   */
  async listen(host: string, port: number): Promise<number> {
    try {
      await once(this.#tcp.listen(port, host), 'listening');
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : String(cause);
      const message = `--api-addr ${host}:${port} cannot be bound: ${reason}`;
      throw new ShoalError('unavailable', message, { cause });
    }
    return (this.#tcp.address() as net.AddressInfo).port;
  }

  /** Closes the connections of tokens that were removed or have expired, until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.#parts.clock.sleep(remoteRecheckMs, signal);
      const connections = [...this.#connections.values()];
      const inUse = new Map(connections.flatMap(({ credentials }) => [...credentials]));
      await Promise.all([...inUse].map(([id, used]) => this.#recheck(id, used, signal)));
    }
  }

  /** Refuses new connections and closes the open ones, each after the result of its change. */
  async drain(signal: AbortSignal): Promise<void> {
    this.#tcp.maxConnections = 0;
    await Promise.all([...this.#connections.keys()].map((socket) => this.#close(socket, signal)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#tcp.listening) return;
    const closed = once(this.#tcp.close(), 'close');
    for (const socket of [...this.#connections.keys(), ...this.#sockets.keys()]) socket.destroy();
    await closed;
    await this.#terminals[Symbol.asyncDispose]();
  }

  async #recheck(tokenId: string, credential: Credential, signal: AbortSignal): Promise<void> {
    if (await this.#authenticator.isStillValid(credential, signal)) return;
    for (const [socket, connection] of this.#connections)
      if (connection.credentials.has(tokenId)) connection.closing ??= this.#close(socket, signal);
  }

  /** A change such as `swarm leave` ends its own caller's access, and that caller must still get the result. */
  async #close(socket: tls.TLSSocket, signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    const endMs = clock.nowMs() + resultWaitMs;
    while (this.#api.owesResult(socket) && clock.nowMs() < endMs && !signal.aborted)
      await sleep(resultPollMs);
    socket.destroy();
  }

  async #accept(socket: net.Socket): Promise<void> {
    const address = socket.remoteAddress ?? '';
    socket.on('error', () => socket.destroy());
    const open = [...this.#sockets.values()].filter((other) => other === address).length;
    if (open >= maxRemoteConnectionsPerAddress) {
      socket.destroy();
      return;
    }
    this.#sockets.set(socket, address);
    socket.once('close', () => this.#sockets.delete(socket));
    // Streams may be silent for days, so only keep-alive probes notice a client that has vanished.
    socket.setKeepAlive(true, remoteAnonymousMs);
    try {
      const options = await this.#certificate.current();
      if (options !== this.#tlsOptions) this.#tls.setSecureContext({ ...options, ...tlsRules });
      this.#tlsOptions = options;
      if (!socket.destroyed) this.#tls.emit('connection', socket);
    } catch (error) {
      this.#parts.log.at('debug', 'the remote API has no certificate yet', { address, error });
      socket.destroy();
    }
  }

  #serve(socket: tls.TLSSocket): void {
    const connection: Connection = { credentials: new Map(), closed: new AbortController() };
    const timer = setTimeout(() => {
      if (connection.credentials.size === 0) socket.destroy();
    }, remoteAnonymousMs);
    this.#connections.set(socket, connection);
    socket.disableRenegotiation();
    socket.once('close', () => {
      clearTimeout(timer);
      this.#connections.delete(socket);
      connection.closed.abort(new ShoalError('cancelled', 'the client is gone'));
    });
    this.#api.accept(socket);
  }

  async #admit(request: IncomingMessage): Promise<Admission> {
    const response = await this.#dashboard.respond(request.method ?? '', request.url ?? '');
    if (response !== undefined) return { kind: 'refused', response };
    const socket = request.socket as tls.TLSSocket;
    const connection = this.#connections.get(socket);
    if (connection === undefined) throw new ShoalError('cancelled', 'the client is gone');
    adoptProtocolToken(request);
    const attempt = {
      headers: flatHeaders(request.headers),
      certificate: socket.getPeerX509Certificate()?.raw,
      address: socket.remoteAddress ?? '',
    };
    const verdict = await this.#authenticator.authenticate(attempt, connection.closed.signal);
    if (verdict.kind === 'refused') return verdict;
    const { id, name, role, scope } = verdict.token;
    connection.credentials.set(id, verdict.credential);
    removeToken(request);
    return { kind: 'caller', actor: { kind: 'user', name }, role, scope };
  }
}

/** Handlers forward the headers of a request, and the engine must not get the caller's token. */
function removeToken({ headers, rawHeaders }: IncomingMessage): void {
  delete headers.authorization;
  for (let index = rawHeaders.length - 2; index >= 0; index -= 2)
    if (rawHeaders[index]?.toLowerCase() === 'authorization') rawHeaders.splice(index, 2);
}
