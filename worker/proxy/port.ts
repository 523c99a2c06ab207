import type { NetworkSink } from '../../proto/ports/network-sink.ts';
import type { EndpointSet } from '../../proto/gen/dispatcher.ts';
import type {
  PortFailure,
  ProxyAcknowledge,
  ProxyCertificates,
  ProxyHttp,
  ProxyStats,
} from '../../proto/gen/node.ts';
import type { TrafficReport } from '../../proto/gen/traffic.ts';

/** The status of this node's proxy and its published ports. */
export interface ProxyStatus {
  /** True when a proxy is known to be running. */
  readonly running: boolean;
  /** The proxy's process id; 0 when no proxy runs or it runs in-process. */
  readonly pid: number;
  /** The endpoints version that the proxy last acknowledged; 0 before the first. */
  readonly version: number;
  /** Published ports that are not served, and why. */
  readonly failures: readonly PortFailure[];
  /** Present once the proxy has received the certificates and users of the routes. */
  readonly hasCertificates?: true;
  /** Why no proxy runs although one is needed. */
  readonly error?: string;
}

/**
 * Serves this node's published ports. Implemented by the agent's client for the proxy process, and
 * by the proxy itself.
 */
export interface PublishedPorts {
  /**
   * Replaces all served endpoint sets. Resolves when the listeners and balancers use these sets or
   * newer ones, so that no new connection goes to a removed endpoint. Ports that cannot be bound
   * are listed in the result and retried in the background.
   * @param http replaces the HTTP routes in the same step. Omitting it removes all routes.
   * @throws ShoalError `tooBusy` when too many calls are pending, `limitExceeded` when the sets are
   *   too large; the signal's reason when it aborts first.
   */
  apply(
    version: number,
    sets: readonly EndpointSet[],
    signal: AbortSignal,
    http?: ProxyHttp,
  ): Promise<ProxyAcknowledge>;
  /**
   * Returns the proxy's counters since it started, and the open connections of each task, including
   * removed tasks.
   * @throws ShoalError `unavailable` when the proxy exits during the call, `tooBusy` when too many
   *   calls are pending.
   */
  stats(signal: AbortSignal): Promise<ProxyStats>;
  /**
   * Waits until the routes have traffic to report, and returns what was counted since the previous call. Only one call may be pending.
   * @param isFirst asks for a `first` report, which only waits for a route to exist
   * @throws ShoalError `unavailable` when the proxy exits; the signal's reason when it aborts first.
   */
  nextTraffic(isFirst: boolean, signal: AbortSignal): Promise<TrafficReport>;
  /** Resolves when a request has begun to wait for its service between two reports, or when `signal` aborts. Only one call may be pending. */
  whenHeld?(signal: AbortSignal): Promise<void>;
  /**
   * Resolves when the task has no HTTP request in flight and no TCP connection that is open or being dialled. UDP flows do not
   * count. To rule out new connections, first wait for the `apply` that removes the task.
   * @throws ShoalError `tooBusy` when too many calls are pending; the signal's reason when it
   *   aborts first.
   */
  drained(taskId: string, signal: AbortSignal): Promise<void>;
  /**
   * Closes every port, gives open connections `graceMs` to finish, then drops them. Does nothing
   * when no proxy runs.
   */
  stop(graceMs: number, signal: AbortSignal): Promise<void>;
  status(): ProxyStatus;
}

/** The DNS server of this node, as the agent sees it. */
export interface ServiceNames {
  /**
   * Returns the sink that sends network updates to the DNS server, which answers the containers of
   * node `nodeId`.
   */
  namesSink(nodeId: string): NetworkSink;
}

/** The certificates and ACME challenges of this node's HTTP routes, as the agent sees them. */
export interface RouteCertificates {
  /**
   * Replaces all certificates, challenges and users. Resolves when the proxy uses them or newer ones, or
   * when no proxy runs and none is needed. Every proxy process that starts later gets them too,
   * even if this call fails with an abort. Until the first call, a running proxy keeps what it has.
   * @throws ShoalError `limitExceeded` when they do not fit in one frame; the signal's reason when
   *   it aborts first.
   */
  setCertificates(
    value: Partial<Omit<ProxyCertificates, 'sequence'>>,
    signal: AbortSignal,
  ): Promise<void>;
}
