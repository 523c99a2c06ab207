// Chooses the node of a placement group. The choice follows from the members' data, constraints and tasks, and is not stored.
import { ReleaseState, TaskState } from '../../../../proto/gen/objects.ts';
import { deployedStack } from '../../../stacks/rules/deployed.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../../store/rows.ts';
import { isLive, isPlaced, isTerminal } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';
import { missedTarget, isOpen, memberOf, type Member } from './group-member.ts';
import { isGrouped, isHub, isRequired, membersWith } from './groups.ts';
import { cannotLeave, keepsVolumes } from '../holds.ts';
import { unreachedNodes } from '../../../specs/nodes/paths.ts';
import { awaitsEngine, nodeIs } from '../../../store/node-status.ts';
import { haveDied } from '../../../specs/tasks/dead-tasks.ts';

/** What only some callers know. */
export interface GroupFacts {
  /** True when the services have room on the node together. */
  readonly fits?: (services: readonly ServiceRow[], node: NodeRow) => boolean;
  readonly isHealthy?: (node: NodeRow) => boolean;
  /** How many of the services fail over and have their image on the node. */
  readonly images?: (services: readonly ServiceRow[], node: NodeRow) => number;
  /** False for a node that lacks data of the service which has no home yet. */
  readonly allows?: (service: ServiceRow, node: NodeRow) => boolean;
  /** Scores that decide between nodes which are otherwise equal; the highest wins. */
  readonly preferences?: readonly Score[];
}

type Score = (node: NodeRow) => number | boolean;

/** Members that required links connect, or a single one. */
type Unit = readonly Member[];

export interface GroupPlace {
  readonly members: readonly Member[];
  readonly node: NodeRow | undefined;
  /** By service id. A member that cannot run on `node` is absent, unless it must be with others that cannot. */
  readonly nodes: ReadonlyMap<string, NodeRow>;
}

export function placeOfGroup(
  view: StoreView,
  services: readonly ServiceRow[],
  facts: GroupFacts = {},
): GroupPlace {
  const members = services.map((service) => memberOf(view, service));
  const units = unitsOf(view, members);
  // Members wait on a closed node for their hub, or for data that is about to move. Any other member is left behind.
  const awaited = units.filter((unit) => unit.some(({ service }) => isHub(service))).flat();
  const node = bestNode(view, units, facts, awaited);
  const nodes = new Map<string, NodeRow>();
  for (const unit of units) {
    const isThere = node !== undefined && allows(unit, node, facts);
    const isTied = unit.length > 1 || unit.some(({ targets }) => targets.length > 0);
    const apart = !isThere && isTied ? bestNode(view, [unit], facts, unit) : undefined;
    const own = isThere ? node : apart;
    if (own !== undefined) for (const { service } of unit) nodes.set(service.id, own);
  }
  return { members, node, nodes };
}

/** The node on which its group wants the service, or undefined if the service is on its own. */
export function groupNodeOf(
  view: StoreView,
  service: ServiceRow | undefined,
  facts?: GroupFacts,
): NodeRow | undefined {
  if (service === undefined || !isGrouped(view, service)) return undefined;
  return placeOfGroup(view, membersWith(view, service), facts).nodes.get(service.id);
}

/** True when the task shares its node with a group that stays there. */
export function isKeptByGroup(view: StoreView, task: TaskRow): boolean {
  return (placeAround(view, task)?.members.length ?? 0) > 1;
}

/** True when the task keeps its container on a node that is down or drained, because its group's data is still there. */
export function awaitsGroup(view: StoreView, task: TaskRow, node: NodeRow): boolean {
  const place = isOpen(node) ? undefined : placeAround(view, task);
  if (place === undefined) return false;
  const others = place.members.filter(({ service }) => service.id !== task.serviceId);
  return others.some((one) =>
    nodeIs(node, 'suspect', 'down') ? one.pins.includes(node.id) : isLeaving(one, node),
  );
}

function placeAround(view: StoreView, task: TaskRow): GroupPlace | undefined {
  const service = view.service(task.serviceId);
  if (service === undefined || !isGrouped(view, service)) return undefined;
  const place = placeOfGroup(view, membersWith(view, service));
  return place.nodes.get(service.id)?.id === task.nodeId ? place : undefined;
}

function unitsOf(view: StoreView, members: readonly Member[]): readonly Unit[] {
  const byFirst = Map.groupBy(
    members,
    ({ service }) =>
      membersWith(view, service, isRequired).find(({ current }) => !current.spec.oneOff)?.id,
  );
  return [...byFirst.values()];
}

