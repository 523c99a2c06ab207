import { ClusterServer } from '../../common/platform/grpc/cluster-server.ts';
import { dialForJoining, GrpcDialer } from '../../common/platform/grpc/dialer.ts';
import type { Metrics } from '../../common/ports/metrics.ts';
import type { DialedChannel, RpcDialer, RpcHandler } from '../../common/ports/rpc.ts';
import type { ConnectionServer } from '../../common/ports/streams.ts';
import type { Identity } from '../roles/identity.ts';
import type { HostPort } from './addresses.ts';
import type { ClusterNet, ClusterNets } from './cluster-net.ts';

/** The gRPC transport between nodes. */
export class GrpcNets implements ClusterNets {
  readonly #metrics: Metrics;

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
  }

  dialJoin(address: string, trustRootPem?: string): DialedChannel {
    return dialForJoining(address, trustRootPem);
  }

  open(identity: Identity): ClusterNet {
    return new GrpcNet(identity, this.#metrics);
  }
}

class GrpcNet implements ClusterNet {
  readonly #dialer: GrpcDialer;
  readonly #servers = new Set<ClusterServer>();
  readonly #renewHandlers = new Set<(identity: Identity) => void>();
  readonly #metrics: Metrics;
  #identity: Identity;

  constructor(identity: Identity, metrics: Metrics) {
    this.#metrics = metrics;
    this.#identity = identity;
    this.#dialer = new GrpcDialer(identity, identity.clusterId);
  }

  get dialer(): RpcDialer {
    return this.#dialer;
  }

  async listen(
    { host, port }: HostPort,
    handlers: readonly RpcHandler[],
    streams?: ConnectionServer,
  ): Promise<AsyncDisposable> {
    const { clusterId } = this.#identity;
    const server = new ClusterServer({
      credentials: this.#identity,
      clusterId,
      handlers,
      streams,
      metrics: this.#metrics,
    });
    await server.listen(host, port);
    this.#servers.add(server);
    return {
      [Symbol.asyncDispose]: async () => {
        this.#servers.delete(server);
        await server[Symbol.asyncDispose]();
      },
    };
  }

  renew(identity: Identity): void {
    this.#identity = identity;
    this.#dialer.update(identity);
    for (const server of this.#servers) server.update(identity);
    for (const handler of this.#renewHandlers) handler(identity);
  }

  onRenew(handler: (identity: Identity) => void): Disposable {
    this.#renewHandlers.add(handler);
    return { [Symbol.dispose]: () => this.#renewHandlers.delete(handler) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.#servers) await server[Symbol.asyncDispose]();
    this.#servers.clear();
  }
}
