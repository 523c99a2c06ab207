import type { ConnectionServer } from '../common/ports/streams.ts';
import type { Calendar } from '../common/pure/calendar.ts';
import type { Entropy } from '../common/ports/entropy.ts';
import type { ClusterApi, ClusterEvent } from '../common/ports/cluster-api.ts';
import type { Clock } from '../common/ports/clock.ts';
import type { Log } from '../common/ports/log.ts';
import { noMetrics, type Metrics } from '../common/ports/metrics.ts';
import type { RpcDialer, RpcHandler } from '../common/ports/rpc.ts';
import { ShoalError } from '../common/pure/errors.ts';
import { newId } from '../common/pure/ids.ts';
import type { NodeId, SetId } from '../common/pure/ids.ts';
import type { Random } from '../common/pure/random.ts';
import { awaitSignal } from '../common/run/await-signal.ts';
import { TaskGroup } from '../common/run/task-group.ts';
import { Wakeup } from '../common/run/wakeup.ts';
import type { ManagerAddress } from '../proto/gen/dispatcher.ts';
import { Table } from '../proto/gen/objects.ts';
import { NodeRole } from '../proto/gen/specs.ts';
import { nodeCallsHandlers } from '../proto/rpc/calls.ts';
import { dispatcherHandlers } from '../proto/rpc/dispatcher.ts';
import { imageDirectoryHandlers } from '../proto/rpc/images.ts';
import { logBrokerHandlers } from '../proto/rpc/logs.ts';
import { StreamBroker } from './calls/stream-broker.ts';
import { attachmentHandlers } from './rpc/attachment-handlers.ts';
import { takeBackup } from './backup/take.ts';
import { imageUsers } from './controlapi/services/image.ts';
import { JoinService } from './ca/join-service.ts';
import type { NodeSigner } from './ca/port.ts';
import { UnlockKeySync, type UnlockKeyFile } from './ca/unlock-key.ts';
import { CallBroker } from './calls/call-broker.ts';
import { clusterHandlers } from './rpc/cluster-handlers.ts';
import { noteRefusals, noteUnsent } from './consensus/metrics.ts';
import { ManagerMetrics } from './metrics/manager-metrics.ts';
import type { ConsensusPort, Leadership } from './consensus/port.ts';
import { clusterEvents } from './controlapi/events/cluster-events.ts';
import { ControlApi } from './controlapi/control-api.ts';
import { standardDeciders } from './deciders.ts';
import { Dispatcher } from './dispatcher/dispatcher.ts';
import type { EventBroker } from './events/port.ts';
import { EventPublisher } from './events/publisher.ts';
import type { HttpsPlatform } from './https/port.ts';
import { RouteCertificates } from './https/route-certificates.ts';
import { bootstrapSet } from './bootstrap/bootstrap.ts';
import type { Bootstrap } from './bootstrap/bootstrap.ts';
import { ControlLoop } from './loop/control-loop.ts';
import type { LoopOptions } from './loop/ports.ts';
import { LogBroker } from './logbroker/log-broker.ts';
import { loopMetrics } from './loop/metrics.ts';
import { Membership } from './membership/membership.ts';
import { newRaftId } from './membership/raft-ids.ts';
import { renumber } from './membership/roles.ts';
import { ConsistencyCheck } from './membership/consistency-check.ts';
import { EndpointAcks } from './observed/endpoint-acks.ts';
import { LivenessTable } from './observed/liveness.ts';
import { CronDecider } from './orchestrator/job/cron.ts';
import { managersOf, PeerManagers } from './rpc/peer-managers.ts';
import type { SetRequest } from './proposer/port.ts';
import { Proposer, type GroupMessage } from './proposer/proposer.ts';
import { recoverySet } from './bootstrap/recovery.ts';
import type { Decider } from './store/decider.ts';
import type { StoreEvent } from './store/events.ts';
import { newestLevel } from './store/levels.ts';
import { PendingView } from './store/pending-view.ts';
import { Store } from './store/store.ts';
import type { StoreView } from './store/view.ts';
import { ClusterVolumes } from './volumes/cluster-volumes.ts';

/** How long a manager without a leader keeps serving agent sessions. */
const sessionsLeaderlessMs = 2000;

