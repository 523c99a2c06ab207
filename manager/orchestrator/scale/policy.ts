/** The autoscaler's rules. They see only numbers: loads, a count and the time. */
import type { ScaleSettings } from '../../../proto/gen/specs.ts';

/** The windows over which a load is averaged. */
export const burstWindowMs = 1_000;
export const steadyWindowMs = 10_000;

/** The multiples of the replicas' target above which the service scales up. */
const burstTolerance = 2;
const steadyTolerance = 1.1;
/** The multiples of their target within which the remaining replicas must stay. The gap to the tolerances prevents oscillation. */
const burstHeadroom = 1;
const steadyHeadroom = 0.85;
/** Standard deviations by which a count of requests must exceed the target, so that chance does not scale a quiet service. */
const deviations = 4;
/** How long the CPU use that starting tasks cause is not taken for load. */
const startingMs = 15_000;
/** The limit of `Memory.patience`. */
const patienceMax = 8;

/** One measure of a whole service's load. */
export interface Load {
  readonly kind: 'requests' | 'rate' | 'cpu';
  /** Per replica. */
  readonly target: number;
  /** The averages over the two windows. */
  readonly burst: number;
  readonly steady: number;
  /** While false, the averages are only lower bounds. */
  readonly isComplete: boolean;
}

export interface Situation {
  readonly settings: Pick<ScaleSettings, 'min' | 'max' | 'downAfterMs'>;
  readonly replicas: number;
  readonly loads: readonly Load[];
  /** True while something else forbids scaling down. */
  readonly isHeld: boolean;
  readonly nowMs: number;
}

/** A figure, and the replicas that it asks for. */
export interface Need {
  readonly replicas: number;
  readonly load: Load;
  readonly value: number;
}

/** What the leader remembers of a service. A new leader starts without it, which only delays scaling down. */
export interface Memory {
  readonly replicas: number;
  readonly raisedMs: number;
  readonly loweredMs: number;
  /** The multiple of `downAfterMs` to wait. It grows when load returns soon after a step down. */
  readonly patience: number;
  /** Since when the load has not asked for more replicas than there are. */
  readonly copesSinceMs: number;
  /** Since when fewer replicas would have sufficed, and the highest need in that time. */
  readonly quiet?: { readonly sinceMs: number; readonly peak: Need | undefined } | undefined;
}

export interface ScaleDecision {
  readonly memory: Memory;
  readonly replicas: number;
  /** The reason of a new count, or the need that `max` leaves unmet. */
  readonly need?: Need | undefined;
}

export function judge(before: Memory | undefined, situation: Situation): ScaleDecision {
  const { settings, replicas, loads, isHeld, nowMs } = situation;
  const memory = noteCount(before, situation);
  const excess = highest(
    loads.flatMap((load) => excessOf(load, replicas, nowMs - memory.raisedMs)),
  );
  if (excess !== undefined) {
    const raised = Math.min(settings.max, excess.replicas);
    const busy = { ...memory, copesSinceMs: nowMs, quiet: undefined };
    return { memory: busy, replicas: raised, need: excess };
  }
  const need = highest(loads.flatMap(needsOf));
  const isKnown = need !== undefined && loads.every(({ isComplete }) => isComplete);
  if (!isKnown || isHeld || Math.max(need.replicas, settings.min) >= replicas)
    return { memory: { ...memory, quiet: undefined }, replicas };
  const sinceMs = memory.quiet?.sinceMs ?? nowMs;
  const waitMs = settings.downAfterMs * memory.patience;
  // At first, the averages still contain the load that has just ended.
  const isSettled = nowMs - sinceMs >= Math.min(steadyWindowMs, waitMs / 2);
  const peak = isSettled ? highest([memory.quiet?.peak ?? need, need]) : undefined;
  const waiting = { ...memory, quiet: { sinceMs, peak } };
  if (peak === undefined || nowMs - sinceMs < waitMs) return { memory: waiting, replicas };
  const lowered = Math.max(settings.min, peak.replicas, Math.ceil(replicas / 2));
  return { memory: waiting, replicas: lowered, need: peak };
}

/** Learns of a new count from the store rather than from a verdict, whose change set may be refused. */
function noteCount(memory: Memory | undefined, { settings, replicas, nowMs }: Situation): Memory {
  if (memory === undefined)
    return {
      replicas,
      raisedMs: -Infinity,
      loweredMs: -Infinity,
      patience: 1,
      copesSinceMs: nowMs,
    };
  if (replicas === memory.replicas) return memory;
  const changed = { ...memory, replicas, quiet: undefined };
  if (replicas < memory.replicas) return { ...changed, loweredMs: nowMs };
  if (memory.raisedMs > memory.loweredMs) return { ...changed, raisedMs: nowMs };
  const wasEarly = nowMs - memory.loweredMs <= 2 * settings.downAfterMs * memory.patience;
  const patience = wasEarly ? Math.min(patienceMax, 4 * memory.patience) : 1;
  return { ...changed, raisedMs: nowMs, patience };
}

/** The averages that are clearly above what the replicas should carry. */
function excessOf(load: Load, replicas: number, sinceRaisedMs: number): readonly Need[] {
  if (load.kind === 'cpu' && sinceRaisedMs < startingMs) return [];
  const capacity = replicas * load.target;
  const limit = (tolerance: number, windowMs: number): number => {
    const chance = load.kind === 'cpu' ? 0 : Math.sqrt((capacity * 1_000) / windowMs);
    return Math.max(capacity * tolerance, capacity + deviations * chance);
  };
  // The first step of a burst may have seen only its beginning.
  const isRising = sinceRaisedMs <= 2 * burstWindowMs;
  const burstLimit = isRising ? capacity * steadyTolerance : limit(burstTolerance, burstWindowMs);
  return [
    ...(load.burst > burstLimit ? [load.burst] : []),
    ...(load.steady > limit(steadyTolerance, steadyWindowMs) ? [load.steady] : []),
  ].map((value) => ({ replicas: Math.ceil(value / load.target), load, value }));
}

/** The replicas that each average needs to stay well below a scale-up. */
function needsOf(load: Load): readonly Need[] {
  const need = (value: number, headroom: number): Need => ({
    replicas: Math.ceil(value / (load.target * headroom)),
    load,
    value,
  });
  return [need(load.steady, steadyHeadroom), need(load.burst, burstHeadroom)];
}

function highest(needs: readonly Need[]): Need | undefined {
  return needs.toSorted((left, right) => right.replicas - left.replicas)[0];
}
