import type { Clock } from '../../common/ports/clock.ts';
import type { Disk } from '../../common/ports/disk.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import {
  type DiskSpace,
  shortageText,
  stepDiskSpace,
  unknownSpace,
} from '../lifecycle/disk-space.ts';

/** Interval at which free disk space is checked. */
const diskLookMs = 2000;

interface DiskWatchParts {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly log: Log;
  /** Path of the data root. */
  readonly path: string;
}

/**
 * Polls the free space on the data root's disk, and logs once when changes start or stop being
 * refused.
 */
export class DiskWatch {
  readonly #parts: DiskWatchParts;
  #space: DiskSpace = unknownSpace;
  #isBlind = false;

  constructor(parts: DiskWatchParts) {
    this.#parts = parts;
  }

  /** Free bytes at the last poll; 0 before the first. */
  get freeBytes(): number {
    return this.#space.freeBytes ?? 0;
  }

  /** The low-disk message while changes are refused, otherwise undefined. */
  get shortage(): string | undefined {
    return shortageText(this.#space, this.#parts.path);
  }

  /** Returns the error for a change request while disk space is low, otherwise undefined. */
  refusal(): ShoalError | undefined {
    const text = this.shortage;
    return text === undefined ? undefined : new ShoalError('diskFull', text);
  }

  /** Polls the free space periodically. @throws the signal's reason once `signal` aborts */
  async run(signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#parts.clock.sleep(pollDelayMs(this.#parts.clock, diskLookMs), signal);
      await this.poll();
    }
  }

  /** Polls the free space once. If it cannot be read, the previous state stays. */
  async poll(): Promise<void> {
    const { disk, log, path } = this.#parts;
    try {
      const space = stepDiskSpace(this.#space, await disk.freeBytes(path));
      const hasTurned = space.isShort !== this.#space.isShort;
      this.#space = space;
      this.#isBlind = false;
      if (!hasTurned) return;
      const fields = { path, freeBytes: space.freeBytes };
      if (space.isShort) log.at('error', 'the disk is nearly full: changes are refused', fields);
      else log.at('info', 'disk space has recovered: changes are accepted again', fields);
    } catch (error) {
      if (!isShoalError(error)) throw error;
      if (!this.#isBlind) log.at('warn', 'cannot read the free disk space', { path, error });
      this.#isBlind = true;
    }
  }
}
