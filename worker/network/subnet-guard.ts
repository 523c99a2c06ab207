import { shadowedBy } from '../../common/pure/net/host-networks.ts';
import type { SubnetCollision } from '../../proto/gen/diagnosis.ts';
import type { ManagerAddress, NodeNetwork, Topology } from '../../proto/gen/dispatcher.ts';
import type { HostNetwork } from '../../proto/gen/objects.ts';

/** The networks of the machine that the node runs on. */
export interface HostNetworks {
  /** Reads the host's current routes, addresses and resolvers. */
  read(): readonly HostNetwork[];
  /**
   * The host's networks as of the last poll. Cheap, and returns the same array until they change.
   */
  lastRead(): readonly HostNetwork[];
  /** The interface whose own subnet overlaps `subnet`. */
  interfaceWithin(subnet: string): string | undefined;
}

/** What the node knows of the other nodes. */
export interface KnownNodes {
  readonly topology: Topology | undefined;
  readonly managers: readonly ManagerAddress[];
}

/**
 * Keeps a bridge from taking addresses that the host needs. Bridges live in the host's network namespace, and the engine checks a subnet
 * only against its own networks.
 */
export class SubnetGuard {
  readonly #host: HostNetworks;
  readonly #nodes: () => KnownNodes;
  #warned: { readonly of: readonly unknown[]; readonly warnings: readonly string[] } | undefined;

  constructor(host: HostNetworks, nodes: () => KnownNodes) {
    this.#host = host;
    this.#nodes = nodes;
  }

  /**
   * Why the network's bridge must not be created here; undefined when it may. A subnet from before cluster level 2 may be in use on other
   * nodes already, so it is refused only where that release refused it too.
   */
  refusal(network: NodeNetwork): string | undefined {
    if (network.guarded) return conflict(network, [...this.#host.read(), ...this.#otherNodes()]);
    const name = this.#host.interfaceWithin(network.subnet);
    return name && describe(network, `the network of ${name}`);
  }

  /** One line for each network of the cluster that conflicts with this host, whether or not it has a bridge here. */
  get warnings(): readonly string[] {
    const { topology, managers } = this.#nodes();
    const own = this.#host.lastRead();
    const of = [topology, managers, own];
    // The warnings are cached because every API request reads them.
    if (this.#warned?.of.every((part, index) => part === of[index]) !== true) {
      const needed = [...own, ...this.#otherNodes()];
      const warnings = (topology?.networks ?? []).flatMap((one) => conflict(one, needed) ?? []);
      this.#warned = { of, warnings };
    }
    return this.#warned.warnings;
  }

  /** Every subnet of the cluster that overlaps this host's networks now, the range of tunnel addresses included. */
  collisions(): SubnetCollision[] {
    const { networks = [], tunnelSubnet = '' } = this.#nodes().topology ?? {};
    const needed = [...this.#host.read(), ...this.#otherNodes()];
    return [...networks, { name: '', subnet: tunnelSubnet }].flatMap(({ name, subnet }) => {
      const overlaps = shadowedBy(subnet, needed)?.description;
      return overlaps === undefined ? [] : [{ network: name, subnet, overlaps }];
    });
  }

  #otherNodes(): readonly HostNetwork[] {
    const { topology, managers } = this.#nodes();
    const addresses = [
      ...(topology?.peers ?? []).map(({ dataPathAddress }) => dataPathAddress),
      ...managers.map(({ address }) => address.replace(/:\d+$/, '')),
    ];
    return addresses.map((address) => ({
      subnet: `${address}/32`,
      description: `the node at ${address}`,
    }));
  }
}

function conflict(network: NodeNetwork, needed: readonly HostNetwork[]): string | undefined {
  const shadowed = shadowedBy(network.subnet, needed);
  return shadowed && describe(network, shadowed.description);
}

function describe({ name, subnet }: NodeNetwork, what: string): string {
  return `network ${name} (${subnet}) overlaps ${what} on this machine: remove the network and create it with another --subnet`;
}
