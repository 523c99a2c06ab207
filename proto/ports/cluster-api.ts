import type {
  ClusterLifecycle,
  NetworkAllocation,
  NodeLifecycle,
  NodeStatus,
  ServiceEndpoint,
  ServiceJob,
  ServiceLifecycle,
  ServiceScale,
  TaskAddress,
  TaskState,
  TaskStatus,
} from '../gen/objects.ts';
import type {
  GenericResource,
  ClusterSpec,
  NetworkSpec,
  NodeSpec,
  ServiceSpec,
  TaskSpec,
} from '../gen/specs.ts';
import type { ServiceExplanation } from '../http/explanation.ts';
import type { TimelineReport } from '../http/timeline.ts';
import type { Filters, ObjectMeta, RequestContext, RowList } from '../../common/ports/api-call.ts';
import type { NotifierApi } from './notifier-api.ts';
import type { ProblemApi } from './problem-api.ts';
import type { EncryptionApi } from './encryption-api.ts';
import type { AddressApi } from './address-api.ts';
import type { RemovalApi } from './removal-api.ts';
import type { RiskApi } from './risk-api.ts';
import type { RouteApi } from './route-api.ts';
import type { RpcChannel } from '../../common/ports/rpc.ts';
import type { SecretApis } from './secret-api.ts';
import type { StackApi } from './stack-api.ts';
import type { StreamOpener } from '../../common/ports/streams.ts';
import type { TaskContainerApi } from './task-container-api.ts';
import type { ImageApi, LoginApi } from './image-api.ts';
import type { TokenApi } from './token-api.ts';
import type { UpdateApi } from './update-api.ts';
import type { HistoryApi, UsageApi } from './usage-api.ts';
import type { VolumeApi } from './volume-api.ts';
import type { StandbyApi } from './standby-api.ts';
import type { VolumeMoveApi } from './volume-move-api.ts';
import type { VolumeArchiveApi } from './volume-archive-api.ts';
import type { VolumeBackupApi } from './volume-backup-api.ts';
import type { Schedule } from '../../common/pure/time/calendar.ts';
import type { MoveApi } from './move-api.ts';

export type { Filters, ObjectMeta, RequestContext, RowList } from '../../common/ports/api-call.ts';
import type { TreeApi } from './tree-api.ts';
import type { ClusterRestoreApi } from './cluster-restore-api.ts';
import type { BackupCheckApi } from './backup-check-api.ts';
import type { VariableApi } from './variable-api.ts';

export interface ClusterView {
  readonly meta: ObjectMeta;
  readonly spec: ClusterSpec;
  readonly lifecycle: ClusterLifecycle;
}

export interface JoinTokens {
  readonly worker: string;
  readonly manager: string;
}

/** A root CA that a user supplies, as PEM. Never logged. */
export interface GivenRoot {
  readonly certificatePem: string;
  readonly keyPem: string;
}

/**
 * The tokens and keys that a cluster update rotates. A new `forceRotate` in the spec asks for a
 * generated root CA.
 */
export interface ClusterRotations {
  readonly workerToken?: boolean;
  readonly managerToken?: boolean;
  /** Rotates the unlock key. Ignored while autolock is off. */
  readonly unlockKey?: boolean;
  readonly root?: GivenRoot | undefined;
}

export interface NodeView {
  readonly meta: ObjectMeta;
  readonly spec: NodeSpec;
  readonly status: NodeStatus;
  readonly lifecycle: NodeLifecycle;
  /** The node's manager status; undefined for a worker. */
  readonly manager:
    | { readonly leader: boolean; readonly reachable: boolean; readonly address: string }
    | undefined;
}

/** Counts that `docker service ls` shows. */
export interface ServiceStatusView {
  readonly runningTasks: number;
  readonly desiredTasks: number;
  readonly completedTasks: number;
}

export interface ServiceView {
  readonly meta: ObjectMeta;
  readonly spec: ServiceSpec;
  readonly previousSpec: ServiceSpec | undefined;
  readonly endpoint: ServiceEndpoint | undefined;
  readonly lifecycle: ServiceLifecycle | undefined;
  /** The autoscaler's last decision. `spec` shows its count. */
  readonly scale?: ServiceScale | undefined;
  /** The runs of a job. Other services have none. */
  readonly job?: ServiceJob | undefined;
  /** The `shoal.cron.*` labels of a cron job, with defaults. */
  readonly cron?: (Schedule & { readonly overlap: string }) | undefined;
  readonly status: ServiceStatusView | undefined;
}

