import type {
  ContainerRun,
  HostMemory,
  KilledContainer,
  MemoryKills,
  MemoryReading,
} from '../../common/ports/host-memory.ts';
import type { Log } from '../../common/ports/log.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import { newMemoryPressure, type MemoryPressure } from '../../proto/gen/objects.ts';
import { causeOf, largestOf, type Baselines, type MemoryShares } from './memory-cause.ts';
import { TaskGauges, type TaskGaugesParts, type TaskUse } from './task-gauges.ts';
import { deadlines } from '../deadlines.ts';

const sampleMs = 2_000;
/** How long the report outlasts a shortage, and a kill. It bridges the restarts of a leaking container. */
const shortageHoldMs = 60_000;
const killHoldMs = 300_000;
/** A kill and a container's exit within this time are the same event. A starved engine notices an exit late. */
const sameEventMs = 15_000;
/** Outside a shortage, the shares are measured when free memory has changed by `baselineStep` of all memory, within these intervals. */
const baselineMs = { min: 10_000, max: 300_000 };
const baselineStep = 0.02;
/** The share of all memory that is ample if it is free. */
const ampleShare = 0.15;
/** A service that holds a smaller share of all memory is neither named nor killed. */
const suspectShare = 0.1;
const killedRunsMax = 32;
const mebibyte = 1024 * 1024;

export interface MemoryWatchParts extends TaskGaugesParts {
  readonly memory: Omit<HostMemory, 'units'>;
  readonly log: Log;
  /** Called when `report` has changed. */
  readonly changed: () => void;
}

