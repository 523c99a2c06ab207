import { nameChecksum } from '../../../common/pure/text/name-checksum.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { nodeRef, nodeList } from '../../specs/nodes/names.ts';
import { nodeIs } from '../../store/node-status.ts';
import { compareText } from '../../store/order.ts';
import type { NodeRow } from '../../store/rows.ts';
import { clusterSubject } from '../problems/finding.ts';
import type { RiskFinding, RiskSources } from './finding.ts';

/** Updates of the hosts that are installed, but not in effect. Only a reboot cures that, because the proxy outlives the daemon. */
export function dueRebootRisks({ view }: RiskSources): readonly RiskFinding[] {
  const up = view.nodes().filter((node) => !nodeIs(node, 'down'));
  const outdated = up.filter((node) => librariesOf(node).length > 0);
  const asking = up.filter(({ status }) => status.description?.rebootRequired);
  const refs = [...new Set([...outdated, ...asking])]
    .map((node) => nodeRef(view, node))
    .toSorted(compareText);
  if (refs.length === 0) return [];
  const libraries = shortList([...new Set(outdated.flatMap(librariesOf))]);
  const causes = [
    outdated[0] && `Shoal on ${nodeList(outdated)} still uses replaced libraries (${libraries})`,
    asking[0] && `the system of ${nodeList(asking)} asks for a reboot`,
  ];
  const flags = refs.length < view.nodes().length ? refs.map((ref) => ` --node ${ref}`) : [];
  return [
    {
      kind: 'reboot-due',
      subject: clusterSubject,
      instance: nameChecksum(refs.join()),
      cause: `installed updates, which may be security fixes, are not in effect: ${causes.filter(Boolean).join(', and ')}`,
      remedy: `from a machine outside the cluster, run "shoal cluster reboot${flags.join('')}"`,
    },
  ];
}

function librariesOf({ status }: NodeRow): readonly string[] {
  return status.description?.replacedLibraries ?? [];
}