export interface ManagerParts {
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
  readonly deciders?: () => readonly Decider[];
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

/**
 * The manager role. It wires together the proposer, the store, the RPC services and the control
 * API, which run on every manager, and the control loop, which runs only on the leader.
 *
 * A promotion creates it and a demotion disposes it, within a running daemon. The caller closes the
 * consensus port.
 */
export class Manager implements AsyncDisposable {
  readonly api: ClusterApi;
  /** The RPC handlers that this manager serves to other nodes. */
  readonly handlers: readonly RpcHandler[];
  /** Serves the connections that nodes open for byte streams. */
  readonly streams: ConnectionServer;
  readonly #parts: ManagerParts;
  readonly #store = new Store();
  readonly #proposer: Proposer;
  readonly #dispatcher: Dispatcher;
  readonly #logs: LogBroker;
  readonly #group = new TaskGroup();
  readonly #ids: Random;
  readonly #others: PeerManagers;
  readonly #membership: Membership;
  readonly #consistencyCheck: ConsistencyCheck;
  readonly #certificates: RouteCertificates | undefined;
  readonly #volumes: ClusterVolumes;
  readonly #unlockKey: UnlockKeySync | undefined;
  /** Resolves once the store contains the cluster. */
  readonly #begun = Promise.withResolvers<void>();
  /** Resolves once this manager is a Raft voter. */
  readonly #votes = Promise.withResolvers<void>();
  #leadership: Leadership | undefined;
  /**
   * Identifies the current period without a leader, across failed elections; undefined while there
   * is a leader.
   */
  #leaderless: object | undefined;
  #publisher: EventPublisher | undefined;
  #metrics: ManagerMetrics | undefined;
  #endNoting: (() => void) | undefined;
  #leading: TaskGroup | undefined;

