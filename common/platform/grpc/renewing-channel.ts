import type { CallOptions, DialedChannel, RpcMethod } from '../../ports/rpc.ts';
import type { NodeConnection } from '../../ports/streams.ts';

interface RenewingChannelParts {
  /** Creates a channel with the current credentials. */
  readonly open: () => DialedChannel;
  /** Opens a byte stream's connection with the current credentials. */
  readonly connect: (signal: AbortSignal) => Promise<NodeConnection>;
  readonly closed: () => void;
}

/** A connection and the number of its calls in flight. */
interface Leg {
  readonly channel: DialedChannel;
  calls: number;
}

/**
 * A channel that outlives the node's certificate. A server checks the connection's certificate at each call, so after a renewal new calls
 * use a new connection, while the streams of a session finish on the old one.
 */
export class RenewingChannel implements DialedChannel {
  readonly connect: (signal: AbortSignal) => Promise<NodeConnection>;
  readonly #open: () => DialedChannel;
  readonly #closed: () => void;
  readonly #legs = new Set<Leg>();
  #current: Leg;
  #isClosed = false;

  constructor({ open, connect, closed }: RenewingChannelParts) {
    this.connect = connect;
    this.#open = open;
    this.#closed = closed;
    this.#current = this.#newLeg();
  }

  /** New calls use the new credentials. With `endsCalls`, calls in flight fail as `unavailable`. */
  renew({ endsCalls }: { readonly endsCalls: boolean }): void {
    if (this.#isClosed) return;
    const older = [...this.#legs];
    this.#current = this.#newLeg();
    for (const leg of older) if (endsCalls || leg.calls === 0) void this.#close(leg);
  }

  async unary<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Request,
    options: CallOptions,
  ): Promise<Response> {
    const leg = this.#current;
    using _ = this.#hold(leg);
    return await leg.channel.unary(method, request, options);
  }

  async *serverStream<Request, Response>(
    method: RpcMethod<Request, Response>,
    request: Request,
    options: CallOptions,
  ): AsyncGenerator<Response, void, undefined> {
    const leg = this.#current;
    using _ = this.#hold(leg);
    yield* leg.channel.serverStream(method, request, options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    this.#closed();
    await Promise.all([...this.#legs].map((leg) => this.#close(leg)));
  }

  #newLeg(): Leg {
    const leg = { channel: this.#open(), calls: 0 };
    this.#legs.add(leg);
    return leg;
  }

  #hold(leg: Leg): Disposable {
    leg.calls += 1;
    return {
      [Symbol.dispose]: () => {
        leg.calls -= 1;
        if (leg.calls === 0 && leg !== this.#current) void this.#close(leg);
      },
    };
  }

  async #close(leg: Leg): Promise<void> {
    if (this.#legs.delete(leg)) await leg.channel[Symbol.asyncDispose]();
  }
}
