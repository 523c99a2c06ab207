import type { NodeAvailability, ClusterSpec } from '../gen/specs.ts';
import type { ClusterApi, ClusterEvent, RequestContext } from './cluster-api.ts';
import type { ClusterRestorePlan } from '../http/cluster-restore.ts';

/** This node's swarm state, as `/_ping` and `/info` report it. */
export type SwarmState = 'inactive' | 'pending' | 'active' | 'locked' | 'error';

export interface NodeFacts {
  readonly swarmState: SwarmState;
  /** True when this node holds the manager role and the manager serves. */
  readonly controlAvailable: boolean;
  /** True when this node holds the manager role and the manager does not serve yet. */
  readonly isManagerStarting?: boolean;
  readonly clusterId?: string | undefined;
  readonly nodeId: string;
  readonly nodeAddress: string;
  /** A readable description of the node's error; empty if there is none. */
  readonly error: string;
  readonly managers: readonly { readonly nodeId: string; readonly address: string }[];
  /** Warnings for `docker info`, such as ports that could not be bound or a data path fallback. */
  readonly warnings: readonly string[];
}

/** What every way into a cluster sets on this node. */
interface NodeSettings {
  readonly listenAddress: string;
  readonly advertiseAddress: string;
  readonly dataPathAddress: string;
  readonly availability: NodeAvailability;
}

export interface InitRequest extends NodeSettings {
  readonly dataPathPort: number;
  readonly forceNewCluster: boolean;
  /** All traffic between nodes is encrypted from the start. If undefined, the node's address decides. */
  readonly encrypt?: boolean | undefined;
  readonly addressPools: readonly string[];
  readonly subnetSize: number;
  readonly spec: ClusterSpec;
}

export interface JoinRequest extends NodeSettings {
  /** The managers to try, in order: a host with an optional port. */
  readonly remoteAddresses: readonly string[];
  readonly token: string;
}

export interface RestoreRequest extends NodeSettings {
  /** The backup data, as `ClusterApi.backup` returned it. */
  readonly backup: Uint8Array;
}

/** See `ClusterRestoreRequest`. */
export interface LocationRequest extends NodeSettings {
  readonly location: string;
  readonly password: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly snapshot: string;
  readonly nodes: number;
  readonly rehearse: boolean;
}

export interface Restored {
  readonly nodeId: string;
  /** Wall time at which the backup was taken. */
  readonly takenAtMs: number;
  /** The manager needs the cluster's unlock key after a restart. */
  readonly isAutolocked: boolean;
}

/** The node's lifecycle operations, which the API can call in any role. */
export interface NodeControl {
  facts(): NodeFacts;
  /**
   * Creates a single-node swarm, and returns the node's id once the manager serves. With
   * `forceNewCluster`, an existing manager becomes the only one of its swarm and keeps the state.
   * @throws ShoalError `alreadyInSwarm`, `notSwarmManager`, `invalidArgument {field}`
   */
  init(context: RequestContext, request: InitRequest): Promise<string>;
  /**
   * Joins a swarm in the role that the token grants, and resolves once that role serves.
   * @throws ShoalError `alreadyInSwarm`, `invalidArgument {field}`, or `unavailable` if no manager
   *   responds: the node is then unchanged. `timeout {reason: join}` if the node was admitted but
   *   its roles are still starting in the background.
   */
  join(context: RequestContext, request: JoinRequest): Promise<void>;
  /**
   * Makes a node that is in no swarm the only manager of the cluster in a backup; resolves once the manager serves.
   * @throws ShoalError `alreadyInSwarm`, or `invalidArgument` for a bad address or a damaged or newer backup: nothing has changed then
   */
  restore(context: RequestContext, request: RestoreRequest): Promise<Restored>;
  /** Reads a backup location, and changes nothing. @throws ShoalError if it has no usable state, or the node is in a swarm */
  planRestore(context: RequestContext, request: LocationRequest): Promise<ClusterRestorePlan>;
  /** Like `restore`, with the state from a backup location. The leader then restores the rest. */
  restoreFrom(context: RequestContext, request: LocationRequest): Promise<Restored>;
  /**
   * Leaves the swarm, deleting the node's task containers, state and identity.
   * @returns warnings about data that stays on the host
   * @throws ShoalError `notInSwarm`, `failedPrecondition {managers, reachable?}` for a manager
   *   without `force`
   */
  leave(context: RequestContext, force: boolean): Promise<readonly string[]>;
  /**
   * Decrypts the keys of a locked manager and starts its roles. Whitespace around `key` is ignored.
   * @throws ShoalError `invalidArgument` for a malformed key, `unauthenticated` for a wrong one,
   *   `conflict` or `notSwarmManager` if the node is not locked
   */
  unlock(context: RequestContext, key: string): Promise<void>;
  /**
   * Returns the cluster API of this node's manager. @throws ShoalError `notSwarmManager` or
   * `locked` if none serves
   */
  cluster(): ClusterApi;
  /**
   * Streams the cluster events that this node has seen as a manager since the daemon started. The
   * first batch is the recent history, possibly empty. Live events follow until `signal` aborts,
   * even across a leave or join. Fails with `tooBusy` if the reader is too slow.
   */
  events(signal: AbortSignal): AsyncGenerator<readonly ClusterEvent[]>;
}
