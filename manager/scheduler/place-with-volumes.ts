import { CopyState, TaskState } from '../../proto/gen/objects.ts';
import { copyOn, homeName, isReporting, nodeName } from '../volumes/rules/copies.ts';
import { homeRefusal } from '../volumes/rules/extra-replicas.ts';
import { gateOf, homedRows, type Gate } from '../volumes/rules/gate.ts';
import { holdText } from '../volumes/rules/holds.ts';
import type { VolumeHold } from '../volumes/rules/volume-hold.ts';
import { firstSlotOf, isBound, usesOfTask, type VolumeUse } from '../volumes/rules/mounts.ts';
import { describeVolume } from '../volumes/rules/policy.ts';
import { returnNodeOf } from '../volumes/rules/reboot.ts';
import type { UnplacedCode } from '../specs/task-code.ts';
import type { NodeRow, TaskRow } from '../store/rows.ts';
import { isTerminal } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { confirm, placeGroup, type GroupPlacement, type Nodes } from './place-group.ts';
import { stickyNodeOf } from './sticky-node.ts';
import { groupNodeOf } from '../volumes/rules/group-node.ts';
import { roomFacts } from './fit-together.ts';

interface CodedPlacement extends GroupPlacement {
  /** The code of `explanation`, if there is one. */
  readonly explanationCode: UnplacedCode;
}

/**
 * Schedules one task that mounts local volumes or is sticky or in a placement group: at their home if they have one, else on its sticky node or its group's, and otherwise
 * preferably where its slot last ran. The result's placement names the homes to claim.
 */
export function placeWithVolumes(nodes: Nodes, task: TaskRow): CodedPlacement {
  const gate = gateOf(nodes.view, task);
  if (gate.hold !== undefined) return heldBy(gate.hold);
  const { placed, explanation } = placeAt(nodes, task, gate);
  const refusal = placed[0] && homeRefusal(nodes.view, task, placed[0].node.id);
  if (refusal !== undefined) return heldBy(refusal);
  return {
    placed: placed.map((one) => ({ ...one, homes: gate.claims })),
    explanation,
    explanationCode: 'no-node',
  };
}

function heldBy(hold: VolumeHold): CodedPlacement {
  const explanationCode = hold.isExtraReplica ? 'extra-replica' : 'held';
  return { placed: [], explanation: holdText(hold), explanationCode };
}

function placeAt(nodes: Nodes, task: TaskRow, { anchor, preferred }: Gate): GroupPlacement {
  const { view } = nodes;
  if (anchor !== undefined) {
    const atHome = confirm(nodes, task, anchor.home.nodeId);
    if (atHome.placed.length > 0) return atHome;
    const where = `${describeVolume(anchor.id)} is on ${homeName(view, anchor)}`;
    return { placed: [], explanation: `${where}: ${atHome.explanation}` };
  }
  if (task.nodeId !== '') return confirm(nodes, task);
  const own = returnNodeOf(view, task);
  if (own !== undefined) {
    const { placed, explanation } = confirm(nodes, task, own.id);
    const why = `the task returns to its data on ${nodeName(own)} after the reboot`;
    return { placed, explanation: explanation && `${why}: ${explanation}` };
  }
  const sticky = stickyNodeOf(view, task);
  if (sticky === undefined)
    return placeInGroup(nodes, task) ?? placeAnywhere(nodes, task, preferred);
  const { placed, explanation } = confirm(nodes, task, sticky.id);
  const why = `the service stays on ${nodeName(sticky)} until a constraint excludes that node`;
  return { placed, explanation: explanation && `${why}: ${explanation}` };
}

function placeInGroup(nodes: Nodes, task: TaskRow): GroupPlacement | undefined {
  const { view } = nodes;
  const node = groupNodeOf(view, view.service(task.serviceId), roomFacts(view));
  if (node === undefined) return undefined;
  const { placed, explanation } = confirm(nodes, task, node.id);
  const why = `the service runs with its placement group on ${nodeName(node)}`;
  return { placed, explanation: explanation && `${why}: ${explanation}` };
}

function placeAnywhere(
  nodes: Nodes,
  task: TaskRow,
  preferred: NodeRow | undefined,
): GroupPlacement {
  const { view } = nodes;
  const avoided = avoidedNodes(view, task);
  const perNode = usesOfTask(view, task).filter((use) => !isBound(use));
  // A node refuses a per-node task while its copy is incomplete.
  const partialOn = (node: NodeRow): VolumeUse | undefined =>
    perNode.find(({ name }) => copyOn(node, name)?.record?.state === CopyState.copyIncoming);
  const hasPartial = (node: NodeRow): boolean => partialOn(node) !== undefined;
  const isAvoided = (node: NodeRow): boolean => avoided.has(node.id) || hasPartial(node);
  if (preferred !== undefined && !isAvoided(preferred)) {
    const there = confirm(nodes, task, preferred.id);
    // The old task may still hold the port or the memory that this one needs.
    if (there.placed.length > 0 || isStoppingOn(view, task, preferred)) return there;
  }
  const alone = { rows: () => [task].values(), size: 1 };
  const unlimited = { spend: () => true };
  let result = placeGroup(without(nodes, isAvoided), alone, unlimited);
  if (result.placed.length === 0 && avoided.size > 0)
    result = placeGroup(without(nodes, hasPartial), alone, unlimited);
  const partial = result.placed.length === 0 ? view.nodes().find(hasPartial) : undefined;
  if (partial === undefined) return result;
  const what = `${nodeName(partial)} has an incomplete copy of volume ${partialOn(partial)?.name}`;
  return { placed: [], explanation: `${result.explanation}; ${what}` };
}

/** The further replicas of a service that is exclusive by default keep off the first one's home. */
function avoidedNodes(view: StoreView, task: TaskRow): ReadonlySet<string> {
  const spec = view.service(task.serviceId)?.current.spec;
  if (spec === undefined || firstSlotOf(spec) === undefined) return new Set();
  return new Set(homedRows(view, usesOfTask(view, task)).map(({ home }) => home.nodeId));
}

function isStoppingOn(view: StoreView, { serviceId, slot }: TaskRow, node: NodeRow): boolean {
  const isStopping = (task: TaskRow): boolean =>
    task.nodeId === node.id && task.desiredState > TaskState.running && !isTerminal(task);
  return isReporting(node) && view.tasksOfSlot(serviceId, slot).some(isStopping);
}

function without(nodes: Nodes, isLeftOut: (node: NodeRow) => boolean): Nodes {
  return {
    view: nodes.view,
    inOrder: (version) =>
      Iterator.from(nodes.inOrder(version)).filter(({ row }) => !isLeftOut(row)),
    scoreOf: (id) => nodes.scoreOf(id),
    loadOf: (id) => nodes.loadOf(id),
  };
}
