import type { PeerIdentity } from './identity.ts';

/** A mutual TLS connection between a node and a manager that carries plain bytes. */
export interface NodeConnection {
  /** Returns the next bytes, or undefined once the connection is closed or lost. One read at a time. */
  read(): Promise<Uint8Array | undefined>;
  /** Queues `bytes` at once, and resolves when there is room for more or the connection is closed. */
  write(bytes: Uint8Array): Promise<void>;
  /** Closes the connection and drops unsent bytes. Idempotent. */
  close(): void;
}

/** Serves one connection that a manager has accepted, and closes it. Never rejects. */
export type ConnectionServer = (connection: NodeConnection, peer: PeerIdentity) => Promise<void>;

/**
 * One end of a two-way byte stream between nodes. At most `streamWindowBytes` are unread in
 * each direction. Disposing it closes it.
 */
export interface ByteStream extends Disposable {
  /** Aborts when either end has closed the stream or the stream has failed. Received bytes can still be read. */
  readonly signal: AbortSignal;
  /**
   * Returns the next bytes, or undefined after the other end has called `end`. One read at a time.
   * @throws ShoalError the other end's error, or `unavailable` if it is gone
   */
  read(): Promise<Uint8Array | undefined>;
  /**
   * Sends `bytes`, which the caller must not change afterwards. Waits while the other end does not read. One write at a time.
   * @throws ShoalError the reason of `signal`
   */
  write(bytes: Uint8Array): Promise<void>;
  /** Half-close: this end sends nothing more, and can still read. */
  end(): void;
  /** Closes both directions. The other end reads what was written, and then gets `error` unless `end` was called. Idempotent. */
  close(error?: unknown): void;
}

/** Names the handler that a stream goes to. */
export interface StreamTarget {
  readonly nodeId: string;
  readonly handler: string;
  /** The handler's parameters, at most `maxStreamRequestBytes`. */
  readonly request: Uint8Array;
  /** For a manager's long job, which may starve its node: the stream outlasts a silence while the node is not down. */
  readonly isPatient?: boolean;
}

/** Opens streams to nodes. */
export interface StreamOpener {
  /**
   * Opens a stream, which closes when `signal` aborts.
   * @throws ShoalError `unavailable` or `timeout` if the node cannot be reached,
   *   `permissionDenied`, `tooBusy`
   */
  openStream(target: StreamTarget, signal: AbortSignal): Promise<ByteStream>;
}

/** Serves the streams of one name on a node. */
export interface StreamHandler {
  readonly name: string;
  /** The roles of the nodes that may open such a stream. */
  readonly roles: readonly ('manager' | 'worker')[];
  /**
   * Serves one stream, and must stop when `stream.signal` aborts. When it resolves, the stream is
   * ended and closed. If it throws a `ShoalError`, the caller gets its code and message.
   */
  serve(stream: ByteStream, request: Uint8Array): Promise<void>;
}
