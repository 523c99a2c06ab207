/**
 * What a node's host can do, as the node announces in its description. The scheduler places a task only on nodes that have every
 * capability it needs. These names are stored: never rename one.
 */
export const Capability = {
  /** The node can run overlay networks: the daemon is root and the kernel has the needed features. */
  overlay: 'overlay',
  /** The node can run encrypted overlay networks: the host has WireGuard and the node has a key. */
  encryption: 'encryption',
  /** The node has sockets with which it tests its paths to other nodes. Only a simulated node may lack them. */
  paths: 'paths',
} as const;

export type Capability = (typeof Capability)[keyof typeof Capability];
