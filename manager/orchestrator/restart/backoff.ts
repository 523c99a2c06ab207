import { isMissingImage } from '../../../common/pure/cluster/older-texts.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { Slot } from '../slot/slot.ts';
import { restartDelayMs } from './policy.ts';
import {
  crashDelayMs,
  crashLoopText,
  stableMs,
} from '../../../common/pure/docker/restart-rules.ts';
import { upSinceMs } from '../../specs/tasks/exits.ts';
import { hasCrashed, keepsExiting } from '../../specs/tasks/serving.ts';

/**
 * Returns the delay before the replacement of a task that ended. It is the policy's delay, or twice
 * the task's last delay if it failed soon after that.
 */
export function backoffDelayMs(task: TaskRow): number {
  const isLooping =
    task.reportedState === TaskState.failed && hasBackedOff(task) && task.restart !== undefined;
  if (!crashedEarly(task) && !isLooping) return restartDelayMs(task);
  return crashDelayMs(task.revision.spec.task?.restart, lastDelayMs(task));
}

/** The delay of a waiting replacement. A failed pull says nothing about the program, so its backoff ends once the image has arrived. */
export function startDelayMs({ tasks }: Slot, task: TaskRow): number {
  const former = tasks[tasks.indexOf(task) - 1];
  const hasArrived = task.reportedState === TaskState.ready && isMissingImage(former?.error ?? '');
  return hasArrived ? Math.min(task.delayMs, restartDelayMs(task)) : task.delayMs;
}

function lastDelayMs(task: TaskRow): number {
  return task.restart?.delayMs ?? task.delayMs;
}

/** True when the task's last start was delayed for longer than its policy asks. */
export function hasBackedOff(task: TaskRow): boolean {
  return lastDelayMs(task) > restartDelayMs(task);
}

/** Says that a replacement waits longer than its policy asks for. Undefined for any other task. */
export function backoffReason(task: TaskRow): string | undefined {
  if (task.desiredState !== TaskState.ready || task.delayMs <= restartDelayMs(task))
    return undefined;
  return crashLoopText(task.delayMs);
}

/** True for a running task that had a backoff delay and has not yet run long enough to end the crash loop. */
export function isInCrashLoop(task: TaskRow, clusterMs: number): boolean {
  return (hasBackedOff(task) || keepsExiting(task)) && clusterMs - upSinceMs(task) < stableMs;
}

/** True for a crash that continues a crash loop. */
export function crashedEarly(task: TaskRow): boolean {
  const { runningSinceMs, appliedAtMs } = task;
  return hasCrashed(task) && (runningSinceMs === 0 || appliedAtMs - runningSinceMs < stableMs);
}
