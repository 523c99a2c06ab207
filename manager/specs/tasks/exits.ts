// Reads the exits of a container that its node restarts in place. They leave no ended task behind.
import { RestartPhase, TaskState } from '../../../proto/gen/objects.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isRestarting } from '../../store/task-state.ts';
import { interruptedCode } from '../../../common/pure/docker/restart-rules.ts';

/** The task as it would be if its last such exit had ended it; undefined without one. */
export function lastExitOf(task: TaskRow): TaskRow | undefined {
  const atMs = task.restart?.latest.at(-1)?.atMs;
  if (task.restart === undefined || atMs === undefined) return undefined;
  const { exitCode, error, errorCode } = task.restart;
  const reportedState = error === '' ? TaskState.complete : TaskState.failed;
  // The node's clock may differ from the cluster's.
  const appliedAtMs = task.appliedAtMs - Math.max(0, task.timestampMs - atMs);
  return {
    ...task,
    reportedState,
    exitCode,
    error,
    errorCode,
    appliedAtMs,
    updatedAtMs: appliedAtMs,
  };
}

/** Cluster time since which a task that is up has been so. */
export function upSinceMs(task: TaskRow): number {
  return task.restart === undefined ? task.runningSinceMs : task.appliedAtMs;
}

/** True while the task's container is stopped, and kept for a restart. */
export function awaitsRestart(task: TaskRow): boolean {
  return isRestarting(task) && task.restart?.phase === RestartPhase.restartWaiting;
}

/** True while the node keeps the container suspended, which it also does for a stopped service. */
export function isStoppedForReboot(task: TaskRow): boolean {
  return awaitsRestart(task) && task.restart?.isSuspended === true;
}

/** True if the task's container has ended with its engine or its machine, and has neither recovered nor failed since. */
export function wasInterrupted({ errorCode }: TaskRow): boolean {
  return errorCode === interruptedCode;
}