  constructor(parts: ManagerParts) {
    this.#parts = parts;
    this.#ids = parts.random.fork('ids');
    const { consensus, clock, log, metrics = noMetrics } = parts;
    this.#others = this.#newPeerManagers();
    this.#consistencyCheck = this.#newConsistencyCheck();
    this.#proposer = new Proposer({
      consensus,
      store: this.#store,
      clock,
      log,
      metrics,
      leader: this.#others.leader,
      compared: ({ own, leader }) => {
        this.#consistencyCheck.applied(own, leader);
      },
    });
    const newSetId = (): SetId => newId(this.#ids);
    this.#dispatcher = this.#newDispatcher(newSetId);
    this.#logs = this.#newLogBroker();
    this.#membership = this.#newMembership(newSetId);
    const calls = this.#newCallBroker();
    const streams = new StreamBroker({ ...parts, view: () => this.view, calls });
    this.streams = streams.serve.bind(streams);
    this.#certificates = this.#newRouteCertificates(calls, newSetId);
    this.#volumes = this.#newVolumes(calls, streams, newSetId);
    this.handlers = [
      ...(this.#certificates?.handlers ?? []),
      ...nodeCallsHandlers(calls),
      ...imageDirectoryHandlers({
        findImage: (request, call) => api.images.findImage(request, call),
        reportImage: (request, call) => api.images.reportImage(request, call),
      }),
      ...dispatcherHandlers(this.#dispatcher),
      ...logBrokerHandlers(this.#logs),
      ...this.#attachmentHandlers(newSetId),
      ...clusterHandlers({
        proposer: this.#proposer,
        appliedIndex: () => this.#store.applied.index,
        joining: this.#newJoining(newSetId),
        observe: (call) => this.#dispatcher.observe(call),
        compare: (call) => this.#consistencyCheck.tell(call.signal),
        logs: this.#logs,
        isManager: (nodeId) => this.view.node(nodeId)?.lifecycle.role === NodeRole.manager,
      }),
    ];
    this.#unlockKey = this.#newUnlockKeySync();
    const api: ControlApi = new ControlApi({
      ...parts,
      unlockKey: this.#unlockKey,
      certificates: this.#certificates,
      proposer: this.#proposer,
      logs: this.#logs,
      calls,
      streams,
      ca: { signer: parts.signer, entropy: parts.entropy, clock },
      takeBackup: (signal) => this.#takeBackup(signal),
      timeline: () => this.#store.timeline(),
      wallMs: () => clock.wallMs(),
      leaderNodeId: () => this.#leaderNodeId,
      isReachable: ({ id }) => id === parts.nodeId || this.#others.isAnswering(id),
      canGo: ({ lifecycle }) => this.#canGo(lifecycle.raftId),
      changes: { clock, watch: (wake) => this.#subscribe(wake, wake) },
      newSetId,
      newServiceId: () => newId(this.#ids),
    });
    this.api = api;
  }

  /**
   * True if the Raft group keeps its quorum without that member. The leader checks both Raft
   * progress and the peers' RPC streams: Raft notices a failure later, and may lose a peer whose
   * RPCs still work.
   */
  #canGo(raftId: number): boolean {
    if (this.#leadership?.self === true && !this.#membership.canGo(raftId)) return false;
    const answering = new Set(
      this.view
        .nodes()
        .filter(({ id }) => this.#others.isAnswering(id))
        .map(({ lifecycle }) => lifecycle.raftId),
    );
    return this.#membership.canGoBy((id) => answering.has(id), raftId);
  }

  /** False while this manager has no leader, so that agents should use another manager. */
  get servesNodes(): boolean {
    return this.#dispatcher.servesNodes;
  }

  /** The cluster's incarnation; 0 until the store contains the cluster. */
  get incarnation(): number {
    return this.view.cluster()?.lifecycle.incarnation ?? 0;
  }

  /** A problem that the operator should fix, if any. */
  get warning(): string | undefined {
    return this.#publisher?.warning;
  }

  get view(): StoreView {
    return this.#store.view;
  }

  get store(): Store {
    return this.#store;
  }

  /**
   * Replays the Raft log, then bootstraps or recovers the cluster, or waits until a joined cluster
   * has been replicated. Resolves once the manager serves requests, as leader or as follower.
   * @throws ShoalError `corrupt`, `storageFailed`, `levelTooLow`
   */
  async start(signal: AbortSignal): Promise<void> {
    const { knownManagers, metrics = noMetrics, log } = this.#parts;
    this.#publisher = newPublisher(this.#parts, this.#store);
    const refused = noteRefusals(metrics, log);
    const unsent = noteUnsent(log);
    this.#proposer.onGroup((message) => {
      if (message.kind === 'removed') this.#parts.removedFromCluster(message.incarnation);
      else if (message.kind === 'refused') refused(message);
      else if (message.kind === 'unsent') unsent(message);
      else this.#onGroupMessage(message);
    });
    this.#proposer.onLeadership((leadership) => {
      this.#leadership = leadership;
      this.#publisher?.setLeader(leadership.self);
      this.#lead(leadership.self ? leadership.term : undefined);
      this.#serveNodesWhileLed();
    });
    this.#proposer.failure.catch(this.#parts.failed);
    this.#others.update(knownManagers, this.view);
    // If consensus fails, the startup would otherwise wait forever.
    await Promise.race([this.#begin(signal), this.#proposer.failure]);
  }

  async #begin(signal: AbortSignal): Promise<void> {
    const { bootstrap, knownManagers, recoversAs } = this.#parts;
    await this.#proposer.ready(signal);
    if (bootstrap !== undefined) {
      this.#noteEvents();
      await this.#commitFirstSet(bootstrapSet(bootstrap), signal);
    } else if (recoversAs !== undefined) {
      await this.#proposer.barrier(signal);
      await this.#commitFirstSet(
        recoverySet(this.view, { ...this.#parts, recoversAs }, newId(this.#ids)),
        signal,
      );
    } else if (knownManagers.length > 0) {
      await this.#awaitCluster(signal);
      // A join completes only once this manager votes. As a learner it adds no fault tolerance, and
      // the user would not know.
      await awaitSignal(this.#votes.promise, signal);
    }
    if (this.view.cluster() === undefined) {
      throw new ShoalError(
        'corrupt',
        'the log holds no cluster: leave the swarm with --force, or restore the data root from a backup',
      );
    }
    this.#begun.resolve();
    // Replayed changes were published as events when they happened, by this manager or another.
    if (bootstrap === undefined) this.#noteEvents();
    this.#followNodes();
    this.#metrics = new ManagerMetrics({
      ...this.#parts,
      proposer: this.#proposer,
      voters: () => this.#membership.voters,
      isAnswering: (id) => this.#others.isAnswering(id),
    });
    this.#spawn('unlock key', async (inner) => await this.#unlockKey?.run(inner));
    this.#spawn('event publisher', async (inner) => await this.#publisher?.run(inner));
    this.#spawn('dispatcher', (inner) => this.#dispatcher.run(inner));
    // Consensus emits no leadership event if it never reaches a peer (all may have been replaced),
    // so start the no-leader timer here.
    this.#serveNodesWhileLed();
  }

  /**
   * Transfers leadership if this manager leads and has peers. Waits until another manager leads or
   * `signal` aborts.
   */
  async handOver(signal: AbortSignal): Promise<void> {
    if (this.#leadership?.self !== true || !this.#membership.hasOthers) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const end = this.#proposer.onLeadership(({ self, leader }) => {
      if (!self && leader !== undefined) resolve();
    });
    this.#parts.consensus.post({ kind: 'transfer', to: 0 });
    try {
      await awaitSignal(promise, signal);
    } catch {
      this.#parts.log.at('warn', 'leadership transfer timed out');
    } finally {
      end();
    }
  }

  /**
   * Stops the controllers and sessions, then the proposer. Pending writes end with an unknown
   * outcome.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#endNoting?.();
    this.#metrics?.[Symbol.dispose]();
    this.#publisher?.[Symbol.dispose]();
    this.#logs[Symbol.dispose]();
    await this.#others[Symbol.asyncDispose]();
    await this.#group[Symbol.asyncDispose]();
    await this.#proposer[Symbol.asyncDispose]();
  }

  #onGroupMessage(
    message: Exclude<GroupMessage, { kind: 'removed' | 'refused' | 'unsent' }>,
  ): void {
    this.#membership.hear(message);
    if (message.kind !== 'members') return;
    if (message.confState.voters.includes(this.#parts.raftId)) this.#votes.resolve();
  }

  /** Commits the first change set of a new or recovered cluster. */
  async #commitFirstSet(set: SetRequest, signal: AbortSignal): Promise<void> {
    const outcome = await this.#proposer.submit(set, signal);
    if (outcome.kind !== 'done') {
      throw new ShoalError('internal', 'cannot commit the first change set of the cluster', {
        fields: { outcome: outcome.kind },
      });
    }
  }

  /**
   * Stops the controllers of the previous leader term, and starts those of `term` unless it is
   * undefined.
   */
  #lead(term: number | undefined): void {
    this.#leading?.abort();
    this.#leading = undefined;
    if (term === undefined) return;
    this.#group.spawn(`leadership of term ${term}`, (signal) => this.#runLeadership(term, signal));
  }

