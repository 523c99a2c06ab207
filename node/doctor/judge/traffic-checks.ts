// The checks of containers' own traffic. A finding belongs to the node on which the probes were lost.
import { dnsPort, routedBridgePrefix, tunnelDevice } from '../../../common/pure/net/data-plane.ts';
import { keepRuleAdvice } from '../../../common/pure/net/input-rules.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { TraceStage, type TrafficProbe } from '../../../proto/gen/diagnosis.ts';
import type { DoctorFinding } from '../../../proto/http/doctor-report.ts';
import {
  fail,
  localOnly,
  noAnswer,
  on,
  onCluster,
  skip,
  type NodeObservation,
  type Observation,
  type CheckResult,
} from './observation.ts';
import { isSpareTunnel, lacksWireGuard, noWireGuard, stageOn } from './tunnels.ts';

/** A probe that did not arrive. */
interface Loss {
  readonly node: NodeObservation;
  /** The other end of the path; absent for DNS. */
  readonly peer?: NodeObservation;
  readonly direction: 'from' | 'to';
  /** The last stage that the probe passed on `node`. */
  readonly stage: TraceStage;
  readonly probe: TrafficProbe;
}

const bridges = `${routedBridgePrefix}+`;
const unsent = 'the probes did not reach the bridge';

/** Why the node cannot take part in the test of containers' traffic; undefined if it can. */
export function trafficObstacle({
  inspection,
  dataPathAddress,
}: NodeObservation): CheckResult | undefined {
  const facts = inspection.value?.facts;
  if (facts === undefined) return noAnswer;
  if (facts.engineError !== '') return skip('the engine does not answer');
  if (facts.overlayError === '' && dataPathAddress !== '') return undefined;
  return skip('the node cannot run overlay networks');
}

export function judgeOverlay({ scope, nodes }: Observation): DoctorFinding[] {
  if (scope.kind !== 'cluster') return [onCluster(localOnly(scope))];
  if (nodes.length === 1) return [];
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const paths = nodes.flatMap((sender) =>
    (sender.traffic?.value?.probes ?? []).flatMap((probe) => {
      const receiver = byId.get(probe.nodeId);
      const traffic = receiver?.traffic?.value;
      if (receiver === undefined || traffic === undefined) return [];
      if (lacksWireGuard(scope, sender) || lacksWireGuard(scope, receiver)) return [];
      return probe.network === '' && traffic.trialError !== '' ? [] : [{ sender, receiver, probe }];
    }),
  );
  const losses = paths.flatMap(({ sender, receiver, probe }): Loss[] => {
    const left = stageOn(sender, probe);
    const arrived = stageOn(receiver, probe);
    if (arrived === TraceStage.traceDelivered) return [];
    if (scope.isEncrypted === true && isSpareTunnel(sender, receiver, nodes)) return [];
    return left === TraceStage.traceTunnelled
      ? [{ node: receiver, peer: sender, direction: 'from', stage: arrived, probe }]
      : [{ node: sender, peer: receiver, direction: 'to', stage: left, probe }];
  });
  const tested = new Set(paths.map(({ receiver }) => receiver));
  const untested = nodes.flatMap((node) => {
    const own = lacksWireGuard(scope, node) ? [noWireGuard] : gaps(node);
    const isAlone = own.length === 0 && !tested.has(node);
    return (isAlone ? [skip('no other node could send probes to it')] : own).map((one) =>
      on(node.name, one),
    );
  });
  const groups = Map.groupBy(losses, ({ node, direction, stage, probe }) =>
    [node.id, direction, stage, direction === 'to' && probe.fromHost].join(),
  );
  return [...groups.values().flatMap(overlayFindings), ...untested];
}

/** @param group losses on one node that have one cause */
function overlayFindings(group: readonly Loss[]): DoctorFinding[] {
  const [first] = group;
  if (first === undefined) return [];
  const { node, direction, stage, probe } = first;
  if (direction === 'to' && stage === TraceStage.traceUnseen && !probe.fromHost)
    return [on(node.name, skip(unsent))];
  const [fate, fix] = overlayCause(first);
  const message = `packets ${direction} other nodes${networksText(group)} ${fate}`;
  const from = direction === 'from' ? group.flatMap(({ peer }) => peer?.name ?? []) : [];
  return [on(node.name, fail(message, fix), from)];
}

