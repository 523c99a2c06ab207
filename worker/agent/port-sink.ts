import type { Log } from '../../common/ports/log.ts';
import type { EndpointSet, NetworkUpdate } from '../../proto/gen/dispatcher.ts';
import type { PortFailure } from '../../proto/gen/node.ts';

/** Serves the published ports. */
export interface EndpointServer {
  /** Replaces all sets. Resolves once listeners and picks follow `version`. */
  apply(
    version: number,
    sets: readonly EndpointSet[],
    signal: AbortSignal,
  ): Promise<{ readonly version: number; readonly failures: readonly PortFailure[] }>;
  /** Resolves when no connection to the task is open any more. @throws ShoalError when that cannot be known */
  drained(taskId: string, signal: AbortSignal): Promise<void>;
}

/** Turns network updates into the whole list of services with published ports, and skips the updates that concern none of them. */
export class PortSink {
  readonly #server: EndpointServer;
  readonly #log: Log;
  readonly #published = new Map<string, EndpointSet>();
  /** Ports of the last version that could not be bound: each is logged once. */
  #failures: readonly PortFailure[] = [];

  constructor(server: EndpointServer, log: Log) {
    this.#server = server;
    this.#log = log;
  }

  async apply(update: NetworkUpdate, version: number, signal: AbortSignal): Promise<void> {
    if (!this.#merge(update)) return;
    const { failures } = await this.#server.apply(version, [...this.#published.values()], signal);
    for (const failure of failures) {
      const isKnown = this.#failures.some(
        ({ port, error }) => port === failure.port && error === failure.error,
      );
      if (!isKnown) this.#log.at('warn', 'published port could not be bound', { ...failure });
    }
    this.#failures = failures;
  }

  /** @returns true when the list may have changed */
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
