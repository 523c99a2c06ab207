// The inputs of the VRRP election: a node's peers and its priority.
import { parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import type { FloatingGroup, Topology } from '../../../proto/gen/dispatcher.ts';

/** The highest priority of each state. The ranges do not overlap, so a node in a better state always takes the address. */
const topPriority = { serving: 250, drained: 170, faulty: 90 } as const;
/** Each step delays a takeover by about 16 ms, so that the standby nodes do not all take the address at once. */
const rankStep = 8;
const ranks = 8;

/** The priority of a node that shuts down, or whose daemon is gone. */
export const lowestPriority = 10;

/** The holder outranks all nodes in its own state, so the address never moves back. */
export function priorityOf(state: keyof typeof topPriority, rank: number, holds: boolean): number {
  return topPriority[state] - (holds ? 0 : rankStep * (1 + (rank % ranks)));
}

/** The VRRP addresses of the other members. A node that is no member has no peers. */
export function peersOf({ members }: FloatingGroup, nodeId: string): string[] {
  if (!members.some((one) => one.nodeId === nodeId)) return [];
  const others = members.filter((one) => one.nodeId !== nodeId).map(({ source }) => source);
  return [...new Set(others)].filter((source) => parseIpv4(source) !== undefined);
}

/** The addresses from which the host firewall must accept VRRP. */
export function vrrpPeers(topology: Topology | undefined, nodeId: string): string[] {
  return [...new Set(topology?.floating.flatMap((group) => peersOf(group, nodeId)))];
}

/** What a node has found before it starts keepalived. */
export interface Survey {
  readonly hearsHolder: boolean;
  /** The hardware address that answers ARP, or empty. Undefined for a provider's address, where ARP means nothing. */
  readonly answeredBy: string | undefined;
  /** The managers know another node as the holder. */
  readonly isClaimed: boolean;
}

/** Why keepalived must not start, or empty. An instance that cannot hear the holder would take the address too. */
export function whyNotStart({ hearsHolder, answeredBy, isClaimed }: Survey): string {
  if (hearsHolder)
    return answeredBy === ''
      ? 'the holder does not answer its ARP requests: if a provider routes the address, add it with --provider'
      : '';
  if (isClaimed)
    return 'no VRRP packet of the holder arrives: allow IP protocol 112 between the nodes, without NAT';
  return answeredBy ? `another machine (${answeredBy}) answers for the address` : '';
}
