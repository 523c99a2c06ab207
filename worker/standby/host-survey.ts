import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import {
  newKeptCopy,
  newStandbyReport,
  type KeptCopy,
  type StandbyReport,
} from '../../proto/gen/objects.ts';
import type { CopySpec } from '../../proto/ports/standby-host.ts';
import { pause } from './pause.ts';
import type { StandbyPorts } from './perform.ts';

const surveyMs = 30_000;
const retryMs = 5_000;
const freeStepBytes = 16 * 2 ** 20;

export interface HostSurveyParts extends StandbyPorts {
  /** See `VolumeHost.storage`. */
  readonly idMapping: (signal: AbortSignal) => Promise<string>;
  readonly clock: Clock;
  readonly log: Log;
}

/** What the node's pairs use, by the managers' latest list. */
interface Holdings {
  readonly ports: readonly number[];
  readonly kept: readonly CopySpec[];
  readonly reservedBytes: number;
}

/** The part of the node's report that concerns no single pair. It may wait for the engine, so it has its own loop. */
export class HostSurvey {
  readonly #parts: HostSurveyParts;
  readonly #changed: () => void;
  readonly #wakeup = new Wakeup();
  #holdings: Holdings | undefined;
  #key = '';
  #report: StandbyReport | undefined;

  constructor(parts: HostSurveyParts, changed: () => void) {
    this.#parts = parts;
    this.#changed = changed;
  }

  get report(): StandbyReport | undefined {
    return this.#report;
  }

  refresh(): void {
    this.#wakeup.notify();
  }

  setHoldings(holdings: Holdings): void {
    const { ports, kept, reservedBytes } = holdings;
    const key = JSON.stringify([ports, kept.map(({ copyId }) => copyId), reservedBytes]);
    this.#holdings = holdings;
    if (key !== this.#key) this.refresh();
    this.#key = key;
  }

  async run(signal: AbortSignal): Promise<void> {
    for (;;) {
      const results = [
        await this.#update(() => this.#support(signal)),
        await this.#update(() => this.#kept(signal)),
        await this.#update(() => this.#closeLinks(signal)),
      ];
      this.#changed();
      const pauseMs = results.includes(false) ? retryMs : surveyMs;
      await pause(this.#parts.clock, this.#wakeup, pauseMs, signal);
    }
  }

  /** After a failure, the report keeps what was last known. */
  async #update(read: () => Promise<Partial<StandbyReport>>): Promise<boolean> {
    try {
      const fields = await read();
      this.#report = newStandbyReport({ ...this.#report, ...fields });
      return true;
    } catch (error) {
      if (!isShoalError(error)) throw error;
      this.#parts.log.at('debug', 'cannot survey the host for standbys', { error });
      this.#report ??= newStandbyReport({ error: error.message });
      return false;
    }
  }

  async #support(signal: AbortSignal): Promise<Partial<StandbyReport>> {
    const { host, idMapping } = this.#parts;
    const {
      error,
      foreignMinors,
      foreignPorts,
      freeBytes,
      kernelWithoutDrbd = '',
    } = await host.support(signal);
    if (error !== '') return { error, freeBytes: 0 };
    return {
      error,
      kernelWithoutDrbd,
      foreignMinors: foreignMinors.map(String),
      foreignPorts: foreignPorts.map(String),
      freeBytes: steadyFree(this.#report?.freeBytes ?? 0, freeBytes),
      idMapping: await idMapping(signal),
    };
  }

  async #kept(signal: AbortSignal): Promise<Partial<StandbyReport>> {
    const { host, volumes } = this.#parts;
    const images: KeptCopy[] = [];
    for (const { name, copyId, sizeBytes, pairId, minor, port } of this.#holdings?.kept ?? []) {
      const { image } = await host.paths(copyId, signal);
      const pair = { pairId, minor, port };
      images.push(newKeptCopy({ ...pair, name, copyId, sizeBytes, path: image, isImage: true }));
    }
    return { kept: [...images, ...(await volumes.kept(signal))] };
  }

  async #closeLinks(signal: AbortSignal): Promise<Partial<StandbyReport>> {
    if (this.#holdings !== undefined) await this.#parts.links.retain(this.#holdings.ports, signal);
    return {};
  }
}

/** A figure a little below `freeBytes`, which stays as it is through small changes. */
function steadyFree(reportedBytes: number, freeBytes: number): number {
  if (reportedBytes <= freeBytes && reportedBytes >= freeBytes * 0.95 - freeStepBytes)
    return reportedBytes;
  return Math.floor((freeBytes * 0.98) / freeStepBytes) * freeStepBytes;
}
