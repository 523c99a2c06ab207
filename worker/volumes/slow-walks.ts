import type { Clock } from '../../common/ports/clock.ts';
import type { HostVolume, TreeUsage, VolumeHost } from '../../proto/ports/volume-host.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { Wakeup } from '../../common/run/wakeup.ts';

/** How long the result of a slow walk is shown. */
const keepMs = 600_000;

/** Measures, one at a time and in the background, the volumes with too many files to be walked within a call. */
export class SlowWalks {
  readonly #host: VolumeHost;
  readonly #clock: Clock;
  readonly #requested = new Wakeup();
  /** By name, so the queue is bounded by the node's volumes. */
  readonly #waiting = new Map<string, HostVolume>();
  readonly #results = new Map<string, { readonly usage: TreeUsage; readonly atMs: number }>();

  constructor(host: VolumeHost, clock: Clock) {
    this.#host = host;
    this.#clock = clock;
  }

  request(volume: HostVolume): void {
    this.#waiting.set(volume.name, volume);
    this.#requested.notify();
  }

  /** The result of a recent walk of the copy in its present role. */
  resultFor(volume: HostVolume): TreeUsage | undefined {
    for (const [key, { atMs }] of this.#results)
      if (this.#clock.nowMs() - atMs > keepMs) this.#results.delete(key);
    return this.#results.get(walkKey(volume))?.usage;
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; await this.#requested.wait(signal)) {
      for (const volume of this.#waiting.values()) {
        try {
          const usage = await this.#host.measure(volume, signal);
          this.#results.set(walkKey(volume), { usage, atMs: this.#clock.nowMs() });
        } catch (error) {
          if (signal.aborted) return;
          if (!isShoalError(error)) throw error;
        }
        this.#waiting.delete(volume.name);
      }
    }
  }
}

/** Differs once the copy has been emptied, filled, sealed or marked, which outdates a measurement. */
export function walkKey({ name, isEmpty, record }: HostVolume): string {
  return JSON.stringify([name, isEmpty, record]);
}
