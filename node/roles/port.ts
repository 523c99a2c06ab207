import type { ClusterApi } from '../../proto/ports/cluster-api.ts';
import type { RpcChannel, RpcDialer } from '../../common/ports/rpc.ts';
import type { TaskGroup } from '../../common/run/task-group.ts';
import type { UnlockKeyFile } from '../../manager/ca/unlock-key.ts';
import type { Bootstrap } from '../../manager/bootstrap/bootstrap.ts';
import type { SessionMessage } from '../../proto/gen/dispatcher.ts';
import type { Agent } from '../../worker/agent/agent.ts';
import type { Credentials, Identity } from './identity.ts';
import type { ManagerPicks } from './manager-picks.ts';
import type { Impairment, Machine } from '../../proto/gen/objects.ts';

/** The I/O that the roles need. The daemon and the simulator each implement it. */
export interface RoleHost {
  /** Starts the agent from its journal. Background jobs that belong to the agent go into `group`. */
  startWorker(session: WorkerSession, group: TaskGroup): Promise<Agent>;
  /** Loads the code that `newManager` needs. Absent in the simulator. @throws ShoalError if it cannot be loaded */
  readonly loadManager?: () => Promise<void>;
  /** Creates a manager without starting it. */
  newManager(launch: ManagerLaunch): LocalManager;
  /** @throws ShoalError `unavailable` if a manager could not listen on `listenAddress` (host:port) */
  requireManagerPorts(listenAddress: string): Promise<void>;
  /**
   * @param localManager returns a channel to this node's manager while it serves
   * @param moved called when the node's address has changed
   */
  newAddressTracker(localManager: () => RpcChannel | undefined, moved: () => void): AddressTracker;
  readonly renewCertificate: RenewCertificate;
  /** Creates the certificate renewer. Absent in the simulator, where certificates do not expire. */
  readonly newCertificateRenewer?: (links: RenewerLinks) => CertificateRenewer;
  /** Gives up what would disturb the machine that holds the node. It deletes no data. Absent in the simulator. */
  readonly standDown?: (
    how: { readonly stopsTasks: boolean },
    signal: AbortSignal,
  ) => Promise<void>;
  /** Returns a random key for a new log. */
  readonly newDataKey: () => Uint8Array;
}

/** The node's authenticated connections to its cluster. */
export interface RoleNet extends AsyncDisposable {
  /** Dials managers with this node's certificate. */
  readonly dialer: RpcDialer;
  /** New connections use the certificate of `identity`. */
  renew(identity: Identity): void;
}

/** How the agent reaches a manager, and what it reports about its session. */
export interface WorkerSession {
  readonly connect: (signal: AbortSignal) => Promise<RpcChannel>;
  readonly replaceManager?: (signal: AbortSignal) => Promise<void>;
  readonly heard: (message: SessionMessage) => void;
  readonly sessionEnded: (error: unknown) => void;
  /** The machine that asks for the session. */
  readonly machine?: (() => Machine | undefined) | undefined;
}

/** The inputs and callbacks of one run of the manager. */
export interface ManagerLaunch {
  readonly identity: Identity;
  /** The initial state of a new cluster. Set only for the manager that bootstraps it. */
  readonly bootstrap: Bootstrap | undefined;
  readonly keyFile: UnlockKeyFile;
  /** Persists the incarnation that the manager serves. The manager awaits it before it listens. */
  readonly saveIncarnation: (incarnation: number) => Promise<void>;
  /** The cluster removed this manager (`incarnation` is 0), or was recovered without it. */
  readonly removed: (incarnation: number) => void;
  /** The worker's verdict on this node; undefined until the worker runs. */
  readonly impairment: () => Impairment | undefined;
  /** The manager cannot continue. */
  readonly failed: (error: unknown) => void;
}

/** One run of this node's manager. Disposal transfers leadership first, and is idempotent. */
export interface LocalManager extends AsyncDisposable {
  /** Resolves once the manager serves users and other nodes. @throws ShoalError if it cannot */
  start(): Promise<void>;
  readonly api: ClusterApi;
  /** The revision of the store, which rises while a new manager catches up. */
  readonly revision?: number;
  readonly isServing: boolean;
  /** Like `isServing`, but false while the manager has lost contact with its peers. */
  readonly servesNodes: boolean;
  /** A problem that the operator should fix, if any. */
  readonly warning?: string | undefined;
  /** An in-memory channel for this node's agent. */
  channel(): RpcChannel;
}

/** Keeps the advertise address current, in the identity and in the cluster. */
export interface AddressTracker {
  /** A problem that the operator must fix, if any. */
  readonly warning: string | undefined;
  /** Updates the identity from the host's interfaces once. */
  poll(): Promise<void>;
  handleSession(message: SessionMessage): void;
  run(signal: AbortSignal): Promise<void>;
}

/** Keeps the node's certificate valid and its roots current. Role changes are left to `RoleTracker`. */
export interface CertificateRenewer {
  /** Why the certificate is overdue or invalid, if it is. */
  readonly warning: string | undefined;
  handleSession(message: SessionMessage): void;
  sessionEnded(): void;
  run(signal: AbortSignal): Promise<void>;
}

/** What the renewer needs of the roles. */
export interface RenewerLinks {
  /** A channel to this node's manager while it serves. */
  readonly localManager: () => RpcChannel | undefined;
  /** A manager issued a certificate for another role or Raft id, or responded that the node was removed. */
  readonly membershipChanged: (outcome: Credentials | 'expelled') => void;
  readonly isExpelled: () => boolean;
  readonly degraded: (reason: string) => void;
  readonly recovered: () => void;
}

export interface RenewalParts {
  readonly dialer: RpcDialer;
  readonly picks: ManagerPicks;
  readonly identity: Identity;
  /** The node's manager lost its log and needs a new Raft id. */
  readonly logLost: boolean;
}

/**
 * Asks one other manager for a certificate with the role that the cluster now gives this node.
 * @throws ShoalError `notFound`, `permissionDenied` or `unauthenticated` if the cluster has dropped the node; after any other code, another manager may succeed
 */
export type RenewCertificate = (parts: RenewalParts, signal: AbortSignal) => Promise<Credentials>;
