import { Table } from '../../../proto/gen/objects.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { activeOperation } from '../rules/changes.ts';
import { copyOn, standingOf } from '../rules/copies.ts';
import { slotsBoundTo, type SlotUses } from '../rules/users.ts';
import { demandOf } from '../../scheduler/place-group.ts';
import { compareText } from '../../store/order.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { problemsOf } from '../../reports/explain/problems.ts';
import { occupancyOf } from '../../reports/explain/trial.ts';
import { companionsOf, usersOf } from '../rules/groups/group-volumes.ts';
import { groupsAmong, placedTasks } from '../rules/groups/groups.ts';
import { whyNotTogether } from '../../scheduler/fit-together.ts';
import { healthOf, isStalled } from '../../lifecycle/node-health.ts';
import { imagesForFailover } from '../../lifecycle/image-holders.ts';

/** How many nodes a refusal names. */
const nodesShownMax = 3;

/** Returns why the volumes' services could not run on `node`, or undefined. The text does not name the node. */
export function whyNotDestination(
  view: StoreView,
  volumes: readonly VolumeRow[],
  node: NodeRow,
): string | undefined {
  if (node.status.description === undefined) return 'it has not connected yet';
  const slots = volumes.flatMap(({ id }) => slotsBoundTo(view, id));
  return firstRefusal(view, slots, node) ?? whyGroupStays(view, volumes, node);
}

/** Returns why the rest of a placement group could not follow the volumes to `node`. */
function whyGroupStays(
  view: StoreView,
  volumes: readonly VolumeRow[],
  node: NodeRow,
): string | undefined {
  const companions = companionsOf(view, volumes);
  if (companions.length < 2) return undefined;
  const fixed = companions.find((one) => one.volumes.length === 0 && one.pins.length > 0);
  const why = fixed
    ? `${fixed.service.current.spec.name} stays on its node`
    : whyNotTogether(
        view,
        companions.map(({ service }) => service),
        node,
      );
  return why && `the placement group cannot follow (${why})`;
}

/**
 * Picks the node to which a drain or a constraint moves the volumes, or says why there is none.
 * Impaired nodes and those on which earlier attempts failed go last, and nodes with the rest of a placement group or a stale copy to build on go first.
 */
export function pickDestination(
  view: StoreView,
  volumes: readonly VolumeRow[],
  failedNodeIds: readonly string[],
): NodeRow | string {
  const judged = view
    .nodes()
    .filter(({ id }) => id !== volumes[0]?.home.nodeId)
    .map((node) => ({
      node,
      why: whyNotDestination(view, volumes, node) ?? whyOccupied(volumes, node),
    }));
  const fitting = judged.filter(({ why }) => why === undefined).map(({ node }) => node);
  const lacksBase = (node: NodeRow): number =>
    Number(volumes.every(({ id }) => copyOn(node, id)?.record === undefined));
  const users = usersOf(view, volumes);
  const members = groupsAmong(view, users).flat();
  const lacksImages = (node: NodeRow): number =>
    -imagesForFailover(view, [...users, ...members], node);
  const fellows = members.flatMap((service) => placedTasks(view, service));
  const lacksGroup = ({ id }: NodeRow): number =>
    -fellows.filter(({ nodeId }) => nodeId === id).length;
  const [best] = fitting.toSorted(
    (left, right) =>
      Number(isStalled(left)) - Number(isStalled(right)) ||
      failedNodeIds.lastIndexOf(left.id) - failedNodeIds.lastIndexOf(right.id) ||
      Number(healthOf(left) === 'impaired') - Number(healthOf(right) === 'impaired') ||
      lacksGroup(left) - lacksGroup(right) ||
      lacksImages(left) - lacksImages(right) ||
      lacksBase(left) - lacksBase(right) ||
      loadOf(view, left) - loadOf(view, right),
  );
  if (best !== undefined) return best;
  if (judged.length === 0) return 'the cluster has no other node';
  const reasons = judged.map(({ node, why = '' }) => `${nodeName(node)}: ${why}`);
  return `no other node fits; ${reasons.toSorted(compareText).slice(0, nodesShownMax).join('; ')}`;
}

/** Returns why the services of the slots could not run on `node`, or undefined. */
export function firstRefusal(
  view: StoreView,
  slots: readonly SlotUses[],
  node: NodeRow,
): string | undefined {
  const occupancy = occupancyOf(view, node);
  for (const { id, current } of new Set(slots.map(({ service }) => service))) {
    const { spec } = current;
    const demand = demandOf(view, id, spec);
    const [problem] = problemsOf({ view, node, spec, demand, ...occupancy });
    if (problem !== undefined) return `${problem.Verdict} for ${spec.name}`;
  }
  return undefined;
}

/** An automatic move never overwrites a copy that is not stale. */
export function whyOccupied(volumes: readonly VolumeRow[], node: NodeRow): string | undefined {
  const taken = volumes.find((volume) => {
    const copy = copyOn(node, volume.id);
    if (copy === undefined || (copy.empty && copy.record === undefined)) return false;
    return standingOf(volume, copy) === 'diverged';
  });
  return taken && `it has a different copy of ${taken.id}`;
}

/** The node's tasks and the volumes that are on their way to it. */
export function loadOf(view: StoreView, { id }: NodeRow): number {
  const arriving = view.rows(Table.volumes).filter((row) => activeOperation(row)?.toNodeId === id);
  return view.tasksOfNode(id).filter(isLive).length + arriving.length;
}
