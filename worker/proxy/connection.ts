import type { ByteStream, Connecting, ConnectOutcome, Net } from '../../common/ports/net.ts';
import type { BalancedEndpoint } from '../dataplane/balancer.ts';
import { proxyHeader } from '../dataplane/proxy-header.ts';
import type { DialDeadlines, TimedDial } from './dial-deadlines.ts';
import type { PortListener } from './port-listener.ts';
import { Splice, type SpliceObserver } from './splice.ts';
import { maxProxyDialAttempts } from './limits.ts';

/**
 * The resources that all proxied connections share, and the callbacks through which they report.
 */
export interface ConnectionOwner {
  readonly net: Net;
  readonly deadlines: DialDeadlines;
  nowMs(): number;
  /** Called when a backend did not accept the connection and has been released in the balancer. */
  dialFailed(endpoint: BalancedEndpoint): void;
  carriedUp(bytes: number): void;
  carriedDown(bytes: number): void;
  /**
   * Called once when the connection has ended and its backend, if any, has been released in the
   * balancer.
   */
  connectionClosed(connection: Connection, endpoint: BalancedEndpoint | undefined): void;
}

const none: ReadonlySet<BalancedEndpoint> = new Set();

/**
 * One accepted client connection. It dials backends until one accepts, then splices the two
 * streams.
 *
 * There can be thousands per second, so it is a single object with no promises, signals or timers
 * of its own.
 */
export class Connection implements ConnectOutcome, TimedDial, SpliceObserver {
  readonly #owner: ConnectionOwner;
  readonly #port: PortListener;
  readonly #client: ByteStream;
  /** Backends that this connection has already dialled without success. */
  #tried: Set<BalancedEndpoint> | undefined;
  #endpoint: BalancedEndpoint | undefined;
  #connecting: Connecting | undefined;
  #splice: Splice | undefined;
  /** The client's address, for a service with affinity. */
  #affinity: string | undefined;
  /** The PROXY protocol header, if the service has enabled it. */
  #header: Uint8Array | undefined;
  #isExtended = false;

  constructor(owner: ConnectionOwner, port: PortListener, client: ByteStream) {
    this.#owner = owner;
    this.#port = port;
    // The client stream is not read until a backend is connected, so early data waits in the socket
    // buffer.
    this.#client = client;
  }

  /** Starts dialling backends, and resets the client if all of them fail. Call it once. */
  begin(): void {
    const { clientAffinity, proxyProtocol } = this.#port.options;
    if (clientAffinity || proxyProtocol !== 0) {
      const { remote: client, local: server } = this.#client;
      if (client.kind === 'tcp' && server.kind === 'tcp') {
        if (clientAffinity) this.#affinity = client.host;
        if (proxyProtocol !== 0) this.#header = proxyHeader(proxyProtocol, { client, server });
      }
    }
    // A client that has already reset its connection has no address to put in the header.
    if (proxyProtocol !== 0 && this.#header === undefined) this.#giveUp();
    else this.#dialNext();
  }

  /** Aborts the client and backend connections immediately. */
  destroy(): void {
    if (this.#splice !== undefined) this.#splice.destroy();
    else if (this.#connecting !== undefined) {
      this.#connecting.cancel();
      this.#endDial();
      if (this.#endpoint !== undefined) this.#port.balancer.closed(this.#endpoint);
      this.#giveUp();
    }
  }

  connected(server: ByteStream): void {
    this.#endDial();
    if (this.#endpoint !== undefined) this.#port.balancer.connected(this.#endpoint);
    this.#splice = new Splice(this.#client, server, this);
    // The splice delivers nothing before this call returns, so the header comes first.
    if (this.#header !== undefined) server.write(this.#header);
  }

  failed(): void {
    this.#retry('failed');
  }

  expired(): void {
    const endpoint = this.#endpoint;
    const isLast =
      endpoint !== undefined && !this.#port.balancer.hasOther(endpoint, this.#tried ?? none);
    // The kernel repeats a lost SYN after one second. With no other task to try, waiting for that beats a reset.
    if (isLast && !this.#isExtended) {
      this.#isExtended = true;
      this.#owner.deadlines.add(this);
      return;
    }
    this.#connecting?.cancel();
    this.#retry('timedOut');
  }

  up(bytes: number): void {
    this.#owner.carriedUp(bytes);
  }

  down(bytes: number): void {
    this.#owner.carriedDown(bytes);
  }

  closed(): void {
    if (this.#endpoint !== undefined) this.#port.balancer.closed(this.#endpoint);
    this.#owner.connectionClosed(this, this.#endpoint);
  }

  #retry(outcome: 'failed' | 'timedOut'): void {
    this.#endDial();
    const endpoint = this.#endpoint;
    if (endpoint !== undefined) {
      this.#endpoint = undefined;
      this.#tried ??= new Set();
      this.#tried.add(endpoint);
      this.#port.balancer[outcome](endpoint, this.#owner.nowMs());
      this.#owner.dialFailed(endpoint);
    }
    this.#dialNext();
  }

  #dialNext(): void {
    const { net, deadlines } = this.#owner;
    const tried = this.#tried ?? none;
    const isSpent = tried.size >= maxProxyDialAttempts;
    const endpoint = isSpent
      ? undefined
      : this.#port.balancer.pick(tried, this.#owner.nowMs(), this.#affinity);
    if (endpoint === undefined) {
      this.#giveUp();
      return;
    }
    this.#endpoint = endpoint;
    const { address, port } = endpoint.target;
    this.#connecting = net.connect({ kind: 'tcp', host: address, port }, this);
    deadlines.add(this);
  }

  #endDial(): void {
    this.#connecting = undefined;
    this.#owner.deadlines.delete(this);
  }

  #giveUp(): void {
    this.#client.destroy();
    this.#owner.connectionClosed(this, this.#endpoint);
  }
}
