import type { Disk } from '../../common/ports/disk.ts';
import type { HostReading } from '../../common/ports/host-gauges.ts';
import type { ImageStore } from '../../common/ports/image-store.ts';
import type { Log } from '../../common/ports/log.ts';
import type { ServerCall } from '../../common/ports/rpc.ts';
import { invalid, isShoalError } from '../../common/pure/errors.ts';
import { historyRanges, isHistoryRange } from '../../common/pure/time/history-ranges.ts';
import { limits } from '../../common/pure/limits.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { awaitWithin, withDeadline } from '../../common/run/deadline.ts';
import { orUndefined } from '../../common/run/failures.ts';
import type { TrafficReport } from '../../proto/gen/traffic.ts';
import {
  type HistoryReport,
  type HistoryStep,
  type HostUseReport,
  newHistoryReport,
  newHistoryStep,
  newHostUseReport,
  type ReportHistoryRequest,
} from '../../proto/gen/usage.ts';
import type { HistoryReportsServer } from '../../proto/rpc/usage.ts';
import { loadHistory, saveHistory } from './history-file.ts';
import { SeriesTable, type Sums } from './series-table.ts';
import { TaskGauges, type TaskGaugesParts, type Use } from './task-gauges.ts';

const sampleMs = historyRanges['15m'].stepMs;
/** Interval between writes of the history file. A crash loses at most this much. */
const saveEveryMs = 1_800_000;
/** Time that sampling, and a shutdown, wait for a write of the history file. */
const saveMs = 5_000;
/** Time that a report waits for the figures of the engine's disk. */
const diskMs = 500;
const unknown = -1;

/** The series of the seconds that were sampled, and of those in which the proxy's reports arrived. */
const coverageKey = 'coverage';
/** The series of CPU and memory, each multiplied by seconds, and of the seconds without a measurement. The host has the empty id. */
const useKey = (serviceId: string): string => `use/${serviceId}`;
/** The series of requests, errors and summed latency. */
const routeKey = (serviceId: string): string => `route/${serviceId}`;

export interface HistoryParts extends TaskGaugesParts {
  readonly disk: Disk;
  /** The worker's directory under the data root. */
  readonly directory: string;
  readonly imageStore?: Pick<ImageStore, 'disk'> | undefined;
  readonly log: Log;
}

/**
 * Records the CPU, memory and route figures of this node, and reports them to managers.
 *
 * The history has its own time axis, which follows the monotonic clock. The wall clock only measures how long the daemon was stopped.
 */
export class HistoryRecorder implements HistoryReportsServer {
  readonly #parts: HistoryParts;
  readonly #tasks: TaskGauges;
  #table = new SeriesTable(0);
  /** The history's time minus the monotonic time. */
  #originMs: number;
  #hostReading: HostReading | undefined;
  #hostUse: Use | undefined;
  /** What the proxy has counted since the last sample, by service id. */
  readonly #traffic = new Map<string, Sums>();
  #isTrafficFollowed = false;
  #hasTrafficGap = false;
  /** Why the last sample left something out, by service id. */
  readonly #problems = new Map<string, string>();

  constructor(parts: HistoryParts) {
    this.#parts = parts;
    this.#tasks = new TaskGauges(parts);
    this.#originMs = parts.clock.wallMs() - parts.clock.nowMs();
  }

  /** Samples until `signal` aborts, then saves the history. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    // The read has no time limit: a recorder that began without the file would overwrite it.
    await awaitSignal(this.#load(), signal);
    this.#measureHost();
    let sampledAtMs = this.#nowMs();
    let savedAtMs = this.#nowMs();
    try {
      for (;;) {
        // Samples at the ends of steps give each step exactly one. An interval under a second joins the next.
        const dueMs = (Math.floor((this.#nowMs() + 1000) / sampleMs) + 1) * sampleMs;
        await clock.sleep(Math.max(0, dueMs - this.#nowMs()), signal);
        const nowMs = this.#nowMs();
        await this.#sample(nowMs, nowMs - sampledAtMs, signal);
        sampledAtMs = nowMs;
        if (nowMs - savedAtMs < saveEveryMs) continue;
        savedAtMs = nowMs;
        await this.#save();
      }
    } finally {
      await this.#save();
    }
  }

  /** The proxy's reports arrive only during a session. Without one, the route figures have a gap. */
  followTraffic(isFollowed: boolean): void {
    this.#isTrafficFollowed = isFollowed;
    if (!isFollowed) this.#hasTrafficGap = true;
  }

  countTraffic({ first, versions }: TrafficReport): void {
    // The proxy has dropped what it had counted before a first report.
    if (first) this.#hasTrafficGap = true;
    for (const { serviceId, requests, errors, latencySumMs } of versions) {
      if (requests + errors === 0) continue;
      const [all, failed, latency] = this.#traffic.get(serviceId) ?? [0, 0, 0];
      this.#traffic.set(serviceId, [all + requests, failed + errors, latency + latencySumMs]);
    }
  }

