import {
  destinationOf,
  refusalAt,
  type Choice,
  type Pin,
  type Refusal,
} from '../lifecycle/destination.ts';
import type { NodeRow, TaskRow } from '../store/rows.ts';
import { roomFacts } from './fit-together.ts';
import { confirm, placeGroup, type GroupPlacement, type Nodes } from './place-group.ts';

/** Schedules one task that may be tied to a node. The result's placement names the homes to claim. */
export function placeTied(nodes: Nodes, task: TaskRow): GroupPlacement & Refusal {
  const { view } = nodes;
  const { place, homes } = destinationOf(view, task, roomFacts(view), nodes.drainedIds);
  if ('explanation' in place) return { ...place, placed: [] };
  const { placed, explanation } =
    'nodeId' in place ? placeAt(nodes, task, place) : placeAnywhere(nodes, task, place);
  const refusal = placed[0] && refusalAt(view, task, placed[0].node);
  if (refusal !== undefined) return { ...refusal, placed: [] };
  return {
    placed: placed.map((one) => ({ ...one, homes })),
    explanation,
    explanationCode: 'no-node',
  };
}

function placeAt(nodes: Nodes, task: TaskRow, { nodeId, why }: Pin): GroupPlacement {
  const { placed, explanation } = confirm(nodes, task, nodeId);
  return { placed, explanation: explanation && why ? `${why}: ${explanation}` : explanation };
}

function placeAnywhere(nodes: Nodes, task: TaskRow, choice: Choice): GroupPlacement {
  const { preferred, avoided, whyNot } = choice;
  const there = preferred && confirm(nodes, task, preferred.id);
  if (there !== undefined && (there.placed.length > 0 || choice.awaitsPreferred)) return there;
  const alone = { rows: () => [task].values(), size: 1 };
  const unlimited = { spend: () => true };
  const isBarred = (node: NodeRow): boolean => whyNot(node) !== undefined;
  const isAvoided = (node: NodeRow): boolean => avoided.has(node.id) || isBarred(node);
  let result = placeGroup(without(nodes, isAvoided), alone, unlimited);
  if (result.placed.length === 0 && avoided.size > 0)
    result = placeGroup(without(nodes, isBarred), alone, unlimited);
  const why = result.placed.length === 0 ? nodes.view.nodes().map(whyNot).find(Boolean) : undefined;
  return why === undefined ? result : { placed: [], explanation: `${result.explanation}; ${why}` };
}

function without(nodes: Nodes, isLeftOut: (node: NodeRow) => boolean): Nodes {
  return {
    view: nodes.view,
    drainedIds: nodes.drainedIds,
    inOrder: (version) =>
      Iterator.from(nodes.inOrder(version)).filter(({ row }) => !isLeftOut(row)),
    scoreOf: (id) => nodes.scoreOf(id),
    loadOf: (id) => nodes.loadOf(id),
  };
}
