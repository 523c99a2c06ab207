import type { ByteSink } from '../../../common/ports/net.ts';
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import {
  ChunkedBodyReader,
  PlainBodyReader,
  type BodyReader,
  type BodySink,
} from '../../dataplane/http/body-reader.ts';
import type { Peer } from '../../dataplane/http/forwarded.ts';
import { HeadReader } from '../../dataplane/http/head-reader.ts';
import { unknownLength } from '../../dataplane/http/header-fields.ts';
import { LocalResponse, refusal } from '../../dataplane/http/local-response.ts';
import { parseRequestHead, type RequestHead } from '../../dataplane/http/request-head.ts';
import type { ResponseHead } from '../../dataplane/http/response-head.ts';
import type { Exchange } from './exchange.ts';
import { openExchange } from './open-exchange.ts';
import { answerLocally } from './local-answer.ts';
import type { BatchedStream } from './io-batch.ts';
import { MessageWriter } from './message-writer.ts';
import type { ConnectionHost, ServedConnection } from './platform.ts';
import type { ClientSide } from './sides.ts';
import { IdleTime } from './sweeper.ts';
import { httpHeadMs, httpKeepAliveMs, httpStallMs } from '../limits.ts';

/** Serves HTTP/1.1 on one client's connection. Pipelined requests are read one at a time, each after the response to the previous one. */
export class Http1ClientConnection implements ServedConnection, ClientSide, ByteSink, BodySink {
  readonly peer: Peer;
  readonly #host: ConnectionHost;
  readonly #stream: BatchedStream;
  readonly #heads: HeadReader;
  readonly #writer: MessageWriter;
  readonly #idle = new IdleTime();
  /** Received bytes that are not consumed yet. The stream is paused while there are any. */
  #input: Uint8Array | undefined;
  #request: RequestHead | undefined;
  #exchange: Exchange | undefined;
  /** Defined until the whole request body has been read. */
  #body: BodyReader | undefined;
  #hasServed = false;
  #isTunnel = false;
  #isBodyPaused = false;
  #isStreamPaused = false;
  #isConsuming = false;
  #hasPeerEnded = false;
  /** True when the connection closes after the current response. */
  #isLast = false;
  #isClosing = false;

  /** Takes ownership of `stream`, which must not have been started. */
  constructor(host: ConnectionHost, stream: BatchedStream, peer: Peer) {
    this.peer = peer;
    this.#host = host;
    this.#stream = stream;
    this.#heads = new HeadReader(host.context.latin1.decode);
    this.#writer = new MessageWriter(stream, host.context.latin1);
    stream.start(this);
    host.opened(this);
  }