  /**
   * Runs a background job. Its failure is fatal, because a partly working manager must not keep
   * running.
   */
  #spawn(name: string, job: (signal: AbortSignal) => Promise<void>): void {
    this.#group.spawn(name, async (signal) => {
      try {
        await job(signal);
      } catch (error) {
        if (!signal.aborted) this.#parts.failed(error);
      }
    });
  }

  async #runLeadership(term: number, signal: AbortSignal): Promise<void> {
    await using leading = new TaskGroup(signal);
    this.#leading = leading;
    leading.spawn('controllers', (inner) => this.#controlLoop().lead(term, inner));
    leading.spawn('nodes', (inner) => this.#leadNodes(term, inner));
    try {
      await leading.settle();
    } catch (error) {
      this.#parts.failed(error);
    }
  }

  /**
   * Suspends agent sessions after `sessionsLeaderlessMs` without a leader. This manager
   * cannot commit their reports then, and another manager may be able to.
   */
  #serveNodesWhileLed(): void {
    if (this.#leadership?.leader !== undefined) {
      this.#leaderless = undefined;
      this.#dispatcher.resume();
      return;
    }
    if (this.#leaderless !== undefined) return;
    const leaderless = {};
    this.#leaderless = leaderless;
    this.#spawn('sessions without a leader', async (signal) => {
      await this.#parts.clock.sleep(sessionsLeaderlessMs, signal);
      if (this.#leaderless === leaderless) this.#dispatcher.suspend();
    });
  }

  /**
   * Runs the leader's failure detector, membership changes and certificate orders. They wait for the log replay,
   * because this manager may win an election before its store is complete.
   */
  async #leadNodes(term: number, signal: AbortSignal): Promise<void> {
    await awaitSignal(this.#begun.promise, signal);
    await using group = new TaskGroup(signal);
    group.spawn('liveness', (inner) => this.#dispatcher.lead(term, inner));
    group.spawn('membership', (inner) => this.#membership.lead(term, inner));
    group.spawn('certificates', async (inner) => await this.#certificates?.lead(term, inner));
    group.spawn('volumes', (inner) => this.#volumes.lead(term, inner));
    await group.settle();
  }

  /** Resolves once the store contains the cluster. */
  async #awaitCluster(signal: AbortSignal): Promise<void> {
    if (this.view.cluster() !== undefined) return;
    const changed = new Wakeup();
    const watcher = this.#store.watch(undefined, () => {
      changed.notify();
    });
    try {
      while (this.view.cluster() === undefined) {
        await changed.wait(signal);
        signal.throwIfAborted();
      }
    } finally {
      watcher.close();
    }
  }

  /** Keeps the peer addresses and the Raft membership in sync with the store's node table. */
  #followNodes(): void {
    const look = (): void => {
      this.#others.update(managersOf(this.view), this.view);
      this.#membership.look();
    };
    look();
    this.#subscribe((events) => {
      if (events.some(({ table }) => table === Table.nodes || table === Table.clusters)) look();
    }, look);
  }

  #attachmentHandlers(newSetId: () => SetId): readonly RpcHandler[] {
    return attachmentHandlers({
      proposer: this.#proposer,
      newSetId,
      newAttachmentId: () => newId(this.#ids),
      refusal: () => this.#parts.refusal?.(),
    });
  }

  #newLogBroker(): LogBroker {
    const readIds = this.#parts.random.fork('log reads');
    const { remoteSessions } = this.#dispatcher;
    return new LogBroker({
      view: () => this.view,
      subscribe: (handler, replaced) => this.#subscribe(handler, replaced),
      managers: {
        managerOf: (nodeId) => remoteSessions.managerOf(nodeId),
        watch: (handler) => remoteSessions.watch(handler),
        channelTo: (managerId) => this.#others.channelTo(managerId),
      },
      clock: this.#parts.clock,
      newReadId: () => newId(readIds),
      sessionSignal: (sessionId, call) => this.#dispatcher.sessionSignal(sessionId, call),
    });
  }

  #newUnlockKeySync(): UnlockKeySync | undefined {
    const { keyFile, clock, log } = this.#parts;
    const watch = (wake: () => void): (() => void) => this.#subscribe(wake, wake);
    return keyFile && new UnlockKeySync({ proposer: this.#proposer, keyFile, watch, clock, log });
  }

  #newDispatcher(newSetId: () => SetId): Dispatcher {
    const { clock, log, newSessionId } = this.#parts;
    return new Dispatcher({
      proposer: this.#proposer,
      subscribe: (handler) =>
        this.#subscribe(handler, () => {
          this.#dispatcher.stateReplaced();
        }),
      liveness: new LivenessTable(),
      acks: new EndpointAcks(),
      clock,
      log,
      newSessionId,
      newSetId,
    });
  }

  #newCallBroker(): CallBroker {
    return new CallBroker({
      ...this.#parts,
      view: () => this.view,
      managerOf: (id) =>
        this.#others.channelTo(this.#dispatcher.remoteSessions.managerOf(id) ?? ''),
      sessionSignal: (sessionId, call) => this.#dispatcher.sessionSignal(sessionId, call),
    });
  }

  #newRouteCertificates(calls: CallBroker, newSetId: () => SetId): RouteCertificates | undefined {
    const { https: platform } = this.#parts;
    if (platform === undefined) return undefined;
    return new RouteCertificates({
      ...this.#parts,
      platform,
      proposer: this.#proposer,
      subscribe: (handler, replaced) => this.#subscribe(handler, replaced),
      sessionSignal: (sessionId, call) => this.#dispatcher.sessionSignal(sessionId, call),
      channelTo: (nodeId) => calls.channelTo(nodeId),
      newSetId,
    });
  }

  #newVolumes(calls: CallBroker, streams: StreamBroker, newSetId: () => SetId): ClusterVolumes {
    return new ClusterVolumes({
      ...this.#parts,
      proposer: this.#proposer,
      subscribe: (handler, replaced) => this.#subscribe(handler, replaced),
      channelTo: (nodeId) => calls.channelTo(nodeId),
      streams,
      sha256: (bytes) => this.#parts.signer.sha256(bytes),
      takeBackup: (signal) => this.#takeBackup(signal),
      imagesInUse: () => imageUsers(this.#proposer.view).keys(),
      newSetId,
    });
  }

  #takeBackup(signal: AbortSignal): Promise<Uint8Array> {
    const { clock } = this.#parts;
    return takeBackup({ proposer: this.#proposer, store: this.#store, clock }, signal);
  }

  #newPeerManagers(): PeerManagers {
    const { nodeId, managerAddress, dialer, consensus, clock } = this.#parts;
    return new PeerManagers({
      nodeId,
      address: managerAddress,
      dialer,
      clock,
      post: (message) => {
        consensus.post(message);
      },
      follow: (managerId, observations) => this.#dispatcher.follow(managerId, observations),
      compare: (managerId, checks) => this.#consistencyCheck.follow(managerId, checks),
      spawn: (name, job) => {
        this.#spawn(name, job);
      },
    });
  }

  #newConsistencyCheck(): ConsistencyCheck {
    const { nodeId, clock, log, failed } = this.#parts;
    return new ConsistencyCheck({
      selfNodeId: nodeId,
      managers: () => managersOf(this.view).map((manager) => manager.nodeId),
      clock,
      log,
      spawn: (name, job) => {
        this.#spawn(name, job);
      },
      failed,
    });
  }

  #newMembership(newSetId: () => SetId): Membership {
    const { raftId, consensus, clock, log, entropy } = this.#parts;
    return new Membership({
      raftId,
      newestLevel,
      proposer: this.#proposer,
      changeMembers: (term, change, signal) => this.#proposer.changeMembers(term, change, signal),
      post: (message) => {
        consensus.post(message);
      },
      clock,
      log,
      entropy,
      newSetId,
    });
  }

  #newJoining(newSetId: () => SetId): JoinService {
    const { clock, entropy, signer } = this.#parts;
    return new JoinService({
      proposer: this.#proposer,
      signer,
      clock,
      entropy,
      newSetId,
      newNodeId: () => newId(this.#ids),
      newRaftId: () => newRaftId(entropy),
      renumber: (row, fresh) => renumber(row, this.view.clusterId(), fresh),
      managers: () => managersOf(this.view),
      moved: (nodeId, address) => {
        this.#others.moved(nodeId, address);
      },
    });
  }

  get #leaderNodeId(): string {
    const leader = this.#leadership?.leader;
    if (leader === undefined) return '';
    return this.view.nodes().find(({ lifecycle }) => lifecycle.raftId === leader)?.id ?? '';
  }

  #controlLoop(): ControlLoop {
    const { clock, random, log, turn, loopOptions, metrics = noMetrics } = this.#parts;
    const cron = new CronDecider(this.#parts.calendar);
    const deciders = [...(this.#parts.deciders ?? standardDeciders)(), cron];
    const names = deciders.map(({ name }) => name);
    return new ControlLoop({
      deciders,
      proposer: this.#proposer,
      pendingView: () => new PendingView(this.#store),
      watch: (wake) => this.#store.watch(undefined, wake),
      turn,
      clock,
      random: random.fork('loop'),
      log,
      metrics: loopMetrics(metrics, names),
      options: loopOptions,
    });
  }

  /** Starts publishing store changes as user-visible events. */
  #noteEvents(): void {
    const { noteEvent } = this.#parts;
    if (noteEvent === undefined) return;
    this.#endNoting = this.#subscribe((events) => {
      for (const event of events)
        for (const shown of clusterEvents(event, this.view.clusterMs)) noteEvent(shown);
    });
  }

  /**
   * Calls `handler` synchronously with the events of each applied entry, so a subscriber never
   * falls behind. Calls `replaced` instead when a snapshot from the leader replaces the whole
   * store.
   */
  #subscribe(
    handler: (events: readonly StoreEvent[]) => void,
    replaced: () => void = () => undefined,
  ): () => void {
    const watcher = this.#store.watch(undefined, () => {
      for (let take = watcher.take(); take.kind !== 'empty'; take = watcher.take()) {
        if (take.kind === 'events') handler(take.events);
        else replaced();
      }
    });
    return () => {
      watcher.close();
    };
  }
}

function newPublisher(parts: ManagerParts, store: Store): EventPublisher | undefined {
  const { eventBroker: broker } = parts;
  const isFounder = parts.bootstrap !== undefined;
  return (
    broker && new EventPublisher({ ...parts, broker, store, isFounder, describe: clusterEvents })
  );
}
