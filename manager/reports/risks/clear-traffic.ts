import { wireGuardPort } from '../../../common/pure/net/data-plane.ts';
import { parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import { isPublicAddress } from '../../../common/pure/net/public-address.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { dataPathPortOf, meshOf, sendsEncrypted } from '../../specs/nodes/mesh.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { addressOf } from '../../specs/nodes/paths.ts';
import { compareText } from '../../store/order.ts';
import { clusterSubject } from '../problems/finding.ts';
import type { RiskFinding, RiskSources } from './finding.ts';

/** Nodes that exchange their tasks' traffic in clear, over a public address. */
export function clearTrafficRisks({ view }: RiskSources): readonly RiskFinding[] {
  if (sendsEncrypted(view) && meshOf(view).wanted) return [];
  const peers = view.nodes().filter((node) => parseIpv4(addressOf(node)) !== undefined);
  const exposed = peers
    .filter((node) => isPublicAddress(addressOf(node)))
    .map((node) => `${nodeName(node)} (${addressOf(node)})`)
    .toSorted(compareText);
  if (peers.length < 2 || exposed.length === 0) return [];
  return [
    {
      kind: 'clear-traffic',
      subject: clusterSubject,
      instance: '',
      cause: `traffic between nodes crosses a public network in clear, to ${shortList(exposed)}: anyone on the path can read database queries and the requests of visitors, also of HTTPS routes`,
      remedy: `install wireguard-tools on every node, allow ${wireGuardPort(dataPathPortOf(view))}/udp between them, and run "shoal encryption on"`,
    },
  ];
}