  reportHistory({ serviceId, range, nowMs }: ReportHistoryRequest): Promise<HistoryReport> {
    if (!isHistoryRange(range)) return Promise.reject(invalid('it does not keep this range'));
    const { stepMs } = historyRanges[range];
    const lastStep = Math.floor(nowMs / stepMs) + Math.round((this.#nowMs() - nowMs) / stepMs);
    const read = (key: string): readonly Sums[] => this.#table.read(key, range, lastStep);
    const use = read(useKey(serviceId));
    const route = read(routeKey(serviceId));
    const steps = read(coverageKey).map((coverage, index) =>
      stepOf(coverage, use[index], route[index]),
    );
    return Promise.resolve(
      newHistoryReport({
        steps,
        hadTasks: this.#table.series.has(useKey(serviceId)),
        hadRequests: this.#table.series.has(routeKey(serviceId)),
        problem: this.#problems.get(serviceId) ?? '',
      }),
    );
  }

  async reportHostUse(_request: unknown, { signal }: ServerCall): Promise<HostUseReport> {
    const { clock, imageStore } = this.#parts;
    const measured = withDeadline({ clock, durationMs: diskMs, signal }, (inner) =>
      Promise.resolve(imageStore?.disk(inner)),
    );
    const disk = await orUndefined(measured, signal);
    return newHostUseReport({
      cpuPercent: this.#hostUse?.cpuPercent ?? unknown,
      memoryBytes: this.#hostReading?.memoryBytes ?? unknown,
      diskUsedBytes: disk === undefined ? unknown : (disk.bytes * disk.usedPercent) / 100,
      diskBytes: disk?.bytes ?? unknown,
    });
  }

  #nowMs(): number {
    return this.#originMs + this.#parts.clock.nowMs();
  }

  async #sample(nowMs: number, passedMs: number, signal: AbortSignal): Promise<void> {
    const seconds = passedMs / 1000;
    const hasTraffic = this.#isTrafficFollowed && !this.#hasTrafficGap;
    const traffic = hasTraffic ? [...this.#traffic] : [];
    this.#traffic.clear();
    this.#hasTrafficGap = !this.#isTrafficFollowed;
    this.#measureHost();
    const uses = [['', this.#hostUse] as const, ...(await this.#tasks.measure(signal))];
    this.#problems.clear();
    this.#table.advance(nowMs - sampleMs / 2);
    this.#table.add(coverageKey, [seconds, hasTraffic ? seconds : 0, 0]);
    const add = (serviceId: string, key: string, sums: Sums): void => {
      if (!this.#table.add(key, sums))
        this.#problems.set(serviceId, `it keeps at most ${limits.historySeries} series`);
    };
    for (const [id, use] of uses) {
      if (use === undefined)
        this.#problems.set(id, `it cannot read ${id === '' ? '/proc' : "its tasks' cgroups"}`);
      const { cpuPercent = 0, memoryBytes = 0 } = use ?? {};
      add(id, useKey(id), [cpuPercent * seconds, memoryBytes * seconds, use ? 0 : seconds]);
    }
    for (const [id, sums] of traffic) add(id, routeKey(id), sums);
  }

  #measureHost(): void {
    const before = this.#hostReading;
    const now = this.#parts.gauges.host();
    this.#hostReading = now;
    this.#hostUse = undefined;
    if (before === undefined || now === undefined || now.totalTicks <= before.totalTicks) return;
    const share = (now.busyTicks - before.busyTicks) / (now.totalTicks - before.totalTicks);
    const cpuPercent = Math.min(1, Math.max(0, share)) * now.cpus * 100;
    this.#hostUse = { cpuPercent, memoryBytes: now.memoryBytes };
  }

  async #load(): Promise<void> {
    const { clock } = this.#parts;
    const stored = await this.#withFile(
      'cannot read the history; starting without it',
      loadHistory,
    );
    if (stored === undefined) return;
    this.#table = stored.table;
    const nowMs = Math.max(stored.table.timeMs, clock.wallMs() + stored.aheadMs);
    this.#originMs = nowMs - clock.nowMs();
  }

  async #save(): Promise<void> {
    const { clock } = this.#parts;
    const stored = { table: this.#table, aheadMs: this.#nowMs() - clock.wallMs() };
    if (stored.table.series.size === 0) return;
    await this.#withFile('cannot save the history', (disk, path) =>
      awaitWithin({ clock, durationMs: saveMs }, saveHistory(disk, path, stored)),
    );
  }

  /** Logs a failure and returns undefined: no fault of this file may stop the node. */
  async #withFile<T>(
    failure: string,
    work: (disk: Disk, path: string) => Promise<T>,
  ): Promise<T | undefined> {
    const { disk, directory, log } = this.#parts;
    try {
      return await work(disk, `${directory}/history`);
    } catch (error) {
      if (!isShoalError(error)) throw error;
      if (error.code !== 'notFound') log.at('warn', failure, { error });
      return undefined;
    }
  }
}

function stepOf(
  [seconds, trafficSeconds]: Sums,
  [cpu, memory, unmeasuredSeconds]: Sums = [0, 0, 0],
  [requests, errors, latency]: Sums = [0, 0, 0],
): HistoryStep {
  return newHistoryStep({
    sampled: seconds > 0,
    cpuPercent: mean(cpu, seconds - unmeasuredSeconds),
    memoryBytes: mean(memory, seconds - unmeasuredSeconds),
    requests: mean(requests, trafficSeconds),
    errors: mean(errors, trafficSeconds),
    latencySumMs: mean(latency, trafficSeconds),
  });
}

/** Less than half a second is a rounding error, not a measurement. */
function mean(sum: number, seconds: number): number {
  return seconds < 0.5 ? unknown : sum / seconds;
}
