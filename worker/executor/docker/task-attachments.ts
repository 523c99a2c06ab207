import { ShoalError } from '../../../common/pure/errors.ts';
import type { Assignment, NodeNetwork } from '../../../proto/gen/dispatcher.ts';
import type { TaskNetworks } from '../networks.ts';

/** A network of the engine that a container joins. */
export interface Attachment {
  readonly networkName: string;
  /**
   * The container's IPv4 address, without prefix length. Empty on a node-local network, where the
   * engine assigns it.
   */
  readonly address: string;
  readonly aliases: readonly string[];
  /** The address at which the node's DNS server answers on this network, if it serves the network's names. */
  readonly nameserver?: string;
}

/** The task's networks: its overlay networks, then its node-local ones. */
export function engineAttachmentsOf(
  assignment: Assignment,
  networks: Pick<TaskNetworks, 'engineName'>,
): readonly Attachment[] {
  // The engine gets no aliases on an overlay network: it would answer with local containers only, and hide the VIP.
  const overlays = assignment.addresses.map(({ networkId, address }): Attachment => {
    const network = networkOf(assignment, networkId);
    return {
      networkName: networks.engineName(network),
      address: address.split('/')[0] ?? '',
      aliases: [],
      ...(network.ingress ? {} : { nameserver: network.gateway }),
    };
  });
  const locals = assignment.networks
    .filter(({ localDriver }) => localDriver !== '')
    .map((network): Attachment => {
      const config = assignment.spec?.networks.find(({ target }) => target === network.id);
      const aliases = network.predefined ? [] : (config?.aliases ?? []);
      return { networkName: networks.engineName(network), address: '', aliases };
    });
  return [...overlays, ...locals];
}

function networkOf({ networks }: Assignment, networkId: string): NodeNetwork {
  const network = networks.find(({ id }) => id === networkId);
  if (network !== undefined) return network;
  throw new ShoalError('engineRefused', 'a network of the task is not known on this node', {
    fields: { networkId },
  });
}
