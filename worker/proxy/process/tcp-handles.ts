import { getSystemErrorName } from 'node:util';
import { unlessThrown } from '../../../common/pure/errors.ts';

/** A libuv TCP handle. Its methods return 0 or a negative errno. */
export interface TcpHandle {
  /** The object that receives this handle's events. */
  owner: HandleOwner | undefined;
  onread: (this: TcpHandle, buffer: ArrayBuffer | undefined) => void;
  onconnection: (this: TcpHandle, status: number, peer: TcpHandle) => void;
  bind(host: string, port: number): number;
  bind6(host: string, port: number, flags: number): number;
  listen(backlog: number): number;
  connect(request: ConnectRequest, host: string, port: number): number;
  connect6(request: ConnectRequest, host: string, port: number): number;
  setNoDelay(on: boolean): number;
  setKeepAlive(on: boolean, delaySeconds: number): number;
  getsockname(out: { address?: string; port?: number }): number;
  getpeername(out: { address?: string; port?: number }): number;
  readStart(): number;
  readStop(): number;
  writeBuffer(request: WriteRequest, chunk: Uint8Array): number;
  /** Half-closes the connection. Returns 1 when the shutdown completed synchronously. */
  shutdown(request: ShutdownRequest): number;
  /** Closes the connection with a TCP RST. */
  reset(done: (this: TcpHandle) => void): number;
  close(done?: (this: TcpHandle) => void): void;
}

/** Receives the read, write, shutdown and close events of a libuv handle. */
export interface HandleOwner {
  onRead(buffer: ArrayBuffer | undefined): void;
  onWritten(status: number): void;
  onShutdown(status: number): void;
  onClosed(): void;
}

export interface ConnectRequest {
  oncomplete: (this: ConnectRequest, status: number) => void;
}

export interface WriteRequest {
  oncomplete: (this: WriteRequest, status: number) => void;
  owner: HandleOwner | undefined;
  /** Keeps the buffer alive until the write completes. */
  chunk: Uint8Array | undefined;
}

export interface ShutdownRequest {
  oncomplete: (this: ShutdownRequest, status: number) => void;
  owner: HandleOwner | undefined;
}

/** The internal bindings on which `node:net` is built. */
export interface TcpHandles {
  newHandle(kind: 'server' | 'socket'): TcpHandle;
  readonly ConnectRequest: new () => ConnectRequest;
  readonly WriteRequest: new () => WriteRequest;
  readonly ShutdownRequest: new () => ShutdownRequest;
  /** The number of bytes read, or a negative errno. Valid only during `onread`. */
  readCount(): number;
  /** The offset in the read buffer at which the received bytes start. */
  readOffset(): number;
  /**
   * True when the kernel did not accept all of the last write, so its request completes
   * asynchronously.
   */
  wasWriteDeferred(): boolean;
}

/** The major Node versions whose internal bindings this code was tested with. */
const knownMajors: readonly string[] = ['26'];
/** The read count with which `onread` reports end of file (UV_EOF). */
export const endOfFile = -4095;

interface TcpBinding {
  readonly TCP: new (kind: number) => TcpHandle;
  readonly TCPConnectWrap: new () => ConnectRequest;
  readonly constants: { readonly SERVER: number; readonly SOCKET: number };
}

interface StreamBinding {
  readonly WriteWrap: new () => WriteRequest;
  readonly ShutdownWrap: new () => ShutdownRequest;
  readonly streamBaseState: Int32Array;
  readonly kReadBytesOrError: number;
  readonly kArrayBufferOffset: number;
  readonly kLastWriteWasAsync: number;
}

/**
 * Returns libuv's TCP handles without Node's stream layer, which doubles the CPU cost of a
 * connection.
 *
 * These bindings are not a stable Node API. Returns undefined on an untested Node version or one
 * that hides them; the caller then uses `node:net`.
 */
export function tcpHandles(version: string = process.versions.node): TcpHandles | undefined {
  if (!knownMajors.includes(version.split('.')[0] ?? '')) return undefined;
  if (getSystemErrorName(endOfFile) !== 'EOF') return undefined;
  return unlessThrown(() => fromBindings(bindingOf('tcp_wrap'), bindingOf('stream_wrap')));
}

function bindingOf<T>(name: string): T {
  const owner = process as unknown as { binding(name: string): T };
  return owner.binding(name);
}

function fromBindings(tcp: TcpBinding, stream: StreamBinding): TcpHandles {
  const {
    streamBaseState: state,
    kReadBytesOrError,
    kArrayBufferOffset,
    kLastWriteWasAsync,
  } = stream;
  const { SERVER, SOCKET } = tcp.constants;
  return {
    newHandle: (kind) => new tcp.TCP(kind === 'server' ? SERVER : SOCKET),
    ConnectRequest: tcp.TCPConnectWrap,
    WriteRequest: stream.WriteWrap,
    ShutdownRequest: stream.ShutdownWrap,
    readCount: () => state[kReadBytesOrError] ?? 0,
    readOffset: () => state[kArrayBufferOffset] ?? 0,
    wasWriteDeferred: () => state[kLastWriteWasAsync] !== 0,
  };
}
