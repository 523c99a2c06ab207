/**
 * Ids of the networks `host` and `bridge`, which every engine has. They are the same in every cluster and have no row in the store.
 * Service specs store these ids: never change one.
 */
export const predefinedNetworkIds = {
  host: 'predefined00000000000host',
  bridge: 'predefined000000000bridge',
} as const;

export function isPredefinedNetwork(id: string): boolean {
  return id === predefinedNetworkIds.host || id === predefinedNetworkIds.bridge;
}

/**
 * True for an overlay network, whose addresses the managers assign. Any other driver belongs to the
 * node's engine.
 */
export function isOverlay({ driver }: { readonly driver: string }): boolean {
  return driver === '' || driver === 'overlay';
}

/** The driver option that gives the MTU of the path between nodes. */
export const mtuOption = 'com.docker.network.driver.mtu';

/** The driver option that shows an overlay network's VXLAN id. */
export const vxlanOption = 'com.docker.network.driver.overlay.vxlanid_list';

/** The driver option that turns encryption on. */
export const encryptedOption = 'encrypted';

/** True for the options of an overlay network that is encrypted. As in Docker, the option's value is ignored, even `false`. */
export function isEncrypted(network: {
  readonly driverOptions: ReadonlyMap<string, string>;
}): boolean {
  return network.driverOptions.has(encryptedOption);
}

/** Label of the engine's network that implements a cluster network on a node. Its value is the cluster network's id. */
export const networkIdLabel = 'shoal.network.id';
