// The first phase of an update with a canary: one new task runs beside its slot's old task, and nothing else is replaced.
import type { Canary, ServiceLifecycle } from '../../../proto/gen/objects.ts';
import { UpdateOrder } from '../../../proto/gen/specs.ts';
import type { DecideTime } from '../../store/decider.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { percentText } from '../../traffic/rollout-words.ts';
import { remainingMs } from '../slot/decision-time.ts';
import type { SlotProgress } from './slot-progress.ts';
import { replaceStep, type UpdateStep } from './slot-steps.ts';
import { isUp } from '../../store/task-state.ts';

interface CanaryWork {
  readonly view: StoreView;
  readonly status: ServiceLifecycle;
  readonly slots: readonly SlotProgress[];
}

export interface CanaryPlan {
  readonly status: ServiceLifecycle;
  readonly steps: readonly UpdateStep[];
  readonly wakeAtMs: number | undefined;
}

/** Starts the canary, notes when it runs, and promotes it when its time and `extraMs` are over. It is skipped if no old task runs. */
export function planCanary(
  { view, status, slots }: CanaryWork,
  { canary, extraMs }: { readonly canary: Canary; readonly extraMs: number },
  now: DecideTime,
): CanaryPlan {
  const rest = { status, steps: [], wakeAtMs: undefined };
  const over = { ...rest, status: promoted(status, now.clusterMs) };
  if (canary.sinceMs === 0 && !slots.some(hasOldTask)) return over;
  const usable = slots.filter(({ name }) => !status.failedSlots.includes(name));
  const tasks = usable.flatMap(({ fresh }) => fresh.filter((task) => isNew(task, status)));
  if (tasks.length === 0) {
    const due = usable.filter((slot) => slot.isDue && slot.awaySinceMs === undefined);
    // The canary of an interrupted update makes way for this one.
    const slot = due.find(({ stale }) => stale.length > 1) ?? due.find(hasOldTask) ?? due[0];
    return slot ? { ...rest, steps: [replaceStep(view, slot, UpdateOrder.startFirst)] } : over;
  }
  if (canary.sinceMs === 0 && !tasks.some(isUp)) return rest;
  const running = withRunning(status, canary, now.clusterMs);
  if (canary.durationMs === 0) return { ...rest, status: running };
  const delay = { sinceMs: canary.sinceMs || now.clusterMs, delayMs: canary.durationMs + extraMs };
  const restMs = remainingMs(delay, now);
  return restMs === 0 ? over : { ...rest, status: running, wakeAtMs: now.nowMs + restMs };
}

export function promoted(status: ServiceLifecycle, clusterMs: number): ServiceLifecycle {
  const message = 'update in progress: canary promoted';
  return withCanary({ ...status, message, isHeld: false }, { endedAtMs: Math.max(1, clusterMs) });
}

/** Stops the new tasks of a failed canary wherever an old task still serves. */
export function withdrawSteps({ status, slots }: CanaryWork): readonly UpdateStep[] {
  return slots
    .filter(hasOldTask)
    .map(({ slot, fresh }) => ({
      slot,
      stop: fresh.filter((task) => isNew(task, status)),
      create: undefined,
    }))
    .filter(({ stop }) => stop.length > 0);
}

export function hasOldTask({ stale }: SlotProgress): boolean {
  return stale.some(isUp);
}

function withRunning(status: ServiceLifecycle, canary: Canary, nowMs: number): ServiceLifecycle {
  const { share, durationMs, sinceMs } = canary;
  const end = durationMs === 0 ? 'until "shoal service promote"' : `for ${durationMs / 1000} s`;
  const message = `update in progress: the canary gets ${percentText(share)} of the requests ${end}`;
  if (sinceMs > 0 && message === status.message) return status;
  return withCanary(
    { ...status, message, isHeld: false },
    { sinceMs: sinceMs || Math.max(1, nowMs) },
  );
}

function withCanary(status: ServiceLifecycle, change: Partial<Canary>): ServiceLifecycle {
  const { traffic } = status;
  if (traffic?.canary === undefined) return status;
  return { ...status, traffic: { ...traffic, canary: { ...traffic.canary, ...change } } };
}

function isNew({ revision }: TaskRow, { specVersion }: ServiceLifecycle): boolean {
  return revision.version >= specVersion;
}
