import type { Address, ByteSink, ByteStream } from '../../../common/ports/net.ts';
import { concatBytes } from '../../../common/pure/bytes.ts';
import type { Peer } from '../../dataplane/http/forwarded.ts';
import type { ClientConnection, ConnectionHost, HttpPlatform } from './platform.ts';
import { IdleTime } from './sweeper.ts';
import { httpHeadMs } from '../limits.ts';

/** "PRI ", the start of the HTTP/2 connection preface. No HTTP/1.1 method that the proxy accepts begins like it. */
const prefaceStart = [0x50, 0x52, 0x49, 0x20];

/**
 * Reads the first bytes of a plain connection to tell HTTP/2 with prior knowledge, which gRPC uses, from HTTP/1.1. It then hands itself to the
 * right server as a stream that begins with those bytes.
 */
export class PrefaceSniffer implements ClientConnection, ByteStream {
  readonly peer: Peer;
  readonly #host: ConnectionHost;
  readonly #platform: HttpPlatform;
  readonly #stream: ByteStream;
  readonly #idle = new IdleTime();
  #first: Uint8Array | undefined;
  #sink: ByteSink | undefined;

  constructor(host: ConnectionHost, platform: HttpPlatform, stream: ByteStream, peer: Peer) {
    this.peer = peer;
    this.#host = host;
    this.#platform = platform;
    this.#stream = stream;
    stream.start(new SnifferSink(this));
    host.opened(this);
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
    if (sink === undefined) this.#sniffer.release();
    else sink.closed(error);
  }
}
