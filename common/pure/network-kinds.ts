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

/** True for a network whose addresses the managers assign. Any other driver is one of the node's engine. */
export function isOverlay({ driver }: { readonly driver: string }): boolean {
  return driver === '' || driver === 'overlay';
}

/** Label of the engine's network that implements a cluster network on a node. Its value is the cluster network's id. */
export const networkIdLabel = 'shoal.network.id';
