import { interruptedRunMs } from '../../../common/pure/docker/restart-rules.ts';
import { TaskState, type ServiceLifecycle } from '../../../proto/gen/objects.ts';
import { RestartCondition } from '../../../proto/gen/specs.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isOccupied, isWanted, slotName, type Slot } from '../slot/slot.ts';
import type { Freshness } from '../slot/freshness.ts';
import { lastExitOf, upSinceMs } from '../../specs/tasks/exits.ts';
import {
  crashesMax,
  endedByItself,
  isWell,
  mustStayUp,
  repeats,
} from '../../specs/tasks/serving.ts';
import { hasRelapsed, unreadinessOf } from '../../specs/tasks/readiness.ts';

/** The progress of a rolling update in one slot. */
export interface SlotProgress {
  readonly slot: Slot;
  readonly name: string;
  /** Desired tasks that match the service's current spec. */
  readonly fresh: readonly TaskRow[];
  /** Desired tasks that have an outdated spec. */
  readonly stale: readonly TaskRow[];
  /** True when the slot has no up-to-date task and is waiting for its first one in this update. */
  readonly isDue: boolean;
  /** Tasks that the current update created in the slot, oldest first. */
  readonly updated: readonly TaskRow[];
  /** The newest of those has exited with 0, which is what a one-shot of `shoal deploy` should do. */
  readonly isDone: boolean;
  /**
   * Cluster time since which (at least) the slot's node has been unable to start the task: it
   * is stalled, or it was paused before the task was assigned. Undefined otherwise, and
   * for replicas.
   */
  readonly awaySinceMs: number | undefined;
}

/**
 * Computes the update progress of one slot. `isOpen` is false when the state of the slot's node
 * excludes it from the update.
 */
export function progressOf(
  slot: Slot,
  options: {
    readonly freshness: Freshness;
    readonly status: ServiceLifecycle | undefined;
    readonly isOpen: boolean;
    readonly isDeployed: boolean;
    readonly awaySinceMs: number | undefined;
  },
): SlotProgress {
  const { freshness, status, isOpen, awaySinceMs } = options;
  const fresh: TaskRow[] = [];
  const stale: TaskRow[] = [];
  for (const task of slot.tasks.filter(isWanted)) {
    (freshness.isStale(task) ? stale : fresh).push(task);
  }
  const since = status?.specVersion ?? Infinity;
  const updated = slot.tasks.filter((task) => task.byUpdate && task.revision.version >= since);
  const isOld = stale.length > 0 || hasEndedStale(slot, freshness);
  const isDue = isOpen && isOld && fresh.length === 0 && !isSpent(slot, updated);
  const isDone = options.isDeployed && isDoneOneShot(slot, updated);
  return { slot, name: slotName(slot), fresh, stale, isDue, updated, isDone, awaySinceMs };
}

/** The slot's history tells a one-shot from a worker whose new version exits at once. */
function isDoneOneShot(slot: Slot, updated: readonly TaskRow[]): boolean {
  const newest = updated.at(-1);
  if (newest?.reportedState !== TaskState.complete || mustStayUp(newest.revision.spec))
    return false;
  if (newest.revision.spec.task?.restart?.condition === RestartCondition.restartAny) return false;
  return slot.tasks
    .filter((task) => !updated.includes(task))
    .some(
      ({ reportedState, restart }) =>
        reportedState === TaskState.complete || (restart?.failures ?? 0) >= crashesMax,
    );
}

/**
 * True when the update already tried this slot: its new task exited and the restart policy did not
 * replace it. Any old task keeps running.
 */
function isSpent(slot: Slot, updated: readonly TaskRow[]): boolean {
  const newest = updated.at(-1);
  if (newest === undefined || newest !== slot.tasks.at(-1)) return false;
  return !isWanted(newest) && endedByItself(newest);
}

/**
 * True for a replica that ended permanently with an outdated spec: it still holds its slot and is
 * updated like any other. The global decider recreates the tasks of global services.
 */
function hasEndedStale(slot: Slot, freshness: Freshness): boolean {
  const newest = slot.tasks.at(-1);
  if (newest === undefined || slot.nodeId !== '' || slot.tasks.some(isWanted)) return false;
  return isOccupied(slot) && freshness.isStale(newest);
}

/**
 * Returns when the slot's first updated task started running or exited on its own. Undefined if
 * neither has happened, for example because its node was drained.
 */
export function settledAtMs({ updated }: SlotProgress): number | undefined {
  let firstMs: number | undefined;
  for (const task of updated) {
    const atMs = taskSettledAtMs(task);
    if (atMs !== undefined) firstMs = Math.min(firstMs ?? atMs, atMs);
  }
  return firstMs;
}

function taskSettledAtMs(task: TaskRow): number | undefined {
  const hasFailed = endedByItself(task) || staysUnready(task);
  // The monitoring begins again with the next run.
  if (!hasFailed && isWanted(task) && wasOnlyInterrupted(task))
    return isWell(task) ? upSinceMs(task) : undefined;
  return task.runningSinceMs || (hasFailed ? task : lastExitOf(task))?.appliedAtMs;
}

/** True if every run of the task's container so far has ended with its engine or its machine. */
function wasOnlyInterrupted({ restart }: TaskRow): boolean {
  return restart?.shortestRunMs === interruptedRunMs;
}

/**
 * Returns the first updated task created since `sinceMs` that failed before running or within
 * `monitorMs` of starting. Restarted tasks count too.
 */
export function failureIn(
  { updated, isDone }: SlotProgress,
  { monitorMs, sinceMs }: { readonly monitorMs: number; readonly sinceMs: number },
): TaskRow | undefined {
  if (isDone) return undefined;
  return updated.find((task) => {
    const runMs = repeats(task) ? undefined : shortestRunMs(task);
    return task.createdAtMs >= sinceMs && runMs !== undefined && runMs <= monitorMs;
  });
}

/** The shortest time for which the task's container ran before it ended by itself; undefined if it never has. A run that relapsed counts as 0. */
function shortestRunMs(task: TaskRow): number | undefined {
  const { restart, runningSinceMs, appliedAtMs } = task;
  if (wasOnlyInterrupted(task)) {
    if (!endedByItself(task) && !staysUnready(task)) return undefined;
  } else if (restart !== undefined && restart.exits > 0 && task.desiredState !== TaskState.remove)
    return restart.shortestRunMs;
  if (!endedByItself(task) && !isUnfit(task) && !staysUnready(task)) return undefined;
  return runningSinceMs === 0 || hasRelapsed(task) ? 0 : appliedAtMs - runningSinceMs;
}

/**
 * True while the node is stopping an unhealthy task. The task counts as failed although its state
 * is still RUNNING.
 */
function isUnfit({ reportedState, error, desiredState }: TaskRow): boolean {
  return reportedState === TaskState.running && error !== '' && desiredState <= TaskState.running;
}

function staysUnready(task: TaskRow): boolean {
  return task.runningSinceMs === 0 && unreadinessOf(task)?.isLasting === true;
}
