// The checks of the paths between nodes. A finding belongs to the receiver and names the senders.
import { peerPort, tunnelDevice } from '../../../common/pure/net/data-plane.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { newProbeArrival, type ProbeArrival } from '../../../proto/gen/diagnosis.ts';
import type { DoctorFinding } from '../../../proto/http/doctor-report.ts';
import {
  eachNode,
  fail,
  localOnly,
  noAnswer,
  on,
  onCluster,
  skip,
  warn,
  type NodeObservation,
  type Observation,
  type CheckResult,
} from './observation.ts';
import {
  networkMtuRemedy,
  portRemedy,
  addressRealm,
  natRemedy,
} from '../../../common/pure/net/path-diagnosis.ts';
import { hasTunnel, isSpareTunnel, lacksWireGuard, noWireGuard, reportedMtu } from './tunnels.ts';
import { probedSizeUpTo } from './mtu-ladder.ts';

/** What one sender's probes showed at one receiver. */
interface Path {
  readonly sender: NodeObservation;
  /** The probes that arrived on this path; undefined if none did. */
  readonly arrival: ProbeArrival | undefined;
}

export function judgeManagerPorts(seen: Observation): DoctorFinding[] {
  const isUnknown = seen.scope.kind !== 'cluster' && seen.managerPorts.length === 0;
  if (isUnknown) return [onCluster(localOnly(seen.scope))];
  const closed = seen.managerPorts.flatMap(({ address, manager, isConsensus }) => {
    const dials = seen.nodes.flatMap(({ name, inspection, dataPathAddress }) => {
      const dial = inspection.value?.facts.dials.find((one) => one.address === address);
      return dial === undefined ? [] : [{ name, dataPathAddress, ...dial }];
    });
    const port = `${address.slice(address.lastIndexOf(':') + 1)}/tcp`;
    const open = `allow ${port} from all ${isConsensus ? 'managers' : 'nodes'} in every firewall on the way`;
    const failed = dials.filter(({ error }) => error !== '');
    return [...Map.groupBy(failed, ({ refused }) => refused)].map(([isRefused, group]) => {
      const from = group.map(({ name }) => name);
      const host = address.slice(0, address.lastIndexOf(':'));
      const nat = group.every(({ dataPathAddress }) => isMixed(dataPathAddress, host))
        ? '; the nodes mix public and private addresses, so with NAT between them, give the manager an --advertise-addr that all reach'
        : '';
      const verdict = isRefused
        ? fail(
            `${port} refuses connections from ${shortList(from)}`,
            `start the manager, or ${open}`,
          )
        : fail(
            `${port} is not reachable from ${shortList(from)}`,
            `if the machine is up, ${open}${nat}`,
          );
      return on(manager, verdict, from);
    });
  });
  return [...closed, ...eachNode(seen, () => [])];
}

export function judgeDataPorts({ scope, nodes }: Observation): DoctorFinding[] {
  if (scope.kind !== 'cluster') return [onCluster(localOnly(scope))];
  const { vxlanPort, wireGuardPort } = scope;
  const capable = nodes.filter((node) => !lacksWireGuard(scope, node));
  if (scope.isEncrypted === true && wireGuardPort !== undefined)
    return nodes.flatMap((node) => [
      ...(lacksWireGuard(scope, node)
        ? [on(node.name, noWireGuard)]
        : deadTunnels(node, capable, wireGuardPort)),
      ...[...ownPortVerdicts(node, vxlanPort), ...gaps(node, nodes)].map((one) =>
        on(node.name, one),
      ),
    ]);
  const ports = [vxlanPort, ...(wireGuardPort === undefined ? [] : [wireGuardPort])];
  return nodes.flatMap((node) => {
    const blocked = ports.flatMap((port) => {
      const needs = ({ hasPairs }: NodeObservation): boolean =>
        port === vxlanPort || scope.encryptsOnlyPairs !== true || hasPairs === true;
      if (!needs(node)) return [];
      const paths = pathsTo(node, nodes, port);
      const lost = paths.filter(({ sender, arrival }) => arrival === undefined && needs(sender));
      const from = lost.filter(({ sender }) => natVerdict(sender, node, nodes) === undefined);
      if (from.length === 0) return [];
      const use = port === vxlanPort ? 'VXLAN' : 'WireGuard';
      const message = `${port}/udp (${use}) is blocked from ${sendersText(from, paths)}`;
      return [on(node.name, fail(message, portRemedy(port)), namesOf(from))];
    });
    const own = [...ownPortVerdicts(node, vxlanPort), ...gaps(node, nodes)];
    return [
      ...blocked,
      ...behindNat(node, nodes, vxlanPort),
      ...silence(node, nodes, vxlanPort),
      ...own.map((one) => on(node.name, one)),
    ];
  });
}

