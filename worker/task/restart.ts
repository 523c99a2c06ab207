// Applies a task's restart policy on its node, for a container that is restarted in place.
import {
  crashDelayMs,
  exitsSince,
  exitTimesMax,
  failuresMax,
  failureWindowMs,
  policyDelayMs,
  stableMs,
  windowStartMs,
} from '../../common/pure/docker/restart-rules.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import {
  newTaskRestart,
  TaskState,
  type TaskRestart,
  type TaskStatus,
} from '../../proto/gen/objects.ts';
import { MountType, RestartCondition } from '../../proto/gen/specs.ts';
import { containerPathOf } from '../../common/pure/volumes/image-volumes.ts';
import { holdsNoData } from '../../common/pure/volumes/system-paths.ts';

/** One end of a container, or a restart that the engine has refused. */
export interface Exit {
  readonly exitCode: number;
  /** Empty if the container has not failed. */
  readonly error: string;
  readonly atMs: number;
  /** How long the container was up; 0 if it never became healthy. */
  readonly runMs: number;
  readonly hasData: boolean;
}

/** True while an exit of the task's container need not be its last. */
export function mayRestart(
  assignment: Assignment | undefined,
  status: TaskStatus | undefined,
): boolean {
  return (
    assignment?.inPlace !== undefined &&
    assignment.desiredState === TaskState.running &&
    (status?.state ?? TaskState.assigned) <= TaskState.running
  );
}

/** True when the container can write to a host path that is not the system's, or to a volume that is not disposable. */
export function hasData(
  { volumes, spec, identity }: Assignment,
  imageVolumes: readonly string[] = [],
): boolean {
  const { mounts = [] } = spec?.container ?? {};
  const targets = mounts.map(({ target }) => containerPathOf(target));
  const written = [
    ...mounts
      .filter(({ type, readOnly }) => type !== MountType.tmpfs && !readOnly)
      .filter(({ type, source }) => type !== MountType.bind || !holdsNoData(source, false))
      .map(({ target }) => containerPathOf(target)),
    ...imageVolumes.map(containerPathOf).filter((path) => !targets.includes(path)),
  ];
  return volumes.length > 0 || written.some((path) => !identity?.disposablePaths.includes(path));
}

/** Adds an exit to the task's record. Returns undefined if the task ends instead, and the managers decide what follows. */
export function planRestart(
  { inPlace, spec }: Assignment,
  before: TaskRestart | undefined,
  exit: Exit,
): TaskRestart | undefined {
  const policy = spec?.restart;
  const { exitCode, error, atMs, runMs } = exit;
  const hasFailed = error !== '';
  if (inPlace === undefined || policy?.condition === RestartCondition.restartNone) return undefined;
  if (!hasFailed && policy?.condition === RestartCondition.restartOnFailure) return undefined;
  const attemptsMax = policy?.maxAttempts ?? 0;
  const attempts = inPlace.earlierAttempts + exitsSince(before, windowStartMs(policy, atMs));
  if (attemptsMax > 0 && attempts >= attemptsMax) return undefined;
  const last = before ?? newTaskRestart({ delayMs: inPlace.delayMs });
  const isCrash = hasFailed && runMs < stableMs;
  const timesKept = Math.min(Math.max(failuresMax, attemptsMax), exitTimesMax);
  const restart = newTaskRestart({
    exitCode,
    error,
    delayMs: isCrash ? crashDelayMs(policy, last.delayMs) : policyDelayMs(policy),
    exits: last.exits + 1,
    latest: [...last.latest, { atMs }].slice(-timesKept),
    failures: hasFailed ? last.failures + 1 : 0,
    shortestRunMs: last.exits === 0 ? runMs : Math.min(last.shortestRunMs, runMs),
    loopMs: isCrash ? last.loopMs + Math.max(0, atMs - (last.latest.at(-1)?.atMs ?? atMs)) : 0,
  });
  return inPlace.mayLeave && !exit.hasData && keepsFailing(restart, atMs) ? undefined : restart;
}

function keepsFailing(restart: TaskRestart, nowMs: number): boolean {
  return Math.min(restart.failures, exitsSince(restart, nowMs - failureWindowMs)) >= failuresMax;
}
