import { nodeMatcher } from '../../specs/nodes/constraint.ts';
import { countNodes, type Filter } from './filter.ts';

/** Filter that accepts nodes that satisfy the given placement constraints. */
export function constraintsFilter(texts: readonly string[]): Filter {
  const matches = nodeMatcher(texts);
  return {
    kind: 'constraints',
    isDynamic: false,
    check: (_demand, { row }) => matches(row),
    explain: (nodes) => `scheduling constraints not satisfied on ${countNodes(nodes)}`,
  };
}