/** In an encrypted cluster a lost probe matters only if the tunnel is dead too. */
function deadTunnels(
  node: NodeObservation,
  nodes: readonly NodeObservation[],
  port: number,
): DoctorFinding[] {
  const paths = pathsTo(node, nodes, port);
  const dead = paths.filter(({ sender, arrival }) => !arrival && !hasTunnel(sender, node));
  const groups = Map.groupBy(dead, ({ sender }) => isSpareTunnel(sender, node, nodes));
  return [...groups].map(([isSpare, group]) => {
    const senders = sendersText(group, paths);
    const verdict = isSpare
      ? warn(
          `there is no tunnel to ${senders}, so the tasks of these workers do not reach each other`,
          `between two workers behind NAT that is expected; otherwise ${portRemedy(port)}`,
        )
      : fail(`${port}/udp (WireGuard) is blocked from ${senders}`, portRemedy(port));
    return on(node.name, verdict, namesOf(group));
  });
}

function behindNat(
  node: NodeObservation,
  nodes: readonly NodeObservation[],
  port: number,
): DoctorFinding[] {
  const paths = pathsTo(node, nodes, port);
  const lost = paths.filter(({ arrival }) => arrival === undefined);
  const byCause = Map.groupBy(lost, ({ sender }) => natVerdict(sender, node, nodes)?.Message);
  return [...byCause.values()].flatMap((group) => {
    const verdict = group[0] && natVerdict(group[0].sender, node, nodes);
    if (verdict === undefined) return [];
    const Message = `${port}/udp (VXLAN) does not arrive from ${sendersText(group, paths)}: ${verdict.Message}`;
    return [on(node.name, { ...verdict, Message }, namesOf(group))];
  });
}

/**
 * Reports peers that have taken the node's tasks out of load balancing although VXLAN passes both
 * ways.
 */
function silence(
  node: NodeObservation,
  nodes: readonly NodeObservation[],
  port: number,
): DoctorFinding[] {
  const reaches = (sender: NodeObservation, { received }: NodeObservation): boolean =>
    received?.value?.some((one) => one.port === port && one.source === sender.dataPathAddress) ===
    true;
  const from = nodes
    .filter(({ inspection }) => inspection.value?.facts.silentPeers.includes(node.id) === true)
    .filter((peer) => reaches(peer, node) && reaches(node, peer))
    .map(({ name }) => name);
  if (from.length === 0) return [];
  const message = `probes through the tunnel get no answer, so its tasks get no traffic from ${shortList(from)}`;
  const fix = `accept ${peerPort}/tcp on the device ${tunnelDevice} in the host's firewall`;
  return [on(node.name, fail(message, fix), from)];
}

function ownPortVerdicts(node: NodeObservation, vxlanPort: number): CheckResult[] {
  const facts = node.inspection.value?.facts;
  if (facts === undefined) return [];
  if (node.dataPathAddress === '')
    return [
      warn(
        'the node has no IPv4 address for overlay traffic, so it gets no task with an overlay network',
        'to use overlay networks, join it again with an IPv4 --data-path-addr',
      ),
    ];
  if (!facts.vxlanPortHeld) return [];
  const fix =
    'stop that program ("ss -lpun" names it), or create the swarm with another --data-path-port';
  return [fail(`another program holds ${vxlanPort}/udp, which VXLAN needs`, fix)];
}

export function judgeMtu({ scope, nodes }: Observation): DoctorFinding[] {
  if (scope.kind !== 'cluster') return [onCluster(localOnly(scope))];
  return nodes.flatMap((node) => {
    const tunnelPort = scope.isEncrypted === true ? scope.wireGuardPort : undefined;
    const probed = pathsTo(node, nodes, tunnelPort ?? scope.vxlanPort);
    const paths = tunnelPort === undefined ? probed : probed.flatMap((one) => measured(one, node));
    const byOutcome = Map.groupBy(paths, ({ sender, arrival }) => {
      const { largestBytes, largestUnfragmentedBytes } = arrival ?? {};
      return `${sender.sent?.value} ${largestBytes} ${largestUnfragmentedBytes}`;
    });
    const narrow = [...byOutcome.values()].flatMap((group) =>
      mtuVerdicts(node, group, paths).map((one) => on(node.name, one, namesOf(group))),
    );
    return [...narrow, ...gaps(node, nodes).map((one) => on(node.name, one))];
  });
}

