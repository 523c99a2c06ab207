import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { whyNotStandby } from '../../standby/placement/standby-node.ts';
import { copyOn, homeNode } from '../../volumes/rules/copies.ts';
import { tiedVolumes } from '../../volumes/rules/groups/group-volumes.ts';
import { isHostPath } from '../../volumes/rules/policy.ts';
import { needsBackup } from './backups.ts';
import { aboutVolume, type RiskFinding, type RiskSources } from './finding.ts';
import { whyNoCopy } from '../../standby/rules/room.ts';
import { managersMin } from '../../standby/placement/pair-offer.ts';
import { isCopyName } from '../../../common/pure/volumes/copy-names.ts';

/** Volumes whose services stop with their home, in a cluster that could give them a standby. */
export function oneNodeRisks({ view, volumes }: RiskSources): readonly RiskFinding[] {
  const managers = view.nodes().filter(({ lifecycle }) => lifecycle.role === NodeRole.manager);
  if (managers.length < managersMin) return [];
  const able = view.nodes().filter((node) => whyNoCopy(view, node, 0) === undefined);
  return volumes.flatMap((one) => {
    if (isCopyName(one.volume.id)) return [];
    const { volume, services } = one;
    const home = homeNode(view, volume);
    const service = services[0];
    if (home === undefined || service === undefined || !able.includes(home)) return [];
    if (volume.home.standby !== undefined || !needsBackup(view, one)) return [];
    // An unchanged copy of shipped files fails over without a standby.
    if (copyOn(home, volume.id)?.isReplaceable === true) return [];
    const tied = tiedVolumes(view, volume);
    if (tied.some(({ id }) => isHostPath(id))) return [];
    if (able.every((node) => whyNotStandby(view, tied, [], node) !== undefined)) return [];
    const names = tied.filter((row) => !row.home.standby).map(({ id }) => shellQuote(id));
    return {
      kind: 'volume-no-standby',
      ...aboutVolume(volume),
      cause: `volume ${volume.id} is only on ${nodeName(home)}, so service ${service.current.spec.name} is down while that node is`,
      remedy: `a standby on a second node takes over, but is experimental and slows writes: run "shoal volume standby add ${names.join(' ')} --size SIZE"`,
    };
  });
}
