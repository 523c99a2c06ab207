// Reads the nodes' reports on the paths between them, and decides which end of a broken path is at fault.
import { Capability } from '../../../common/pure/cluster/capabilities.ts';
import { asId } from '../../../common/pure/ids.ts';
import { isOverlay } from '../../../common/pure/net/network-kinds.ts';
import { addressRealm } from '../../../common/pure/net/path-diagnosis.ts';
import { NodeState, type PathFault } from '../../../proto/gen/objects.ts';
import { NodeRole, PublishMode, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { compareText } from '../../store/order.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { deviceWith } from '../../../common/pure/host/host-formats.ts';
import { sendsEncrypted } from './mesh.ts';

type Described = Pick<NodeRow, 'status'>;

/** A path between two ready nodes that fails its test. */
export interface BrokenPath extends Pick<PathFault, 'mtuBytes' | 'wasProven'> {
  /** The end that is more likely at fault. */
  readonly node: NodeRow;
  readonly peer: NodeRow;
}

/** True for a node that tests its paths. */
export function provesPaths({ status }: NodeRow): boolean {
  const { capabilities = [], dataPathAddress = '' } = status.description ?? {};
  // Nodes on loopback share one network namespace, in which only one can have a tunnel.
  if (dataPathAddress === '' || dataPathAddress.startsWith('127.')) return false;
  return capabilities.includes(Capability.paths) && capabilities.includes(Capability.overlay);
}

/** True when every node sends traffic to the tasks. */
export function isPublished({ route, endpoint }: ServiceSpec): boolean {
  const ports = endpoint?.ports ?? [];
  return route !== undefined || ports.some((port) => port.publishMode === PublishMode.ingress);
}

/** The ids of the overlay networks that the spec names. */
export function overlaysOf(view: StoreView, spec: ServiceSpec): readonly string[] {
  return (spec.task?.networks ?? [])
    .flatMap(({ target }) => view.network(asId<'network'>(target)) ?? [])
    .filter((network) => isOverlay(network.spec))
    .map(({ id }) => id);
}

/** True when the tasks exchange traffic with other nodes. */
export function needsPaths(view: StoreView, spec: ServiceSpec): boolean {
  return isPublished(spec) || overlaysOf(view, spec).length > 0;
}

/**
 * Lists each broken path once. A test is a round trip, so a broken path fails at both ends. A
 * node's report therefore counts only if a peer confirms one of its faults: a peer that has just
 * died, or is slow to set up its tunnel, confirms none.
 */
export function brokenPaths(view: StoreView): readonly BrokenPath[] {
  const nodes = new Map<string, NodeRow>(provingNodes(view).map((node) => [node.id, node]));
  const claims = new Map<string, BrokenPath>();
  for (const node of nodes.values()) {
    for (const { nodeId, mtuBytes, wasProven } of node.status.description?.paths?.faults ?? []) {
      const peer = nodes.get(nodeId);
      if (peer !== undefined && peer !== node)
        claims.set(`${node.id} ${nodeId}`, { node, peer, mtuBytes, wasProven });
    }
  }
  const isMutual = ({ node, peer }: BrokenPath): boolean => claims.has(`${peer.id} ${node.id}`);
  const all = [...claims.values()];
  const confirmed = new Set(all.filter(isMutual).map(({ node }) => node));
  return withBlame(
    all.filter((path) => (isMutual(path) ? path.node.id < path.peer.id : confirmed.has(path.node))),
  );
}

/**
 * Lists each tunnel of encrypted networks that has no session, once. Both ends must report it,
 * because a node without a WireGuard device is silent too.
 */
export function brokenTunnels(view: StoreView): readonly BrokenPath[] {
  const ends = provingNodes(view)
    .map((node) => ({ node, silent: new Set(node.status.description?.paths?.silentTunnels) }))
    .filter(({ silent }) => silent.size > 0);
  const paths = ends.flatMap(({ node, silent }) =>
    ends
      .filter((end) => node.id < end.node.id && silent.has(end.node.id) && end.silent.has(node.id))
      .map((end) => ({ node, peer: end.node, mtuBytes: 0, wasProven: false })),
  );
  return withBlame(paths);
}

/** Blames the end with more broken paths, and between equals the junior one. */
function withBlame(paths: readonly BrokenPath[]): readonly BrokenPath[] {
  const ends = Map.groupBy(
    paths.flatMap(({ node, peer }) => [node, peer]),
    (node) => node,
  );
  const count = (node: NodeRow): number => ends.get(node)?.length ?? 0;
  return paths.map(({ node, peer, ...fault }) =>
    (count(node) - count(peer) || bySeniority(node, peer)) > 0
      ? { ...fault, node, peer }
      : { ...fault, node: peer, peer: node },
  );
}

/** False for a path that keeps its traffic although it drops large packets. */
export function isClosed({ mtuBytes, wasProven }: BrokenPath): boolean {
  return mtuBytes === 0 || !wasProven;
}

/** The paths that an encrypted cluster can do without: between two workers behind NAT that reach the managers, and never reached each other. */
export function sparePaths(view: StoreView, paths: readonly BrokenPath[]): ReadonlySet<BrokenPath> {
  if (!sendsEncrypted(view)) return new Set();
  const cut = paths.filter(({ mtuBytes }) => mtuBytes === 0);
  const pairs = cut.map(({ node, peer }) => [node, peer]);
  const faulty = new Set(pairs.filter((pair) => pair.some(isManager)).flat());
  const manager = view.nodes().find(isManager);
  const isExcused = (node: NodeRow): boolean =>
    manager !== undefined && !faulty.has(node) && seemsBehindNat(node, manager);
  return new Set(
    cut.filter(({ node, peer, wasProven }) => !wasProven && isExcused(node) && isExcused(peer)),
  );
}

/** True when no interface has the node's address, or the other node's is of another private or public range. */
export function seemsBehindNat(node: Described, other: Described): boolean {
  return !deviceOf(node) || addressRealm(addressOf(node)) !== addressRealm(addressOf(other));
}

export function deviceOf(node: Described): string | undefined {
  return deviceWith(node.status.description?.hostNetworks, addressOf(node));
}

/** True when the node reports the address as one of its own. Nodes report no loopback and no IPv6 address. */
export function hasAddress({ status: { description } }: NodeRow, address: string): boolean {
  const { dataPathAddress, hostNetworks } = description ?? {};
  return dataPathAddress === address || deviceWith(hostNetworks, address) !== undefined;
}

export function addressOf({ status }: Described): string {
  return status.description?.dataPathAddress ?? '';
}

/** The ready nodes that have not proven their paths yet. If none has, the senior one stands for the cluster. */
export function untestedNodes(view: StoreView): readonly NodeRow[] {
  const nodes = provingNodes(view);
  const untested = nodes.filter(({ status }) => status.description?.paths?.tested !== true);
  return untested.length < nodes.length ? untested : untested.toSorted(bySeniority).slice(1);
}

/** Ids of the nodes that get a task of the spec only if it can run nowhere else. */
export function unreachedNodes(view: StoreView, spec: ServiceSpec): ReadonlySet<string> {
  if (!needsPaths(view, spec) || view.nodes().every(isSound)) return new Set();
  const paths = brokenPaths(view);
  const spare = sparePaths(view, paths);
  const blamed = paths.filter((path) => isClosed(path) && !spare.has(path)).map(({ node }) => node);
  return new Set([...blamed, ...untestedNodes(view)].map(({ id }) => id));
}

function isSound(node: NodeRow): boolean {
  const report = node.status.description?.paths;
  return report === undefined ? !provesPaths(node) : report.tested && report.faults.length === 0;
}

function provingNodes(view: StoreView): readonly NodeRow[] {
  return view.nodes().filter((one) => one.status.state === NodeState.nodeReady && provesPaths(one));
}

/** Sorts managers first, and then by the time of joining. */
function bySeniority(left: NodeRow, right: NodeRow): number {
  const byRole = Number(isManager(right)) - Number(isManager(left));
  return byRole || left.createdAtMs - right.createdAtMs || compareText(left.id, right.id);
}

function isManager({ lifecycle }: NodeRow): boolean {
  return lifecycle.role === NodeRole.manager;
}
