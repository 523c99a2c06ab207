// The first phase of an update with a canary: its share of the slots runs a new task beside the old one, and nothing else is replaced.
import { reasonAs, untilPromotedText } from '../../../common/pure/cluster/reason-formats.ts';
import type { Canary, ServiceLifecycle } from '../../../proto/gen/objects.ts';
import { UpdateOrder } from '../../../proto/gen/specs.ts';
import { canaryShareOf } from '../../specs/services/open-canary.ts';
import type { DecideTime } from '../../store/decider.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { percentText } from '../../traffic/rollout-words.ts';
import { remainingMs } from '../slot/decision-time.ts';
import { isPending } from './pending-slots.ts';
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

interface CanaryOptions {
  readonly canary: Canary;
  /** How long the canary may outlast its time while the verdict is to wait. */
  readonly extraMs: number;
  /** The canary gets all requests in that time, so that it is not promoted untried. */
  readonly wantsAll: boolean;
}

/** Starts the canary's tasks, notes when they run, and promotes them when their time is over. It is skipped if no old task runs. */
export function planCanary(
  work: CanaryWork,
  { canary, extraMs, wantsAll }: CanaryOptions,
  now: DecideTime,
): CanaryPlan {
  const { view, status, slots } = work;
  const rest = { status, steps: [], wakeAtMs: undefined };
  const over = { ...rest, status: promoted(status, now.clusterMs) };
  if (canary.sinceMs === 0 && !slots.some(hasOldTask)) return over;
  const usable = slots.filter(({ name }) => !status.failedSlots.includes(name));
  const taken = usable.filter(({ fresh }) => fresh.some((task) => isNew(task, status)));
  const missing = Math.max(1, Math.ceil(canary.share * slots.length - 1e-9)) - taken.length;
  const steps = slotsToTake(usable, missing).map((slot) =>
    replaceStep(view, slot, UpdateOrder.startFirst),
  );
  if (steps.length > 0) return { ...rest, steps };
  if (taken.length === 0) return over;
  const fresh = taken.filter((slot) => slot.fresh.some(isUp)).length;
  // The canary does without the tasks that no node has room for.
  const unplaced = taken.filter((slot) => isPending(view, slot)).length;
  if (canary.sinceMs === 0 && (fresh === 0 || fresh + unplaced < taken.length)) return rest;
  const sinceMs = canary.sinceMs || Math.max(1, now.clusterMs);
  const ownMs =
    canary.durationMs === 0 ? Infinity : remainingMs({ sinceMs, delayMs: canary.durationMs }, now);
  const restMs = ownMs || remainingMs({ sinceMs, delayMs: canary.durationMs + extraMs }, now);
  if (restMs === 0) return over;
  const next = { ...canary, sinceMs, takesAll: canary.takesAll || (ownMs === 0 && wantsAll) };
  const share = canaryShareOf(next, { fresh, old: slots.filter(hasOldTask).length });
  const wakeAtMs = restMs === Infinity ? undefined : now.nowMs + restMs;
  return { ...rest, status: withRunning(status, next, share), wakeAtMs };
}

/** The canary of an interrupted update makes way for this one, however large it was. */
function slotsToTake(usable: readonly SlotProgress[], count: number): readonly SlotProgress[] {
  if (count <= 0) return [];
  const due = usable.filter((slot) => slot.isDue && slot.awaySinceMs === undefined);
  const doubled = due.filter(({ stale }) => stale.length > 1);
  const ordered = new Set([...doubled, ...due.filter(hasOldTask), ...due]);
  return [...ordered].slice(0, Math.max(count, doubled.length));
}

export function promoted(status: ServiceLifecycle, clusterMs: number): ServiceLifecycle {
  const message = reasonAs('promoted', 'update');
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

function withRunning(status: ServiceLifecycle, canary: Canary, share: number): ServiceLifecycle {
  const { durationMs, takesAll } = canary;
  const time = durationMs === 0 ? untilPromotedText : `for ${durationMs / 1000} s`;
  const end = takesAll ? 'until it has served one' : time;
  const message = reasonAs('canary', 'update', `gets ${percentText(share)} of the requests ${end}`);
  if (status.traffic?.canary?.sinceMs === canary.sinceMs && message === status.message)
    return status;
  return withCanary({ ...status, message, isHeld: false }, canary);
}

function withCanary(status: ServiceLifecycle, change: Partial<Canary>): ServiceLifecycle {
  const { traffic } = status;
  if (traffic?.canary === undefined) return status;
  return { ...status, traffic: { ...traffic, canary: { ...traffic.canary, ...change } } };
}

function isNew({ revision }: TaskRow, { specVersion }: ServiceLifecycle): boolean {
  return revision.version >= specVersion;
}
