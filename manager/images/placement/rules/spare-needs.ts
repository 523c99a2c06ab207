// Decides which services need their images on a second node, and which nodes would do.
import type { Steps } from '../../../../common/pure/steps.ts';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { healthOf, isStalled } from '../../../lifecycle/node-health.ts';
import { isSticky } from '../../../lifecycle/sticky-node.ts';
import { isAsleep, replicasOf } from '../../../store/replicas.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../../store/rows.ts';
import type { StoreView } from '../../../store/view.ts';
import { memberOf } from '../../../volumes/rules/groups/group-member.ts';
import { membersWith, placedTasks } from '../../../volumes/rules/groups/groups.ts';
import { mayFailOver } from '../../../volumes/rules/shipped-copies.ts';
import { wouldFit } from '../../../scheduler/has-room.ts';
import { isNearlyFull } from '../../../scheduler/node-score.ts';
import { isInProgress } from '../../../orchestrator/slot/update-state.ts';
import { deployedStack } from '../../../stacks/rules/deployed.ts';
import { activeRelease } from '../../../stacks/rules/stack.ts';
import { isRestoring } from '../../../store/cluster-restore.ts';
import { isLive, isUp } from '../../../store/task-state.ts';
import { pinnedImage } from '../../rules/image-pin.ts';

/** One node that `suits` must have the images of all `services`. */
export interface SpareNeed {
  /** A service, or the members of a placement group, without those that run pushed images. */
  readonly services: readonly ServiceRow[];
  readonly suits: (node: NodeRow) => boolean;
}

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

/** Empty for a service that cannot fail over, or whose replicas are on several nodes and have no standby. */
export function spareNeeds(view: StoreView, service: ServiceRow): readonly SpareNeed[] {
  if (!isPulled(service)) return [];
  const nodeIds = nodesOf(view, service);
  if (nodeIds.size === 0) return [];
  const party = membersWith(view, service).filter((one) => {
    const own = one === service ? nodeIds : nodesOf(view, one);
    return own.size === nodeIds.size && own.isSubsetOf(nodeIds);
  });
  const members = party.map((one) => memberOf(view, one));
  const data = members.flatMap(({ volumes }) => volumes).filter((row) => !mayFailOver(view, row));
  if (party.some(isSticky) || data.some(({ home }) => home.standby === undefined)) return [];
  const fits = (node: NodeRow): boolean =>
    !nodeIds.has(node.id) &&
    isUsable(node) &&
    members.every((one) => one.matches(node) && wouldFit(view, one.service, node));
  const fitsWell = (node: NodeRow): boolean => !isNearlyFull(node) && fits(node);
  const standbyIds = new Set(data.map(({ home }) => home.standby?.nodeId));
  const tests = [...standbyIds].map((id) => (node: NodeRow) => node.id === id && fits(node));
  if (data.length === 0 && nodeIds.size === 1)
    tests.push(view.nodes().some(fitsWell) ? fitsWell : fits);
  return tests
    .filter((suits) => view.nodes().some(suits))
    .map((suits) => ({ services: party.filter(isPulled), suits }));
}

/** The nodes on which a replicated service has come to run, or the one on which it went to sleep. */
function nodesOf(view: StoreView, service: ServiceRow): ReadonlySet<string> {
  if (isAsleep(service)) return new Set([service.scale?.lastNodeId ?? '']);
  if (!replicasOf(service) || service.current.spec.oneOff !== undefined) return new Set();
  const tasks = placedTasks(view, service);
  const hasRun = tasks.some(({ runningSinceMs }) => runningSinceMs > 0);
  return new Set(hasRun ? tasks.map(({ nodeId }) => nodeId) : []);
}

function isPulled({ current }: ServiceRow): boolean {
  return current.spec.task?.container?.pushedImage === false;
}

/** The copy of a suspect or slow node still counts, so that a short fault costs no pull. */
function isUsable(node: NodeRow): boolean {
  return (
    healthOf(node) !== 'down' &&
    !isStalled(node) &&
    node.spec.availability === NodeAvailability.active &&
    node.status.description !== undefined
  );
}
