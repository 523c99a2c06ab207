import { wireGuardPort } from '../../../common/pure/net/data-plane.ts';
import {
  natRemedy,
  networkMtuRemedy,
  portRemedy,
} from '../../../common/pure/net/path-diagnosis.ts';
import { faultOf } from '../../mesh/obstacles.ts';
import { dataPathPortOf, sendsEncrypted } from '../../specs/nodes/mesh.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { nodeList, strandingPaths } from '../../specs/nodes/path-warning.ts';
import {
  addressOf,
  brokenPaths,
  brokenTunnels,
  deviceOf,
  isClosed,
  seemsBehindNat,
  sparePaths,
  type BrokenPath,
} from '../../specs/nodes/paths.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeSubject, type Finding, type ProblemSources } from './finding.ts';

/** Broken paths between nodes, as one problem for each node at fault. */
export function pathFindings({ view }: ProblemSources): readonly Finding[] {
  const all = brokenPaths(view);
  const expected = sparePaths(view, all);
  const faults = all.filter((path) => !expected.has(path) && !hasFailingEnd(view, path));
  const findings = [...Map.groupBy(faults, ({ node }) => node)].flatMap(([node, paths]) => {
    const cut = paths.filter(({ mtuBytes }) => mtuBytes === 0);
    const narrow = paths.filter(({ mtuBytes }) => mtuBytes > 0);
    return [
      ...(cut.length > 0 ? [unreachable(view, node, cut)] : []),
      ...(narrow.length > 0 ? [losesLargePackets(node, narrow)] : []),
    ];
  });
  findings.push(...withoutTunnels(view));
  return expected.size === 0 ? findings : [...findings, ...stranded(view, [...expected])];
}

/** A node that cannot encrypt is a problem of its own, which names the cause. */
function hasFailingEnd(view: StoreView, { node, peer }: BrokenPath): boolean {
  return sendsEncrypted(view) && (faultOf(node) ?? faultOf(peer)) !== undefined;
}

function unreachable(view: StoreView, node: NodeRow, paths: readonly BrokenPath[]): Finding {
  const isEncrypted = sendsEncrypted(view);
  const vxlanPort = dataPathPortOf(view);
  const port = isEncrypted ? wireGuardPort(vxlanPort) : vxlanPort;
  const peers = paths.map(({ peer }) => peer);
  const what = `node ${nodeName(node)} exchanges no container traffic with ${nodeList(peers)}`;
  const about = { kind: 'node-unreachable', subject: nodeSubject(node) } as const;
  if (!isEncrypted && peers.every((peer) => seemsBehindNat(node, peer))) {
    const cause = `${what}: ${port}/udp (VXLAN) does not pass, and its address ${addressOf(node)} makes NAT the likely cause`;
    return {
      ...about,
      cause,
      remedy: `${natRemedy}; without NAT, allow ${port}/udp in every firewall on the way`,
    };
  }
  const cause = `${what}: ${port}/udp (${isEncrypted ? 'WireGuard' : 'VXLAN'}) does not pass`;
  return { ...about, cause, remedy: `${portRemedy(port)}; if it is open, run "shoal doctor"` };
}

function withoutTunnels(view: StoreView): readonly Finding[] {
  const port = wireGuardPort(dataPathPortOf(view));
  const usesOf = ({ status }: NodeRow): string =>
    `${status.description?.standby?.pairs.length ? 'standbys or ' : ''}encrypted networks`;
  return [...Map.groupBy(brokenTunnels(view), ({ node }) => node)].map(([node, paths]) => ({
    kind: 'node-unreachable',
    subject: nodeSubject(node),
    cause: `node ${nodeName(node)} exchanges no traffic of ${usesOf(node)} with ${nodeList(paths.map(({ peer }) => peer))}: ${port}/udp (WireGuard) does not pass`,
    remedy: `${portRemedy(port)}; if it is open, run "shoal doctor"`,
  }));
}

function losesLargePackets(node: NodeRow, paths: readonly BrokenPath[]): Finding {
  const mtuBytes = Math.min(...paths.map((path) => path.mtuBytes));
  const name = nodeName(node);
  const peers = nodeList(paths.map(({ peer }) => peer));
  const effect = paths.every(isClosed)
    ? 'they exchange no container traffic'
    : 'large transfers hang';
  const device = deviceOf(node) ?? 'the network cards';
  const onHost = `set the MTU of ${device} on ${name} to ${mtuBytes}, or `;
  return {
    kind: 'path-mtu',
    subject: nodeSubject(node),
    cause: `large packets are lost between node ${name} and ${peers}, so ${effect}: the path MTU is about ${mtuBytes}`,
    remedy: onHost + networkMtuRemedy(mtuBytes),
  };
}

/** Two workers behind NAT need no path until a task or a visitor of one needs a service that runs only on the other. */
function stranded(view: StoreView, paths: readonly BrokenPath[]): readonly Finding[] {
  return view.services().flatMap((service): Finding[] => {
    const cut = strandingPaths(view, service, paths);
    const node = cut[0]?.node;
    if (node === undefined) return [];
    const clients = nodeList(cut.map(({ peer }) => peer));
    const cause = `tasks and visitors of ${clients} cannot reach service ${service.current.spec.name} on node ${nodeName(node)}, because both ends seem to be behind NAT`;
    const remedy = `allow ${wireGuardPort(dataPathPortOf(view))}/udp between these nodes if one has a public address of its own, or use a constraint to run the service on a node that is not behind NAT`;
    return [{ kind: 'node-unreachable', subject: nodeSubject(node), cause, remedy }];
  });
}
