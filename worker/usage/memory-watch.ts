import type {
  HostMemory,
  KilledContainer,
  MemoryKills,
  MemoryReading,
} from '../../common/ports/host-memory.ts';
import type { Log } from '../../common/ports/log.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import { newMemoryPressure, type MemoryPressure } from '../../proto/gen/objects.ts';
import { TaskGauges, type TaskGaugesParts } from './task-gauges.ts';

const sampleMs = 2_000;
/** How long the report outlasts a shortage, and a kill. It bridges the restarts of a leaking container. */
const shortageHoldMs = 60_000;
const killHoldMs = 300_000;
/** A kill and a container's exit within this time are the same event. A starved engine notices an exit late. */
const sameEventMs = 15_000;
/** How long the host may thrash before the OOM killer is run, and again after that. */
const thrashingMs = 10_000;
const mebibyte = 1024 * 1024;

export interface MemoryWatchParts extends TaskGaugesParts {
  readonly memory: Pick<HostMemory, 'read' | 'runOomKiller'>;
  readonly log: Log;
  /** Called when `report` has changed. */
  readonly changed: () => void;
}

/** Notices that the host is short of memory, and which service is concerned. Ends a stall that the kernel lets last. */
export class MemoryWatch implements MemoryKills {
  readonly #parts: MemoryWatchParts;
  readonly #tasks: TaskGauges;
  #reading: MemoryReading | undefined;
  #report: MemoryPressure | undefined;
  #shortAtMs = -Infinity;
  #thrashingSinceMs: number | undefined;
  #hostKillAtMs = -Infinity;
  #limitHitAtMs = -Infinity;
  #victim = { serviceId: '', atMs: -Infinity };
  #largest = { serviceId: '', bytes: 0 };

  constructor(parts: MemoryWatchParts) {
    this.#parts = parts;
    this.#tasks = new TaskGauges(parts);
  }

  get report(): MemoryPressure | undefined {
    return this.#report;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    for (;;) {
      const reading = this.#read();
      this.#endThrashing(reading);
      if (reading !== undefined && isShort(reading)) {
        this.#shortAtMs = clock.nowMs();
        await this.#findLargest(signal);
      }
      this.#publish();
      await clock.sleep(pollDelayMs(clock, sampleMs), signal);
    }
  }

  noteKill({ serviceId, hasLimit, finishedAtMs }: KilledContainer): boolean {
    const { clock } = this.#parts;
    this.#read();
    const atMs = clock.nowMs() - Math.max(0, clock.wallMs() - finishedAtMs);
    const isNear = (eventMs: number): boolean => Math.abs(eventMs - atMs) < sameEventMs;
    if (hasLimit && (!isNear(this.#hostKillAtMs) || isNear(this.#limitHitAtMs))) return false;
    if (atMs > this.#victim.atMs) this.#victim = { serviceId, atMs };
    return true;
  }

  /**
   * The kernel kills only when it can evict nothing more, and it can evict the programs' code over and over for many minutes.
   * `MemoryMin` does not end that, and does not cover the other containers.
   */
  #endThrashing(reading: MemoryReading | undefined): void {
    const { clock, memory, log } = this.#parts;
    // A shortage that no service explains is left to the kernel.
    if (!reading || !isThrashing(reading) || this.#largest.bytes === 0) {
      this.#thrashingSinceMs = undefined;
      return;
    }
    this.#thrashingSinceMs ??= clock.nowMs();
    if (clock.nowMs() - Math.max(this.#thrashingSinceMs, this.#hostKillAtMs) < thrashingMs) return;
    this.#thrashingSinceMs = undefined;
    if (memory.runOomKiller())
      log.at('warn', "the host is out of memory and stalls; ran the kernel's OOM killer", {
        ...reading,
      });
  }

  #read(): MemoryReading | undefined {
    const [before, now] = [this.#reading, this.#parts.memory.read()];
    this.#reading = now;
    if (before === undefined || now === undefined) return now;
    const nowMs = this.#parts.clock.nowMs();
    if (now.limitHits > before.limitHits) this.#limitHitAtMs = nowMs;
    // The kernel counts the hit of a limit before its kill, so a sample can fall between them.
    if (now.kills > before.kills && nowMs - this.#limitHitAtMs > 2 * sampleMs)
      this.#hostKillAtMs = nowMs;
    return now;
  }

  /** Each change of the report is a write to the store, so only a clearly larger figure replaces the known one. */
  async #findLargest(signal: AbortSignal): Promise<void> {
    const uses = await this.#tasks.measure(signal);
    const [top] = [...uses]
      .map(([serviceId, use]) => ({ serviceId, bytes: use?.memoryBytes ?? 0 }))
      .toSorted((left, right) => right.bytes - left.bytes);
    const { serviceId, bytes } = this.#largest;
    const known = top?.serviceId === serviceId ? bytes : (uses.get(serviceId)?.memoryBytes ?? 0);
    // If the shortage has ended meanwhile, the container that caused it is missing from the figures.
    const after = this.#read();
    if (top === undefined || after === undefined || !isShort(after)) return;
    if (top.bytes > Math.max(known * 1.25, after.totalBytes / 10)) this.#largest = top;
  }

  #publish(): void {
    const nowMs = this.#parts.clock.nowMs();
    const hasVictim = nowMs - this.#victim.atMs < killHoldMs;
    const killed = hasVictim || nowMs - this.#hostKillAtMs < killHoldMs;
    const lasts = killed || nowMs - this.#shortAtMs < shortageHoldMs;
    if (!lasts) this.#largest = { serviceId: '', bytes: 0 };
    const before = this.#report;
    this.#report = lasts
      ? newMemoryPressure({
          killed,
          killedServiceId: hasVictim ? this.#victim.serviceId : '',
          largestServiceId: this.#largest.serviceId,
          largestBytes: this.#largest.bytes,
        })
      : undefined;
    if (JSON.stringify(before) !== JSON.stringify(this.#report)) this.#parts.changed();
  }
}

function lowBytesOf(totalBytes: number): number {
  return Math.min(totalBytes / 20, 128 * mebibyte);
}

function isThrashing(reading: MemoryReading): boolean {
  const { totalBytes, availableBytes, freeSwapBytes, stalledPercent } = reading;
  return availableBytes + freeSwapBytes < lowBytesOf(totalBytes) && stalledPercent >= 40;
}

/** Stalls alone prove nothing: a container at its own limit stalls too. */
function isShort({ totalBytes, availableBytes, stalledPercent }: MemoryReading): boolean {
  const lowBytes = lowBytesOf(totalBytes);
  return availableBytes < (stalledPercent >= 10 ? 3 * lowBytes : lowBytes);
}
