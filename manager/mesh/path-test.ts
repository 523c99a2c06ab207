// Judges what the nodes have found out about the paths that a switch would send traffic over.
import { wireGuardPort } from '../../common/pure/net/data-plane.ts';
import { shortList } from '../../common/pure/text/phrases.ts';
import { dataPathPortOf } from '../specs/nodes/mesh.ts';
import { nodeName } from '../specs/nodes/names.ts';
import { compareText } from '../store/order.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { summarize, type Obstacle } from './obstacles.ts';

type Pair = readonly [NodeRow, NodeRow];

interface PathTestResult {
  readonly failure: Obstacle | undefined;
  /** Names the pairs that reach each other in no way, and so lose nothing by the switch. */
  readonly unconnected: string;
}

/** Judges the WireGuard tunnels. Returns undefined while a node still tests. */
export function judgeTunnels(
  view: StoreView,
  nodes: readonly NodeRow[],
): PathTestResult | undefined {
  const unproven = pairsWithout(nodes, listed(nodes, 'provenPeers'));
  if (unproven === undefined) return undefined;
  const isNarrow = listed(nodes, 'narrowPeers');
  const isClear = listed(nodes, 'clearPeers');
  // Without one working tunnel there is nothing to switch to, and the test itself may be what a firewall drops.
  const provesNone = unproven.length === (nodes.length * (nodes.length - 1)) / 2;
  const { narrow, blocked, apart } = Object.groupBy(unproven, (pair) => {
    if (isNarrow(pair)) return 'narrow';
    return provesNone || isClear(pair) ? 'blocked' : 'apart';
  });
  const port = `${wireGuardPort(dataPathPortOf(view))}/udp`;
  const obstacles = [
    blocked && {
      cause: `WireGuard (${port}) does not pass ${between(blocked)}`,
      remedy: `allow ${port} between these nodes, in their own firewalls and the provider's`,
    },
    narrow && {
      cause: `WireGuard (${port}) loses packets of full size ${between(narrow)}`,
      remedy: `lower the MTU of these nodes' interfaces to that of the path, which "shoal doctor" measures`,
    },
  ];
  return {
    failure: summarize(obstacles.filter((one) => one !== undefined)),
    unconnected: between(apart ?? []),
  };
}

/** Judges the paths of VXLAN in clear. Returns undefined while a node still tests. */
export function judgeClearPaths(
  view: StoreView,
  nodes: readonly NodeRow[],
): PathTestResult | undefined {
  const blocked = pairsWithout(nodes, listed(nodes, 'clearPeers'));
  if (blocked === undefined) return undefined;
  const port = `${dataPathPortOf(view)}/udp`;
  const failure = {
    cause: `clear traffic (VXLAN, ${port}) does not pass ${between(blocked)}`,
    remedy: `keep encryption on if one of these nodes is behind NAT, or else allow ${port} between them; "shoal encryption off --force" cuts them off from each other`,
  };
  return { failure: blocked.length === 0 ? undefined : failure, unconnected: '' };
}

/** A probe and its reply take both directions, so the word of either node counts. */
function listed(
  nodes: readonly NodeRow[],
  list: 'provenPeers' | 'narrowPeers' | 'clearPeers',
): (pair: Pair) => boolean {
  const peers = new Map(nodes.map((one) => [one, new Set(one.status.description?.mesh?.[list])]));
  return ([left, right]) =>
    peers.get(left)?.has(right.id) === true || peers.get(right)?.has(left.id) === true;
}

/** Returns undefined if a pair without a proof may still get one. */
function pairsWithout(
  nodes: readonly NodeRow[],
  hasProof: (pair: Pair) => boolean,
): readonly Pair[] | undefined {
  const sorted = nodes.toSorted((left, right) => compareText(nodeName(left), nodeName(right)));
  const pairs: Pair[] = [];
  for (const [index, left] of sorted.entries())
    for (const right of sorted.slice(index + 1)) {
      const pair = [left, right] as const;
      if (hasProof(pair)) continue;
      if (!pair.every(hasTested)) return undefined;
      pairs.push(pair);
    }
  return pairs;
}

export function hasTested({ status }: NodeRow): boolean {
  return status.description?.mesh?.tested === true;
}

function between(pairs: readonly Pair[]): string {
  return shortList(pairs.map((pair) => `between ${pair.map(nodeName).join(' and ')}`));
}
