import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { backoffMs } from '../../common/pure/backoff.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { newNetworkUpdate } from '../../proto/gen/dispatcher.ts';
import type { EndpointSet, NetworkUpdate, Topology } from '../../proto/gen/dispatcher.ts';

/** Backoff before a failed sink receives the network state again. */
const retryBackoff = { firstMs: 500, maxMs: 4000 };

/** The network state that the node has received so far. */
export interface NetworkState {
  readonly endpoints: ReadonlyMap<string, EndpointSet>;
  readonly topology: Topology | undefined;
}

/**
 * Identifies one revision of the network state. `sequence` counts this daemon's updates and only
 * grows; the manager's `version` can go back when the cluster is restored.
 */
export interface Position {
  readonly sequence: number;
  readonly version: number;
  /**
   * Number of updates received from the manager. Unlike `sequence`, it excludes local re-filtering.
   */
  readonly round: number;
}

export interface SinkFeederParts {
  readonly apply: (update: NetworkUpdate, version: number, signal: AbortSignal) => Promise<void>;
  readonly state: () => NetworkState;
  /** Transforms a stored endpoint set into the set that the sink receives. */
  readonly filter: (set: EndpointSet) => EndpointSet;
  /** Called when the sink has applied a newer state. */
  readonly progressed: () => void;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Keeps one consumer of network state (published ports, kernel or DNS) up to date. Updates that
 * arrive while it is busy are merged into one.
 */
export class SinkFeeder {
  readonly #parts: SinkFeederParts;
  readonly #changed = new Wakeup();
  readonly #changedSets = new Set<string>();
  #isTopologyChanged = false;
  #needsAll = true;
  #wanted: Position = { sequence: 0, version: 0, round: 0 };
  #applied: Position = this.#wanted;
  #error = '';
  #retries = 0;

  constructor(parts: SinkFeederParts) {
    this.#parts = parts;
  }

  /** The newest revision of the network state that the sink has applied. */
  get applied(): Position {
    return this.#applied;
  }

  /** Why the last update failed; empty after a success. */
  get error(): string {
    return this.#error;
  }

  /** Queues an update for the sink. The caller must already have merged `update` into `state()`. */
  note(update: NetworkUpdate, position: Position): void {
    this.#needsAll ||= update.complete;
    this.#isTopologyChanged ||= update.topology !== undefined;
    if (!this.#needsAll) {
      for (const { serviceId } of update.put) this.#changedSets.add(serviceId);
      for (const serviceId of update.remove) this.#changedSets.add(serviceId);
    }
    this.#wanted = position;
    this.#changed.notify();
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#applied === this.#wanted) await this.#changed.wait(signal);
      else await this.#applyWanted(signal);
    }
  }

  async #applyWanted(signal: AbortSignal): Promise<void> {
    const { apply, progressed, clock, log } = this.#parts;
    const position = this.#wanted;
    try {
      await apply(this.#takeUpdate(), position.version, signal);
    } catch (error) {
      if (signal.aborted) return;
      if (!isShoalError(error)) throw error;
      if (error.message !== this.#error)
        log.at('warn', 'endpoints could not be applied', { version: position.version, error });
      this.#error = error.message;
      this.#needsAll = true;
      await clock.sleep(backoffMs(retryBackoff, this.#retries), signal).catch(() => undefined);
      this.#retries += 1;
      return;
    }
    this.#error = '';
    this.#retries = 0;
    this.#applied = position;
    progressed();
  }

  #takeUpdate(): NetworkUpdate {
    const { endpoints, topology } = this.#parts.state();
    const complete = this.#needsAll;
    const ids = [...(complete ? endpoints.keys() : this.#changedSets)];
    const update = newNetworkUpdate({
      complete,
      topology: complete || this.#isTopologyChanged ? topology : undefined,
      put: ids.flatMap((id) => endpoints.get(id) ?? []).map((set) => this.#parts.filter(set)),
      remove: ids.filter((id) => !endpoints.has(id)),
    });
    this.#needsAll = false;
    this.#isTopologyChanged = false;
    this.#changedSets.clear();
    return update;
  }
}
