// Decides which services need their images on a second node, and which nodes would do.
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { healthOf, isStalled } from '../../../lifecycle/node-health.ts';
import { isSticky } from '../../../lifecycle/sticky-node.ts';
import { isAsleep, replicasOf } from '../../../store/replicas.ts';
import type { NodeRow, ServiceRow } from '../../../store/rows.ts';
import type { StoreView } from '../../../store/view.ts';
import { memberOf } from '../../../volumes/rules/groups/group-member.ts';
import { membersWith, placedTasks } from '../../../volumes/rules/groups/groups.ts';
import { mayFailOver } from '../../../volumes/rules/shipped-copies.ts';
import { wouldFit } from '../../../scheduler/has-room.ts';
import { isNearlyFull } from '../../../scheduler/node-score.ts';

/** One node that `suits` must have the images of all `services`. */
export interface SpareNeed {
  /** A service, or the members of a placement group, without those that run pushed images. */
  readonly services: readonly ServiceRow[];
  readonly suits: (node: NodeRow) => boolean;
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
