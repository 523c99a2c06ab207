// The outages that a running release has caused. It may wait out its whole timeout for a migration, so the user must learn of them.
import { shortList } from '../../../../common/pure/text/phrases.ts';
import {
  ReleaseState,
  TaskState,
  type DatabaseUpgrade,
  type Release,
} from '../../../../proto/gen/objects.ts';
import { mayMigrate } from '../../../lifecycle/tie.ts';
import { isWanted } from '../../../orchestrator/slot/slot.ts';
import { commonHosts } from '../../../specs/routes/routes.ts';
import { isServing, isWorking, mustStayUp } from '../../../specs/tasks/serving.ts';
import { deadTasksOf } from '../../../store/node-status.ts';
import type { ServiceRow, TaskRow } from '../../../store/rows.ts';
import type { PartRow, StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import type { FailingRoute } from '../../../traffic/failing-routes.ts';
import { progressOf, type PartProgress } from './progress.ts';
import { probedOf } from './route-probes.ts';
import { activeRelease, partsOf, predecessorsOf, releaseTitle } from '../../rules/stack.ts';
import { routesOf } from '../../../../common/pure/routes/service-routes.ts';

/** An ordinary stop-first update is over sooner. */
export const noticeMs = 30_000;
const afterUpgradeMs = 90_000;

export interface OutageSources {
  readonly view: StoreView;
  /** Cluster time. */
  readonly nowMs: number;
  readonly failingRoutes?: readonly FailingRoute[] | undefined;
}

export interface Outage {
  readonly progress: PartProgress;
  readonly service: ServiceRow;
  /** No task serves. Otherwise the tasks fail their requests. */
  readonly lacksTasks: boolean;
  readonly sinceMs: number;
  readonly cause: string;
  readonly remedy: string;
  /** The task whose log shows what it is doing. */
  readonly taskId: string | undefined;
}

export function outagesOf(sources: OutageSources, stack: StackRow): readonly Outage[] {
  const { view, nowMs, failingRoutes = [] } = sources;
  const release = activeRelease(stack);
  // A data rollback stops the stack on purpose, and reports its own progress.
  if (release?.state !== ReleaseState.releaseRunning || release.data || !release.hasFallback)
    return [];
  // The plan has announced an upgrade's outage, which shows in the routes' figures for a while.
  const isPlanned = ({ swappedAtMs }: DatabaseUpgrade): boolean =>
    swappedAtMs === 0 || nowMs < swappedAtMs + afterUpgradeMs;
  if (release.upgrades.some(isPlanned)) return [];
  const written = partsOf(view, release).filter(({ step }) => step !== undefined);
  const changedAtMs = Math.min(...written.map(({ updatedAtMs }) => updatedAtMs));
  if (nowMs < changedAtMs + noticeMs) return [];
  // The clock of the manager that has started the release may be ahead of the leader's.
  const startedAtMs = Math.min(release.startedAtMs, changedAtMs);
  const all = progressOf(view, release, nowMs);
  const remedy = remedyOf(view, stack, release, all);
  return all.flatMap((progress) => {
    const { service, part } = progress;
    const isNew = part.step && !part.before && !takesOver(written, part);
    if (service === undefined || service.job !== undefined || isNew) return [];
    const tasks = view.tasksOfService(service.id).filter((task) => !isDead(view, task));
    const lacksTasks = !tasks.some((task) => isServing(view, task));
    const failing = [
      ...probedOf(release, part).flatMap(({ route, after }) =>
        after ? { route, forMs: noticeMs } : [],
      ),
      ...failingRoutes.filter((one) => one.serviceId === service.id),
    ];
    const sinceMs = lacksTasks
      ? downSinceMs(sources, progress, tasks)
      : nowMs - Math.max(...failing.map(({ forMs }) => forMs));
    // A route that failed before the first change has another cause.
    if (sinceMs < startedAtMs || nowMs < sinceMs + noticeMs) return [];
    const hosts = routesOf(service.current.spec)
      .filter(({ name }) => lacksTasks || failing.some(({ route = '' }) => route === name))
      .flatMap((route) => route.hosts);
    const subject =
      hosts.length > 0 ? `the site ${shortList([...new Set(hosts)])}` : service.current.spec.name;
    const cause = `${subject} ${lacksTasks ? 'is down' : 'fails requests'} during ${releaseTitle(stack.id, release)}`;
    const taskId = tasks.findLast((task) => isWanted(task) && hasContainer(task))?.id;
    return { progress, service, lacksTasks, sinceMs, cause, remedy, taskId };
  });
}

/** True if a new service gets the data, a port or a host that another has already given up. */
function takesOver(written: readonly PartRow[], part: PartRow): boolean {
  const routes = routesOf(part.spec.service);
  return (
    predecessorsOf(written, part).length > 0 ||
    written.some(({ before }) => commonHosts(routesOf(before), routes).length > 0)
  );
}

/** Infinity unless the release has replaced the tasks of a site, or of a service with data, which a site may need. */
function downSinceMs(
  { view, nowMs }: OutageSources,
  { part, condition }: PartProgress,
  tasks: readonly TaskRow[],
): number {
  const wanted = tasks.filter(isWanted);
  const isMissed = wanted.some(
    (task) => mustStayUp(task.revision.spec) || (hasContainer(task) && mayMigrate(view, task)),
  );
  if (!part.step || condition?.state !== 'starting' || condition.cause === 'node-down')
    return Infinity;
  if (!isMissed || wanted.some((task) => isWorking(view, task, nowMs))) return Infinity;
  // A stop-first update takes the traffic from the old task when it creates the new one.
  const replacedAtMs = Math.max(...wanted.map(({ createdAtMs }) => createdAtMs));
  const ends = tasks
    .filter(({ runningSinceMs }) => runningSinceMs > 0)
    .map((task) => (isWanted(task) || task.error !== '' ? task.appliedAtMs : replacedAtMs));
  return Math.max(part.updatedAtMs, ...ends);
}

function remedyOf(
  view: StoreView,
  stack: StackRow,
  release: Release,
  all: readonly PartProgress[],
): string {
  const back = `to go back now, run "shoal stack rollback ${stack.id}"`;
  const writers = all.filter(
    ({ part, service }) =>
      part.step &&
      service &&
      view
        .tasksOfService(service.id)
        .some((task) => isWanted(task) && hasContainer(task) && mayMigrate(view, task)),
  );
  if (writers.length === 0) return back;
  const names = shortList(writers.map(({ part }) => part.spec.name));
  return `wait if "shoal stack logs ${stack.id}" shows that ${names} migrates data, for which the release has ${release.timeoutMs / 1000} s; ${back}, which leaves the data as it is`;
}

function isDead(view: StoreView, { id, nodeId }: TaskRow): boolean {
  const node = view.node(nodeId);
  return node !== undefined && deadTasksOf(node).includes(id);
}

function hasContainer({ reportedState }: TaskRow): boolean {
  return reportedState === TaskState.starting || reportedState === TaskState.running;
}
