import type { ServiceId } from '../../../common/pure/ids.ts';
import { isServing } from '../../specs/tasks/serving.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { noTaskVersion, type TrafficView } from '../../traffic/traffic-view.ts';
import { catchUpWindowMs, type Backlog } from './catch-up.ts';
import { burstWindowMs, steadyWindowMs, type Load, type Need } from './policy.ts';

/** The CPU use of all tasks of a service, in percent of one core. */
export type CpuReading = Pick<Load, 'burst' | 'steady' | 'isComplete'>;

/** The observed state that the autoscaler reads. It does not change during a decision. */
export interface LoadSources {
  readonly traffic: TrafficView;
  readonly cpu: { read(serviceId: ServiceId, nowMs: number, fromMs: number): CpuReading };
  /** For how long a service is known to have had no connection from another container. */
  readonly callers: { quietMs(serviceId: ServiceId): number };
}

/** Reads the load of a service for each target that it has. Nothing before `fromMs` counts. */
export function loadsOf(
  { traffic, cpu }: LoadSources,
  view: StoreView,
  { id: serviceId, current }: ServiceRow,
  { nowMs, fromMs }: { readonly nowMs: number; readonly fromMs: number },
): readonly Load[] {
  const { requests = 0, rate = 0, cpu: percent = 0 } = current.spec.scaling ?? {};
  if (fromMs >= nowMs) return [];
  const loads: Load[] = [];
  if (requests + rate > 0) {
    const averages = (fullMs: number): Averages => {
      const windowMs = Math.min(fullMs, nowMs - fromMs);
      const { sum, isComplete } = traffic.read(view, { serviceId, nowMs, windowMs });
      return {
        requests: sum.meanInFlight * (windowMs / fullMs),
        rate: (sum.requests * 1_000) / fullMs,
        isComplete: isComplete && windowMs === fullMs,
      };
    };
    const burst = averages(burstWindowMs);
    const steady = averages(steadyWindowMs);
    const { isComplete } = steady;
    for (const [kind, target] of [
      ['requests', requests],
      ['rate', rate],
    ] as const)
      loads.push({ kind, target, isComplete, burst: burst[kind], steady: steady[kind] });
  }
  if (percent > 0)
    loads.push({ kind: 'cpu', target: percent, ...cpu.read(serviceId, nowMs, fromMs) });
  return loads.filter(({ target }) => target > 0);
}

interface Averages {
  readonly requests: number;
  readonly rate: number;
  readonly isComplete: boolean;
}

export function backlogOf(
  traffic: TrafficView,
  view: StoreView,
  serviceId: ServiceId,
  nowMs: number,
): Backlog {
  const { sum, byVersion } = traffic.read(view, { serviceId, nowMs, windowMs: catchUpWindowMs });
  return {
    hasTask: view.tasksOfService(serviceId).some((task) => isServing(view, task)),
    inFlight: sum.inFlight,
    isAnswering: [...byVersion].some(
      ([version, { requests, abandoned }]) =>
        version !== noTaskVersion && requests - abandoned > 0.01,
    ),
    nowMs,
  };
}

/** Puts a figure into words, such as `341 requests in flight, target 50 per replica`. */
export function describeNeed({ load: { kind, target }, value }: Need): string {
  const shown = value < 10 ? Math.round(value * 10) / 10 : Math.round(value);
  if (kind === 'cpu') return `${shown}% CPU, target ${target}% per replica`;
  const unit = kind === 'rate' ? 'per second' : 'in flight';
  return `${shown} requests ${unit}, target ${target} per replica`;
}
