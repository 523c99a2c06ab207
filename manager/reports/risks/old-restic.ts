import { nameChecksum } from '../../../common/pure/text/name-checksum.ts';
import { resticUpgrade } from '../../../common/pure/backups/restic-upgrade.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { compareText } from '../../store/order.ts';
import { backupRepository } from '../../backups/rules/backups.ts';
import { nodesWithOldRestic } from '../../backups/rules/old-restic.ts';
import { clusterSubject } from '../problems/finding.ts';
import type { RiskFinding, RiskSources } from './finding.ts';

/** What the backups lack because of nodes with an old restic. */
export function oldResticRisks({ view }: RiskSources): readonly RiskFinding[] {
  const names = nodesWithOldRestic(view).map(nodeName).toSorted(compareText);
  if (names.length === 0 || backupRepository(view) === undefined) return [];
  return [
    {
      kind: 'restic-outdated',
      subject: clusterSubject,
      instance: nameChecksum(names.join()),
      cause: `restic on ${shortList(names)} is older than 0.14: new backup repositories get no compression, and that restic can neither write nor restore one that has it`,
      remedy: `on each such node, ${resticUpgrade}`,
    },
  ];
}
