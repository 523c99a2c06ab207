// Decides which exits of a service do not fail a release, because Compose would not mind them either.
import { PartAction, type Release } from '../../../../proto/gen/objects.ts';
import { RestartCondition } from '../../../../proto/gen/specs.ts';
import { isSameUnforced } from '../../../store/earlier-spec.ts';
import { lastExitOf } from '../../../specs/tasks/exits.ts';
import { hasCrashed, hasHealthCheck, mustStayUp } from '../../../specs/tasks/serving.ts';
import type { TaskRow } from '../../../store/rows.ts';
import type { PartRow } from '../../../store/tables/stacks.ts';
import { isLive } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';
import { serviceOfPart } from '../../rules/stack.ts';

/** How long a service that runs may still need until it accepts connections. */
const warmUpMs = 90_000;
/** Bounds the wait for a service that never gets healthy. */
const startMsMax = 300_000;
/** A task in a crash loop fails again within this time: twice the longest backoff. */
const loopGapMs = 120_000;

/** The time that the other services of a release get to come up. */
export interface WarmUp {
  /** Cluster time before which an exit with an error does not make a crash loop. */
  readonly untilMs: number;
  /** The services that may not accept connections yet. */
  readonly names: readonly string[];
}

/**
 * Returns a function that gives the warm-up that a part may wait for. Many projects lack `depends_on`, so a service may need any
 * other that the release has started, except its own dependents. `parts` are in the order of their dependencies.
 */
export function warmUpIn(
  view: StoreView,
  parts: readonly PartRow[],
  { extensions, upgrades }: Release,
): (part: PartRow) => WarmUp {
  let times: ReadonlyMap<string, number> | undefined;
  return (part) => {
    times ??= new Map(parts.map((one) => [one.spec.name, warmAtMs(view, one, upgrades)]));
    const dependents = new Set([part.spec.name]);
    for (const { spec } of parts)
      if (spec.dependsOn.some(({ name }) => dependents.has(name))) dependents.add(spec.name);
    const others = [...times].filter(([name, atMs]) => atMs > 0 && !dependents.has(name));
    // A new service may need one that is still pulled, or the end of its own removed predecessor.
    if (part.spec.action === PartAction.partCreate)
      for (const { service, atMs } of extensions) others.push([service, atMs + warmUpMs]);
    const untilMs = Math.max(0, ...others.map(([, atMs]) => atMs));
    return { untilMs, names: [...new Set(others.map(([name]) => name))] };
  };
}

/** Cluster time by which a service should accept connections; 0 unless the release has written it. */
function warmAtMs(view: StoreView, part: PartRow, upgrades: Release['upgrades']): number {
  const service = part.step === undefined ? undefined : serviceOfPart(view, part);
  if (service === undefined) return 0;
  // Restarts do not count, or two crashing services would wait for each other.
  const starts = view
    .tasksOfService(service.id)
    .filter(({ delayMs }) => delayMs === 0)
    .map((task) => task.runningSinceMs || (isLive(task) && !task.restart ? Infinity : 0));
  const startedAtMs = starts.reduce((last, atMs) => Math.max(last, atMs), part.updatedAtMs);
  const upgradedAtMs = upgrades.find(({ serviceId }) => serviceId === service.id)?.swappedAtMs ?? 0;
  return Math.min(startedAtMs + warmUpMs, Math.max(part.updatedAtMs, upgradedAtMs) + startMsMax);
}

/** True for a service that looks like a one-shot, had failed before the release began, and keeps its spec. */
export function isFailedOneShot(view: StoreView, part: PartRow, startedAtMs: number): boolean {
  const service = serviceOfPart(view, part);
  if (service === undefined || service.job !== undefined || !keepsSpec(part)) return false;
  const { spec } = service.current;
  const { condition = RestartCondition.restartAny } = spec.task?.restart ?? {};
  if (condition === RestartCondition.restartAny || mustStayUp(spec) || hasHealthCheck(spec))
    return false;
  const tasks = view.tasksOfService(service.id);
  if (condition !== RestartCondition.restartNone)
    return tasks.some((task) => wasFailingAt(task, startedAtMs));
  const [last] = tasks
    .filter(({ createdAtMs }) => createdAtMs < startedAtMs)
    .toSorted((left, right) => right.rowVersion - left.rowVersion);
  return last !== undefined && hasCrashed(last) && last.appliedAtMs <= startedAtMs;
}

/** A release runs a service that has ended again, with a forced update. */
function keepsSpec({ before, spec: { action, service } }: PartRow): boolean {
  if (action === PartAction.partUnchanged) return true;
  return before !== undefined && service !== undefined && isSameUnforced(before, service);
}

function wasFailingAt(task: TaskRow, atMs: number): boolean {
  const last = hasCrashed(task) ? task : lastExitOf(task);
  if (last === undefined || !hasCrashed(last)) return false;
  const firstAtMs = (lastExitOf(task) ?? last).appliedAtMs - (task.restart?.loopMs ?? 0);
  return firstAtMs <= atMs && last.appliedAtMs > atMs - loopGapMs;
}
