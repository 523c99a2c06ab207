import { stableMs } from '../../../common/pure/docker/restart-rules.ts';
import { crashedEarly } from '../../orchestrator/restart/backoff.ts';
import { Freshness } from '../../orchestrator/slot/freshness.ts';
import { lastExitOf, wasInterrupted } from '../../specs/tasks/exits.ts';
import { endedByItself, hasCrashed, mustStayUp } from '../../specs/tasks/serving.ts';
import { taskName } from '../../specs/tasks/task-name.ts';
import type { TaskRow } from '../../store/rows.ts';
import { endOf, type WaitScope } from '../explain/waits.ts';
import type { Finding } from './finding.ts';

/** This many crashes are a problem, if each comes within `quietMs` of the one before. It ends after as long without one. */
const crashesMin = 3;
const quietMs = 600_000;
/** The engine gives this exit code to a container that is gone when the engine starts. */
const lostExitCode = 255;

interface Crash {
  /** The task as it ended. */
  readonly task: TaskRow;
  readonly atMs: number;
}

/** A service whose current version keeps crashing, but runs too long in between for a crash loop. */
export function repeatedCrashes(scope: WaitScope): Omit<Finding, 'subject'> | undefined {
  const { view, service, clusterMs } = scope;
  const tasks = view.tasksOfService(service.id);
  const all = tasks.flatMap(crashesOf).filter((crash) => !diedWithNode(crash, tasks));
  if (all.length < crashesMin) return undefined;
  const freshness = new Freshness(view, service);
  const chain: Crash[] = [];
  for (const crash of all.toSorted((left, right) => right.atMs - left.atMs)) {
    const next = chain.at(-1);
    const gapMs = (next?.atMs ?? clusterMs) - crash.atMs;
    if (gapMs > quietMs) break;
    // Replicas that crash together count once.
    const isSame = next !== undefined && gapMs < stableMs && !isSameSlot(next.task, crash.task);
    if (!isSame && !freshness.isStale(crash.task)) chain.push(crash);
  }
  const [last] = chain;
  if (last === undefined || chain.length < crashesMin) return undefined;
  const sinceMs = chain.at(-1)?.atMs ?? last.atMs;
  const seconds = Math.round((last.atMs - sinceMs) / (chain.length - 1) / 1000);
  const { name } = service.current.spec;
  return {
    kind: 'service-crashing',
    cause: `service ${name} crashes about every ${seconds} s: ${taskName(view, last.task)} last ${endOf(view, last.task)}`,
    remedy: `see "shoal service logs ${name}"`,
    sinceMs,
    lastMs: last.atMs,
  };
}

/** The ends of a task's container. A crash loop is a problem of its own, and counts at most once. */
function crashesOf(task: TaskRow): readonly Crash[] {
  const isAnyExit = mustStayUp(task.revision.spec);
  const hasEnded = endedByItself(task) && (isAnyExit || hasCrashed(task)) && !crashedEarly(task);
  const final = hasEnded ? [{ task, atMs: task.appliedAtMs }] : [];
  const exit = lastExitOf(task);
  if (task.restart === undefined || exit === undefined) return final;
  const { latest, failures, loopMs } = task.restart;
  const lastMs = latest.at(-1)?.atMs ?? 0;
  const inPlace = latest
    .slice(isAnyExit ? 0 : Math.max(0, latest.length - failures))
    .filter(({ atMs }) => atMs === lastMs || lastMs - atMs > loopMs)
    .map(({ atMs }) => ({ task: exit, atMs: exit.appliedAtMs - (lastMs - atMs) }));
  return [...inPlace, ...final];
}

/** A node reports the containers that it has lost after their tasks were replaced, and not every such task is marked as interrupted. */
function diedWithNode({ task, atMs }: Crash, tasks: readonly TaskRow[]): boolean {
  const isSuccessor = (other: TaskRow): boolean =>
    isSameSlot(task, other) && other.createdAtMs > task.createdAtMs && other.createdAtMs < atMs;
  return wasInterrupted(task) || (task.exitCode === lostExitCode && tasks.some(isSuccessor));
}

function isSameSlot(left: TaskRow, right: TaskRow): boolean {
  return left.slot === right.slot && (left.slot > 0 || left.nodeId === right.nodeId);
}
