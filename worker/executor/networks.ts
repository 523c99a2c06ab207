import type { NodeNetwork } from '../../proto/gen/dispatcher.ts';

/** The cluster's networks on the local engine, as an executor needs them. */
export interface TaskNetworks {
  /** The name that the network has on the engine. */
  engineName(network: NodeNetwork): string;
  /**
   * Makes sure that the network exists on this node.
   * @throws ShoalError `engineRefused` when it cannot be set up, as when another network has its name or its subnet
   */
  ensure(network: NodeNetwork, signal: AbortSignal): Promise<void>;
  /** Blocks the outbound traffic of the node's isolated tasks, whose endpoints may not have arrived yet. */
  isolate(signal: AbortSignal): Promise<void>;
  /** Called after every start of a container on these networks. */
  containerStarted(networks: readonly NodeNetwork[], signal: AbortSignal): Promise<void>;
  /**
   * Called when a standalone container has started on, or was connected to, the engine's network
   * `engineId`.
   */
  containerConnected(engineId: string): void;
  /** Called when a container has stopped or is removed. */
  containerEnded(): void;
  /** Called when the engine has restarted or has removed a network. */
  forget(): void;
  /** The cluster's id of the engine's network `engineId`; undefined when it is not one of the cluster's. */
  idOf(engineId: string, signal: AbortSignal): Promise<string | undefined>;
}
