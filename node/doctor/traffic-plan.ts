// Decides which probes one node sends along the path of containers' packets. Their number does not grow with the cluster.
import { newTrafficProbe, type TrafficProbe } from '../../proto/gen/diagnosis.ts';
import type { NetworkMember } from '../../proto/gen/dispatcher.ts';
import { addressWithin, type LocalNetwork } from '../../worker/dataplane/kernel/node-plan.ts';
import {
  probedSuccessors,
  trialNetworkId,
  type AppliedNetworks,
} from '../../worker/network/trial-network.ts';

/** The most networks that one node tests from containers in one run. Each container costs a process. */
export const testedNetworksMax = 8;

/** A member's place on one network. */
interface Place {
  readonly member: NetworkMember;
  readonly address: string;
}

/** The probes from one member on one network. */
export interface Sender extends Place {
  readonly networkId: string;
  readonly network: LocalNetwork;
  readonly probes: readonly TrafficProbe[];
}

export interface TrafficPlan {
  readonly senders: readonly Sender[];
  /** The probes to tasks on ingress. Those tasks cannot reach each other, so the host sends them. */
  readonly fromHost: readonly TrafficProbe[];
  /** True when the node has containers on more than `testedNetworksMax` networks. */
  readonly isPartial: boolean;
}

/**
 * On each network, one local container probes its DNS server, and a container on each of the next nodes of the ring that have one.
 * @param token varies the networks that a partial plan covers
 */
export function planTraffic(
  applied: AppliedNetworks,
  { ring, token }: { readonly ring: readonly string[]; readonly token: number },
): TrafficPlan {
  const { plan, topology } = applied;
  const places = placesOf(applied);
  const successors = rotated(ring, ring.indexOf(plan.nodeId)).slice(1);
  const senders: Sender[] = [];
  const fromHost: TrafficProbe[] = [];
  for (const [networkId, network] of plan.networks) {
    const name =
      networkId === trialNetworkId
        ? ''
        : topology.networks.find(({ id }) => id === networkId)?.name;
    const byNode = places.get(networkId);
    if (name === undefined || byNode === undefined) continue;
    const toPeers = (source: string, nodeIds: readonly string[]): TrafficProbe[] =>
      nodeIds.flatMap((nodeId) => {
        const destination = byNode.get(nodeId)?.address;
        if (destination === undefined) return [];
        return newTrafficProbe({
          network: name,
          source,
          destination,
          nodeId,
          fromHost: network.isIngress,
        });
      });
    const own = byNode.get(plan.nodeId);
    if (network.isIngress) {
      const routed = successors
        .slice(0, probedSuccessors)
        .filter((id) => plan.peers.get(id)?.localIngressOnly === false);
      if (plan.tunnel !== undefined) fromHost.push(...toPeers(plan.tunnel.address, routed));
    } else if (own !== undefined) {
      const dns = newTrafficProbe({
        network: name,
        source: own.address,
        destination: network.gateway,
      });
      const probes = [dns, ...toPeers(own.address, successors).slice(0, probedSuccessors)];
      senders.push({ ...own, networkId, network, probes });
    }
  }
  const trial = senders.filter(({ networkId }) => networkId === trialNetworkId);
  const real = senders.filter((sender) => !trial.includes(sender));
  return {
    senders: [...trial, ...rotated(real, token % real.length).slice(0, testedNetworksMax)],
    fromHost,
    isPartial: real.length > testedNetworksMax,
  };
}

/** One serving member for each of this node's networks and each node, by network id and node id. */
function placesOf({ plan, sets }: AppliedNetworks): Map<string, Map<string, Place>> {
  const places = new Map(plan.networks.keys().map((id) => [id, new Map<string, Place>()]));
  for (const member of sets.values().flatMap(({ members }) => members)) {
    for (const { networkId, address: cidr } of member.serving ? member.addresses : []) {
      const network = plan.networks.get(networkId);
      const byNode = places.get(networkId);
      if (network === undefined || byNode?.has(member.nodeId) !== false) continue;
      const address = addressWithin(network, cidr);
      if (address !== undefined) byNode.set(member.nodeId, { member, address });
    }
  }
  return places;
}

function rotated<Item>(items: readonly Item[], first: number): Item[] {
  return [...items.slice(first), ...items.slice(0, first)];
}
