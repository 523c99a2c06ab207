import type { ServerHttp2Session, ServerHttp2Stream } from 'node:http2';
import type { Duplex } from 'node:stream';
import type { Peer } from '../../../dataplane/http/forwarded.ts';
import type { ConnectionHost, ServedConnection } from '../../http/platform.ts';
import { IdleTime } from '../../http/sweeper.ts';
import type { HeldUploads } from './held-uploads.ts';
import { Http2ClientStream, type StreamScope } from './http2-client-stream.ts';
import {
  clientWindowBytes,
  connectionWindowBytes,
  http2Options,
  maxWideUploads,
  narrowWindowBytes,
} from './http2-options.ts';
import { httpHeadMs, httpKeepAliveMs, httpStallMs } from '../../limits.ts';

/** Streams that an HTTP/2 client may reset at once before its connection is closed. */
export const http2ResetBurst = 1_000;
/** Streams that an HTTP/2 client may reset each second in the long run. */
const maxHttp2ResetsPerSecond = 100;

const serverOptions = {
  ...http2Options(clientWindowBytes),
  streamResetBurst: http2ResetBurst,
  streamResetRate: maxHttp2ResetsPerSecond,
};

/** Serves HTTP/2 on one client's connection. */
export class Http2ClientConnection implements ServedConnection {
  readonly peer: Peer;
  readonly #scope: StreamScope;
  readonly #socket: Duplex;
  readonly #session: ServerHttp2Session;
  readonly #streams = new Set<Http2ClientStream>();
  /** The time without any stream. Pings and settings do not reset it. */
  readonly #idle = new IdleTime();
  #hasServed = false;
  /** The streams that count against the client's limit. */
  #counted = 0;
  #uploads = 0;
  #windowBytes = clientWindowBytes;

  constructor(host: ConnectionHost, socket: Duplex, peer: Peer, uploads: HeldUploads) {
    const { context } = host;
    this.peer = peer;
    this.#scope = { context, peer, uploads, client: context.guards.clients.keyOf(peer.address) };
    this.#socket = socket;
    const http2 = process.getBuiltinModule('node:http2');
    const session = http2.performServerHandshake(socket, serverOptions);
    this.#session = session;
    session.setLocalWindowSize(connectionWindowBytes(clientWindowBytes));
    // A protocol error closes the session, and each stream then ends its own exchange.
    session.on('error', () => undefined);
    session.on('stream', (stream: ServerHttp2Stream, _headers, _flags, raw: string[]) => {
      this.#serve(stream, raw);
    });
    socket.on('error', () => undefined);
    socket.on('close', () => {
      session.destroy();
      while (this.#counted > 0) this.#uncount();
      host.closed(this);
    });
    host.opened(this);
  }

  /** Sends GOAWAY, after which the client opens no more streams here. */
  drain(): void {
    this.#session.close();
  }

  destroy(): void {
    for (const stream of this.#streams) stream.destroy();
    this.#session.destroy();
    this.#socket.destroy();
  }

  idleMs(nowMs: number): number | undefined {
    return this.#hasServed && this.#streams.size === 0 ? this.#idle.at(nowMs) : undefined;
  }

  sweep(nowMs: number): void {
    for (const stream of this.#streams) stream.sweep(nowMs);
    if (this.#streams.size > 0) return;
    const idleMs = this.#idle.at(nowMs);
    if (this.#session.closed || this.#session.destroyed) {
      if (idleMs >= httpStallMs) this.destroy();
    } else if (!this.#hasServed) {
      if (idleMs >= httpHeadMs) this.destroy();
    } else if (idleMs >= httpKeepAliveMs) {
      this.#idle.reset();
      this.drain();
    }
  }

  #serve(stream: ServerHttp2Stream, raw: readonly string[]): void {
    stream.on('error', () => undefined);
    // The client may have reset the stream in the same packet that opened it.
    if (stream.closed || stream.destroyed) return;
    this.#hasServed = true;
    this.#idle.reset();
    const { client, context } = this.#scope;
    const { clients } = context.guards;
    const isCounted = client !== undefined && clients.beginRequest(client);
    if (isCounted) this.#counted += 1;
    const isUpload = isCounted && !stream.endAfterHeaders;
    if (isUpload) this.#countUpload(1);
    const served = new Http2ClientStream(
      this.#scope,
      stream,
      raw,
      isCounted || client === undefined,
    );
    this.#streams.add(served);
    stream.on('close', () => {
      this.#streams.delete(served);
      if (isCounted) this.#uncount();
      if (isUpload) this.#countUpload(-1);
    });
  }

  /** A stream may close after its connection, which has then released all. */
  #uncount(): void {
    const { client, context } = this.#scope;
    if (client === undefined || this.#counted === 0) return;
    this.#counted -= 1;
    context.guards.clients.endRequest(client);
  }

  /** Narrows the streams' windows while the connection has many uploads, until the last of them has ended. */
  #countUpload(change: number): void {
    const session = this.#session;
    this.#uploads += change;
    if (this.#uploads > 0 && this.#uploads <= maxWideUploads) return;
    const initialWindowSize = this.#uploads === 0 ? clientWindowBytes : narrowWindowBytes;
    if (initialWindowSize === this.#windowBytes || session.destroyed) return;
    // Node limits the settings that await their acknowledgement.
    if (this.#uploads === 0 && session.pendingSettingsAck) return;
    this.#windowBytes = initialWindowSize;
    session.settings({ initialWindowSize });
  }
}
