// Says why nodes cannot hold a copy of a pair.
import { shortList } from '../../../common/pure/text/phrases.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { nodeMatcher } from '../../specs/nodes/constraint.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { compareText } from '../../store/order.ts';
import type { NodeRow } from '../../store/rows.ts';

const reasonsShownMax = 5;

export function hasDrbd(node: NodeRow): boolean {
  return node.status.description?.standby?.error === '';
}

export function whyExcluded(
  specs: readonly ServiceSpec[] | undefined,
  node: NodeRow,
): string | undefined {
  for (const { name, task } of specs ?? []) {
    const unmet = task?.placement?.constraints.find((one) => !nodeMatcher([one])(node));
    if (unmet !== undefined) return `excluded by the constraint ${unmet} of ${name}`;
  }
  return undefined;
}

/** Lists each reason once, beginning with the nodes that have DRBD. A constraint of `specs` replaces a node's reason, since no repair would help. */
export function refusalsText(
  judged: readonly { readonly node: NodeRow; readonly why: string | undefined }[],
  specs: readonly ServiceSpec[],
): string {
  const sorted = judged.toSorted(
    ({ node: left }, { node: right }) =>
      Number(hasDrbd(right)) - Number(hasDrbd(left)) ||
      compareText(nodeName(left), nodeName(right)),
  );
  return [...Map.groupBy(sorted, ({ node, why = '' }) => whyExcluded(specs, node) ?? why)]
    .slice(0, reasonsShownMax)
    .map(([why, group]) => `${shortList(group.map(({ node }) => nodeName(node)))}: ${why}`)
    .join('; ');
}
