import type { NodeNetwork } from '../../proto/gen/dispatcher.ts';
import type { AttachmentSpec } from '../../proto/gen/specs.ts';

/** A cluster network and the name of its bridge network on this node's engine. */
export interface BridgedNetwork {
  readonly network: NodeNetwork;
  readonly engineName: string;
}

/** The address and aliases that a container requests on one network. */
export interface EndpointRequest extends BridgedNetwork {
  /** The value of `--ip`; empty = any free address. */
  readonly address: string;
  readonly aliases: readonly string[];
}

export interface AttachRequest {
  /** Empty when the engine is to choose the name. */
  readonly containerName: string;
  /** The container's own `--dns` servers. */
  readonly nameservers: readonly string[];
  readonly endpoints: readonly EndpointRequest[];
}

export interface EngineOutcome<Result> {
  readonly result: Result;
  /**
   * The id of the created or connected container; undefined when the engine rejected the request.
   */
  readonly containerId: string | undefined;
}

/** Connects containers that are not tasks to the cluster's attachable networks. */
export interface ContainerAttachments {
  /**
   * The overlay networks in the last topology that this node received, without `ingress`. Does not
   * contact a manager.
   */
  knownNetworks(): readonly BridgedNetwork[];
  /** Adds the name that the network has on an engine. */
  bridged(network: NodeNetwork): BridgedNetwork;
  /** This node's attachments as of the last reconcile pass. */
  held(): readonly AttachmentSpec[];
  /**
   * Asks a manager for the network with this id, name or id prefix.
   * @throws ShoalError `ambiguous`; `unavailable` when no manager answers and the network is among `knownNetworks`
   * @returns undefined when the cluster has no such network
   */
  findNetwork(ref: string, signal: AbortSignal): Promise<BridgedNetwork | undefined>;
  /** Asks a manager whether a stack of this name is deployed. Undefined if none can tell. */
  isStack(name: string, signal: AbortSignal): Promise<boolean | undefined>;
  /**
   * Allocates the addresses, prepares bridges, routes and DNS, and calls `use`, which creates or connects the container. The addresses are
   * released if the engine refuses.
   * @param use receives the addresses by network id
   */
  attach<Result>(
    request: AttachRequest,
    use: (addresses: ReadonlyMap<string, string>) => Promise<EngineOutcome<Result>>,
    signal: AbortSignal,
  ): Promise<Result>;
  /** Releases the addresses that no container has any more. Waits briefly and never fails: the work continues in the background. */
  sync(signal: AbortSignal): Promise<void>;
}
