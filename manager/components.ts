import { noMetrics } from '../common/ports/metrics.ts';
import type { RpcHandler } from '../common/ports/rpc.ts';
import type { ConnectionServer } from '../common/ports/streams.ts';
import { asId, newId, type SetId } from '../common/pure/ids.ts';
import type { Random } from '../common/pure/random.ts';
import { NodeRole } from '../proto/gen/specs.ts';
import { nodeCallsHandlers } from '../proto/rpc/calls.ts';
import { dispatcherHandlers } from '../proto/rpc/dispatcher.ts';
import { imageDirectoryHandlers } from '../proto/rpc/images.ts';
import { logBrokerHandlers } from '../proto/rpc/logs.ts';
import { trafficHandlers } from '../proto/rpc/traffic.ts';
import { restoreContents } from './backups/cluster-restore/contents.ts';
import { RestoreDriver } from './backups/cluster-restore/restore-driver.ts';
import { takeBackup } from './backups/cluster/take-backup.ts';
import { JoinService } from './ca/join-service.ts';
import { UnlockKeySync } from './ca/unlock-key.ts';
import { CallBroker } from './agents/calls/call-broker.ts';
import { StreamBroker } from './agents/calls/stream-broker.ts';
import type { Leadership } from './consensus/port.ts';
import { ControlApi } from './api.ts';
import { keepImagesArchived } from './images/pushed/archive-job.ts';
import { UpdateScheduler } from './images/updates/schedule-job.ts';
import { ImagePlacer } from './images/placement/placement-job.ts';
import { ReleaseDecider } from './stacks/release/release-decider.ts';
import { CallerWatch } from './agents/usage/caller-watch.ts';
import { CpuWatch } from './agents/usage/cpu-watch.ts';
import { standardDeciders } from './deciders.ts';
import { Dispatcher } from './agents/dispatcher/dispatcher.ts';
import { TrafficExchange } from './agents/dispatcher/traffic-exchange.ts';
import { RouteCertificates } from './https/route-certificates.ts';
import type { Jobs } from './leader/jobs.ts';
import { LogBroker, type LogBrokerParts } from './logs/broker/log-broker.ts';
import { ControlLoop } from './loop/control-loop.ts';
import { loopMetrics } from './loop/metrics.ts';
import { ConsistencyCheck } from './membership/consistency-check.ts';
import { Membership } from './membership/membership.ts';
import { newRaftId } from './membership/raft-ids.ts';
import { renumber } from './membership/roles.ts';
import { ProblemRecorder } from './reports/notify/problem-recorder.ts';
import { Notifications, type NotificationParts } from './reports/notify/notifications.ts';
import { EndpointAcks } from './agents/observed/endpoint-acks.ts';
import { LivenessTable } from './agents/observed/liveness.ts';
import { CronDecider } from './orchestrator/job/cron.ts';
import { ScaleDecider } from './orchestrator/scale/scale.ts';
import type { ManagerParts } from './parts.ts';
import { Proposer } from './proposer/proposer.ts';
import { attachmentHandlers } from './rpc/attachment-handlers.ts';
import { clusterHandlers } from './rpc/cluster-handlers.ts';
import { managersOf, PeerManagers } from './rpc/peer-managers.ts';
import type { StoreEvent } from './store/events.ts';
import { newestLevel } from './store/levels.ts';
import { PendingView } from './store/pending-view.ts';
import { Store } from './store/store.ts';
import type { StoreView } from './store/view.ts';
import { TreeKeeper } from './stacks/files/tree-keeper.ts';
import { treeStream } from '../common/pure/stacks/tree-mounts.ts';
import { seedsHandlers } from '../proto/rpc/trees.ts';
import { volumeHandlers } from './rpc/volume-handlers.ts';
import { LocationGuard } from './backups/repository/location-guard.ts';
import { OneOffDecider } from './stacks/one-offs/one-off-decider.ts';
import { PreviewExpiry } from './stacks/previews/expiry-job.ts';
import { standbysHandlers } from '../proto/rpc/standby.ts';
import { PairServer } from './standby/jobs/pair-server.ts';
import type { ClockReading } from './specs/nodes/clock-vote.ts';
import { ClusterClock } from './time/cluster-clock.ts';
import { TimeKeeper } from './time/time-keeper.ts';
import { Disturbances } from './orchestrator/verdict/disturbances.ts';
import { probeCalls } from './stacks/release/probe-calls.ts';
import { CheckpointKeeper } from './stacks/checkpoints/checkpoint-keeper.ts';
import { ImagePinner } from './images/pins/pin-job.ts';
import type { LeaderJobParts } from './leader/leader-writer.ts';
import type { NodeChannels } from './leader/node-step.ts';
import { leadVolumes } from './volumes/cluster-volumes.ts';

