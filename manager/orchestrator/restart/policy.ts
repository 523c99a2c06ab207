import { ComposeLabel } from '../../../common/pure/labels.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { RestartCondition } from '../../../proto/gen/specs.ts';
import { hasBehaviour } from '../../specs/behaviours.ts';
import { isJobSpec } from '../../store/job.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { Slot } from '../slot/slot.ts';

/** Restart delay used when the restart policy sets none. */
const defaultRestartDelayMs = 5000;

const nanosecondsPerMillisecond = 1_000_000;

/** Returns the restart delay from the task's restart policy. */
export function restartDelayMs(task: TaskRow): number {
  const delayNs = task.revision.spec.task?.restart?.delayNs;
  if (delayNs === undefined) return defaultRestartDelayMs;
  return Math.max(0, Math.ceil(delayNs / nanosecondsPerMillisecond));
}

/**
 * True when the restart policy replaces `task`, which ended at `endedAtMs` (cluster time).
 *
 * Attempts are counted from the slot's history: each task of the same spec revision after the first
 * is one attempt. If the policy has a window, only tasks created within that window before
 * `endedAtMs` count. Moving a task to another node is not an attempt.
 */
export function shouldRestart(slot: Slot, task: TaskRow, endedAtMs: number): boolean {
  const policy = task.revision.spec.task?.restart;
  const condition = policy?.condition ?? RestartCondition.restartAny;
  if (condition === RestartCondition.restartNone) return false;
  // For a job, `any` means `on-failure`.
  const isOnFailure =
    condition === RestartCondition.restartOnFailure || isJobSpec(task.revision.spec);
  if (isOnFailure && task.reportedState === TaskState.complete) return false;
  const attemptsMax = policy?.maxAttempts ?? 0;
  if (attemptsMax === 0) return true;
  const windowMs = (policy?.windowNs ?? 0) / nanosecondsPerMillisecond;
  const fromMs = windowMs > 0 ? endedAtMs - windowMs : 0;
  return countAttempts(slot, task, fromMs) < attemptsMax;
}

/** True when a task that has to leave its node is replaced, whatever the restart policy says. */
export function replacesLost({ current }: ServiceRow): boolean {
  return hasBehaviour(current.spec, ComposeLabel.replaceLost);
}

function countAttempts(slot: Slot, task: TaskRow, fromMs: number): number {
  const sameSpec = slot.tasks.filter(
    (row) =>
      row.revision.version === task.revision.version &&
      row.desiredState !== TaskState.remove &&
      (row.move === undefined || row === task),
  );
  return sameSpec.slice(1).filter((row) => row.createdAtMs >= fromMs).length;
}
