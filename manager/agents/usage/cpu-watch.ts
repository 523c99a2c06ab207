import type { Clock } from '../../../common/ports/clock.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { NodeId, ServiceId } from '../../../common/pure/ids.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { NodeState, Table } from '../../../proto/gen/objects.ts';
import { newReportUsageRequest, type ServiceUsageReport } from '../../../proto/gen/usage.ts';
import { usageReportsClient } from '../../../proto/rpc/usage.ts';
import type { CpuReading } from '../../orchestrator/scale/loads.ts';
import { steadyWindowMs } from '../../orchestrator/scale/policy.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { isUp } from '../../store/task-state.ts';

/** Time that `shoal top` waits for each node's report. */
export const usageReportMs = 5_000;

/** Pause between two rounds. An engine takes up to a second for a reading. */
const pauseMs = 1_000;

interface CpuWatchParts {
  readonly view: () => StoreView;
  readonly subscribe: (handler: (events: readonly StoreEvent[]) => void) => () => void;
  readonly channelTo: (nodeId: NodeId) => RpcChannel;
  readonly clock: Clock;
}

interface Sample {
  readonly atMs: number;
  readonly percent: number;
  readonly isComplete: boolean;
}

/** Measures on the leader the CPU use of the services that scale by it. It asks only their nodes, and sleeps while there is none. */
export class CpuWatch {
  readonly #parts: CpuWatchParts;
  #samples = new Map<ServiceId, readonly Sample[]>();

  constructor(parts: CpuWatchParts) {
    this.#parts = parts;
  }

  read(serviceId: ServiceId, nowMs: number): CpuReading {
    const samples = this.#recent(serviceId, nowMs);
    const sum = samples.reduce((total, { percent }) => total + percent, 0);
    return {
      burst: samples.at(-1)?.percent ?? 0,
      steady: sum / Math.max(1, samples.length),
      isComplete: samples.at(-1)?.isComplete === true,
    };
  }

  /** Measures until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { view, subscribe, clock } = this.#parts;
    const ids = new Set([...view().eachService()].filter(scalesByCpu).map(({ id }) => id));
    const added = new Wakeup();
    const unsubscribe = subscribe((events) => {
      for (const event of events) {
        if (event.table !== Table.services || !event.after || !scalesByCpu(event.after)) continue;
        ids.add(event.after.id);
        added.notify();
      }
    });
    try {
      while (!signal.aborted) {
        for (const id of ids) if (!scalesByCpu(view().service(id))) ids.delete(id);
        await this.#round([...ids], signal);
        if (ids.size === 0) await added.wait(signal);
        else await clock.sleep(pauseMs, signal).catch(() => undefined);
      }
    } finally {
      unsubscribe();
    }
  }

  async #round(ids: readonly ServiceId[], signal: AbortSignal): Promise<void> {
    const places = ids.map((id) => ({ id, nodeIds: nodesOf(this.#parts.view(), id) }));
    const asked = [...new Set(places.flatMap(({ nodeIds }) => nodeIds))];
    const answers = new Map(
      await Promise.all(asked.map(async (id) => [id, await this.#ask(id, ids, signal)] as const)),
    );
    const atMs = this.#parts.clock.nowMs();
    this.#samples = new Map(
      places.map(({ id, nodeIds }) => {
        const reports = nodeIds.map((node) =>
          answers.get(node)?.find((one) => one.serviceId === id),
        );
        const percent = reports.reduce((total, one) => total + percentOf(one), 0);
        const isComplete = reports.length > 0 && reports.every((one) => one?.unmeasured === 0);
        return [id, [...this.#recent(id, atMs), { atMs, percent, isComplete }]];
      }),
    );
  }

  async #ask(
    nodeId: NodeId,
    serviceIds: readonly ServiceId[],
    signal: AbortSignal,
  ): Promise<readonly ServiceUsageReport[]> {
    try {
      const client = usageReportsClient(this.#parts.channelTo(nodeId));
      const options = { signal, deadlineMs: usageReportMs };
      return (await client.reportUsage(newReportUsageRequest({ serviceIds }), options)).services;
    } catch (error) {
      if (isShoalError(error) || signal.aborted) return [];
      throw error;
    }
  }

  #recent(serviceId: ServiceId, nowMs: number): readonly Sample[] {
    return this.#samples.get(serviceId)?.filter(({ atMs }) => atMs > nowMs - steadyWindowMs) ?? [];
  }
}

function scalesByCpu(service: ServiceRow | undefined): boolean {
  return (service?.current.spec.scaling?.cpu ?? 0) > 0;
}

/** The nodes that are not down and run a task of the service. */
function nodesOf(view: StoreView, serviceId: ServiceId): readonly NodeId[] {
  const running = view.tasksOfService(serviceId).filter(isUp);
  return [...new Set(running.map(({ nodeId }) => nodeId))].filter(
    (id) => (view.node(id)?.status.state ?? NodeState.nodeDown) !== NodeState.nodeDown,
  );
}

/** A figure that cannot be true counts as 0. */
function percentOf(report: ServiceUsageReport | undefined): number {
  const percent = report?.cpuPercent ?? 0;
  return percent > 0 && percent < 1e6 ? percent : 0;
}
