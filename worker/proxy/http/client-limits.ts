import { AddressRanges, clientKey } from '../../../common/pure/address-ranges.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { ProxyHttp } from '../../../proto/gen/node.ts';
import type { Router } from '../../dataplane/http/router.ts';
import { Tally } from '../../dataplane/http/tally.ts';

/** Limits what one client can hold on a node, whatever the route. */
export class ClientLimits {
  readonly #router: Router;
  readonly #connections = new Tally();
  readonly #requests = new Tally();
  #balancers = new AddressRanges([]);
  #max: number = limits.httpClientConnections;

  constructor(router: Router) {
    this.#router = router;
  }

  configure({ proxyProtocolFrom, clientConnections }: ProxyHttp): void {
    this.#balancers = new AddressRanges(proxyProtocolFrom);
    this.#max = clientConnections || limits.httpClientConnections;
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
    if (key === undefined) return () => undefined;
    if (this.#connections.take(key, this.#max))
      return () => {
        this.#connections.release(key);
      };
    this.#router.refusals.count('client-connections');
    return undefined;
  }

  /** Counts a request that shares its connection with others: over HTTP/2, or from a trusted proxy. Returns false if the client has too many. */
  beginRequest(key: string): boolean {
    return this.#requests.take(key, this.#max);
  }

  endRequest(key: string): void {
    this.#requests.release(key);
  }
}