/** What the components need of the running manager. */
interface Lifecycle {
  readonly leadership: () => Leadership | undefined;
  /** Runs a background job until the manager stops. */
  readonly spawn: (name: string, job: (signal: AbortSignal) => Promise<void>) => void;
}

/** Creates the components of a manager and connects them. `Manager` starts and stops them. */
export class Components {
  readonly api: ControlApi;
  /** The RPC handlers that this manager serves to other nodes. */
  readonly handlers: readonly RpcHandler[];
  /** Serves the connections that nodes open for byte streams. */
  readonly streams: ConnectionServer;
  readonly #parts: ManagerParts;
  readonly #lifecycle: Lifecycle;
  readonly #clock: ClusterClock;
  readonly store: Store = new Store();
  readonly proposer: Proposer;
  readonly dispatcher: Dispatcher;
  readonly #calls: CallBroker;
  readonly #traffic: TrafficExchange;
  readonly cpu: CpuWatch;
  readonly #images: ImagePlacer;
  readonly callers: CallerWatch;
  readonly logs: LogBroker;
  readonly #ids: Random;
  readonly others: PeerManagers;
  readonly membership: Membership;
  readonly #consistencyCheck: ConsistencyCheck;
  readonly #certificates: RouteCertificates | undefined;
  readonly #locationGuard: LocationGuard;
  readonly trees: TreeKeeper | undefined;
  readonly unlockKey: UnlockKeySync | undefined;

