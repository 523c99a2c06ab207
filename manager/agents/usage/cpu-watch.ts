import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { ServiceId } from '../../../common/pure/ids.ts';
import { newReportUsageRequest, type ServiceUsageReport } from '../../../proto/gen/usage.ts';
import { usageReportsClient } from '../../../proto/rpc/usage.ts';
import type { CpuReading } from '../../orchestrator/scale/loads.ts';
import { steadyWindowMs } from '../../orchestrator/scale/policy.ts';
import { StartUps } from '../../orchestrator/scale/start-up.ts';
import { upSinceMs } from '../../specs/tasks/exits.ts';
import { isUp } from '../../store/task-state.ts';
import { noTaskVersion, type TrafficView } from '../../traffic/traffic-view.ts';
import { pollServices, usageReportMs, type ServicePollParts } from './service-poll.ts';

/** Pause between two rounds. An engine takes up to a second for a reading. */
const pauseMs = 1_000;

interface CpuWatchParts extends ServicePollParts {
  readonly traffic: TrafficView;
}

interface Sample {
  readonly atMs: number;
  readonly percent: number;
  /** The most CPU use that the route's answered requests explain: one core for each while it lasts. */
  readonly explained: number;
  readonly isComplete: boolean;
}

interface Watched {
  readonly samples: readonly Sample[];
  readonly startUps: StartUps;
}

/** Measures on the leader the CPU use of the services that scale by it, without that of starting tasks. */
export class CpuWatch {
  readonly #parts: CpuWatchParts;
  #services = new Map<ServiceId, Watched>();

  constructor(parts: CpuWatchParts) {
    this.#parts = parts;
  }

  read(serviceId: ServiceId, nowMs: number, fromMs: number): CpuReading {
    const samples = this.#recent(serviceId, nowMs).filter(({ atMs }) => atMs > fromMs + pauseMs);
    const sum = samples.reduce((total, { percent }) => total + percent, 0);
    return {
      burst: samples.at(-1)?.percent ?? 0,
      steady: sum / Math.max(1, samples.length),
      isComplete: samples.at(-1)?.isComplete === true,
    };
  }

  /** Measures until `signal` aborts. */
  run(signal: AbortSignal): Promise<void> {
    return pollServices(
      this.#parts,
      {
        selects: ({ current }) => (current.spec.scaling?.cpu ?? 0) > 0,
        pauseMs,
        ask: (node, ids) => usageOn(node, ids, signal),
        take: (answers) => {
          this.#services = new Map([...answers].map(([id, nodes]) => [id, this.#next(id, nodes)]));
        },
      },
      signal,
    );
  }

  #next(id: ServiceId, nodes: readonly (readonly ServiceUsageReport[])[]): Watched {
    const atMs = this.#parts.clock.nowMs();
    const earlier = this.#recent(id, atMs);
    const startUps = this.#services.get(id)?.startUps ?? new StartUps();
    const reports = nodes.map((services) => services.find(({ serviceId }) => serviceId === id));
    const { running, starting } = this.#split(id, reports, startUps);
    const explained = this.#explained(id, atMs);
    // The first answers of a task come at the end of its start, and explain none of it.
    const ignored = Math.max(0, starting - Math.min(explained, earlier.at(-1)?.explained ?? 0));
    const isMeasured = reports.length > 0 && reports.every((one) => one?.unmeasured === 0);
    const percent = Math.max(0, running - ignored);
    const sample = { atMs, percent, explained, isComplete: isMeasured && ignored === 0 };
    return { samples: [...earlier, sample], startUps };
  }

  /** The CPU use of the tasks that are up, and the part of it that may be their start. */
  #split(
    id: ServiceId,
    reports: readonly (ServiceUsageReport | undefined)[],
    startUps: StartUps,
  ): { readonly running: number; readonly starting: number } {
    const view = this.#parts.view();
    const wallMs = this.#parts.clock.wallMs();
    const percents = new Map(
      reports.flatMap((one) => one?.taskCpu ?? []).map((one) => [one.taskId, percentOf(one)]),
    );
    const tasks = view
      .tasksOfService(id)
      .filter((task) => isUp(task) && percents.has(task.id))
      .map((task) => ({
        run: `${task.id}/${task.restart?.exits ?? 0}`,
        specVersion: task.revision.version,
        ageMs: wallMs - upSinceMs(task),
        percent: percents.get(task.id) ?? 0,
      }));
    return {
      running: tasks.reduce((sum, { percent }) => sum + percent, 0),
      starting: startUps.note(tasks, view.service(id)?.current.spec.scaling?.cpu ?? 0),
    };
  }

  #explained(serviceId: ServiceId, nowMs: number): number {
    const { view, traffic } = this.#parts;
    const versions = (version: number): boolean => version !== noTaskVersion;
    const { sum } = traffic.read(view(), { serviceId, nowMs, windowMs: pauseMs, versions });
    const isAnswering = sum.requests > 2 * sum.abandoned;
    return isAnswering ? 100 * Math.min(sum.meanInFlight, sum.latencySumMs / pauseMs) : 0;
  }

  #recent(serviceId: ServiceId, nowMs: number): readonly Sample[] {
    const samples = this.#services.get(serviceId)?.samples ?? [];
    return samples.filter(({ atMs }) => atMs > nowMs - steadyWindowMs);
  }
}

async function usageOn(
  node: RpcChannel,
  serviceIds: readonly ServiceId[],
  signal: AbortSignal,
): Promise<readonly ServiceUsageReport[]> {
  try {
    const request = newReportUsageRequest({ serviceIds });
    const options = { signal, deadlineMs: usageReportMs };
    return (await usageReportsClient(node).reportUsage(request, options)).services;
  } catch (error) {
    if (isShoalError(error) || signal.aborted) return [];
    throw error;
  }
}

/** A figure that cannot be true counts as 0. */
function percentOf(report: { readonly cpuPercent: number } | undefined): number {
  const percent = report?.cpuPercent ?? 0;
  return percent > 0 && percent < 1e6 ? percent : 0;
}