function allows(unit: Unit, node: NodeRow, facts: GroupFacts): boolean {
  if (unit.some((member) => missedTarget(member, node.id) !== undefined)) return false;
  return unit.every(
    ({ service, pins, spreads, matches }) =>
      !spreads &&
      matches(node) &&
      (pins.length === 0 || pins.includes(node.id)) &&
      facts.allows?.(service, node) !== false,
  );
}

function isLeaving({ volumes }: Member, node: NodeRow): boolean {
  const here = volumes.filter(({ home }) => home.nodeId === node.id);
  return (
    !nodeIs(node, 'suspect', 'down') &&
    !keepsVolumes(node) &&
    here.length > 0 &&
    !here.some(cannotLeave)
  );
}

function bestNode(
  view: StoreView,
  units: readonly Unit[],
  facts: GroupFacts,
  awaited: readonly Member[],
): NodeRow | undefined {
  const members = units.flat();
  const allowedOn = (node: NodeRow): readonly ServiceRow[] =>
    units
      .filter((unit) => allows(unit, node, facts))
      .flat()
      .map(({ service }) => service);
  const tasks = members
    .flatMap(({ service }) => view.tasksOfService(service.id))
    .filter((task) => isPlaced(task) && !isTerminal(task));
  const plannedFor = ({ id }: NodeRow): readonly Member[] =>
    members.filter(({ service }) => service.current.spec.group?.nodeId === id);
  const fits = (node: NodeRow): boolean => facts.fits?.(allowedOn(node), node) !== false;
  const isHealthy = (node?: NodeRow): boolean =>
    node !== undefined && facts.isHealthy?.(node) !== false;
  // A group that an impaired node has not started may go elsewhere.
  const isStuck =
    tasks.some(isLive) &&
    tasks
      .filter(isLive)
      .every(
        (task) => task.reportedState < TaskState.starting && !isHealthy(view.node(task.nodeId)),
      );
  const isLost = (node: NodeRow): boolean =>
    haveDied(node, tasks) ||
    (awaitsEngine(node.status) && !tasks.some(({ nodeId }) => nodeId === node.id));
  let unreached: ReadonlySet<string> | undefined;
  const scores: readonly Score[] = [
    (node) => !isLost(node) && plannedFor(node).some(({ service }) => followsPlan(view, service)),
    (node) => allowedOn(node).filter((one) => isHub(one)).length,
    (node) => allowedOn(node).length,
    (node) => !isLost(node),
    (node) => isStuck && isHealthy(node) && fits(node),
    ({ id }) =>
      tasks.some((task) => task.nodeId === id && isLive(task) && task.move?.standIn === true),
    ({ id }) => tasks.filter((task) => task.nodeId === id && isLive(task) && !task.move).length,
    ({ id }) => tasks.some(({ nodeId }) => nodeId === id),
    fits,
    ...(facts.preferences ?? []),
    isHealthy,
    ({ id }) => !(unreached ??= unreachedBy(view, members)).has(id),
    (node) => facts.images?.(allowedOn(node), node) ?? 0,
    (node) => plannedFor(node).length,
    ({ id }) => -view.tasksOfNode(id).filter(isLive).length,
  ];
  const isHeld = (node: NodeRow): boolean =>
    awaited.some(({ pins }) => pins.includes(node.id)) ||
    members.some((one) => isLeaving(one, node));
  let best = view
    .nodes()
    .filter((node) => (isOpen(node) || isHeld(node)) && allowedOn(node).length > 0);
  for (const score of scores) {
    if (best.length <= 1) break;
    const values = best.map((node) => Number(score(node)));
    const top = Math.max(...values);
    best = best.filter((_, index) => values[index] === top);
  }
  return best[0];
}

function unreachedBy(view: StoreView, members: readonly Member[]): ReadonlySet<string> {
  return new Set(members.flatMap(({ service }) => [...unreachedNodes(view, service.current.spec)]));
}

/**
 * A release writes one spec at a time, so only its plan has seen the whole group.
 * A member that had to start on another node does not go back when the planned one returns.
 */
function followsPlan(view: StoreView, { id, current }: ServiceRow): boolean {
  const isElsewhere = (task: TaskRow): boolean =>
    isLive(task) &&
    isPlaced(task) &&
    task.revision.version === current.version &&
    task.nodeId !== current.spec.group?.nodeId;
  const release = deployedStack(view, current.spec)?.releases.history.at(-1);
  return (
    release?.state === ReleaseState.releaseRunning &&
    current.writtenAtMs >= release.startedAtMs &&
    !view.tasksOfService(id).some(isElsewhere)
  );
}