  constructor(given: ManagerParts, lifecycle: Lifecycle) {
    this.#clock = new ClusterClock(given.clock, this.store.view);
    const parts = { ...given, clock: this.#clock };
    this.#lifecycle = lifecycle;
    this.#parts = parts;
    this.#ids = parts.random.fork('ids');
    const { consensus, clock, log, metrics = noMetrics } = parts;
    this.others = this.#newPeerManagers();
    this.#consistencyCheck = this.#newConsistencyCheck();
    this.proposer = new Proposer({
      consensus,
      store: this.store,
      clock,
      log,
      metrics,
      leader: this.others.leader,
      compared: ({ own, leader }) => {
        this.#consistencyCheck.applied(own, leader);
      },
    });
    this.dispatcher = this.#newDispatcher();
    this.#traffic = new TrafficExchange(this.#sessionParts());
    this.logs = this.#newLogBroker();
    this.membership = this.#newMembership();
    const calls = this.#newCallBroker();
    this.#calls = calls;
    const pollParts = {
      ...this.#jobParts(),
      subscribe: this.subscribe.bind(this),
      view: () => this.view,
    };
    this.#images = new ImagePlacer(pollParts);
    this.cpu = new CpuWatch({ ...pollParts, traffic: this.#traffic.figures });
    this.callers = new CallerWatch(pollParts);
    this.trees = this.#newTreeKeeper();
    const handlers = new Map(this.trees && [[treeStream, this.trees]]);
    const streams = new StreamBroker({ ...parts, view: () => this.view, calls, handlers });
    this.streams = streams.serve.bind(streams);
    this.#certificates = this.#newRouteCertificates();
    this.#locationGuard = new LocationGuard({ ...this.#jobParts(), streams });
    this.unlockKey = this.#newUnlockKeySync();
    this.api = this.#newApi();
    this.handlers = [
      ...(this.#certificates?.handlers ?? []),
      ...nodeCallsHandlers(calls),
      ...imageDirectoryHandlers(this.api.images),
      ...seedsHandlers(this.api.trees),
      ...dispatcherHandlers(this.dispatcher),
      ...trafficHandlers(this.#traffic),
      ...logBrokerHandlers(this.logs),
      ...this.#attachmentHandlers(),
      ...volumeHandlers(this),
      ...standbysHandlers(new PairServer(this.#jobParts())),
      ...this.#clusterHandlers(),
    ];
  }

  #newApi(): ControlApi {
    const parts = this.#parts;
    const clock = this.#clock;
    return new ControlApi({
      ...parts,
      unlockKey: this.unlockKey,
      certificates: this.#certificates,
      treeKeeper: this.trees,
      traffic: { figures: this.#traffic.figures, clock },
      failingRoutes: () => this.#traffic.failingRoutes(),
      refusedClients: () => this.#traffic.refusedClients(),
      isMachinePresent: (nodeId, id) => this.dispatcher.machines.isPresent(nodeId, id),
      proposer: this.proposer,
      logs: this.logs,
      calls: this.#calls,
      streams: this.#locationGuard,
      locationGuard: this.#locationGuard,
      ca: { signer: parts.signer, entropy: parts.entropy, clock },
      hostWallMs: () => clock.host.wallMs(),
      clocks: () => ({ readings: this.#clockReadings(), record: this.store.state.time }),
      takeBackup: (signal) => this.#takeBackup(signal),
      timeline: () => this.store.timeline(),
      pendingView: () => new PendingView(this.store),
      wallMs: () => clock.wallMs(),
      leaderNodeId: () => this.#leaderNodeId,
      isReachable: ({ id }) => id === parts.nodeId || this.others.isAnswering(id),
      consensusFacts: () => ({
        knowsLeader: this.proposer.leadership?.leader !== undefined,
        voters: this.membership.voters,
        heard: this.proposer.heard,
        writeMs: this.proposer.writeMs,
      }),
      canGo: ({ lifecycle }) => this.#canGo(lifecycle.raftId),
      changes: { clock, watch: (wake) => this.subscribe(wake, wake) },
      newSetId: this.newSetId,
      newServiceId: () => newId(this.#ids),
    });
  }

  /**
   * True if the Raft group keeps its quorum without that member. The leader checks both Raft
   * progress and the peers' RPC streams: Raft notices a failure later, and may lose a peer whose
   * RPCs still work.
   */
  #canGo(raftId: number): boolean {
    if (this.#lifecycle.leadership()?.self === true && !this.membership.canGo(raftId)) return false;
    const answering = new Set(
      this.view
        .nodes()
        .filter(({ id }) => this.others.isAnswering(id))
        .map(({ lifecycle }) => lifecycle.raftId),
    );
    return this.membership.canGoBy((id) => answering.has(id), raftId);
  }

  readonly newSetId = (): SetId => newId(this.#ids);

  get view(): StoreView {
    return this.store.view;
  }

  #clusterHandlers(): readonly RpcHandler[] {
    return clusterHandlers({
      proposer: this.proposer,
      appliedIndex: () => this.store.applied.index,
      joining: this.#newJoining(),
      machines: this.dispatcher.machines,
      observe: (call) => this.dispatcher.observe(call),
      compare: (call) => this.#consistencyCheck.tell(call.signal),
      logs: this.logs,
      isManager: (nodeId) => this.view.node(nodeId)?.lifecycle.role === NodeRole.manager,
    });
  }

  #attachmentHandlers(): readonly RpcHandler[] {
    return attachmentHandlers({
      proposer: this.proposer,
      newSetId: this.newSetId,
      newAttachmentId: () => newId(this.#ids),
      refusal: () => this.#parts.refusal?.(),
    });
  }

  #newLogBroker(): LogBroker {
    const readIds = this.#parts.random.fork('log reads');
    const { remoteSessions } = this.dispatcher;
    return new LogBroker({
      ...this.#sessionParts(),
      subscribe: this.subscribe.bind(this),
      managers: {
        managerOf: (nodeId) => remoteSessions.managerOf(nodeId),
        watch: (handler) => remoteSessions.watch(handler),
        channelTo: (managerId) => this.others.channelTo(managerId),
      },
      newReadId: () => newId(readIds),
    });
  }

  #newUnlockKeySync(): UnlockKeySync | undefined {
    const { keyFile, clock, log } = this.#parts;
    const watch = (wake: () => void): (() => void) => this.subscribe(wake, wake);
    return keyFile && new UnlockKeySync({ proposer: this.proposer, keyFile, watch, clock, log });
  }

  #newDispatcher(): Dispatcher {
    const { clock, log, newSessionId } = this.#parts;
    return new Dispatcher({
      nodeId: this.#parts.nodeId,
      proposer: this.proposer,
      subscribe: (handler) =>
        this.subscribe(handler, () => {
          this.dispatcher.stateReplaced();
        }),
      liveness: new LivenessTable(),
      acks: new EndpointAcks(),
      clock,
      log,
      newSessionId,
      newSetId: this.newSetId,
    });
  }

  /** What the components that serve the sessions of agents have in common. */
  #sessionParts(): Pick<LogBrokerParts, 'view' | 'clock' | 'sessionSignal'> {
    return {
      view: () => this.view,
      clock: this.#parts.clock,
      sessionSignal: (sessionId, call) => this.dispatcher.sessionSignal(sessionId, call),
    };
  }

  #newCallBroker(): CallBroker {
    return new CallBroker({
      ...this.#parts,
      ...this.#sessionParts(),
      managerOf: (id) => this.others.channelTo(this.dispatcher.remoteSessions.managerOf(id) ?? ''),
    });
  }

  get lego(): RouteCertificates['lego'] | undefined {
    return this.#certificates?.lego;
  }

  #newRouteCertificates(): RouteCertificates | undefined {
    const { https: platform } = this.#parts;
    if (platform === undefined) return undefined;
    return new RouteCertificates({ ...this.#jobParts(), ...this.#sessionParts(), platform });
  }

  #newTreeKeeper(): TreeKeeper | undefined {
    const { archives } = this.#parts;
    if (archives === undefined) return undefined;
    return new TreeKeeper({
      ...this.#jobParts(),
      archives,
      managerChannel: (id) => (this.others.isAnswering(id) ? this.others.channelTo(id) : undefined),
      isLeader: () => this.#lifecycle.leadership()?.self === true,
    });
  }

  #takeBackup(signal: AbortSignal): Promise<Uint8Array> {
    const { clock } = this.#parts;
    return takeBackup({ proposer: this.proposer, store: this.store, clock }, signal);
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
      follow: (managerId, observations) => this.dispatcher.follow(managerId, observations),
      compare: (managerId, checks) => this.#consistencyCheck.follow(managerId, checks),
      followTraffic: (channel, signal) => this.#traffic.follow(channel, signal),
      spawn: this.#lifecycle.spawn,
    });
  }

  #newConsistencyCheck(): ConsistencyCheck {
    const { nodeId, clock, log, failed } = this.#parts;
    return new ConsistencyCheck({
      selfNodeId: nodeId,
      managers: () => managersOf(this.view).map((manager) => manager.nodeId),
      clock,
      log,
      spawn: this.#lifecycle.spawn,
      failed,
    });
  }

  #newMembership(): Membership {
    const { raftId, consensus, clock, log, entropy } = this.#parts;
    return new Membership({
      raftId,
      newestLevel,
      proposer: this.proposer,
      changeMembers: (term, change, signal) => this.proposer.changeMembers(term, change, signal),
      post: (message) => {
        consensus.post(message);
      },
      clock,
      log,
      entropy,
      newSetId: this.newSetId,
    });
  }

