import type { Clock } from '../../ports/clock.ts';
import type { PeerIdentity } from '../../ports/identity.ts';
import type {
  CallOptions,
  RpcChannel,
  RpcHandler,
  RpcMethod,
  ServerCall,
} from '../../ports/rpc.ts';
import type { ConnectionServer, NodeConnection } from '../../ports/streams.ts';
import { isShoalError, ShoalError } from '../../pure/errors.ts';
import { InvariantError } from '../../pure/invariant.ts';
import { limits } from '../../pure/limits.ts';
import { bounded } from './bounded.ts';
import { memoryConnection } from './memory-connection.ts';
import { TaskGroup } from '../task-group.ts';
import { MemoryCall } from './memory-call.ts';
import { StreamQueue } from './stream-queue.ts';

/** Bytes buffered for one RPC stream. */
export const maxRpcStreamBytes = 2_097_152;

/**
 * The link between an in-memory RPC client and server, where the simulator injects delay, loss and
 * partitions.
 */
export interface RpcLink {
  /**
   * Resolves when a message of `bytes` has arrived: `up` at the server, `down` at the client. A
   * promise that never settles models a partition. Messages of one stream are delivered in order.
   * @throws ShoalError `unavailable` if the connection breaks and the message is lost
   */
  deliver(direction: 'up' | 'down', bytes: number): Promise<void>;
}

/**
 * An in-process RPC server that behaves like the gRPC one: it encodes and decodes every message,
 * enforces roles, sizes and deadlines, and applies backpressure to streams.
 */
export class MemoryRpcServer implements AsyncDisposable {
  readonly #handlers: ReadonlyMap<string, RpcHandler>;
  readonly #clock: Clock;
  readonly #streams: ConnectionServer | undefined;
  readonly #group = new TaskGroup();
  readonly #channels = new Set<MemoryRpcChannel>();
  #isClosed = false;

  constructor(handlers: readonly RpcHandler[], clock: Clock, streams?: ConnectionServer) {
    this.#streams = streams;
    this.#handlers = new Map(handlers.map((handler) => [handler.method.name, handler]));
    this.#clock = clock;
  }