function overlayCause({ node, direction, stage }: Loss): [fate: string, fix: string] {
  if (stage === TraceStage.traceEntered) {
    const device = direction === 'from' ? `${tunnelDevice}+` : bridges;
    return [
      'are dropped in the raw table',
      `run "iptables -t raw -I PREROUTING -i ${device} -j ACCEPT" (an engine that was upgraded from below 28.2 has such rules), or find the rule with "nft list ruleset"`,
    ];
  }
  if (stage === TraceStage.traceRouted) {
    return [
      `are blocked in FORWARD${byFrontend(node)}`,
      `accept forwarded packets with the mark 0x1000/0x1000, or between ${tunnelDevice}+ and ${bridges}; "nft list ruleset" and "iptables -vnL" show what blocks them`,
    ];
  }
  if (stage !== TraceStage.traceUnseen)
    return [
      'are not routed',
      'see the checks "rules" and "conntrack", and look for rules in the mangle table',
    ];
  if (direction === 'to')
    return [
      `are blocked in OUTPUT${byFrontend(node)}`,
      `run "iptables -I OUTPUT -o ${tunnelDevice} -j ACCEPT"`,
    ];
  return [
    'are lost in the tunnel',
    'see the check "data-ports"; for an encrypted network, the firewall must also accept the VXLAN port on shwg-+',
  ];
}

export function judgeDns({ scope, nodes }: Observation): DoctorFinding[] {
  if (scope.kind !== 'cluster') return [onCluster(localOnly(scope))];
  return nodes.flatMap((node) => {
    const losses = (node.traffic?.value?.probes ?? [])
      .filter(({ nodeId }) => nodeId === '')
      .map((probe): Loss => ({ node, direction: 'to', stage: stageOn(node, probe), probe }))
      .filter(
        ({ stage, probe }) => stage !== TraceStage.traceDelivered || probe.lookupError !== '',
      );
    const groups = Map.groupBy(losses, ({ stage }) => stage).values();
    return [...groups.flatMap(dnsVerdicts), ...gaps(node)].map((one) => on(node.name, one));
  });
}

/** @param group losses on one node that have one cause */
function dnsVerdicts(group: readonly Loss[]): CheckResult[] {
  const [first] = group;
  if (first === undefined) return [];
  const { node, stage, probe } = first;
  const queries = `DNS queries of containers${networksText(group)}`;
  if (stage === TraceStage.traceUnseen) return [skip(unsent)];
  if (stage === TraceStage.traceDelivered) {
    const fix = `see proxy/log in the node's data root, and let the firewall's OUTPUT chain pass responses to ${bridges}`;
    return [fail(`${queries} reach the server, but no name resolves (${probe.lookupError})`, fix)];
  }
  if (stage === TraceStage.traceRouted) {
    const fix = `accept ${dnsPort}/udp and ${dnsPort}/tcp from the bridges, for example "iptables -I INPUT -i ${bridges} -p udp --dport ${dnsPort} -j ACCEPT", ${keepRuleAdvice}`;
    return [fail(`${queries} are blocked in INPUT${byFrontend(node)}`, fix)];
  }
  const fix =
    'see the check "rules", and look for rules that match port 53 in the raw, mangle and nat tables';
  return [fail(`${queries} are dropped or redirected before INPUT`, fix)];
}

/** What was not tested on the node. */
function gaps(node: NodeObservation): CheckResult[] {
  const { traffic } = node;
  if (traffic === undefined) return [trafficObstacle(node) ?? noAnswer];
  if (traffic.error !== undefined) return [skip(traffic.error)];
  const { trialError, omissions } = traffic.value;
  return [trialError, ...omissions].filter((text) => text !== '').map((text) => skip(text));
}

/** Names the networks, unless the trial network is among them: the cause then concerns every network. */
function networksText(group: readonly Loss[]): string {
  const names = new Set(group.map(({ probe }) => probe.network));
  return names.has('') ? '' : ` on ${shortList([...names].toSorted())}`;
}

function byFrontend({ inspection }: NodeObservation): string {
  const frontend = inspection.value?.facts.firewall?.frontend ?? '';
  return frontend === '' ? '' : `, probably by ${frontend}`;
}
