import type { NetworkUpdate } from '../gen/dispatcher.ts';

/** A consumer of the cluster's network state: the kernel's routes and VIPs, or the DNS server. */
export interface NetworkSink {
  /**
   * Resolves once new traffic follows the update. The first update is complete, and calls never overlap. The cost of a call depends on the size
   * of the update, not on the size of the whole state.
   * @throws ShoalError when the update could not be applied; the caller retries later with a complete update
   */
  apply(update: NetworkUpdate, signal: AbortSignal): Promise<void>;
}