  /** Opens a connection from `peer` to this server, over `link` if one is given. */
  channel(peer: PeerIdentity, link?: RpcLink): MemoryRpcChannel {
    const channel = new MemoryRpcChannel({
      handlers: this.#handlers,
      streams: this.#streams,
      clock: this.#clock,
      group: this.#group,
      peer,
      link,
      onDisconnect: () => this.#channels.delete(channel),
    });
    if (this.#isClosed) channel.disconnect();
    else this.#channels.add(channel);
    return channel;
  }

  /** Fails all calls as `unavailable`, then waits for their handlers to end. Idempotent. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const channel of this.#channels) channel.disconnect();
    await this.#group[Symbol.asyncDispose]();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}

/** The server-side state that one in-memory channel uses. */
interface Connection {
  readonly handlers: ReadonlyMap<string, RpcHandler>;
  readonly streams: ConnectionServer | undefined;
  readonly clock: Clock;
  /** Runs the RPC handlers and the deadline timers. */
  readonly group: TaskGroup;
  readonly peer: PeerIdentity;
  readonly link: RpcLink | undefined;
  readonly onDisconnect: () => void;
}

/**
 * A client connection to one `MemoryRpcServer`. A streaming call starts when its first message is
 * read.
 */
export class MemoryRpcChannel implements RpcChannel {
  readonly #connection: Connection;
  readonly #calls = new Set<MemoryCall>();
  #isConnected = true;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /**
   * Breaks the connection: calls in flight and all later ones fail as `unavailable`. Idempotent.
   */
  disconnect(): void {
    if (!this.#isConnected) return;
    this.#isConnected = false;
    for (const call of this.#calls) call.fail(connectionLost(), 'connection is gone');
    this.#connection.onDisconnect();
  }

  async unary<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Request,
    options: CallOptions,
  ): Promise<Response> {
    const bytes = bounded(method.encodeRequest(request), method.name);
    using open = this.#begin(method.name, options, limits.rpcUnaryMs);
    const answer = new StreamQueue(limits.rpcMessageBytes);
    const inbound: Inbound = { call: open.call, name: method.name, request: bytes };
    this.#serve(inbound, answer, () => this.#answer(inbound, answer));
    const reply = await open.call.race(answer.take());
    if (reply === undefined) throw connectionLost();
    return method.decodeResponse(reply);
  }

  async *serverStream<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Request,
    options: CallOptions,
  ): AsyncGenerator<Response, void, undefined> {
    const bytes = bounded(method.encodeRequest(request), method.name);
    using open = this.#begin(method.name, options, undefined);
    const messages = new StreamQueue(maxRpcStreamBytes);
    const inbound: Inbound = { call: open.call, name: method.name, request: bytes };
    this.#serve(inbound, messages, () => this.#stream(inbound, messages));
    for (;;) {
      const message = await open.call.race(messages.take());
      if (message === undefined) return;
      yield method.decodeResponse(message);
    }
  }

  /** The connection does not pass through the channel's `RpcLink`. It closes with the server. */
  async connect(): Promise<NodeConnection> {
    const { streams, peer, group } = this.#connection;
    if (!this.#isConnected) throw connectionLost();
    if (streams === undefined)
      throw new ShoalError('notImplemented', 'the server takes no streams');
    const [client, server] = memoryConnection(group.signal);
    void streams(server, peer);
    return await Promise.resolve(client);
  }

  #begin(method: string, options: CallOptions, defaultDeadlineMs: number | undefined): OpenCall {
    options.signal.throwIfAborted();
    if (!this.#isConnected) throw connectionLost();
    const call = new MemoryCall(options.signal);
    this.#calls.add(call);
    const timer = new AbortController();
    const deadlineMs = options.deadlineMs ?? defaultDeadlineMs;
    if (deadlineMs !== undefined) this.#startDeadline({ call, method, deadlineMs, timer });
    return {
      call,
      [Symbol.dispose]: () => {
        timer.abort();
        call.end();
        this.#calls.delete(call);
      },
    };
  }

  #startDeadline(deadline: Deadline): void {
    const { call, method, deadlineMs, timer } = deadline;
    const { clock, group } = this.#connection;
    group.spawn(`deadline of ${method}`, async () => {
      try {
        await clock.sleep(deadlineMs, timer.signal);
      } catch (error) {
        if (timer.signal.aborted) return;
        throw error;
      }
      const fields = { method, deadlineMs };
      call.fail(new ShoalError('timeout', 'call took too long', { fields }), 'deadline has passed');
    });
  }

  /** Runs the server side of an RPC. If it throws, the client's stream ends with that error. */
  #serve(inbound: Inbound, messages: StreamQueue, work: () => Promise<void>): void {
    const { call, name } = inbound;
    this.#connection.group.spawn(name, async () => {
      try {
        await work();
        messages.finish(undefined);
      } catch (error) {
        if (call.signal.aborted && error instanceof InvariantError) throw error;
        messages.finish(asReceived(error));
      }
    });
  }

  async #answer(inbound: Inbound, answer: StreamQueue): Promise<void> {
    const { call, name, request } = inbound;
    const handler = await this.#receive(inbound);
    if (handler.kind !== 'unary') throw notImplemented(name);
    const response = await handler.handle(
      handler.method.decodeRequest(request),
      this.#serverCall(call),
    );
    await this.#send(call, bounded(handler.method.encodeResponse(response), name), answer);
  }

  async #stream(inbound: Inbound, messages: StreamQueue): Promise<void> {
    const { call, name, request } = inbound;
    const handler = await this.#receive(inbound);
    if (handler.kind !== 'serverStream') throw notImplemented(name);
    const input = handler.method.decodeRequest(request);
    for await (const message of handler.handle(input, this.#serverCall(call))) {
      const bytes = bounded(handler.method.encodeResponse(message), name);
      await call.race(messages.room(bytes.length));
      await this.#send(call, bytes, messages);
    }
  }

  /** @throws if the RPC has already ended, so that its handler does not start */
  #serverCall(call: MemoryCall): ServerCall {
    call.signal.throwIfAborted();
    return { peer: this.#connection.peer, signal: call.signal };
  }

  /** Waits for the request to arrive, then returns its handler if the peer's role may call it. */
  async #receive({ call, name, request }: Inbound): Promise<RpcHandler> {
    const { handlers, link, peer } = this.#connection;
    if (link !== undefined) await call.race(link.deliver('up', request.length));
    const handler = handlers.get(name);
    if (handler === undefined) throw notImplemented(name);
    const { roles } = handler.method;
    if (!roles.includes('anyone') && !roles.includes(peer.role)) {
      throw new ShoalError('permissionDenied', 'role may not call this method', {
        fields: { method: name, role: peer.role },
      });
    }
    return handler;
  }

  /** Sends one response message over the link, and waits for it to reach the client. */
  async #send(call: MemoryCall, bytes: Uint8Array, messages: StreamQueue): Promise<void> {
    const { link } = this.#connection;
    if (link !== undefined) await call.race(link.deliver('down', bytes.length));
    messages.push(bytes);
  }
}

interface OpenCall extends Disposable {
  readonly call: MemoryCall;
}

/** One RPC request as the server receives it. */
interface Inbound {
  readonly call: MemoryCall;
  readonly name: string;
  readonly request: Uint8Array;
}

interface Deadline {
  readonly call: MemoryCall;
  readonly method: string;
  readonly deadlineMs: number;
  /** Aborting this controller cancels the deadline timer. */
  readonly timer: AbortController;
}

/**
 * Strips the `cause` from a `ShoalError`, as the network would. Other errors are bugs and pass
 * unchanged.
 */
function asReceived(error: unknown): unknown {
  if (!isShoalError(error)) return error ?? new InvariantError('a handler threw undefined');
  return new ShoalError(error.code, error.message, { fields: error.fields });
}

function connectionLost(): ShoalError {
  return new ShoalError('unavailable', 'connection is gone');
}

function notImplemented(method: string): ShoalError {
  return new ShoalError('notImplemented', 'server has no such method', { fields: { method } });
}