export interface TaskView {
  readonly meta: ObjectMeta;
  readonly serviceId: string;
  readonly serviceName: string;
  readonly serviceLabels: ReadonlyMap<string, string>;
  readonly slot: number;
  /** The run that a job's task belongs to. */
  readonly jobIteration?: number | undefined;
  readonly nodeId: string;
  readonly spec: TaskSpec;
  readonly specVersion: number;
  readonly desiredState: TaskState;
  /**
   * The task's effective state, derived from all its facets, and the error that keeps it from
   * running.
   */
  readonly status: TaskStatus;
  /** The task's address on each network; empty on a node-local network. */
  readonly addresses: readonly TaskAddress[];
  readonly genericResources?: readonly GenericResource[];
}

export interface NetworkView {
  readonly meta: ObjectMeta;
  readonly spec: NetworkSpec;
  readonly allocation: NetworkAllocation | undefined;
}

/** A change of the cluster, as `/events` of scope swarm shows it. */
export interface ClusterEvent {
  readonly type: 'service' | 'node' | 'network' | 'task' | 'secret' | 'config' | 'cluster';
  readonly action: 'create' | 'update' | 'remove' | 'health_status';
  readonly id: string;
  readonly attributes: ReadonlyMap<string, string>;
  readonly timeMs: number;
  /** The stack that owns the object. It selects the events for a stack token, and is not published. */
  readonly stack?: string | undefined;
}

/** Options of a service update. */
export interface ServiceUpdateOptions {
  /**
   * Rolls back to the previous spec, ignoring the given one. Fails with `failedPrecondition
   * {service}` if there is none.
   */
  readonly rollback: boolean;
  /** The ids of the questions to which the answer is yes, such as `major/db`. */
  readonly answers?: readonly string[];
}

export interface TimelineQuery {
  /** A service's name or id; empty selects the whole cluster. */
  readonly service: string;
  readonly sinceMs?: number | undefined;
  /** Keeps only this many of the newest entries. */
  readonly limit?: number | undefined;
  readonly omitsRoutine?: boolean;
}

/** Selects the logs to read: those of all tasks of one or several services, or of one task. */
export type LogSelector =
  | { readonly kind: 'service' | 'task'; readonly ref: string }
  | {
      readonly kind: 'services';
      readonly refs: readonly string[];
      /** Also follows the services that this stack gets later, and reads the kept logs of those that it had: those with these short or full names, or all if there are none. */
      readonly later?: { readonly stack: string; readonly names: readonly string[] };
      /** Only the tasks and the time of this release of that stack. */
      readonly release?: number | undefined;
    };

export interface LogOptions {
  readonly stdout: boolean;
  readonly stderr: boolean;
  /** Keeps streaming new lines, including those of new tasks, until no more can arrive. */
  readonly follow: boolean;
  /** Only lines from this Unix time on, as `seconds.nanoseconds`; empty means all. */
  readonly since: string;
  /**
   * Number of last lines per task; undefined means all. Tasks that start during `follow` are read
   * in full.
   */
  readonly tail: number | undefined;
  /** Begins with a `gap` for each part of the requested time whose lines are gone. */
  readonly namesGaps?: boolean;
  /** Also reads the logs that nodes keep of removed containers, whose tasks and services may no longer exist. */
  readonly readsKept?: boolean;
  /** See `LogRead.findsRotation`. */
  readonly findsRotation?: boolean;
  /** `tail` counts the lines that pass it. */
  readonly filter?: LogFilter | undefined;
}

/** Selects log lines. An empty field selects all. */
export interface LogFilter {
  /** Plain text that a line must contain, in any case. */
  readonly text: string;
  /** The time of the latest line: RFC 3339 in UTC with nine decimals, so that text order is time order. */
  readonly until: string;
}

/** The task, service and node that a log message belongs to. */
interface LogOrigin {
  readonly serviceId: string;
  readonly taskId: string;
  readonly nodeId: string;
}

