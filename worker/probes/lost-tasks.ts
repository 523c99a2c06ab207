import type { Clock } from '../../common/ports/clock.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { Wakeup } from '../../common/run/wakeup.ts';

/** Interval at which the bridges are checked while the engine is down, in milliseconds. */
const pollMs = 500;

export interface LostTasksParts {
  readonly clock: Clock;
  /** Ids of the tasks whose last status says that they run, without those already found lost. */
  readonly running: () => ReadonlySet<string>;
  /** True when the node has bridges and no container is attached to any. @throws ShoalError when that cannot be read */
  readonly areBridgesEmpty: (signal: AbortSignal) => Promise<boolean>;
  /** Called with tasks whose containers have ended. */
  readonly lost: (taskIds: ReadonlySet<string>) => void;
}

/**
 * Finds the tasks that have ended with their engine. An engine that shuts down closes its API before it stops the containers, so no event
 * reports them, and the node's kernel still answers probes. Containers that outlive the engine stay attached to their bridges.
 */
export class LostTasks {
  readonly #parts: LostTasksParts;
  readonly #wentAway = new Wakeup();
  #isEngineAvailable = true;

  constructor(parts: LostTasksParts) {
    this.#parts = parts;
  }

  noteEngine(isAvailable: boolean): void {
    this.#isEngineAvailable = isAvailable;
    if (!isAvailable) this.#wentAway.notify();
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#isEngineAvailable) await this.#wentAway.wait(signal);
      else {
        await this.#check(signal);
        await this.#parts.clock.sleep(pollMs, signal);
      }
    }
  }

  async #check(signal: AbortSignal): Promise<void> {
    const { running, areBridgesEmpty, lost } = this.#parts;
    // The tasks are read first: one that starts while the bridges are read may be missing from them.
    const taskIds = running();
    try {
      if (taskIds.size > 0 && (await areBridgesEmpty(signal))) lost(taskIds);
    } catch (error) {
      // The next poll tries again.
      if (!isShoalError(error) || signal.aborted) throw error;
    }
  }
}
