import type { Clock } from '../../common/ports/clock.ts';
import { refused, ShoalError } from '../../common/pure/errors.ts';
import {
  formatCidr,
  formatIpv4,
  lastAddress,
  parseCidr,
  parseIpv4,
  subnetContains,
  subnetSize,
  type Ipv4Cidr,
} from '../../common/pure/net/ipv4.ts';
import {
  newEndpointSet,
  newNetworkMember,
  newNetworkUpdate,
  newNodeNetwork,
  type EndpointSet,
  type NetworkUpdate,
  type NodeNetwork,
  type Topology,
} from '../../proto/gen/dispatcher.ts';
import type { NodePlan } from '../dataplane/kernel/node-plan.ts';
import { bridgeSpareMs } from './limits.ts';

export const trialNetworkId = 'shoaldoctor';

/** The trial network takes the end of the tunnel addresses, which are assigned from the start. */
const trialPrefix = 22;

/** How many of its successors in the ring each node probes. */
export const probedSuccessors = 2;

/** The cluster's networks as one node has applied them. */
export interface AppliedNetworks {
  readonly plan: NodePlan;
  readonly topology: Topology;
  readonly sets: ReadonlyMap<string, EndpointSet>;
}

interface Networks {
  readonly isRunning: boolean;
  readonly applied: AppliedNetworks | undefined;
  ensure(network: NodeNetwork, signal: AbortSignal): Promise<void>;
  apply(update: NetworkUpdate, signal: AbortSignal): Promise<void>;
  release(networkId: string, signal: AbortSignal): Promise<void>;
}

/**
 * The overlay network on which `shoal doctor` tests a node that has no task. The node sets it up like any other, but the managers do not know
 * it, so the next daemon removes what a crash has left.
 */
export class TrialNetwork {
  readonly #networks: Networks;
  readonly #clock: Clock;
  /** The ring of each holder, by the id of its endpoint set. */
  readonly #rings = new Map<string, string>();

  constructor(networks: Networks, clock: Clock) {
    this.#networks = networks;
    this.#clock = clock;
  }

  /** @throws ShoalError `unavailable` while the node's kernel state is unknown */
  applied(): AppliedNetworks {
    const { applied } = this.#networks;
    if (applied !== undefined && this.#networks.isRunning) return applied;
    throw new ShoalError('unavailable', "the node's overlay networks are not set up");
  }

  /**
   * Keeps the network until `signal` aborts, and then removes it. This node and its neighbours in the ring each have one member on it.
   * @param setId the id of the endpoint set that holds the members
   * @param ready called once the bridge and the routes exist
   * @throws ShoalError when the network cannot be set up; the signal's reason
   */
  async hold(
    { setId, ring, ready }: { setId: string; ring: readonly string[]; ready: () => void },
    signal: AbortSignal,
  ): Promise<void> {
    // A node's address is its place in the ring, so two rings would give one address to two nodes.
    if (this.#rings.values().some((other) => other !== ring.join()))
      throw refused('another run of shoal doctor is testing a different set of nodes');
    const { plan, topology } = this.applied();
    const subnet = trialSubnet(topology, ring.length);
    const network = newNodeNetwork({
      id: trialNetworkId,
      // No network of a user can have this name.
      name: '.doctor',
      subnet: formatCidr(subnet),
      gateway: formatIpv4(subnet.address + 1),
      guarded: true,
    });
    const own = ring.indexOf(plan.nodeId);
    const members = ring.flatMap((nodeId, index) => {
      const distance = Math.abs(index - own);
      if (Math.min(distance, ring.length - distance) > probedSuccessors) return [];
      const address = formatCidr({ ...subnet, address: subnet.address + 2 + index });
      const addresses = [{ networkId: trialNetworkId, address }];
      return [newNetworkMember({ id: nodeId, nodeId, addresses, serving: true })];
    });
    const put = [newEndpointSet({ serviceId: setId, serviceName: setId, members })];
    this.#rings.set(setId, ring.join());
    try {
      await this.#networks.apply(newNetworkUpdate({ put }), signal);
      while (this.#networks.isRunning) {
        await this.#networks.ensure(network, signal);
        ready();
        await this.#clock.sleep(bridgeSpareMs / 3, signal);
      }
    } finally {
      this.#rings.delete(setId);
      // A node that has left its swarm must not set up its networks again.
      if (this.#networks.isRunning) await this.#remove(setId);
    }
  }

  async #remove(setId: string): Promise<void> {
    const { signal: never } = new AbortController();
    await this.#networks.apply(newNetworkUpdate({ remove: [setId] }), never);
    if (this.#rings.size === 0) await this.#networks.release(trialNetworkId, never);
  }
}

function trialSubnet({ tunnelSubnet, peers }: Topology, nodeCount: number): Ipv4Cidr {
  const pool = parseCidr(tunnelSubnet);
  if (pool === undefined) throw refused('the nodes have no tunnel addresses yet');
  const size = subnetSize({ address: 0, prefix: trialPrefix });
  const subnet = { address: lastAddress(pool) + 1 - size, prefix: trialPrefix };
  const isTaken = peers.some(({ tunnelAddress }) =>
    subnetContains(subnet, parseIpv4(tunnelAddress) ?? 0),
  );
  if (!isTaken && nodeCount <= size - 3) return subnet;
  throw refused('the cluster has too many nodes for the trial network');
}