/** A line that a task wrote. */
export interface LogLineMessage extends LogOrigin {
  readonly kind: 'line';
  readonly source: 'stdout' | 'stderr';
  /** The line's timestamp: RFC 3339 in UTC with nine decimals. */
  readonly timestamp: string;
  /** The log driver's extra attributes, as URL-escaped `name=value,name=value`. */
  readonly details: string;
  /** Present if the task no longer exists. */
  readonly removed?: { readonly serviceName: string; readonly slot: number } | undefined;
  /** The line, including its newline. A very long line arrives in several messages. */
  readonly text: Uint8Array;
}

/**
 * A log line, or a notice of missing logs. Either a node is unavailable (`taskId` is one of its
 * tasks; its logs follow when it returns), or the rest of one task's log is missing, with a
 * readable reason.
 */
export type LogMessage =
  | LogLineMessage
  | ({ readonly kind: 'nodeMissing' } & LogOrigin)
  | ({ readonly kind: 'taskMissing' | 'gap'; readonly reason: string } & LogOrigin);

/**
 * The cluster operations behind the Docker API, served by the manager in this process. A node
 * without one throws `notSwarmManager`.
 *
 * Objects are found by full id, then exact name, then unique id prefix (`ambiguous` if several
 * match). Reads are linearizable, except those of networks: these need no leader, and reflect at
 * least the writes made through the same manager.
 *
 * With a `scope` in the context, reads treat the objects of other stacks as missing.
 *
 * Errors are `ShoalError`s: `notFound {kind, ref}`, `ambiguous {kind, ref, matches}`, `nameConflict
 * {kind, name, id}`, `portConflict {port, protocol, service, id, mode}`, `invalidSpec {field}`,
 * `notImplemented {field}`, `outOfSequence`, `failedPrecondition`, `unknownOutcome`, `tooBusy`,
 * `diskFull`, `conflict`, `timeout`, `unavailable`, `lostQuorum`.
 *
 * A write has one of three outcomes. On success it is committed. After `unknownOutcome`, `timeout`
 * or `cancelled` it may or may not be. After any other error it was not applied and never will be.
 */
export interface ClusterApi {
  /** The APIs for secrets and for configs. */
  readonly files: SecretApis;
  /** Credentials of the remote API. */
  readonly tokens: TokenApi;
  readonly logins: LoginApi;
  readonly variables: VariableApi;
  readonly notifiers: NotifierApi;
  readonly images: ImageApi;
  readonly moves: MoveApi;
  readonly removals: RemovalApi;
  readonly containers: TaskContainerApi;
  readonly problems: ProblemApi;
  readonly encryption: EncryptionApi;
  readonly addresses: AddressApi;
  readonly risks: RiskApi;
  readonly routes: RouteApi;
  readonly stacks: StackApi;
  readonly updates: UpdateApi;
  readonly trees: TreeApi;
  readonly usage: UsageApi;
  readonly history: HistoryApi;
  readonly volumes: VolumeApi;
  readonly volumeMoves: VolumeMoveApi;
  readonly standbys: StandbyApi;
  readonly volumeBackups: VolumeBackupApi;
  readonly clusterRestore: ClusterRestoreApi;
  readonly volumeArchives: VolumeArchiveApi;
  readonly backupChecks: BackupCheckApi;

  getCluster(context: RequestContext): Promise<ClusterView>;
  getJoinTokens(context: RequestContext): Promise<JoinTokens>;
  /**
   * Returns the unlock key, or an empty string while autolock is off. The key already unlocks this
   * manager when it is returned.
   */
  getUnlockKey(context: RequestContext): Promise<string>;
  updateCluster(
    context: RequestContext,
    version: number,
    spec: ClusterSpec,
    rotations?: ClusterRotations,
  ): Promise<void>;
  /** @throws ShoalError `invalidArgument`, `levelTooLow` */
  renameCluster(context: RequestContext, name: string): Promise<void>;

  /** The whole state, unencrypted, in the format of docs/reference/restore.md. It includes secrets and the CA's key. */
  backup(context: RequestContext): Promise<Uint8Array>;

