import { NodeState } from '../../../proto/gen/objects.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { compareText } from '../../store/order.ts';
import { nodeSubject } from '../problems/finding.ts';
import type { RiskFinding, RiskSources } from './finding.ts';

/** Ready nodes that have one host name. */
export function sharedNameRisks({ view }: RiskSources): readonly RiskFinding[] {
  const ready = view
    .nodes()
    .filter(({ status }) => status.state === NodeState.nodeReady)
    .toSorted(
      (left, right) => left.createdAtMs - right.createdAtMs || compareText(left.id, right.id),
    );
  return [...Map.groupBy(ready, nodeName)].flatMap(([name, nodes]) => {
    const newest = nodes.at(-1);
    if (newest === undefined || nodes.length === 1) return [];
    const list = nodes.map(({ id, status }) => `${id} at ${status.address}`).join(', ');
    return {
      kind: 'node-name-shared',
      subject: nodeSubject(newest),
      instance: newest.id,
      cause: `${nodes.length} nodes have the name ${name} (${list}): commands need their ids, and a constraint on that host name matches each of them`,
      remedy: `on the machine at ${newest.status.address}, run "hostnamectl set-hostname NEW_NAME && systemctl restart docker shoal"`,
    };
  });
}
