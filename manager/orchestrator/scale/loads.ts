import type { ServiceId } from '../../../common/pure/ids.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { TrafficView } from '../../traffic/traffic-view.ts';
import { burstWindowMs, steadyWindowMs, type Load, type Need } from './policy.ts';

/** The CPU use of all tasks of a service, in percent of one core. */
export type CpuReading = Pick<Load, 'burst' | 'steady' | 'isComplete'>;

/** The observed state that the autoscaler reads. It does not change during a decision. */
export interface LoadSources {
  readonly traffic: TrafficView;
  readonly cpu: { read(serviceId: ServiceId, nowMs: number): CpuReading };
}

/** Reads the load of a service for each target that it has. */
export function loadsOf(
  { traffic, cpu }: LoadSources,
  view: StoreView,
  { id: serviceId, current }: ServiceRow,
  nowMs: number,
): readonly Load[] {
  const { requests = 0, rate = 0, cpu: percent = 0 } = current.spec.scaling ?? {};
  const loads: Load[] = [];
  if (requests + rate > 0) {
    const burst = traffic.read(view, { serviceId, nowMs, windowMs: burstWindowMs }).sum;
    const { sum, isComplete } = traffic.read(view, { serviceId, nowMs, windowMs: steadyWindowMs });
    const inFlight = { burst: burst.meanInFlight, steady: sum.meanInFlight };
    const perSecond = {
      burst: (burst.requests * 1_000) / burstWindowMs,
      steady: (sum.requests * 1_000) / steadyWindowMs,
    };
    loads.push(
      { kind: 'requests', target: requests, isComplete, ...inFlight },
      { kind: 'rate', target: rate, isComplete, ...perSecond },
    );
  }
  if (percent > 0) loads.push({ kind: 'cpu', target: percent, ...cpu.read(serviceId, nowMs) });
  return loads.filter(({ target }) => target > 0);
}

/** Puts a figure into words, such as `341 requests in flight, target 50 per replica`. */
export function describeNeed({ load: { kind, target }, value }: Need): string {
  const shown = value < 10 ? Math.round(value * 10) / 10 : Math.round(value);
  if (kind === 'cpu') return `${shown}% CPU, target ${target}% per replica`;
  const unit = kind === 'rate' ? 'per second' : 'in flight';
  return `${shown} requests ${unit}, target ${target} per replica`;
}
