/** A TCP or unix socket address. An empty `host` listens on all addresses of the machine. */
export type Address =
  | { readonly kind: 'unix'; readonly path: string }
  | { readonly kind: 'tcp'; readonly host: string; readonly port: number };

/** Receives what happens on a stream, in order; `closed` comes last and exactly once. */
export interface ByteSink {
  data(chunk: Uint8Array): void;
  /** The other side has finished sending; this side may still send. */
  end(): void;
  /** Signals that `write` may be called again after it returned false. */
  drained(): void;
  closed(error: Error | undefined): void;
}

/**
 * A bidirectional byte stream with half-close. Data is pushed to a sink, because a promise per
 * chunk would cost more than the copy.
 */
export interface ByteStream {
  readonly remote: Address;
  /** This side of an accepted stream: the address that the peer connected to. */
  readonly local: Address;
  /** Begins delivery to `sink`; called once, before anything else. */
  start(sink: ByteSink): void;
  /**
   * Sends `chunk` and takes ownership of it. If it returns false, wait for `drained` before writing
   * more.
   */
  write(chunk: Uint8Array): boolean;
  /** Half-closes the stream after the pending writes. */
  end(): void;
  pause(): void;
  resume(): void;
  /** Closes the stream immediately, with a reset if the transport has one. Idempotent. */
  destroy(): void;
}

/** Accepts streams until it is closed. */
export interface StreamListener extends AsyncDisposable {
  /** The address bound, with the real port when 0 was asked for. */
  readonly address: Address;
  /** Releases the address at once. Accepted streams stay open. */
  close(): Promise<void>;
}

/** Callbacks for the result of `connect`. Exactly one of the two is called. */
export interface ConnectOutcome {
  connected(stream: ByteStream): void;
  /** @param error a `ShoalError` of code `unavailable`. */
  failed(error: Error): void;
}

/** A connection attempt in progress. */
export interface Connecting {
  /** Cancels the attempt, so that neither callback is called. Does nothing once one has been. */
  cancel(): void;
}

/** Byte streams to and from other processes. Failures are `ShoalError`s of code `unavailable`. */
export interface Net {
  listen(address: Address, accept: (stream: ByteStream) => void): Promise<StreamListener>;
  dial(address: Address, signal: AbortSignal): Promise<ByteStream>;
  /**
   * Like `dial`, but with callbacks, for hot paths where a promise and a signal cost too much. It
   * never calls back synchronously.
   */
  connect(address: Address, outcome: ConnectOutcome): Connecting;
}
