import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { SuggestedChange } from '../../../proto/http/explanation.ts';
import { demandOf } from '../../scheduler/place-group.ts';
import { nodeName, nodeRef } from '../../specs/nodes/names.ts';
import type { Misfit } from './problems.ts';
import type { Remedy } from './remedies.ts';
import { refusalsOf, type Trial } from './trial.ts';
import { maxExplainChanges } from './limits.ts';

/** A node and what keeps a task off it. */
export interface JudgedNode {
  readonly trial: Trial;
  readonly problems: readonly Misfit[];
}

/** One remedy for each problem of a node. */
interface Fix {
  readonly trial: Trial;
  readonly remedies: readonly Remedy[];
  readonly cost: number;
}

/**
 * Returns the smallest changes after which a task fits on some node: fewest steps first, then
 * lowest cost, only the best of each kind, and none that merely adds steps to another. The scheduler's filters verify each change on an
 * edited copy of the spec and the node.
 *
 * @param mayEditSpec false for tasks of an outdated spec, which a service update does not edit.
 */
export function suggestChanges(
  nodes: readonly JudgedNode[],
  mayEditSpec: boolean,
): readonly SuggestedChange[] {
  const fixes = nodes
    .flatMap(fixesOf)
    .filter(({ remedies }) => mayEditSpec || remedies.every((one) => one.editSpec === undefined))
    .filter(isEnough)
    .toSorted(
      (left, right) => left.remedies.length - right.remedies.length || left.cost - right.cost,
    );
  const byKind = Map.groupBy(fixes, ({ remedies }) => remedies.map(({ kind }) => kind).join());
  const minimal: (readonly Fix[])[] = [];
  for (const alike of byKind.values())
    if (!minimal.some(([smaller]) => includesAll(alike[0], smaller))) minimal.push(alike);
  return minimal.slice(0, maxExplainChanges).flatMap((alike) => {
    const [best] = alike;
    if (best === undefined) return [];
    const Description = describe(best);
    const helped = alike.filter((fix) => describe(fix) === Description);
    const Nodes = [...new Set(helped.map(({ trial }) => nodeName(trial.node)))];
    return [{ Description, Commands: commandsOf(best), Nodes }];
  });
}

/** True when `larger` has every kind of step that `smaller` has. */
function includesAll(larger: Fix | undefined, smaller: Fix | undefined): boolean {
  const kinds = new Set(larger?.remedies.map(({ kind }) => kind));
  return smaller?.remedies.every(({ kind }) => kinds.has(kind)) === true;
}

/** Combines the first remedies of all problems, and the last ones. */
function fixesOf({ trial, problems }: JudgedNode): readonly Fix[] {
  if (problems.some(({ remedies }) => remedies.length === 0)) return [];
  const hasChoice = problems.some(({ remedies }) => remedies.length > 1);
  return (hasChoice ? [0, -1] : [0]).map((at) => {
    const remedies = problems.flatMap((problem) => problem.remedies.at(at) ?? []);
    return { trial, remedies, cost: remedies.reduce((sum, { cost }) => sum + cost, 0) };
  });
}

function isEnough({ trial, remedies }: Fix): boolean {
  let { spec, node } = trial;
  for (const { editSpec, editNode } of remedies) {
    spec = editSpec?.(spec) ?? spec;
    node = editNode?.(node) ?? node;
  }
  const demand = demandOf(trial.view, trial.demand.serviceId, spec);
  return refusalsOf({ ...trial, spec, node, demand }).length === 0;
}

function describe({ remedies }: Fix): string {
  return remedies.map(({ description }) => description).join(' and ');
}

function commandsOf({ trial: { view, node, spec }, remedies }: Fix): readonly string[] {
  const ofNode = remedies.flatMap((one) => (one.editNode === undefined ? [] : one.flags));
  const ofSpec = remedies.flatMap((one) => (one.editSpec === undefined ? [] : one.flags));
  const commands = [
    ofNode.length === 0 ? [] : ['shoal', 'node', 'update', ...ofNode, nodeRef(view, node)],
    ofSpec.length === 0 ? [] : ['shoal', 'service', 'update', ...ofSpec, spec.name],
  ];
  return commands
    .filter((words) => words.length > 0)
    .map((words) => words.map(shellQuote).join(' '));
}
