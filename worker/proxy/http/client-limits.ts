import { AddressRanges, clientKey } from '../../../common/pure/net/address-ranges.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { ProxyHttp } from '../../../proto/gen/node.ts';
import type { Router } from '../../dataplane/http/router.ts';
import { Tally } from '../../dataplane/http/tally.ts';

/** The share of the proxy's capacity beyond which the rest is kept for clients that hold little. */
const crowdedShare = 0.8;

/** Limits what one client can hold on a node, whatever the route. Without a configured limit, it does so only near the proxy's capacity. */
export class ClientLimits {
  readonly #router: Router;
  readonly #connections = new Tally();
  readonly #requests = new Tally();
  #balancers = new AddressRanges([]);
  readonly #capacity: number;
  #configuredMax = 0;
  #openConnections = 0;
  #openRequests = 0;

  /** @param capacity the connections, and the requests in flight, that the proxy can have */
  constructor(router: Router, capacity: number) {
    this.#router = router;
    this.#capacity = capacity;
  }

  configure({ proxyProtocolFrom, clientConnections, containerSubnets }: ProxyHttp): void {
    this.#balancers = new AddressRanges(proxyProtocolFrom, containerSubnets);
    this.#configuredMax = clientConnections;
  }

  /** True if the connections from `address` must begin with a PROXY protocol header. */
  sendsProxyHeader(address: string): boolean {
    return this.#balancers.has(address);
  }

  /** Returns the key under which a connection counts. A trusted proxy has none, because it speaks for many clients. */
  keyOf(address: string): string | undefined {
    return this.#router.trusted.has(address) ? undefined : clientKey(address);
  }

  /** Counts a connection. Returns the function to call once when it has closed, or undefined if the client has too many. */
  connect(address: string): (() => void) | undefined {
    const key = this.keyOf(address);
    if (key !== undefined && !this.#connections.take(key, this.#maxAt(this.#openConnections))) {
      this.#router.refusals.count('client-connections', { client: address });
      return undefined;
    }
    this.#openConnections += 1;
    return () => {
      this.#openConnections -= 1;
      if (key !== undefined) this.#connections.release(key);
    };
  }

  /** Counts a request that shares its connection with others: over HTTP/2, or from a trusted proxy. Returns false if the client has too many. */
  beginRequest(key: string): boolean {
    const isAdmitted = this.#requests.take(key, this.#maxAt(this.#openRequests));
    if (isAdmitted) this.#openRequests += 1;
    return isAdmitted;
  }

  endRequest(key: string): void {
    this.#openRequests -= 1;
    this.#requests.release(key);
  }

  /** What one client may hold while all hold `total`. */
  #maxAt(total: number): number {
    if (this.#configuredMax > 0) return this.#configuredMax;
    if (total < this.#capacity * crowdedShare) return Infinity;
    return Math.min(limits.httpClientConnections, Math.ceil(this.#capacity / 20));
  }
}
