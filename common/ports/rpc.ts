import type { PeerIdentity } from './identity.ts';
import type { NodeConnection } from './streams.ts';

/** Roles that may call a method; declared in the .proto, no default. */
export type RpcRole = 'manager' | 'worker' | 'proxy' | 'anyone';

/** One method of a generated service: names, roles and codecs. */
export interface RpcMethod<Request, Response> {
  /** The method's full name, such as `Dispatcher/heartbeat`. */
  readonly name: string;
  readonly kind: 'unary' | 'serverStream';
  readonly roles: readonly RpcRole[];
  /**
   * For frequent unary methods: all calls on a channel share one stream. If one call ends before
   * its response, the others in flight may fail as `unavailable`.
   */
  readonly sharesStream?: true;
  encodeRequest(value: Request): Uint8Array;
  decodeRequest(bytes: Uint8Array): Request;
  encodeResponse(value: Response): Uint8Array;
  decodeResponse(bytes: Uint8Array): Response;
}

/** The client's per-call options. */
export interface CallOptions {
  /** Cancels the call. A unary call rejects and a stream throws, both with the signal's reason. */
  readonly signal: AbortSignal;
  /** Milliseconds after which the call fails with `timeout`; `limits.rpcUnaryMs` when absent, and none for a stream. */
  readonly deadlineMs?: number;
}

/** The per-call context of a server handler. */
export interface ServerCall {
  readonly peer: PeerIdentity;
  /** Aborts when the client is gone, the deadline passed, or the server stops. */
  readonly signal: AbortSignal;
}

/**
 * Carries calls to one server. Failures are `ShoalError`s; `unavailable` if the connection is lost.
 * Streams have flow control: the writer pauses when `maxRpcStreamBytes` are unread.
 */
export interface RpcChannel {
  unary<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Request,
    options: CallOptions,
  ): Promise<Response>;
  serverStream<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Request,
    options: CallOptions,
  ): AsyncIterable<Response>;
  /** Opens a separate connection to the same manager, for one byte stream. Absent on a channel that carries only calls. */
  connect?(signal: AbortSignal): Promise<NodeConnection>;
}

/** A handler bound to its method, as a server registers it. */
export type RpcHandler =
  | {
      readonly kind: 'unary';
      readonly method: RpcMethod<unknown, unknown>;
      handle(request: unknown, call: ServerCall): Promise<unknown>;
    }
  | {
      readonly kind: 'serverStream';
      readonly method: RpcMethod<unknown, unknown>;
      handle(request: unknown, call: ServerCall): AsyncIterable<unknown>;
    };

/** A channel that its owner closes: calls in flight then fail as `unavailable`. */
export interface DialedChannel extends RpcChannel, AsyncDisposable {}

/** Opens channels to managers. */
export interface RpcDialer {
  /**
   * Opens a channel to one manager, which must authenticate as `nodeId`, or as any manager of the
   * cluster if that is undefined. The channel connects on first use and reconnects. A call fails as
   * `unavailable` without a connection within `limits.rpcConnectMs`, with the field `refused` if
   * nothing listens there.
   */
  dial(manager: {
    readonly nodeId: string | undefined;
    /** host:port */
    readonly address: string;
    /**
     * For a caller that times the manager's answers itself. Its calls wait for a slow handshake, and
     * the connection survives a silence of half a minute instead of a few seconds.
     */
    readonly isPatient?: boolean;
  }): DialedChannel;
}
