import type { ClientHttp2Session, ClientHttp2Stream } from 'node:http2';
import { addAbortSignal } from 'node:stream';
import {
  http2Headers,
  http2Response,
  http2Trailers,
} from '../../../dataplane/http/http2-fields.ts';
import type { Forward } from '../../../dataplane/http/router.ts';
import type { Attempt, AttemptFailure, AttemptOwner } from '../../http/sides.ts';
import { enhanceYourCalmCode, endStreamFlag, refusedStreamCode } from './http2-options.ts';

const cancelled = AbortSignal.abort();

/** One request to a task as a stream of an HTTP/2 connection. */
export class H2cAttempt implements Attempt {
  readonly #session: ClientHttp2Session;
  readonly #onClosed: () => void;
  #stream: ClientHttp2Stream | undefined;
  #owner: AttemptOwner | undefined;
  #hasResponse = false;
  /** True once the task has ended the response with END_STREAM. Some of it may still be unread. */
  #hasWholeResponse = false;
  #hasSessionFailed = false;
  #responseTrailers = '';

  /** @param onClosed called once, when the stream has closed or could not be opened. */
  constructor(session: ClientHttp2Session, onClosed: () => void) {
    this.#session = session;
    this.#onClosed = onClosed;
  }

  begin(owner: AttemptOwner, { request, origin, target }: Forward): void {
    const { method, authority, fields, bodyLength } = request;
    const headers = http2Headers(fields.passed + origin.fields);
    Object.assign(headers, { ':method': method, ':authority': authority, ':path': target });
    if (fields.acceptsTrailers) headers['te'] = 'trailers';
    if (bodyLength > 0) headers['content-length'] = String(bodyLength);
    const hasBody = bodyLength !== 0;
    this.#owner = owner;
    try {
      this.#stream = this.#session.request(headers, {
        endStream: !hasBody,
        waitForTrailers: hasBody,
      });
    } catch {
      // The task sent GOAWAY a moment ago. The owner expects no call during this one.
      queueMicrotask(() => {
        this.#fail('unprocessed');
        this.#onClosed();
      });
      return;
    }
    this.#listen(this.#stream, method);
  }

  write(bytes: Uint8Array): void {
    if (this.#stream?.writable === true) this.#stream.write(bytes);
  }

  finish(trailers: string): void {
    const stream = this.#stream;
    if (stream?.writable !== true) return;
    stream.once('wantTrailers', () => {
      stream.sendTrailers(http2Headers(trailers));
    });
    stream.end();
  }

  flush(): boolean {
    return this.#stream?.writableNeedDrain === false;
  }

  pause(): void {
    if (!this.#hasWholeResponse) this.#stream?.pause();
  }

  resume(): void {
    this.#stream?.resume();
  }

  abort(): void {
    this.#owner = undefined;
    // This resets the stream with CANCEL. `close` may defer the reset, and Node loops forever if it destroys the stream without one.
    // Node aborts the process if a stream that awaits its trailers is cancelled while its session reads a packet.
    if (this.#stream !== undefined) setImmediate(addAbortSignal, cancelled, this.#stream);
  }

  #listen(stream: ClientHttp2Stream, method: string): void {
    const onHead = (_headers: unknown, flags: number, raw?: string[]): void => {
      const head = http2Response(raw ?? [], method, (flags & endStreamFlag) === 0);
      if (typeof head === 'string') {
        this.#fail(head);
        return;
      }
      this.#hasResponse = head.status >= 200;
      this.#owner?.responseHead(head);
      if (this.#hasResponse && !head.hasBody) this.#complete(stream);
      else this.#owner?.flushResponse();
    };
    stream.on('headers', onHead);
    stream.on('response', onHead);
    // Node delivers the head a tick late, so reading earlier could pass the body on before it.
    stream.once('response', () => {
      stream.on('data', (bytes: Uint8Array) => {
        this.#owner?.responseContent(bytes);
        this.#owner?.flushResponse();
      });
    });
    stream.on('trailers', (_headers: unknown, _flags: number, raw?: string[]) => {
      const trailers = http2Trailers(raw ?? []);
      if (trailers === undefined) this.#fail('invalid');
      else this.#responseTrailers = trailers;
    });
    onEndStream(stream, () => {
      this.#hasWholeResponse = true;
      // Node discards unread data when the connection closes. The rest is at most one flow-control window.
      if (this.#hasResponse) stream.resume();
    });
    stream.on('end', () => {
      if (this.#hasResponse && this.#hasWholeResponse) this.#complete(stream);
      else this.#fail(this.#failureOf(stream));
    });
    stream.on('drain', () => this.#owner?.backendDrained());
    stream.on('error', ({ code }: NodeJS.ErrnoException) => {
      this.#hasSessionFailed = code === 'ERR_HTTP2_SESSION_ERROR';
    });
    stream.on('close', () => {
      this.#fail(this.#failureOf(stream));
      this.#onClosed();
    });
  }

  /** Node copies the code of a GOAWAY to all streams, including those that the task has processed. */
  #failureOf({ rstCode }: ClientHttp2Stream): AttemptFailure {
    // Node resets a stream with this code when its headers exceed the session's limits.
    if (rstCode === enhanceYourCalmCode && !this.#hasSessionFailed && !this.#hasResponse)
      return 'oversized';
    return rstCode === refusedStreamCode && !this.#hasSessionFailed ? 'unprocessed' : 'broken';
  }

  #complete(stream: ClientHttp2Stream): void {
    const owner = this.#owner;
    this.#owner = undefined;
    if (!stream.closed && stream.state.localClose !== 1) this.abort();
    owner?.responseEnd(this.#responseTrailers);
  }

  #fail(failure: AttemptFailure): void {
    const owner = this.#owner;
    if (owner === undefined) return;
    this.abort();
    owner.attemptFailed(failure);
  }
}

/**
 * Calls `listener` when the peer ends the stream with END_STREAM. Node has no event for that: `end` also follows a reset with NO_ERROR. The two
 * differ only in whether the stream is still open when its end is pushed.
 */
function onEndStream(stream: ClientHttp2Stream, listener: () => void): void {
  const push = stream.push.bind(stream);
  stream.push = (chunk: unknown, encoding?: BufferEncoding): boolean => {
    if (chunk === null && !stream.closed) listener();
    return push(chunk, encoding);
  };
}