/** Where NAT keeps the probes out, the sender's own test through the tunnel gives the MTU. */
function measured({ sender, arrival }: Path, receiver: NodeObservation): Path[] {
  if (arrival !== undefined) return [{ sender, arrival }];
  const bytes = reportedMtu(sender, receiver) ?? 0;
  const sizes = { largestBytes: bytes, largestUnfragmentedBytes: bytes };
  return bytes === 0 ? [] : [{ sender, arrival: newProbeArrival(sizes) }];
}

/** Judges the measured MTU of paths. @param paths paths that all have the same outcome */
function mtuVerdicts(
  receiver: NodeObservation,
  paths: readonly Path[],
  all: readonly Path[],
): CheckResult[] {
  const arrival = paths[0]?.arrival;
  if (arrival === undefined)
    return [skip(`the VXLAN port is blocked from ${sendersText(paths, all)}`)];
  // TCP keeps to the smaller MTU of the two ends.
  const neededBytes = Math.min(paths[0]?.sender.sent?.value ?? 0, receiver.sent?.value ?? Infinity);
  const pathBytes = arrival.largestUnfragmentedBytes;
  const isOwnSize = neededBytes === paths[0]?.sender.sent?.value;
  if (pathBytes >= (isOwnSize ? neededBytes : probedSizeUpTo(neededBytes))) return [];
  const isLost = arrival.largestBytes < neededBytes;
  const fate = `packets of ${neededBytes} bytes are ${isLost ? 'lost' : 'fragmented'}`;
  const message = `the path MTU from ${sendersText(paths, all)} is about ${pathBytes}: ${fate}`;
  const fix = `give the nodes' interfaces the MTU of the path, or ${networkMtuRemedy(pathBytes)}`;
  return [isLost ? fail(message, fix) : warn(message, fix)];
}

/** The paths that were measured: the receiver recorded, and the sender sent. */
function pathsTo(
  receiver: NodeObservation,
  nodes: readonly NodeObservation[],
  port: number,
): Path[] {
  const arrivals = receiver.received?.value?.filter((one) => one.port === port);
  if (arrivals === undefined) return [];
  const bySource = new Map(arrivals.map((arrival) => [arrival.source, arrival]));
  return nodes
    .filter((sender) => sender !== receiver && sender.sent?.value !== undefined)
    .map((sender) => ({ sender, arrival: bySource.get(sender.dataPathAddress) }));
}

/** Why paths to or from the node were not measured. */
function gaps(node: NodeObservation, nodes: readonly NodeObservation[]): CheckResult[] {
  const { inspection, sent, received } = node;
  if (nodes.length === 1 || (sent?.value !== undefined && received?.value !== undefined)) return [];
  if (inspection.error !== undefined) return [noAnswer];
  return [skip(received?.error ?? sent?.error ?? 'the node has no data path address')];
}

/** Receivers that no peer reaches share one text, and so one finding. */
function sendersText(senders: readonly Path[], all: readonly Path[]): string {
  const isEveryPeer = senders.length === all.length && senders.length > 3;
  return isEveryPeer ? 'all other nodes' : shortList(namesOf(senders));
}

function namesOf(paths: readonly Path[]): string[] {
  return paths.map(({ sender }) => sender.name);
}

/** True for one private and one public IPv4 address. */
function isMixed(left: string, right: string): boolean {
  const [one, other] = [left, right].map(addressRealm);
  return one !== undefined && other !== undefined && (one === 'public') !== (other === 'public');
}

/**
 * Explains a sender's lost probes by NAT; undefined when nothing points to it.
 * A node accepts VXLAN only from its peers' data path addresses, so no firewall rule repairs a translated path.
 */
function natVerdict(
  { dataPathAddress }: NodeObservation,
  receiver: NodeObservation,
  nodes: readonly NodeObservation[],
): CheckResult | undefined {
  const { sources = [] } = receiver;
  if (sources.includes(dataPathAddress)) return undefined;
  const known = new Set(nodes.map((node) => node.dataPathAddress));
  const strangers = sources.filter((source) => !known.has(source));
  if (strangers.length > 0)
    return fail(`NAT changes the source address to ${shortList(strangers.toSorted())}`, natRemedy);
  if (!isMixed(dataPathAddress, receiver.dataPathAddress)) return undefined;
  return fail(
    'one address is public and the other private, so NAT is the likely cause',
    `${natRemedy}; if the addresses are routed to each other, open the port in every firewall on the way`,
  );
}
