import { bounded } from '../../run/rpc/bounded.ts';
import { awakeTimer } from './awake-timer.ts';
import {
  connectivityState,
  Metadata,
  type CallOptions as GrpcCallOptions,
  type ChannelCredentials,
  type Client,
  type ServiceError,
} from '@grpc/grpc-js';
import type { CallOptions, DialedChannel, RpcMethod } from '../../ports/rpc.ts';
import { ShoalError } from '../../pure/errors.ts';
import { limits } from '../../pure/limits.ts';
import { openClient } from './open-client.ts';
import { bufferOf, callerOptions, pathOf, patientCallerOptions } from './options.ts';
import { SharedStream } from './shared-stream.ts';
import { fromStatus } from './wire-errors.ts';

/**
 * A gRPC channel to one server, with fixed credentials. It connects on the first call, and
 * reconnects after a lost connection.
 */
export class GrpcChannel implements DialedChannel {
  readonly #client: Client;
  /** The open shared streams, by method name. */
  readonly #shared = new Map<string, SharedStream>();
  /** A cancel function for each call in flight: grpc-js lets calls continue on a closed client. */
  readonly #calls = new Set<(reason: Error) => void>();
  readonly #isPatient: boolean;
  #isClosed = false;

  /**
   * @param servername the TLS server name (SNI), by which the server selects the service
   * @param isPatient see `RpcDialer.dial`
   */
  constructor(
    address: string,
    credentials: ChannelCredentials,
    servername: string,
    isPatient = false,
  ) {
    this.#isPatient = isPatient;
    const options = {
      ...(isPatient ? patientCallerOptions : callerOptions),
      'grpc.ssl_target_name_override': servername,
    };
    this.#client = openClient(address, credentials, options, limits.rpcHandshakeMs);
  }

  async unary<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Request,
    options: CallOptions,
  ): Promise<Response> {
    this.#begin(options.signal);
    const bytes = bounded(method.encodeRequest(request), method.name);
    if (method.sharesStream) return await this.#ask(method, bytes, options);
    const { promise, resolve, reject } = Promise.withResolvers<Response>();
    const call = this.#client.makeUnaryRequest<Uint8Array, Response>(
      pathOf(method.name),
      bufferOf,
      (answer) => method.decodeResponse(answer),
      bytes,
      new Metadata(),
      callOptions(options.deadlineMs ?? limits.rpcUnaryMs),
      (error, response) => {
        if (error !== null) reject(fromStatus(error));
        else if (response !== undefined) resolve(response);
      },
    );
    using _ = this.#guard(options.signal, (reason) => {
      reject(reason);
      call.cancel();
    });
    return await promise;
  }

  async *serverStream<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Request,
    options: CallOptions,
  ): AsyncGenerator<Response, void, undefined> {
    this.#begin(options.signal);
    const bytes = bounded(method.encodeRequest(request), method.name);
    const call = this.#client.makeServerStreamRequest<Uint8Array, Response>(
      pathOf(method.name),
      bufferOf,
      (answer) => method.decodeResponse(answer),
      bytes,
      new Metadata(),
      callOptions(options.deadlineMs),
    );
    let ended: Error | undefined;
    using _ = this.#guard(options.signal, (reason) => {
      ended = reason;
      call.cancel();
    });
    try {
      for await (const message of call) yield message as Response;
    } catch (error) {
      throw ended ?? fromStatus(error as ServiceError);
    } finally {
      // The reader has stopped and the call is dropped, so ignore the error that it ends with.
      call.on('error', () => undefined);
      call.cancel();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    for (const end of this.#calls) end(new ShoalError('unavailable', 'connection is gone'));
    for (const stream of this.#shared.values()) stream.end();
    this.#client.close();
    await Promise.resolve();
  }

  async #ask<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Uint8Array,
    { signal, deadlineMs = limits.rpcUnaryMs }: CallOptions,
  ): Promise<Response> {
    const stream = this.#sharedStream(method);
    const { promise, reject } = Promise.withResolvers<never>();
    const end = (reason: Error): void => {
      reject(reason);
      stream.end();
    };
    using _ = this.#guard(signal, end);
    const deadline = setTimeout(() => {
      end(new ShoalError('timeout', 'call took too long'));
    }, deadlineMs);
    try {
      return (await Promise.race([stream.ask(request), promise])) as Response;
    } finally {
      clearTimeout(deadline);
    }
  }

  /** Returns the shared stream for `method`, opening a new one if the last has ended. */
  #sharedStream(method: RpcMethod<unknown, unknown>): SharedStream {
    const known = this.#shared.get(method.name);
    if (known?.isOver === false) return known;
    const call = this.#client.makeBidiStreamRequest<Uint8Array, unknown>(
      pathOf(method.name),
      bufferOf,
      (answer) => method.decodeResponse(answer),
    );
    const stream = new SharedStream(call);
    this.#shared.set(method.name, stream);
    return stream;
  }

  #begin(signal: AbortSignal): void {
    signal.throwIfAborted();
    if (this.#isClosed) throw new ShoalError('unavailable', 'connection is gone');
  }

  /** Ends a call when `signal` aborts or the connect timeout passes. The handshake goes on, for later calls. */
  #guard(signal: AbortSignal, end: (reason: Error) => void): Disposable {
    const onAbort = (): void => {
      const reason: unknown = signal.reason;
      end(reason instanceof Error ? reason : new Error(String(reason)));
    };
    signal.addEventListener('abort', onAbort, { once: true });
    this.#calls.add(end);
    const stopTimer =
      this.#isPatient || this.#isConnected
        ? undefined
        : awakeTimer(limits.rpcConnectMs, () => {
            if (this.#isConnected) return;
            end(new ShoalError('unavailable', 'no connection in time', { fields: { late: true } }));
          });
    return {
      [Symbol.dispose]: () => {
        stopTimer?.();
        this.#calls.delete(end);
        signal.removeEventListener('abort', onAbort);
      },
    };
  }

  get #isConnected(): boolean {
    return (
      !this.#isClosed &&
      this.#client.getChannel().getConnectivityState(false) === connectivityState.READY
    );
  }
}

function callOptions(deadlineMs: number | undefined): GrpcCallOptions {
  return deadlineMs === undefined ? {} : { deadline: Date.now() + deadlineMs };
}
