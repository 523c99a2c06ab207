import type { Address, ByteSink, ByteStream } from '../../../common/ports/net.ts';
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import type { Peer } from '../../dataplane/http/forwarded.ts';
import { readProxyHeader } from '../../dataplane/proxy-header.ts';
import type { ClientConnection, ConnectionHost, HttpPlatform } from './platform.ts';
import { IdleTime } from './sweeper.ts';
import { httpHeadMs } from '../limits.ts';

/** "PRI ", the start of the HTTP/2 connection preface. No HTTP/1.1 method that the proxy accepts begins like it. */
const prefaceStart = [0x50, 0x52, 0x49, 0x20];

/**
 * Reads the first bytes of a plain connection to tell HTTP/2 with prior knowledge, which gRPC uses, from HTTP/1.1. It then hands itself to the
 * right server as a stream that begins with those bytes. Before that, it reads a load balancer's PROXY protocol header and counts the connection for its client.
 */
export class PrefaceSniffer implements ClientConnection, ByteStream {
  peer: Peer;
  readonly #host: ConnectionHost;
  readonly #platform: HttpPlatform;
  readonly #stream: ByteStream;
  readonly #idle = new IdleTime();
  #first: Uint8Array | undefined;
  #sink: ByteSink | undefined;
  #awaitsHeader: boolean;
  /** Defined while the connection counts for its client. */
  #disconnect: (() => void) | undefined;

  constructor(host: ConnectionHost, platform: HttpPlatform, stream: ByteStream, peer: Peer) {
    this.peer = peer;
    this.#host = host;
    this.#platform = platform;
    this.#stream = stream;
    this.#awaitsHeader = host.context.guards.clients.sendsProxyHeader(peer.address);
    stream.start(new SnifferSink(this));
    host.opened(this);
    if (!this.#awaitsHeader) this.#connect();
  }

  get remote(): Address {
    return this.#stream.remote;
  }

  get local(): Address {
    return this.#stream.local;
  }

  /** The sink of the server that took over. Undefined while the protocol is unknown. */
  get sink(): ByteSink | undefined {
    return this.#sink;
  }

  /** Takes bytes that arrive while the protocol is unknown. */
  sniff(chunk: Uint8Array): void {
    const first = this.#first === undefined ? chunk : concatBytes([this.#first, chunk]);
    if (this.#awaitsHeader) {
      this.#readHeader(first);
      return;
    }
    if (this.#disconnect === undefined) return;
    const isHttp2 = prefaceStart.every((byte, index) => (first[index] ?? byte) === byte);
    this.#first = first;
    if (isHttp2 && first.length < prefaceStart.length) return;
    this.#first = undefined;
    this.release();
    if (isHttp2) this.#platform.serveHttp2(this, this.peer, this.#host);
    else this.#host.serveHttp1(this, this.peer);
    this.#sink?.data(first);
  }

  /** Stops counting as a connection of its own. */
  release(): void {
    this.#host.closed(this);
  }

  /** Called when the stream has closed. */
  disconnected(): void {
    this.#disconnect?.();
    this.#disconnect = undefined;
  }

  sweep(nowMs: number): void {
    if (this.#idle.at(nowMs) >= httpHeadMs) this.destroy();
  }

  drain(): void {
    this.destroy();
  }

  start(sink: ByteSink): void {
    this.#sink = sink;
  }

  write(chunk: Uint8Array): boolean {
    return this.#stream.write(chunk);
  }

  end(): void {
    this.#stream.end();
  }

  pause(): void {
    this.#stream.pause();
  }

  resume(): void {
    this.#stream.resume();
  }

  destroy(): void {
    this.#stream.destroy();
  }

  #readHeader(bytes: Uint8Array): void {
    const header = readProxyHeader(bytes);
    this.#first = header === 'incomplete' ? bytes : undefined;
    if (header === 'incomplete') return;
    this.#awaitsHeader = false;
    if (header === 'invalid') {
      this.#host.context.router.refusals.count('proxy-protocol');
      this.destroy();
      return;
    }
    this.peer = { ...this.peer, address: header.address ?? this.peer.address };
    this.#connect();
    if (bytes.length > header.length) this.sniff(bytes.subarray(header.length));
  }

  #connect(): void {
    this.#disconnect = this.#host.context.guards.clients.connect(this.peer.address);
    if (this.#disconnect === undefined) this.destroy();
  }
}

/** Passes a stream's events to the sniffer until a server has taken over, and to that server afterwards. */
class SnifferSink implements ByteSink {
  readonly #sniffer: PrefaceSniffer;

  constructor(sniffer: PrefaceSniffer) {
    this.#sniffer = sniffer;
  }

  data(chunk: Uint8Array): void {
    const { sink } = this.#sniffer;
    if (sink === undefined) this.#sniffer.sniff(chunk);
    else sink.data(chunk);
  }

  end(): void {
    (this.#sniffer.sink ?? this.#sniffer).end();
  }

  drained(): void {
    this.#sniffer.sink?.drained();
  }

  closed(error: Error | undefined): void {
    const { sink } = this.#sniffer;
    this.#sniffer.disconnected();
    if (sink === undefined) this.#sniffer.release();
    else sink.closed(error);
  }
}
