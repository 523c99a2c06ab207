import type { Clock } from '../common/ports/clock.ts';
import type { ClusterEvent } from '../proto/ports/cluster-api.ts';
import type { Entropy } from '../common/ports/entropy.ts';
import type { Log } from '../common/ports/log.ts';
import type { Metrics } from '../common/ports/metrics.ts';
import type { RpcDialer } from '../common/ports/rpc.ts';
import type { Calendar } from '../common/pure/time/calendar.ts';
import type { ShoalError } from '../common/pure/errors.ts';
import type { NodeId } from '../common/pure/ids.ts';
import type { Random } from '../common/pure/random.ts';
import type { ManagerAddress } from '../proto/gen/dispatcher.ts';
import type { Bootstrap } from './bootstrap/bootstrap.ts';
import type { NodeSigner } from './ca/port.ts';
import type { UnlockKeyFile } from './ca/unlock-key.ts';
import type { ConsensusPort } from './consensus/port.ts';
import type { DaemonFacts } from './reports/api/problem-control.ts';
import type { EventBroker } from './reports/events/port.ts';
import type { HttpsPlatform } from './https/port.ts';
import type { LoopOptions } from './loop/ports.ts';
import type { Transports } from './reports/notify/port.ts';
import type { ImageFetches } from './orchestrator/update/image-needs.ts';
import type { TrafficSource } from './orchestrator/update/update-watch.ts';
import type { Decider } from './store/decider.ts';
import type { TreeArchives } from './stacks/files/tree-archives.ts';

/** The ports and settings that a manager is given. */
export interface ManagerParts extends DaemonFacts {
  readonly nodeId: NodeId;
  /** This manager's Raft member id. */
  readonly raftId: number;
  readonly consensus: ConsensusPort;
  /** Opens RPC connections to the other managers. */
  readonly dialer: RpcDialer;
  readonly entropy: Entropy;
  readonly signer: NodeSigner;
  /** Without it, HTTP routes get no certificates. */
  readonly https?: HttpsPlatform;
  /** Without it, notifiers get no messages. */
  readonly notify?: Transports;
  /** Without it, the manager refuses uploads of file trees. */
  readonly archives?: TreeArchives;
  readonly calendar: Calendar;
  /**
   * The key file to re-encrypt when the unlock key changes. Absent if the manager's keys are not on
   * disk.
   */
  readonly keyFile?: UnlockKeyFile;
  /**
   * The managers from the join response. Used until the replicated log has supplied the node table.
   */
  readonly knownManagers: readonly ManagerAddress[];
  /** The `host:port` of this manager's cluster RPC listener. */
  readonly managerAddress: string;
  /**
   * Called when a peer reports that this manager was removed from the Raft group. `incarnation` is
   * above 0 if a forced recovery excluded it.
   */
  readonly removedFromCluster: (incarnation: number) => void;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Receives the metrics of the store, the proposer and the control loop. */
  readonly metrics?: Metrics;
  /** Set only when this manager creates a new cluster (`swarm init`). */
  readonly bootstrap: Bootstrap | undefined;
  /**
   * The cluster's new incarnation if this start is a forced recovery from lost quorum; otherwise
   * absent.
   */
  readonly recoversAs?: number | undefined;
  /** Generates unguessable ids for agent sessions. */
  readonly newSessionId: () => string;
  /** Yields to the event loop. */
  readonly turn: (signal: AbortSignal) => Promise<void>;
  readonly loopOptions: LoopOptions;
  /** Creates the control loop's deciders, once per leader term. Defaults to `standardDeciders`. */
  readonly deciders?: (traffic: TrafficSource, images: ImageFetches) => readonly Decider[];
  /**
   * Receives the user-visible event (`docker events`) for each change, except changes replayed at
   * startup.
   */
  readonly noteEvent?: (event: ClusterEvent) => void;
  /** The broker to which events are published, if one is configured. */
  readonly eventBroker?: EventBroker | undefined;
  /** Returns the error for user writes while only removals are allowed, such as on a full disk. */
  readonly refusal?: () => ShoalError | undefined;
  /** Called on a fatal error. The process must exit. */
  readonly failed: (error: unknown) => void;
}
