import type { Clock } from '../../common/ports/clock.ts';
import {
  isIrreplaceable,
  type DiskReading,
  type GarbageKind,
} from '../../common/ports/disk-room.ts';
import type { Log } from '../../common/ports/log.ts';
import { excessOf, nothing, type Amount } from '../../common/pure/host/disk-amount.ts';
import { diskMarginPercent } from '../../common/pure/host/disk-threshold.ts';
import { errorOf } from '../../common/run/failures.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import type { DiskOwner, Place } from './disk-owner.ts';
import { freeBelow, roomRules, spareOf } from './room-rules.ts';

const pollMs = 5000;
/** The shortest time between two clean-ups of a disk that stays nearly full. */
const cleanUpPauseMs = 60_000;

interface ThresholdWatchParts {
  readonly owner: DiskOwner;
  /** Where the node writes, the directory of the images first. Undefined while the node's labels or its engine are missing. */
  readonly directories: (signal: AbortSignal) => Promise<readonly string[] | undefined>;
  /** Called when `full` changes. */
  readonly changed: () => void;
  readonly clock: Clock;
  readonly log: Log;
}

export interface FullDisk extends Place {
  readonly holdsImages: boolean;
  /** Only its inodes are nearly used up. */
  readonly lacksInodes: boolean;
  readonly lowerPercent: number;
}

/** Cleans up each disk that is above the threshold, and knows those that stay there. */
export class ThresholdWatch {
  /** A disk is listed from a clean-up that left it above the threshold, until it is below the lower mark. */
  full: readonly FullDisk[] = [];
  readonly #parts: ThresholdWatchParts;
  /** By device, while it stays above the threshold. */
  readonly #cleanedAtMs = new Map<number, number>();

  constructor(parts: ThresholdWatchParts) {
    this.#parts = parts;
  }

  get isNearlyFull(): boolean {
    return this.full.some(({ holdsImages }) => holdsImages);
  }

  get warnings(): readonly string[] {
    return this.full.map(
      ({ path, holdsImages, lacksInodes, lowerPercent }) =>
        `the disk that holds ${path} is nearly full${holdsImages ? ', so new tasks prefer other nodes' : ''}: free space until less than ${lowerPercent} %${lacksInodes ? ' of its inodes' : ''} is used`,
    );
  }

  /** @throws the signal's reason once `signal` aborts */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#parts;
    for (;;) {
      await clock.sleep(pollDelayMs(clock, pollMs), signal);
      const error = await errorOf(this.#poll(signal), signal);
      if (error !== undefined) log.at('debug', 'cannot check the disks', { error });
    }
  }

  async #poll(signal: AbortSignal): Promise<void> {
    const { owner, log, changed } = this.#parts;
    const paths = await this.#parts.directories(signal);
    if (paths === undefined) return;
    const seen = new Set<number>();
    const full = new Array<FullDisk>();
    for (const path of paths) {
      const before = await owner.read(path);
      if (before === undefined || seen.has(before.device)) continue;
      const place = { path, device: before.device };
      seen.add(place.device);
      const disk = await this.#cleaned(place, before, signal);
      const { threshold } = owner;
      const wasFull = this.full.some((one) => one.path === path);
      const lowerPercent = threshold - diskMarginPercent;
      const over = excessOf(nothing, freeBelow(disk, wasFull ? lowerPercent : threshold));
      if (!over || threshold === 100) continue;
      const holdsImages = path === paths[0];
      full.push({ ...place, holdsImages, lacksInodes: over.bytes === 0, lowerPercent });
    }
    if (JSON.stringify(full) === JSON.stringify(this.full)) return;
    this.full = full;
    if (full.length === 0) log.at('info', 'the disks have room again');
    else log.at('warn', 'a disk stays nearly full', { paths: full.map(({ path }) => path).join() });
    changed();
  }

  async #cleaned(place: Place, disk: DiskReading, signal: AbortSignal): Promise<DiskReading> {
    const { owner, clock } = this.#parts;
    const isDue = (now: DiskReading): boolean =>
      (excessOf(owner.claimedOn(now.device), freeBelow(now, owner.threshold)) ??
        this.#missing(now, 'checkpoints')) !== undefined;
    const pausedMs = clock.nowMs() - (this.#cleanedAtMs.get(place.device) ?? -Infinity);
    let after = disk;
    if (isDue(disk) && pausedMs >= cleanUpPauseMs) {
      await owner.cleanUp(place, (now, kind) => this.#missing(now, kind), signal);
      this.#cleanedAtMs.set(place.device, clock.nowMs());
      after = (await owner.read(place.path)) ?? disk;
    }
    if (!isDue(after)) this.#cleanedAtMs.delete(place.device);
    return after;
  }

  /** Kept logs and checkpoints go only down to the threshold, and not for what others may yet write. */
  #missing(disk: DiskReading, kind: GarbageKind): Amount | undefined {
    const { owner } = this.#parts;
    if (isIrreplaceable(kind))
      return excessOf(nothing, spareOf(disk, roomRules.checkpoint.limit, owner.threshold));
    if (owner.threshold === 100) return undefined;
    return excessOf(owner.claimedOn(disk.device), spareOf(disk, 'lowerMark', owner.threshold));
  }
}