  drain(): void {
    this.#isLast = true;
    if (this.#exchange === undefined && !this.#heads.hasBegun) this.#close();
  }

  destroy(): void {
    this.#exchange?.clientLeft();
    this.abort();
  }

  idleMs(nowMs: number): number | undefined {
    const isIdle = this.#hasServed && this.#exchange === undefined && !this.#heads.hasBegun;
    return isIdle && !this.#stream.isBlocked ? this.#idle.at(nowMs) : undefined;
  }

  sweep(nowMs: number): void {
    if (this.#exchange !== undefined) {
      this.#exchange.sweep(nowMs);
      return;
    }
    const idleMs = this.#idle.at(nowMs);
    if (this.#isClosing || this.#stream.isBlocked) {
      if (idleMs >= httpStallMs) this.abort();
    } else if (this.#heads.hasBegun) {
      if (idleMs >= httpHeadMs) this.#refuse(refusal(408, 'the headers took too long'));
    } else if (idleMs >= (this.#hasServed ? httpKeepAliveMs : httpHeadMs)) this.#close();
  }

  // ---- Calls from the stream ----

  data(chunk: Uint8Array): void {
    if (this.#isClosing) return;
    this.#input = this.#input === undefined ? chunk : concatBytes([this.#input, chunk]);
    this.#consume();
  }

  end(): void {
    this.#hasPeerEnded = true;
    this.#consume();
  }

  drained(): void {
    if (this.#exchange === undefined) this.#consume();
    else this.#exchange.clientDrained();
  }

  closed(): void {
    this.#isClosing = true;
    this.#exchange?.clientLeft();
    this.#exchange = undefined;
    this.#host.closed(this);
  }

  content(bytes: Uint8Array): void {
    this.#exchange?.requestContent(bytes);
  }

  // ---- Calls from the exchange ----

  respond(head: ResponseHead): void {
    const { status, reason, fields, upgrade } = head;
    const start = `HTTP/1.1 ${status} ${reason}\r\n${fields}`;
    const canChunk = this.#request?.version === '1.1';
    if (status === 101) {
      this.#writer.head(`${start}Connection: Upgrade\r\nUpgrade: ${upgrade ?? ''}\r\n\r\n`, false);
      this.#body = new PlainBodyReader(unknownLength);
      this.#isTunnel = true;
      this.#isLast = true;
      this.#consume();
    } else if (status >= 200) {
      // The rest of an unread body could be mistaken for the next request.
      if (this.#body !== undefined) this.#isLast = true;
      const isChunked = head.hasBody && head.contentLength === unknownLength && canChunk;
      const framing = isChunked ? 'Transfer-Encoding: chunked\r\n' : this.#lengthLine(head);
      const connection = connectionLines(upgrade, this.#isLast);
      this.#writer.head(`${start}${framing}${connection}\r\n`, isChunked);
    } else if (canChunk) this.#writer.head(`${start}\r\n`, false);
  }

  write(bytes: Uint8Array): void {
    this.#writer.content(bytes);
  }

  flush(): boolean {
    return this.#writer.flush();
  }

  finish(trailers: string): void {
    this.#writer.end(trailers);
    this.#writer.flush(true);
    this.#exchange = undefined;
    this.#request = undefined;
    this.#isBodyPaused = false;
    this.#hasServed = true;
    this.#idle.reset();
    if (this.#isLast) this.#close();
    else this.#consume();
  }

  pause(): void {
    this.#isBodyPaused = true;
    this.#throttle();
  }

  resume(): void {
    this.#isBodyPaused = false;
    this.#throttle();
  }

  abort(): void {
    this.#isClosing = true;
    this.#exchange = undefined;
    this.#stream.destroy();
  }

  /** Consumes as much input as the state allows. A call from within returns at once, so pipelined requests cannot grow the stack. */
  #consume(): void {
    if (this.#isConsuming) return;
    this.#isConsuming = true;
    do {
      while (this.#input !== undefined && this.#canRead()) this.#read(this.#input);
      if (this.#hasPeerEnded && this.#input === undefined && !this.#isClosing) this.#readEnd();
      this.#exchange?.flushRequest();
    } while (this.#input !== undefined && this.#canRead());
    this.#isConsuming = false;
    this.#throttle();
  }

  #canRead(): boolean {
    if (this.#isClosing) return false;
    return this.#body !== undefined || (this.#exchange === undefined && !this.#stream.isBlocked);
  }

  #read(input: Uint8Array): void {
    const body = this.#body;
    // The time limit for a head counts from its first byte.
    if (body === undefined && this.#hasServed && !this.#heads.hasBegun) this.#idle.reset();
    const used = body === undefined ? this.#heads.push(input) : body.push(input, this);
    if (used instanceof LocalResponse) {
      this.#refuse(used);
      return;
    }
    this.#input = used < input.length ? input.subarray(used) : undefined;
    if (body === undefined) {
      const text = this.#heads.take();
      if (text !== undefined) this.#begin(text);
    } else if (body.isDone) {
      this.#body = undefined;
      this.#isBodyPaused = false;
      this.#exchange?.requestEnd(body.trailers);
    }
  }

  #begin(text: string): void {
    const request = parseRequestHead(text);
    if (request instanceof LocalResponse) {
      this.#refuse(request);
      return;
    }
    const { keepsAlive, fields, bodyLength } = request;
    this.#request = request;
    if (!keepsAlive) this.#isLast = true;
    if (fields.isChunked) this.#body = new ChunkedBodyReader(this.#heads);
    else if (bodyLength > 0) this.#body = new PlainBodyReader(bodyLength);
    this.#exchange = openExchange(this.#host.context, this, request);
  }

  /** Handles the end of the client's input, once all bytes before it are consumed. */
  #readEnd(): void {
    if (this.#exchange === undefined) this.#close();
    else if (this.#body === undefined) this.#exchange.clientHalfClosed();
    else if (this.#isTunnel) {
      this.#body = undefined;
      this.#exchange.requestEnd('');
      this.#exchange.clientHalfClosed();
    } else this.destroy();
  }

  #refuse(response: LocalResponse): void {
    this.#isLast = true;
    if (this.#exchange === undefined) answerLocally(this.#host.context, this, response);
    else this.#exchange.fail(response);
  }

  #lengthLine({ status, contentLength, hasBody }: ResponseHead): string {
    if (contentLength !== unknownLength) return `Content-Length: ${contentLength}\r\n`;
    const isImplied = status === 204 || status === 304 || this.#request?.method === 'HEAD';
    return hasBody || isImplied ? '' : 'Content-Length: 0\r\n';
  }

  #throttle(): void {
    const isPaused = !this.#isClosing && (this.#input !== undefined || this.#isBodyPaused);
    if (isPaused === this.#isStreamPaused) return;
    this.#isStreamPaused = isPaused;
    if (isPaused) this.#stream.pause();
    else this.#stream.resume();
  }

  /** Half-closes and discards further input. Closing with unread input would reset the connection, and the client could lose the response. */
  #close(): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    this.#input = undefined;
    this.#idle.reset();
    this.#stream.end();
    this.#throttle();
  }
}

/** Returns the header lines of a final response that concern the client's connection. */
function connectionLines(upgrade: string | undefined, isLast: boolean): string {
  if (upgrade === undefined) return isLast ? 'Connection: close\r\n' : '';
  return `Upgrade: ${upgrade}\r\nConnection: Upgrade${isLast ? ', close' : ''}\r\n`;
}
