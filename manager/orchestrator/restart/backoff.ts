import { TaskState } from '../../../proto/gen/objects.ts';
import type { TaskRow } from '../../store/rows.ts';
import { restartDelayMs } from './policy.ts';

/**
 * The cap. It keeps five failures within the scheduler's five minutes, so a node on which a task
 * keeps failing is still avoided.
 */
const backoffMsMax = 60_000;
/** A task that ran this long before it failed is not in a crash loop. */
const stableMs = 30_000;

/**
 * Returns the delay before the replacement of a task that ended. It is the policy's delay, or twice
 * the task's own delay if the task was itself a replacement and failed soon.
 *
 * A policy with both `maxAttempts` and `window` keeps its fixed delay: longer delays would spread
 * the attempts beyond the window, and the limit would never be reached.
 */
export function backoffDelayMs(task: TaskRow): number {
  const policy = task.revision.spec.task?.restart;
  const policyMs = restartDelayMs(task);
  const isWindowed = (policy?.maxAttempts ?? 0) > 0 && (policy?.windowNs ?? 0) > 0;
  if (isWindowed || !hasCrashed(task)) return policyMs;
  return Math.max(policyMs, Math.min(2 * task.delayMs, backoffMsMax));
}

/** Says that a replacement waits longer than its policy asks for. Undefined for any other task. */
export function backoffReason(task: TaskRow): string | undefined {
  if (task.desiredState !== TaskState.ready || task.delayMs <= restartDelayMs(task))
    return undefined;
  return `crash loop: restart delayed by ${Math.ceil(task.delayMs / 100) / 10}s`;
}

/** True for a running task that had a backoff delay and has not yet run long enough to end the crash loop. */
export function isInCrashLoop(task: TaskRow, clusterMs: number): boolean {
  return task.delayMs > restartDelayMs(task) && clusterMs - task.runningSinceMs < stableMs;
}

/** A task that exits with 0 has not crashed: some services use the restart delay as a timer. */
export function hasCrashed({ reportedState, runningSinceMs, appliedAtMs }: TaskRow): boolean {
  if (reportedState !== TaskState.failed && reportedState !== TaskState.rejected) return false;
  return runningSinceMs === 0 || appliedAtMs - runningSinceMs < stableMs;
}
