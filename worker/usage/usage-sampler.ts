import type { Clock } from '../../common/ports/clock.ts';
import type { ContainerStats, ContainerSummary, EngineApi } from '../../common/ports/engine-api.ts';
import type { ServerCall } from '../../common/ports/rpc.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { taskLabels } from '../../common/pure/docker/task-labels.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { orUndefined } from '../../common/run/failures.ts';
import { RecentResults } from '../../common/run/recent-results.ts';
import {
  newNodeUsageReport,
  newServiceUsageReport,
  newTaskCpu,
  type NodeUsageReport,
  type ReportUsageRequest,
  type ServiceUsageReport,
  type TaskCpu,
} from '../../proto/gen/usage.ts';
import type { UsageReportsServer } from '../../proto/rpc/usage.ts';

/** Time that a node waits for one reading. Engine 20.10 takes up to a second, because it collects at that interval. */
const usageEngineMs = 2_000;
/** Pause between the first two readings of a container, whose difference is its CPU use. */
const usageFirstIntervalMs = 500;
/** Age at which a container's reading is neither reported nor compared with a new one. */
const usageSampleAgeMs = 20_000;

export interface UsageSamplerParts {
  readonly nodeId: string;
  readonly engine: Pick<EngineApi, 'listContainers' | 'containerStats'>;
  readonly clock: Clock;
}

/** The latest attempt to read a container. */
interface Sample {
  readonly atMs: number;
  /** Absent if the attempt failed. */
  readonly stats?: ContainerStats;
  /** Absent until there are two readings to compare. */
  readonly cpuPercent?: number;
}

/**
 * Measures the containers of this node's tasks when a manager asks, and does nothing in between.
 * One round reads at most `limits.usageBatch` containers, those with the oldest samples first.
 */
export class UsageSampler implements UsageReportsServer {
  readonly #parts: UsageSamplerParts;
  readonly #reports: RecentResults<NodeUsageReport>;
  /** By container id. */
  readonly #samples = new Map<string, Sample>();

  constructor(parts: UsageSamplerParts) {
    this.#parts = parts;
    this.#reports = new RecentResults(() => parts.clock.nowMs(), limits.usageReuseMs);
  }

  reportUsage(
    { serviceIds }: ReportUsageRequest,
    { signal }: ServerCall,
  ): Promise<NodeUsageReport> {
    return this.#reports.run(serviceIds.join(), (inner) => this.#round(serviceIds, inner), signal);
  }

  async #round(serviceIds: readonly string[], signal: AbortSignal): Promise<NodeUsageReport> {
    const { clock } = this.#parts;
    const running = await this.#runningContainers(signal);
    const containers = running.filter(
      ({ Labels }) =>
        serviceIds.length === 0 || serviceIds.includes(Labels[taskLabels.serviceId] ?? ''),
    );
    const ids = new Set(running.map(({ Id }) => Id));
    for (const id of this.#samples.keys()) if (!ids.has(id)) this.#samples.delete(id);
    const sampledAtMs = (id: string): number =>
      this.#samples.get(id)?.atMs ?? Number.MIN_SAFE_INTEGER;
    const batch = containers
      .map(({ Id }) => Id)
      .toSorted((left, right) => sampledAtMs(left) - sampledAtMs(right))
      .slice(0, limits.usageBatch);
    await Promise.all(
      batch.map(async (id) => {
        const { stats, cpuPercent } = await this.#sample(id, signal);
        if (stats === undefined || cpuPercent !== undefined) return;
        await clock.sleep(usageFirstIntervalMs, signal);
        await this.#sample(id, signal);
      }),
    );
    return newNodeUsageReport({ services: this.#sumByService(containers, serviceIds.length > 0) });
  }

  async #runningContainers(signal: AbortSignal): Promise<readonly ContainerSummary[]> {
    const { engine, nodeId } = this.#parts;
    const filters = { label: [`${taskLabels.nodeId}=${nodeId}`] };
    const all = await this.#ask(signal, (inner) => engine.listContainers(filters, inner));
    return all.filter(({ State }) => State === 'running' || State === 'paused');
  }

  async #sample(id: string, signal: AbortSignal): Promise<Sample> {
    const { engine, clock } = this.#parts;
    const before = this.#recent(id)?.stats;
    const stats = await orUndefined(
      this.#ask(signal, (inner) => engine.containerStats(id, inner)),
      signal,
    );
    const sample = { atMs: clock.nowMs(), ...figuresOf(before, stats) };
    this.#samples.set(id, sample);
    return sample;
  }

  #ask<T>(signal: AbortSignal, call: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { clock } = this.#parts;
    const error = (): Error => new ShoalError('engineUnavailable', 'its engine does not respond');
    return withDeadline({ clock, durationMs: usageEngineMs, signal, error }, call);
  }

  #recent(id: string): Sample | undefined {
    const sample = this.#samples.get(id);
    const oldestMs = this.#parts.clock.nowMs() - usageSampleAgeMs;
    return sample !== undefined && sample.atMs >= oldestMs ? sample : undefined;
  }

  #sumByService(
    containers: readonly ContainerSummary[],
    listsTasks: boolean,
  ): ServiceUsageReport[] {
    const groups = Map.groupBy(containers, ({ Labels }) => Labels[taskLabels.serviceId] ?? '');
    return [...groups].map(([serviceId, group]) => {
      const sum = { serviceId, tasks: group.length, unmeasured: 0, cpuPercent: 0, memoryBytes: 0 };
      const taskCpu: TaskCpu[] = [];
      for (const { Id, Labels } of group) {
        const { stats, cpuPercent } = this.#recent(Id) ?? {};
        if (stats === undefined || cpuPercent === undefined) sum.unmeasured += 1;
        else {
          sum.cpuPercent += cpuPercent;
          sum.memoryBytes += stats.memoryBytes;
          taskCpu.push(newTaskCpu({ taskId: Labels[taskLabels.taskId] ?? '', cpuPercent }));
        }
      }
      return newServiceUsageReport({ ...sum, taskCpu: listsTasks ? taskCpu : [] });
    });
  }
}

/** Computes the CPU use between two readings with the formula of `docker stats`. */
function figuresOf(
  before: ContainerStats | undefined,
  stats: ContainerStats | undefined,
): Omit<Sample, 'atMs'> {
  // The engine reports zeros for a container that has just stopped.
  if (stats === undefined || stats.systemCpuNs === 0) return {};
  if (before === undefined) return { stats };
  const usedNs = stats.cpuNs - before.cpuNs;
  const passedNs = stats.systemCpuNs - before.systemCpuNs;
  if (usedNs < 0 || passedNs <= 0) return { stats };
  return { stats, cpuPercent: (usedNs / passedNs) * stats.cpus * 100 };
}
