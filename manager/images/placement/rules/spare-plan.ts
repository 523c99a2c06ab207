import type { Steps } from '../../../../common/pure/steps.ts';
import { isInProgress } from '../../../orchestrator/slot/update-state.ts';
import { activeRelease } from '../../../stacks/rules/stack.ts';
import { spareNeeds, type SpareNeed } from './spare-needs.ts';
import { deployedStack } from '../../../stacks/rules/deployed.ts';
import { pinnedImage } from '../../rules/image-pin.ts';
import { isRestoring } from '../../../store/cluster-restore.ts';
import type { ServiceRow, TaskRow } from '../../../store/rows.ts';
import { isLive, isUp } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';

export interface SparePlan {
  readonly needs: readonly SpareNeed[];
  /** The running tasks for each image that a service has, or may roll back to. */
  readonly users: ReadonlyMap<string, readonly TaskRow[]>;
  /** The number of tasks that were read. */
  readonly size: number;
}

/** Reads from the store which spare images the cluster needs now. The store may change between steps. */
export function* planSpares(view: StoreView): Steps<SparePlan> {
  const plan = { needs: [] as SpareNeed[], users: new Map<string, TaskRow[]>(), size: 0 };
  if (view.nodes().length < 2 || isRestoring(view)) return plan;
  const planned = new Set<string>();
  for (const service of view.services()) {
    const tasks = view.tasksOfService(service.id).filter(isLive);
    const byRevision = Map.groupBy(tasks, ({ revision }) => revision);
    const { current, previous = current, earlier = previous } = service;
    for (const revision of new Set([current, earlier, ...byRevision.keys()])) {
      const image = pinnedImage(view, revision.spec);
      const users = plan.users.get(image) ?? [];
      for (const task of byRevision.get(revision) ?? []) if (isUp(task)) users.push(task);
      plan.users.set(image, users);
    }
    plan.size += tasks.length;
    const needs =
      planned.has(service.id) || !isSettled(view, service) ? [] : spareNeeds(view, service);
    for (const { id } of needs.flatMap(({ services }) => services)) planned.add(id);
    plan.needs.push(...needs);
    yield;
  }
  return plan;
}

/** A version that is still on trial is not worth a pull. */
function isSettled(view: StoreView, { current, lifecycle }: ServiceRow): boolean {
  return !isInProgress(lifecycle) && activeRelease(deployedStack(view, current.spec)) === undefined;
}