  listNodes(context: RequestContext, filters: Filters): Promise<RowList<NodeView>>;
  getNode(context: RequestContext, ref: string): Promise<NodeView>;
  /**
   * Updates a node's spec. Fails with `failedPrecondition` if that would demote the last manager or
   * lose the quorum.
   */
  updateNode(context: RequestContext, ref: string, version: number, spec: NodeSpec): Promise<void>;
  /**
   * Removes a node that is not ready, or any worker with `force`. Waits briefly for a demotion to
   * finish. Fails with `failedPrecondition {node, state}` if the node is `up` or a `manager`.
   */
  removeNode(context: RequestContext, ref: string, force: boolean): Promise<void>;
  /** Chooses among the machines that have a node's identity, by address or id. */
  keepMachine(
    context: RequestContext,
    ref: string,
    machine: string,
    isDryRun: boolean,
  ): Promise<void>;

  /**
   * A channel for unary calls to a node, whichever manager has its session. Besides the handler's errors, which lose their fields, a call fails
   * with `unavailable` when the node has no session, `notImplemented`, `timeout`, `tooBusy` or `limitExceeded`.
   */
  channelTo(nodeId: string): RpcChannel;
  /** Opens a byte stream to a handler on a node, whichever manager has its session. */
  readonly openStream: StreamOpener['openStream'];

  createService(
    context: RequestContext,
    spec: ServiceSpec,
  ): Promise<{ readonly id: string; readonly warnings: readonly string[] }>;
  listServices(
    context: RequestContext,
    filters: Filters,
    withStatus: boolean,
  ): Promise<RowList<ServiceView>>;
  getService(context: RequestContext, ref: string): Promise<ServiceView>;
  updateService(
    context: RequestContext,
    ref: string,
    version: number,
    spec: ServiceSpec,
    options?: ServiceUpdateOptions,
  ): Promise<{ readonly warnings: readonly string[] }>;
  removeService(context: RequestContext, ref: string): Promise<void>;
  /**
   * Starts a run of a job. `replace` stops the active runs; without it they may cause a `conflict`.
   * `invalidArgument` for a service that is not a job.
   */
  runJob(
    context: RequestContext,
    ref: string,
    options: { readonly replace: boolean },
  ): Promise<{ readonly id: string; readonly iteration: number }>;

  /** Stops the active runs of a job or one-off, and returns their number. */
  stopJob(context: RequestContext, ref: string): Promise<number>;

  /** Ends the canary of the service's update, and returns the service's id. Throws `conflict` if it has none. */
  promoteService(context: RequestContext, ref: string): Promise<string>;

  /** Says why each task of the service that should run does not. */
  explainService(context: RequestContext, ref: string): Promise<ServiceExplanation>;
  /** The recent changes of the cluster, in words. */
  timeline(context: RequestContext, query: TimelineQuery): Promise<TimelineReport>;

  listTasks(context: RequestContext, filters: Filters): Promise<RowList<TaskView>>;
  getTask(context: RequestContext, ref: string): Promise<TaskView>;

  /** Lists the cluster's networks, including the predefined `host` and `bridge`. */
  listNetworks(context: RequestContext): Promise<readonly NetworkView[]>;
  getNetwork(context: RequestContext, ref: string): Promise<NetworkView>;
  /**
   * Creates a network and returns its id. An overlay network has its subnet by then; `invalidSpec`
   * says why none could be allocated.
   */
  createNetwork(context: RequestContext, spec: NetworkSpec): Promise<string>;
  /**
   * Removes a network. Fails with `failedPrecondition {network, ingress, userKind, userId}` while
   * it is in use.
   */
  removeNetwork(context: RequestContext, ref: string): Promise<void>;

  /**
   * Streams task logs in batches. Each task's lines are in order; different tasks interleave. Tasks
   * that have not started have no logs, and an unavailable node delays the stream only until its
   * deadline. The stream applies backpressure, and ending the iteration releases it. Fails with
   * `tooBusy` if there are too many readers.
   */
  logs(
    context: RequestContext,
    selector: LogSelector,
    options: LogOptions,
  ): AsyncIterable<readonly LogMessage[]>;
  /** The full names of the stack's removed services of which a node keeps logs, and a sentence for each node that could not be asked. */
  keptLogNames(context: RequestContext, stack: string): Promise<KeptLogNames>;
}

export type KeptLogNames = Readonly<Record<'names' | 'silent', readonly string[]>>;