  #newJoining(): JoinService {
    const { entropy, signer } = this.#parts;
    // TLS checks certificates against the host's clock, and a manager needs its own before any step.
    const clock = this.#clock.host;
    return new JoinService({
      proposer: this.proposer,
      signer,
      clock,
      entropy,
      newSetId: this.newSetId,
      newNodeId: () => newId(this.#ids),
      newRaftId: () => newRaftId(entropy),
      renumber: (row, fresh) => renumber(row, this.view.clusterId(), fresh),
      managers: () => managersOf(this.view),
      moved: (nodeId, address) => {
        this.others.moved(nodeId, address);
      },
    });
  }

  get #leaderNodeId(): string {
    const leader = this.#lifecycle.leadership()?.leader;
    if (leader === undefined) return '';
    return this.view.nodes().find(({ lifecycle }) => lifecycle.raftId === leader)?.id ?? '';
  }

  /** What the leader of `term` runs outside the control loop. A job that throws stops the manager. */
  leaderJobs(term: number, storedLevel: number): Jobs {
    const parts = { ...this.#jobParts(), streams: this.#locationGuard, trees: this.trees };
    const { notify } = parts;
    const volumeParts = { images: this.#images, takeBackup: this.#takeBackup.bind(this) };
    const problems: NotificationParts['problems'] = () => this.api.problems.ofLeader();
    const restore = new RestoreDriver(
      { ...parts, restoreContents: (signal) => restoreContents(parts, signal) },
      term,
    );
    return {
      time: (signal) => this.#newTimeKeeper(term).run(storedLevel, signal),
      liveness: (signal) => this.dispatcher.lead(term, signal),
      membership: (signal) => this.membership.lead(term, signal),
      certificates: (signal) => this.#certificates?.lead(term, signal),
      'image placement': (signal) => this.#images.run(term, signal),
      checkpoints: (signal) => new CheckpointKeeper(parts, term).run(signal),
      restore: (signal) => restore.run(signal),
      volumes: (signal) => leadVolumes({ ...parts, ...volumeParts }, term, signal),
      images: (signal) => keepImagesArchived(parts, signal),
      'image pins': (signal) => new ImagePinner(parts, term).run(signal),
      'image updates': (signal) =>
        new UpdateScheduler({ ...parts, api: this.api, problems }, term).run(signal),
      previews: (signal) => new PreviewExpiry(parts, term).run(signal),
      location: (signal) => this.#locationGuard.claimAfterRestore(signal),
      'location owner': (signal) => this.#locationGuard.checkOwner(signal),
      problems: (signal) => new ProblemRecorder({ ...parts, problems }, term).run(signal),
      notifications: (signal) =>
        notify && new Notifications({ ...parts, ...notify, problems }, term).run(signal),
    };
  }

  #newTimeKeeper(term: number): TimeKeeper {
    const sources = { readings: () => this.#clockReadings(), record: () => this.store.state.time };
    return new TimeKeeper({ ...this.#jobParts(), ...sources, clock: this.#clock }, term);
  }

  #clockReadings(): readonly ClockReading[] {
    const wallMsOf = (id: string): number =>
      id === this.#parts.nodeId
        ? Math.floor(this.#clock.host.wallMs())
        : this.dispatcher.clocks.wallMsOf(id);
    return this.view
      .nodes()
      .map((node) => ({ node, wallMs: wallMsOf(node.id) }))
      .filter(({ wallMs }) => wallMs !== 0);
  }

  /** What the background jobs have in common. */
  #jobParts(): ManagerParts & LeaderJobParts & NodeChannels {
    return {
      ...this.#parts,
      channelTo: (id) => this.#calls.channelTo(asId(id)),
      proposer: this.proposer,
      subscribe: this.subscribe.bind(this),
      newSetId: this.newSetId,
    };
  }

  /** Creates the control loop of one leader term. */
  controlLoop(): ControlLoop {
    const { clock, random, log, turn, loopOptions, metrics = noMetrics } = this.#parts;
    const { calendar, deciders: standard = standardDeciders } = this.#parts;
    const { cpu, callers } = this;
    const scale = new ScaleDecider({ traffic: this.#traffic.figures, cpu, callers });
    const startProbe = probeCalls((id) => this.#calls.channelTo(id), this.#lifecycle.spawn);
    const traffic = {
      startProbe,
      disturbances: new Disturbances(startProbe),
      figures: this.#traffic.figures,
      term: `${this.#parts.nodeId}/${clock.wallMs()}`,
    };
    const deciders = [
      ...standard(traffic, this.#images),
      new CronDecider(calendar),
      new ReleaseDecider({ calendar, secrets: this.#certificates?.secrets }, traffic, this.#images),
      new OneOffDecider(),
      scale,
    ];
    const names = deciders.map(({ name }) => name);
    return new ControlLoop({
      deciders,
      proposer: this.proposer,
      pendingView: () => new PendingView(this.store),
      watch: (wake) => this.store.watch(undefined, wake),
      watchTraffic: (handler) => this.#traffic.watch(handler),
      turn,
      clock,
      random: random.fork('loop'),
      log,
      metrics: loopMetrics(metrics, names),
      options: loopOptions,
    });
  }

  /**
   * Calls `handler` synchronously with the events of each applied entry, so a subscriber never
   * falls behind. Calls `replaced` instead when a snapshot from the leader replaces the whole
   * store.
   */
  subscribe(
    handler: (events: readonly StoreEvent[]) => void,
    replaced: () => void = () => undefined,
  ): () => void {
    const watcher = this.store.watch(undefined, () => {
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
