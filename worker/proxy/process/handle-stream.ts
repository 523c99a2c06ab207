import { getSystemErrorName } from 'node:util';
import { tcpAddress } from '../../../common/platform/net.ts';
import type { Address, ByteSink, ByteStream } from '../../../common/ports/net.ts';
import {
  endOfFile,
  type HandleOwner,
  type ShutdownRequest,
  type TcpHandle,
  type TcpHandles,
  type WriteRequest,
} from './tcp-handles.ts';

/** The errors with which writes and shutdowns fail once the peer has reset the connection. */
const resetErrors: ReadonlySet<string> = new Set(['ECONNRESET', 'EPIPE', 'ENOTCONN']);

/**
 * A byte stream directly on a libuv TCP handle. It has no write buffer of its own and signals
 * backpressure as soon as the kernel's buffer is full.
 */
export class HandleStream implements ByteStream, HandleOwner {
  readonly #handles: TcpHandles;
  readonly #handle: TcpHandle;
  #sink: ByteSink | undefined;
  /** It is set before `#isClosing` while the stream reads what arrived before a reset. */
  #error: Error | undefined;
  /** A write that completes at once leaves its request unused, so the next write takes it. */
  #spareRequest: WriteRequest | undefined;
  #deferredWrites = 0;
  #isReading = false;
  #hasReadAll = false;
  #isEnding = false;
  #hasEnded = false;
  #isClosing = false;
  #isClosed = false;

  /** Takes over a connected handle. Nothing is read before `start`. */
  constructor(handles: TcpHandles, handle: TcpHandle) {
    this.#handles = handles;
    this.#handle = handle;
    handle.owner = this;
    handle.onread = onRead;
  }

  get remote(): Address {
    const peer: { address?: string; port?: number } = {};
    this.#handle.getpeername(peer);
    return tcpAddress(peer);
  }

  get local(): Address {
    const own: { address?: string; port?: number } = {};
    this.#handle.getsockname(own);
    return tcpAddress(own);
  }

  start(sink: ByteSink): void {
    this.#sink = sink;
    if (this.#isClosed) {
      queueMicrotask(() => {
        sink.closed(this.#error);
      });
      return;
    }
    this.resume();
  }

  write(chunk: Uint8Array): boolean {
    if (this.#isClosing || this.#isEnding || this.#error !== undefined) return false;
    const request = (this.#spareRequest ??= new this.#handles.WriteRequest());
    request.owner = this;
    request.oncomplete = onWritten;
    const code = this.#handle.writeBuffer(request, chunk);
    if (code !== 0) {
      this.#failSending(code);
      return false;
    }
    if (!this.#handles.wasWriteDeferred()) return this.#deferredWrites === 0;
    this.#spareRequest = undefined;
    request.chunk = chunk;
    this.#deferredWrites += 1;
    return false;
  }

  end(): void {
    if (this.#isClosing || this.#isEnding || this.#error !== undefined) return;
    this.#isEnding = true;
    // When both directions are finished, close() sends the FIN and saves the shutdown() call.
    if (this.#hasReadAll && this.#deferredWrites === 0) {
      this.#close();
      return;
    }
    const request = new this.#handles.ShutdownRequest();
    request.owner = this;
    request.oncomplete = onShutdown;
    const code = this.#handle.shutdown(request);
    if (code === 1) this.onShutdown(0);
    else if (code !== 0) this.onShutdown(code);
  }

  pause(): void {
    if (!this.#isReading || this.#error !== undefined) return;
    this.#isReading = false;
    this.#handle.readStop();
  }

  resume(): void {
    if (this.#isReading || this.#hasReadAll || this.#isClosing || this.#sink === undefined) return;
    this.#isReading = true;
    const code = this.#handle.readStart();
    if (code !== 0) this.#fail(code);
  }

  destroy(): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    // libuv cannot reset a handle that is shutting down, so fall back to closing it.
    if (this.#handle.reset(onClosed) !== 0) this.#handle.close(onClosed);
  }

  onRead(buffer: ArrayBuffer | undefined): void {
    if (this.#isClosing) return;
    const count = this.#handles.readCount();
    if (count > 0 && buffer !== undefined) {
      this.#sink?.data(new Uint8Array(buffer, this.#handles.readOffset(), count));
    } else if (count === endOfFile && this.#error === undefined) {
      this.#isReading = false;
      this.#hasReadAll = true;
      this.#sink?.end();
      this.#closeWhenDone();
    } else if (count < 0) this.#fail(count);
  }

  onWritten(status: number): void {
    this.#deferredWrites -= 1;
    if (this.#isClosing) return;
    if (status !== 0) this.#failSending(status);
    else if (this.#deferredWrites === 0) this.#sink?.drained();
  }

  onShutdown(status: number): void {
    if (this.#isClosing) return;
    if (status !== 0) {
      this.#failSending(status);
      return;
    }
    this.#hasEnded = true;
    this.#closeWhenDone();
  }

  onClosed(): void {
    this.#isClosed = true;
    this.#sink?.closed(this.#error);
  }

  #closeWhenDone(): void {
    if (this.#hasReadAll && this.#hasEnded && !this.#isClosing) this.#close();
  }

  /**
   * Handles a failed write or shutdown. The kernel still holds what the peer sent before its reset, such as the refusal of an upload. The sink gets
   * that even if it has paused, because it may be waiting for a `drained` that never comes. The socket's receive buffer bounds the amount.
   */
  #failSending(code: number): void {
    const canRead = this.#sink !== undefined && !this.#hasReadAll;
    if (canRead && resetErrors.has(getSystemErrorName(code))) {
      this.#error ??= errorOf(code);
      this.resume();
    } else this.#fail(code);
  }

  #fail(code: number): void {
    if (this.#isClosing) return;
    this.#error ??= errorOf(code);
    this.#close();
  }

  #close(): void {
    this.#isClosing = true;
    this.#handle.close(onClosed);
  }
}

function errorOf(code: number): Error {
  const name = getSystemErrorName(code);
  return Object.assign(new Error(name), { code: name });
}

// These callbacks are shared by all handles, because a closure per handle would dominate the cost
// of a connection.
function onRead(this: TcpHandle, buffer: ArrayBuffer | undefined): void {
  this.owner?.onRead(buffer);
}

function onWritten(this: WriteRequest, status: number): void {
  this.owner?.onWritten(status);
}

function onShutdown(this: ShutdownRequest, status: number): void {
  this.owner?.onShutdown(status);
}

function onClosed(this: TcpHandle): void {
  this.owner?.onClosed();
}
