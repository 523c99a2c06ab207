import { TaskState } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { isRebooting } from '../../specs/nodes/reboot.ts';
import { isFormerNode } from '../../store/cluster-restore.ts';
import type { DecideTime } from '../../store/decider.ts';
import { isJobSpec } from '../../store/job.ts';
import type { SpecRevisionRow, TaskRow } from '../../store/rows.ts';
import { isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { msKeptForDrain } from '../move/drain-order.ts';
import { earlier, remainingMs } from '../slot/decision-time.ts';
import type { SlotInput } from '../slot/freshness.ts';
import { keptRevision } from '../slot/kept-revision.ts';
import { isWanted, type Slot } from '../slot/slot.ts';
import { backoffDelayMs, startDelayMs } from './backoff.ts';
import { needsStandIn, nodeLoss, type NodeLoss } from '../../lifecycle/course.ts';
import { replacesLost, restartDelayMs, shouldRestart } from './policy.ts';
import { isDown } from '../../store/node-status.ts';
import { mustStop } from '../../lifecycle/overlap.ts';
import { tieOf } from '../../lifecycle/tie.ts';
import { deadlines } from '../../deadlines.ts';
import { hasHolderReturned, otherHolders } from '../../lifecycle/image-holders.ts';

/** Extra time allowed for stopping a task, on top of its grace periods. */
const stopSlackMs = 30_000;
/** How often the backoff after a failed pull looks for a node that has the image. */
const holderPollMs = 5000;

/** Initial settings of the task that replaces another in its slot. */
export interface Replacement {
  readonly delayMs: number;
  /** True when there is nothing to wait for, so the task is created with desired state RUNNING. */
  readonly startsAtOnce: boolean;
  /**
   * True when the task is part of the running update: it brings a new spec to the slot, or replaces
   * a task that did.
   */
  readonly byUpdate: boolean;
  /** The replaced task's outdated revision, which is kept while the update is held or paused. */
  readonly revision: SpecRevisionRow | undefined;
}

/** The restart decider's action for one task. */
export type RestartStep =
  /** Shut down `task`, which ended or lost its node, and create `replacement` if there is one. */
  | {
      readonly kind: 'restart';
      readonly task: TaskRow;
      readonly loss: NodeLoss | undefined;
      readonly replacement: Replacement | undefined;
    }
  /** Set `task` to RUNNING: its restart delay has passed and its predecessor has stopped. */
  | { readonly kind: 'start'; readonly task: TaskRow };

/** One slot and the context that `planRestart` needs for it. */
export interface RestartInput extends SlotInput {
  /** True while a rolling update or rollback of the service is in progress. */
  readonly isUpdating: boolean;
}

export interface RestartPlan {
  readonly steps: readonly RestartStep[];
  /** When to reconcile the slot again even without a change, on the `nowMs` clock. */
  readonly wakeAtMs: number | undefined;
}

/**
 * Decides which tasks of a slot must be replaced and which replacements may start.
 *
 * A replacement is created with desired state READY, so that the image pull overlaps the restart
 * delay. It becomes RUNNING once the delay has passed and the old task has stopped, has timed out,
 * or is on a node that is down. A task that fails during its own delay is replaced only after that
 * delay, so a crash loop never runs faster than the restart policy allows.
 */
export function planRestart(input: RestartInput, now: DecideTime): RestartPlan {
  const { view, slot } = input;
  const steps: RestartStep[] = [];
  let wakeAtMs: number | undefined;
  const wanted: TaskRow[] = [];
  for (const task of slot.tasks.filter(isWanted)) {
    const keptMs = msKeptForDrain(view, task, now);
    if (keptMs === 0) wanted.push(task);
    else wakeAtMs = earlier(wakeAtMs, now.nowMs + keptMs);
  }
  const turns = wanted.map((task) => ({ task, waitMs: msUntilActed(view, slot, task, now) }));
  const isReplacing = turns.some(
    ({ task, waitMs }) => waitMs === 0 && needsReplacement(view, task),
  );
  for (const { task, waitMs } of turns) {
    // Handle all finished tasks of the slot together, even if one is still in its delay. Otherwise
    // each would get its own replacement.
    if (waitMs === 0 || (isReplacing && needsReplacement(view, task))) {
      steps.push(...stepsOf(input, task, now));
    } else wakeAtMs = earlier(wakeAtMs, now.nowMs + waitMs);
  }
  return { steps, wakeAtMs };
}

/** Returns the longest time to wait before acting on the task; 0 means act now. */
function msUntilActed(view: StoreView, slot: Slot, task: TaskRow, now: DecideTime): number {
  if (task.desiredState !== TaskState.ready) return 0;
  if (nodeLoss(view, task) !== undefined && (!isTerminal(task) || tieOf(view, task).isFenced))
    return 0;
  if (hasHolderReturned(view, task))
    return restOfDelayMs({ ...task, delayMs: Math.min(task.delayMs, restartDelayMs(task)) }, now);
  const restMs = restOfDelayMs({ ...task, delayMs: startDelayMs(slot, task) }, now);
  if (otherHolders(view, task).length > 0) return Math.min(restMs, holderPollMs);
  if (restMs > 0 || needsReplacement(view, task)) return restMs;
  const stopping = slot.tasks.filter((other) => other !== task && isStillStopping(view, other));
  if (stopping.length === 0) return 0;
  const stopMs = Math.max(...stopping.map(stopMsMax));
  return remainingMs({ sinceMs: task.delaySinceMs, delayMs: stopMs }, now);
}

function restOfDelayMs(task: TaskRow, now: DecideTime): number {
  if (task.desiredState !== TaskState.ready) return 0;
  return Math.ceil(remainingMs({ sinceMs: task.delaySinceMs, delayMs: task.delayMs }, now));
}

/**
 * Returns the timeout for stopping a task. The node allows one grace period for draining
 * connections and another after the stop signal.
 */
export function stopMsMax({ revision }: TaskRow): number {
  const graceNs = revision.spec.task?.container?.stopGracePeriodNs ?? 0;
  return Math.max(deadlines.oldTaskStopMs, Math.ceil((2 * graceNs) / 1e6) + stopSlackMs);
}

/** True when the task ended or has to leave its node. */
export function needsReplacement(view: StoreView, task: TaskRow): boolean {
  return isTerminal(task) || nodeLoss(view, task) !== undefined;
}

/**
 * True when the task was told to stop, may still be running, and its node can report when it has
 * stopped.
 */
export function isStillStopping(view: StoreView, task: TaskRow): boolean {
  return !isWanted(task) && mustStop(view, task);
}

function stepsOf(input: RestartInput, task: TaskRow, now: DecideTime): RestartStep[] {
  const { view, slot } = input;
  const loss = isTerminal(task) ? undefined : nodeLoss(view, task);
  // A global service's task cannot move to another node. The global decider decides whether it
  // stays.
  if (loss !== undefined && loss !== 'volume' && slot.nodeId !== '') return [];
  // Only its client starts a one-off, and its command never runs twice.
  if (task.revision.spec.oneOff !== undefined)
    return needsReplacement(view, task)
      ? [{ kind: 'restart', task, loss, replacement: undefined }]
      : [];
  if (loss === undefined && !isTerminal(task)) {
    if (task.desiredState !== TaskState.ready) return [];
    const isNeedless = hasJobSlotCompleted(slot);
    return [
      isNeedless
        ? { kind: 'restart', task, loss, replacement: undefined }
        : { kind: 'start', task },
    ];
  }
  const endedAtMs = loss === undefined ? task.appliedAtMs : now.clusterMs;
  const isOwed =
    isPlannedStop(view, task, loss) ||
    (loss !== undefined && replacesLost(input.service)) ||
    shouldRestart(slot, task, endedAtMs);
  const isReplaced = !isTakenOver(input, task) && canHold(view, slot) && isOwed;
  const replacement = isReplaced ? replacementOf(input, task, now) : undefined;
  return [{ kind: 'restart', task, loss, replacement }];
}

/**
 * A task that stops for the sake of its volume or for a reboot, or that was lost with its whole cluster, has not failed,
 * so the restart policy does not apply. A job without local data runs again only if its policy says so.
 */
export function isPlannedStop(view: StoreView, task: TaskRow, loss: NodeLoss | undefined): boolean {
  if (loss === 'gone' || loss === 'down')
    return isFormerNode(view, task.nodeId) && !isJobSpec(task.revision.spec);
  if (loss !== 'drained') return loss === 'volume' || loss === 'reboot';
  return isRebooting(view.node(task.nodeId)) && !isJobSpec(task.revision.spec);
}

/** A job's task may complete while it is being stopped. Its waiting replacement must not run then. */
function hasJobSlotCompleted({ tasks }: Slot): boolean {
  return tasks.some(
    ({ reportedState, revision }) =>
      reportedState === TaskState.complete && isJobSpec(revision.spec),
  );
}

/**
 * True when another desired task holds the slot: a newer one, as in a start-first update, or a live
 * one with the current spec, as when that update is rolled back. A suspect holds it only if attempts are
 * limited: its stand-ins leave no history when it returns, so their restarts would exceed the limit.
 */
function isTakenOver({ view, slot, freshness }: RestartInput, task: TaskRow): boolean {
  const at = slot.tasks.indexOf(task);
  return slot.tasks.some((other, index) => {
    if (other === task || !isWanted(other)) return false;
    if (index > at) return true;
    const isLimited = (other.revision.spec.task?.restart?.maxAttempts ?? 0) > 0;
    const yields = needsStandIn(view, other) && !isLimited;
    return !yields && !needsReplacement(view, other) && !freshness.isStale(other);
  });
}

/** False for a global service's slot whose node is down, removed or draining. */
function canHold(view: StoreView, slot: Slot): boolean {
  if (slot.nodeId === '') return true;
  const node = view.node(slot.nodeId);
  return !isDown(node) && node?.spec.availability !== NodeAvailability.drain;
}

/**
 * Plans the replacement of a task. The restart delay applies only to a task that failed on its own
 * and may fail again. The replacement has no delay if the node was lost or drained, or if the spec
 * has changed, as in a rollback. A task that loses its node during its delay passes the remaining
 * delay on.
 */
function replacementOf(input: RestartInput, task: TaskRow, now: DecideTime): Replacement {
  const { view, service, slot, freshness, isUpdating } = input;
  const revision = keptRevision(view, service, task.revision);
  const isStale = revision === undefined && freshness.isStale(task);
  const isLost = nodeLoss(view, task) !== undefined;
  const retryMs = hasHolderReturned(view, task) ? restartDelayMs(task) : backoffDelayMs(task);
  const ownDelayMs = isLost ? restOfDelayMs(task, now) : retryMs;
  const delayMs = isStale || (isLost && tieOf(view, task).isFenced) ? 0 : ownDelayMs;
  const isStopping = slot.tasks.some((other) =>
    other === task ? mustStop(view, task) : isStillStopping(view, other),
  );
  const byUpdate = isUpdating && revision === undefined && (task.byUpdate || isStale);
  return { delayMs, startsAtOnce: delayMs === 0 && !isStopping, byUpdate, revision };
}