/** Notices that the host is short of memory, and who has taken it. Ends a stall that the kernel lets last. */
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
  #baselines: (Baselines & { readonly atMs: number }) | undefined;
  /** Set if the last shortage came from outside the tasks. */
  #hostCause: { readonly process: string; readonly atMs: number } | undefined;
  #killedRuns: readonly ContainerRun[] = [];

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
      if (reading !== undefined && isShort(reading)) this.#shortAtMs = clock.nowMs();
      if (reading !== undefined && isThrashing(reading)) this.#thrashingSinceMs ??= clock.nowMs();
      else this.#thrashingSinceMs = undefined;
      if (reading !== undefined && this.#needsShares(reading)) await this.#examine(reading, signal);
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
    // A fast leak dies between two samples. An earlier shortage does not explain that.
    if (atMs - (this.#hostCause?.atMs ?? atMs) > sameEventMs) this.#hostCause = undefined;
    return true;
  }

  hasKilled({ containerId, startedAtMs }: ContainerRun): boolean {
    return this.#killedRuns.some(
      (run) => run.containerId === containerId && run.startedAtMs === startedAtMs,
    );
  }

  #needsShares(reading: MemoryReading): boolean {
    if (isShort(reading) || this.#baselines === undefined) return true;
    const { atMs, recent } = this.#baselines;
    const hasChanged = differs(reading, recent.freeBytes);
    return this.#parts.clock.nowMs() - atMs >= (hasChanged ? baselineMs.min : baselineMs.max);
  }

  async #examine(before: MemoryReading, signal: AbortSignal): Promise<void> {
    const { clock, memory } = this.#parts;
    const tasks = await this.#tasks.measureTasks(signal);
    const reading = this.#read();
    // If much memory was taken or freed meanwhile, the tasks' figures do not match the host's.
    if (reading === undefined || differs(reading, freeBytesOf(before))) return;
    const containerIds = tasks.flatMap(({ use }) => use?.container.containerId ?? []);
    const shares: MemoryShares = {
      freeBytes: freeBytesOf(reading),
      services: heldByService(tasks),
      processes: await memory.processesOutside(containerIds),
    };
    const { availableBytes, totalBytes } = reading;
    if (this.#baselines === undefined || !isShort(reading)) {
      const older = availableBytes < totalBytes * ampleShare ? this.#baselines?.ample : undefined;
      this.#baselines = { ample: older ?? shares, recent: shares, atMs: clock.nowMs() };
    }
    if (!isShort(reading)) return;
    this.#noteLargest(shares, totalBytes);
    const cause = causeOf(this.#baselines, shares, totalBytes);
    if (cause?.kind === 'host') {
      // A dying process leaves the list before its memory is free.
      const process = cause.process || (this.#hostCause?.process ?? '');
      this.#hostCause = { process, atMs: clock.nowMs() };
    }
    // A shortage that no service explains is left to the kernel.
    if (cause?.kind !== 'service') return;
    this.#hostCause = undefined;
    if ((shares.services.get(cause.serviceId) ?? 0) > totalBytes * suspectShare)
      this.#endThrashing(cause.serviceId, tasks);
  }

  /**
   * Kills the service's largest task once the host has stalled for long enough.
   * The kernel kills only when it can evict nothing more, and it can evict the programs' code over and over for many minutes.
   * `MemoryMin` does not end that, and does not cover the other containers.
   */
  #endThrashing(serviceId: string, tasks: readonly TaskUse[]): void {
    const { clock, memory, log } = this.#parts;
    const reading = this.#read();
    const sinceMs = Math.max(
      this.#thrashingSinceMs ?? Infinity,
      this.#hostKillAtMs,
      this.#victim.atMs,
    );
    if (!reading || !isThrashing(reading) || clock.nowMs() - sinceMs < deadlines.thrashingMs)
      return;
    const [largest] = tasks
      .flatMap((task) => (task.serviceId === serviceId ? (task.use ?? []) : []))
      .toSorted((left, right) => right.heldBytes - left.heldBytes);
    if (largest === undefined) return;
    const { containerId, pid, startedAtMs } = largest.container;
    if (!memory.killContainer(containerId, pid)) return;
    this.#victim = { serviceId, atMs: clock.nowMs() };
    this.#killedRuns = [...this.#killedRuns, { containerId, startedAtMs }].slice(-killedRunsMax);
    const fields = { ...reading, serviceId, containerId, heldBytes: largest.heldBytes };
    log.at('warn', 'the host is out of memory and stalls; killed the task that took it', fields);
  }

  #read(): MemoryReading | undefined {
    const before = this.#reading;
    const now = this.#parts.memory.read();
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
  #noteLargest({ services }: MemoryShares, totalBytes: number): void {
    const [serviceId, bytes] = largestOf(services);
    const before = this.#largest;
    const known =
      serviceId === before.serviceId ? before.bytes : services.get(before.serviceId) || 0;
    if (bytes > Math.max(known * 1.25, totalBytes * suspectShare))
      this.#largest = { serviceId, bytes };
  }

  #publish(): void {
    const nowMs = this.#parts.clock.nowMs();
    const hasVictim = nowMs - this.#victim.atMs < killHoldMs;
    const killed = hasVictim || nowMs - this.#hostKillAtMs < killHoldMs;
    const lasts = killed || nowMs - this.#shortAtMs < shortageHoldMs;
    if (!lasts) this.#hostCause = undefined;
    if (!lasts || this.#hostCause !== undefined) this.#largest = { serviceId: '', bytes: 0 };
    const before = this.#report;
    this.#report = lasts
      ? newMemoryPressure({
          killed,
          killedServiceId: hasVictim ? this.#victim.serviceId : '',
          largestServiceId: this.#largest.serviceId,
          largestBytes: this.#largest.bytes,
          outsideTasks: this.#hostCause !== undefined,
          outsideProcess: this.#hostCause?.process ?? '',
        })
      : undefined;
    if (JSON.stringify(before) !== JSON.stringify(this.#report)) this.#parts.changed();
  }
}

function heldByService(tasks: readonly TaskUse[]): ReadonlyMap<string, number> {
  const services = new Map<string, number>();
  for (const { serviceId, use } of tasks)
    services.set(serviceId, (services.get(serviceId) ?? 0) + (use?.heldBytes ?? NaN));
  return services;
}

function freeBytesOf({ availableBytes, freeSwapBytes }: MemoryReading): number {
  return availableBytes + freeSwapBytes;
}

function differs(reading: MemoryReading, freeBytes: number): boolean {
  return Math.abs(freeBytesOf(reading) - freeBytes) > reading.totalBytes * baselineStep;
}

/** A host with less available memory is short of it. While processes stall for memory, `isShort` triples this. */
function lowBytesOf(totalBytes: number): number {
  return Math.min(totalBytes / 20, 128 * mebibyte);
}

function isThrashing(reading: MemoryReading): boolean {
  return freeBytesOf(reading) < lowBytesOf(reading.totalBytes) && reading.stalledPercent >= 40;
}

/** Stalls alone prove nothing: a container at its own limit stalls too. */
function isShort({ totalBytes, availableBytes, stalledPercent }: MemoryReading): boolean {
  const lowBytes = lowBytesOf(totalBytes);
  return availableBytes < (stalledPercent >= 10 ? 3 * lowBytes : lowBytes);
}
