import type { EndpointSet, NetworkUpdate } from '../../proto/gen/dispatcher.ts';

/** Serves the published ports. */
export interface EndpointServer {
  /** Replaces all endpoint sets. Resolves once the listeners and new connections use `version`. */
  apply(version: number, sets: readonly EndpointSet[], signal: AbortSignal): Promise<unknown>;
  /**
   * Resolves when the task has no open connections. @throws ShoalError when the connections cannot
   * be counted
   */
  drained(taskId: string, signal: AbortSignal): Promise<void>;
}

/**
 * Turns incremental network updates into the full list of services with published ports. Skips
 * updates that affect none of those services.
 */
export class PortSink {
  readonly #server: EndpointServer;
  readonly #published = new Map<string, EndpointSet>();

  constructor(server: EndpointServer) {
    this.#server = server;
  }

  async apply(update: NetworkUpdate, version: number, signal: AbortSignal): Promise<void> {
    if (this.#merge(update))
      await this.#server.apply(version, [...this.#published.values()], signal);
  }

  /**
   * Merges an update into the list of published services. @returns true when the list may have
   * changed
   */
  #merge({ complete, put, remove }: NetworkUpdate): boolean {
    let isChanged = complete;
    if (complete) this.#published.clear();
    for (const serviceId of remove) isChanged = this.#published.delete(serviceId) || isChanged;
    for (const set of put) {
      if (set.ports.length === 0) isChanged = this.#published.delete(set.serviceId) || isChanged;
      else {
        this.#published.set(set.serviceId, { ...set, networks: [], members: [] });
        isChanged = true;
      }
    }
    return isChanged;
  }
}
