import { ComposeLabel } from '../../../common/pure/labels/labels.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { RestartCondition } from '../../../proto/gen/specs.ts';
import { hasBehaviour } from '../../specs/services/behaviours.ts';
import { isJobSpec } from '../../store/job.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { Slot } from '../slot/slot.ts';
import {
  exitsSince,
  policyDelayMs,
  windowStartMs,
} from '../../../common/pure/docker/restart-rules.ts';

/** Returns the restart delay from the task's restart policy. */
export function restartDelayMs(task: TaskRow): number {
  return policyDelayMs(task.revision.spec.task?.restart);
}

/**
 * True when the restart policy replaces `task`, which ended at `endedAtMs` (cluster time).
 *
 * Attempts are counted from the slot's history: each task of the same spec revision after the first
 * is one attempt, and so is each restart in place. If the policy has a window, only tasks created within that window before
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
  const fromMs = windowStartMs(policy, endedAtMs);
  return earlierAttempts(slot, task, fromMs) + attemptsInPlace(task, fromMs) < attemptsMax;
}

/** True when a task that has to leave its node is replaced, whatever the restart policy says. */
export function replacesLost({ current }: ServiceRow): boolean {
  return hasBehaviour(current.spec, ComposeLabel.replaceLost);
}

/** Counts the slot's attempts since `fromMs`, without the restarts in place of `task` itself. */
export function earlierAttempts(slot: Slot, task: TaskRow, fromMs: number): number {
  const sameSpec = slot.tasks.filter(
    (row) =>
      row.revision.version === task.revision.version &&
      row.desiredState !== TaskState.remove &&
      (row.move === undefined || row.move.standIn || row === task),
  );
  const replacements = sameSpec.slice(1).filter((row) => row.createdAtMs >= fromMs).length;
  return sameSpec
    .filter(({ id }) => id !== task.id)
    .reduce((sum, row) => sum + attemptsInPlace(row, fromMs), replacements);
}

function attemptsInPlace({ restart, timestampMs, appliedAtMs }: TaskRow, fromMs: number): number {
  return exitsSince(restart, fromMs === 0 ? 0 : fromMs + timestampMs - appliedAtMs);
}
