import type { Clock } from '../../common/ports/clock.ts';
import type { DiskReading, ReadDisk } from '../../common/ports/disk-room.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { awaitWithin, withStallLimit } from '../../common/run/deadline.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { newDisksReport, type DiskReport, type DisksReport } from '../../proto/gen/usage.ts';
import { deadlines } from '../deadlines.ts';

const pollMs = 5000;
const replyMs = 1000;
/** A nearly full disk is measured again once this share of it has been filled or freed. */
const movedShare = 0.01;
/** The pause after a measurement that no request has asked for: `factor` times as long as it took, and at least `minMs`. */
const pause = { minMs: 30_000, factor: 10 };
const subjects: Readonly<Record<string, string>> = {
  'old-copies': 'old copies of volumes use',
  'build-cache': 'the build cache uses',
  other: "files other than the services' data, images and logs use",
};

interface DiskUseParts {
  readonly measure: (signal: AbortSignal) => Promise<ReadonlyMap<number, DiskReport>>;
  /** The directories about whose disks the node warns. */
  readonly full: () => readonly { readonly path: string; readonly lacksInodes?: boolean }[];
  readonly read: ReadDisk;
  readonly hostname: string;
  readonly clock: Clock;
}

/** Decides when the node measures what uses its disks. One measurement runs at a time, and outlasts the requests that wait for it. */
export class DiskUse {
  readonly #parts: DiskUseParts;
  readonly #due = new Wakeup();
  #requested: PromiseWithResolvers<void> | undefined;
  #disks: ReadonlyMap<number, DiskReport> = new Map();
  #error: ShoalError | undefined;
  #endedAtMs = -Infinity;
  /** By the path of a full disk, its latest measurement since it became full. */
  #ofFull = new Map<string, DiskReport | undefined>();

  constructor(parts: DiskUseParts) {
    this.#parts = parts;
  }

  /** They follow the warnings about full disks, whose texts therefore neither wait for a measurement nor change with it. */
  get warnings(): readonly string[] {
    const full = this.#parts.full();
    const largest = full.flatMap(({ path, lacksInodes }) =>
      largestUser(this.#ofFull.get(path), lacksInodes ? 'inodes' : 'bytes'),
    );
    const prunable = full.flatMap(({ path }) => pruneAdvice(this.#ofFull.get(path)));
    const hint = `"shoal node df ${this.#parts.hostname}" shows what you can free`;
    return full.length === 0 ? [] : [...new Set([...largest, ...prunable]), hint];
  }

  async reportDisks({ maxAgeMs }: { readonly maxAgeMs: number }): Promise<DisksReport> {
    const { clock } = this.#parts;
    if (clock.nowMs() - this.#endedAtMs >= maxAgeMs) {
      const ended = (this.#requested ??= Promise.withResolvers()).promise.then(() => true);
      this.#due.notify();
      if (!(await awaitWithin({ clock, durationMs: replyMs }, ended).catch(() => false)))
        return newDisksReport();
    }
    if (this.#error) throw this.#error;
    if (this.#disks.size === 0) throw new ShoalError('unavailable', 'it cannot read its disks');
    return newDisksReport({
      disks: [...this.#disks.values()],
      ageMs: clock.nowMs() - this.#endedAtMs,
    });
  }

  /** @throws the signal's reason once `signal` aborts */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, read, measure } = this.#parts;
    for (let pausedUntilMs = -Infinity; ;) {
      await this.#due.waitUpTo({ clock, durationMs: pollDelayMs(clock, pollMs), signal });
      this.#ofFull = new Map(this.#parts.full().map(({ path }) => [path, this.#ofFull.get(path)]));
      const full = await Promise.all(
        this.#ofFull.keys().map(async (path) => ({ path, now: await read(path) })),
      );
      const isStale = full.some(({ path, now }) => now && hasMoved(this.#ofFull.get(path), now));
      const startMs = clock.nowMs();
      const isRequested = this.#requested !== undefined;
      if (!isRequested && (!isStale || startMs < pausedUntilMs)) continue;
      try {
        this.#disks = await withStallLimit(
          { clock, durationMs: deadlines.diskWalkMs, signal },
          measure,
        );
        this.#error = undefined;
        for (const { path, now } of full)
          this.#ofFull.set(path, now && this.#disks.get(now.device));
      } catch (error) {
        if (signal.aborted || !isShoalError(error)) throw error;
        this.#error = new ShoalError('unavailable', `its measurement failed: ${error.message}`);
      }
      this.#endedAtMs = clock.nowMs();
      const pauseMs = Math.max(pause.minMs, pause.factor * (this.#endedAtMs - startMs));
      if (!isRequested) pausedUntilMs = this.#endedAtMs + pauseMs;
      this.#requested?.resolve();
      this.#requested = undefined;
    }
  }
}

function hasMoved(before: DiskReport | undefined, { size, free }: DiskReading): boolean {
  return (
    before === undefined ||
    Math.abs(size.bytes - free.bytes - before.usedBytes) > movedShare * size.bytes ||
    Math.abs(size.inodes - free.inodes - before.usedInodes) > movedShare * size.inodes
  );
}

function largestUser(disk: DiskReport | undefined, by: 'bytes' | 'inodes'): readonly string[] {
  const sorted = disk?.users.toSorted((left, right) => right[by] - left[by]) ?? [];
  const user = sorted[0]?.kind === 'volumes' ? sorted.find(({ name }) => name) : sorted[0];
  if (disk === undefined || user === undefined) return [];
  const { kind, name, bytes, inodes } = user;
  const size = wholeSize(bytes);
  const all = kind === 'images' && by === 'inodes' ? 'images, containers and build cache' : kind;
  const subject = name ? `volume ${name} uses` : (subjects[kind] ?? `${all} use`);
  return [`${subject} ${by === 'bytes' ? size : `${inodes} inodes`} of the disk of ${disk.path}`];
}

/** Each move and restore leaves an old copy, which only the user may delete. Freeing less than `movedShare` would not end this advice. */
function pruneAdvice(disk: DiskReport | undefined): readonly string[] {
  const bytes = disk?.users.find(({ kind }) => kind === 'old-copies')?.bytes ?? 0;
  if (disk === undefined || bytes <= movedShare * disk.bytes) return [];
  return [
    `"shoal volume prune" frees ${wholeSize(bytes)}, but deletes the old copies on all nodes, so no restore or data rollback can then be undone`,
  ];
}

/** A warning in which only digits change is stored less often. */
function wholeSize(bytes: number): string {
  return bytes < 2 ** 33
    ? `${Math.round(bytes / 2 ** 20)}MiB`
    : `${Math.round(bytes / 2 ** 30)}GiB`;
}
