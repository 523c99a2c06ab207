import { backoffMs, jitterBelow } from '../../common/pure/backoff.ts';
import { equalBytes } from '../../common/pure/text/bytes.ts';
import { isShoalError, type ShoalError } from '../../common/pure/errors.ts';
import { invariant } from '../../common/pure/invariant.ts';
import { limits } from '../../common/pure/limits.ts';
import type { Random } from '../../common/pure/random.ts';
import type { Log } from '../../common/ports/log.ts';
import type { TaskSockets } from '../../common/ports/task-sockets.ts';
import type { NetworkSink } from '../../proto/ports/network-sink.ts';
import type { RpcChannel } from '../../common/ports/rpc.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { DataPlaneFacts } from '../../proto/gen/diagnosis.ts';
import { Session, type SessionServers, type Intent, type SessionSink } from './session.ts';
import { reportOf, statusIn } from './task-reports.ts';
import type { Assignment, NodeNetwork, SessionMessage } from '../../proto/gen/dispatcher.ts';
import {
  encodeNodeDescription,
  Impairment,
  type StandbyReport,
  type VolumeInventory,
  type NodeDescription,
  type TaskStatus,
  type Machine,
} from '../../proto/gen/objects.ts';
import { newJournalRecord, type JournalMark, type PortFailure } from '../../proto/gen/node.ts';
import type { NodeAttachments } from '../attachments/node-attachments.ts';
import type { Executor } from '../executor/contract.ts';
import type { ThresholdWatch } from '../disk/threshold-watch.ts';
import type { ImageCollector } from '../images/pulled/image-collector.ts';
import type { ImageKeeper } from '../images/pushed/image-keeper.ts';
import type { HeldImages } from '../images/pushed/held-images.ts';
import type { NodeStandbys } from '../standby/node-standbys.ts';
import type { FloatingAddresses } from '../floating/floating-addresses.ts';
import type { Journal } from '../journal/journal.ts';
import type { TrialNetwork } from '../network/trial-network.ts';
import type { ListenerWatch } from './listener-watch.ts';
import type { PortWatch } from './port-watch.ts';
import type { DeadBackends } from '../probes/dead-backends.ts';
import type { PeerState } from '../dataplane/liveness/peer-detector.ts';
import type { NodeVolumes } from '../volumes/node-volumes.ts';
import type { DrainProbes } from './connection-drain.ts';
import { EndpointApplier, type MemberKey } from './endpoint-applier.ts';
import type { IngressPorts } from './ingress-ports.ts';
import { ManagerWatch, type ManagerWatchParts } from './manager-watch.ts';
import type { EndpointServer } from './port-sink.ts';
import { Reporter } from './reporter.ts';
import type { TaskSecrets } from './task-secrets.ts';
import { TaskSet } from './task-set.ts';
import type { BuildRoom } from '../../proto/ports/build-api.ts';
import type { VolumeRemovals } from '../../proto/ports/volume-host.ts';
import type { HealthWatch } from '../usage/health-watch.ts';
import type { ProcessWatch } from './process-watch.ts';
import type { LogArchive } from '../logs/log-archive.ts';
import type { LogKeeper } from '../../common/ports/log-keeper.ts';
import { withNewestKeeping } from './assignment-facts.ts';

/** Backoff before the agent retries a session with a manager. */
const sessionBackoff = { firstMs: 100, maxMs: 6_000 };

/** A session that lasted this many milliseconds resets the reconnect backoff. */
const goodSessionMs = 1_000;

/**
 * Timeout for reading the node description from the engine, in milliseconds. A hung engine must not
 * stop the agent from connecting to a manager.
 */
const describeDeadlineMs = 2_000;
invariant(
  sessionBackoff.maxMs + 2 * limits.rpcConnectMs + describeDeadlineMs < limits.sessionReturnMs,
  'a node must reconnect before the manager marks it down',
);
/** Delay before the agent retries a failed or incomplete node description, in milliseconds. */
const describeRetryMs = 1_000;
/**
 * Interval at which the agent polls the engine for changed labels, plugins or resources, in
 * milliseconds. Not every such change emits an event.
 */
const describePollMs = 20_000;

/** How the agent reaches the managers, and what it tells the daemon about them. */
export interface ManagerLink extends ManagerWatchParts {
  /**
   * Opens a channel to a manager. @throws ShoalError `unavailable` when there is no manager to try
   */
  readonly connect: (signal: AbortSignal) => Promise<RpcChannel>;
  /** Completes the executor's node description with certificates, levels and warnings. */
  readonly describe: (description: NodeDescription) => NodeDescription;
  /**
   * Called with the node's record and the manager list at the start of each session and whenever
   * they change. Must not throw.
   */
  readonly heard?: ((message: SessionMessage) => void) | undefined;
  /** Called with the error that ended a session or prevented one from opening. Must not throw. */
  readonly sessionEnded?: ((error: ShoalError) => void) | undefined;
  /** The machine that asks for the session. */
  readonly machine?: (() => Machine | undefined) | undefined;
}

export interface AgentParts extends ManagerLink, SessionServers {
  readonly nodeId: string;
  readonly executor: Executor;
  readonly secrets: TaskSecrets;
  readonly sockets?: TaskSockets | undefined;
  readonly endpointServer: EndpointServer;
  readonly connectionActivity: DrainProbes['activity'];
  /** The kernel's data plane and the DNS server. */
  readonly networkSinks: readonly NetworkSink[];
  /** Reconciles the node's networks for as long as the agent runs. */
  readonly dataPlane?: {
    readonly warnings: readonly string[];
    run(signal: AbortSignal): Promise<void>;
  };
  /** Reports on the data plane for `shoal doctor`. */
  readonly audit?: (signal: AbortSignal) => Promise<DataPlaneFacts>;
  readonly trial?: TrialNetwork;
  readonly ingressPorts?: Pick<IngressPorts, 'failures' | 'warnings' | 'run'>;
  /** Removes dead containers and the tasks of unresponsive nodes from load balancing. */
  readonly deadBackends?: DeadBackends;
  readonly listeners?: Pick<ListenerWatch, 'report' | 'run'> | undefined;
  readonly portWatch?: Pick<PortWatch, 'warnings' | 'byTask' | 'run'> | undefined;
  readonly standbys?: NodeStandbys | undefined;
  readonly floating?: FloatingAddresses | undefined;
  readonly volumes?: NodeVolumes | undefined;
  readonly journal: Journal;
  readonly random: Random;
  readonly log: Log;
  readonly logKeeper?: LogKeeper | undefined;
  readonly logArchive?: Pick<LogArchive, 'run' | 'purgesChanged'> | undefined;
  readonly imageCollector?: Pick<ImageCollector, 'run'> | undefined;
  readonly buildCache?: { run(signal: AbortSignal): Promise<void> } | undefined;
  readonly buildRoom?: BuildRoom | undefined;
  readonly diskWatch?: Pick<ThresholdWatch, 'warnings' | 'run'> | undefined;
  readonly diskUse?: AgentParts['diskWatch'];
  readonly imageKeeper?: Pick<ImageKeeper, 'warnings' | 'run'> | undefined;
  readonly history?: { run(signal: AbortSignal): Promise<void> } | undefined;
  readonly memoryWatch?: { run(signal: AbortSignal): Promise<void> } | undefined;
  readonly health?: Pick<HealthWatch, 'impairment' | 'run'> | undefined;
  readonly processes?: ProcessWatch | undefined;
  readonly heldImages?: HeldImages | undefined;
  /** Manages standalone containers (not tasks) on attachable networks. */
  readonly attachments?: NodeAttachments;
}

/**
 * The worker agent of one node. It adopts running containers, holds a session with a manager, runs
 * the assigned tasks and applies endpoint updates.
 *
 * Without a manager, tasks keep running and published ports keep serving. Disposing of the agent
 * leaves containers and endpoints untouched.
 */
export class Agent implements AsyncDisposable {
  readonly #parts: AgentParts;
  readonly #group: TaskGroup;
  readonly #reporter = new Reporter((taskId) => this.#tasks.identityOf(taskId));
  readonly #watch: ManagerWatch;
  readonly #tasks: TaskSet;
  readonly #applier: EndpointApplier;
  readonly #engineChanged = new Wakeup();
  /** The engine's part of the description, while no event has outdated it. The engine starts programs to compile it. */
  #engineFacts: Promise<NodeDescription> | undefined;
  /**
   * The newest endpoints version that the proxy, the kernel data plane and DNS have all applied.
   */
  #followedVersion = 0;
  #session: Session | undefined;
  #description: NodeDescription | undefined;
  #labels: ReadonlyMap<string, string> | undefined;
  #isAskingAgain = false;

  constructor(parts: AgentParts, parent?: AbortSignal) {
    this.#parts = parts;
    this.#group = new TaskGroup(parent);
    this.#watch = new ManagerWatch(parts);
    this.#tasks = new TaskSet({
      ...parts,
      guard: parts.volumes?.guard,
      databases: parts.volumes?.databases,
      logShippers: parts.volumes?.logShippers,
      drained: (taskId, signal) => parts.endpointServer.drained(taskId, signal),
      isServed: (serviceId) => {
        const { endpoints = [], members = [] } =
          parts.journal.content.endpoints.get(serviceId) ?? {};
        return endpoints.length > 0 || members.some((one) => one.serving && !one.resolvesToSelf);
      },
      activity: parts.connectionActivity,
      routed: ({ serviceId, taskId }, signal) =>
        this.whenRouted({ setId: serviceId, memberId: taskId }, signal),
      group: this.#group,
      report: (taskId, status) => {
        this.#report(taskId, status);
      },
      forget: (taskId) => {
        this.#forget(taskId);
      },
    });
    this.#applier = new EndpointApplier({
      ...parts,
      server: parts.endpointServer,
      sinks: parts.networkSinks,
      filter: (set) => parts.deadBackends?.filter(set) ?? set,
      applied: (version) => {
        this.#followedVersion = version;
        this.#session?.acknowledgeEndpoints(version);
      },
    });
  }

  /**
   * Adopts the tasks recorded in the journal and starts the agent's background jobs. Returns
   * immediately.
   */
  start(): void {
    this.#adopt();
    this.#group.spawn('engine events', (signal) => this.#followEngine(signal));
    this.#group.spawn('description', (signal) => this.#followDescription(signal));
    this.#group.spawn('description poll', (signal) => this.#pollDescription(signal));
    this.#applier.start(this.#group);
    this.#group.spawn('data plane', async (signal) => await this.#parts.dataPlane?.run(signal));
    this.#group.spawn('ports', async (signal) => await this.#parts.ingressPorts?.run(signal));
    this.#group.spawn('floating', async (signal) => await this.#parts.floating?.run(signal));
    this.#group.spawn('standbys', async (signal) => await this.#parts.standbys?.run(signal));
    this.#group.spawn('memory', async (signal) => await this.#parts.memoryWatch?.run(signal));
    this.#group.spawn('health', async (signal) => await this.#parts.health?.run(signal));
    this.#group.spawn('listeners', async (signal) => await this.#parts.listeners?.run(signal));
    this.#group.spawn('session', (signal) => this.#keepSession(signal));
    const { attachments, deadBackends, history, imageCollector, imageKeeper, portWatch } =
      this.#parts;
    const { processes, diskWatch, diskUse, buildCache, logArchive } = this.#parts;
    if (logArchive) this.#group.spawn('kept logs', (signal) => logArchive.run(signal));
    if (buildCache) this.#group.spawn('build cache', (signal) => buildCache.run(signal));
    if (diskWatch) this.#group.spawn('disks', (signal) => diskWatch.run(signal));
    if (diskUse) this.#group.spawn('disk use', (signal) => diskUse.run(signal));
    if (processes) this.#group.spawn('processes', (signal) => processes.run(signal));
    if (portWatch) this.#group.spawn('ports of tasks', (signal) => portWatch.run(signal));
    if (history) this.#group.spawn('history', (signal) => history.run(signal));
    if (imageCollector) this.#group.spawn('unused images', (signal) => imageCollector.run(signal));
    if (imageKeeper) this.#group.spawn('image archives', (signal) => imageKeeper.run(signal));
    if (deadBackends) this.#group.spawn('dead backends', (signal) => deadBackends.run(signal));
    if (attachments) this.#group.spawn('attachments', (signal) => attachments.run(signal));
    for (const job of this.#parts.volumes?.jobs ?? []) this.#group.spawn('volumes', job);
  }

  get buildRoom(): BuildRoom | undefined {
    return this.#parts.buildRoom;
  }

  get volumes(): VolumeRemovals | undefined {
    return this.#parts.volumes;
  }

  get logKeeper(): LogKeeper | undefined {
    return this.#parts.logKeeper;
  }

  get attachments(): NodeAttachments | undefined {
    return this.#parts.attachments;
  }

  /** See `EndpointApplier.whenRouted`. */
  whenRouted(member: MemberKey, signal: AbortSignal): Promise<void> {
    return this.#applier.whenRouted(member, signal);
  }

  /** See `EndpointApplier.refeed`. */
  refeed(setIds: readonly string[]): void {
    this.#applier.refeed(setIds);
  }

  /** The probe state of every other node as seen from this node, by node id. */
  get peerStates(): ReadonlyMap<string, PeerState> {
    return this.#parts.deadBackends?.peers ?? new Map();
  }

  /** Sends the managers the changed `DeadBackends.probeReport`. */
  reportProbes(): void {
    this.#session?.beatNow();
  }

  /** Ids of the secrets and configs whose data this node has in memory. */
  get heldFileIds(): readonly string[] {
    return this.#parts.secrets.heldIds;
  }

  /**
   * The cluster networks that this node knows from the topology and from its tasks, without
   * duplicates.
   */
  get networks(): readonly NodeNetwork[] {
    const { topology, assignments } = this.#parts.journal.content;
    const ofTasks = [...assignments.values()].flatMap(({ networks }) => networks);
    const all = [...ofTasks, ...(topology?.networks ?? [])];
    return [...new Map(all.map((network) => [network.id, network])).values()];
  }

  /** Warnings about the disk, the data plane, ports and peers, shown by `docker info`. */
  get warnings(): readonly string[] {
    const { diskWatch, diskUse, imageKeeper, dataPlane, ingressPorts, portWatch, deadBackends } =
      this.#parts;
    // A node that is cut off altogether could report its silent peers only once they answer again.
    const peers = this.#watch.isOverdue ? undefined : deadBackends;
    const sources = [diskWatch, diskUse, imageKeeper, dataPlane, ingressPorts, peers, portWatch];
    const { databases, inventory } = this.#parts.volumes ?? {};
    return [...sources, databases, inventory, this.#parts.executor].flatMap(
      (part) => part?.warnings ?? [],
    );
  }

  get localData(): Pick<VolumeInventory, 'copies'> & Pick<StandbyReport, 'pairs'> {
    const { volumes, standbys } = this.#parts;
    return {
      copies: volumes?.inventory.current?.copies ?? [],
      pairs: standbys?.report.pairs ?? [],
    };
  }

  /** The node's labels as a manager last sent them; undefined before the first session. */
  get labels(): ReadonlyMap<string, string> | undefined {
    return this.#labels;
  }

  get impairment(): Impairment {
    return this.#parts.health?.impairment ?? Impairment.unimpaired;
  }

  get isEngineAvailable(): boolean {
    return this.#description?.engineAvailable === true;
  }

  /** The published ports that this node does not serve, and why. */
  get portFailures(): readonly PortFailure[] {
    return this.#parts.ingressPorts?.failures ?? [];
  }

  get trialNetwork(): TrialNetwork | undefined {
    return this.#parts.trial;
  }

  async auditDataPlane(signal: AbortSignal): Promise<DataPlaneFacts | undefined> {
    return await this.#parts.audit?.(signal);
  }

  /** Sends the managers a fresh description of the node. */
  describeAgain(): void {
    this.#engineChanged.notify();
  }

  /** See `ManagerWatch.isLost`. */
  get lacksManager(): boolean {
    return this.#watch.isLost;
  }

  /** True while the agent has an open session with a manager. */
  get hasSession(): boolean {
    return this.#session !== undefined;
  }

  /**
   * Sends a last heartbeat before a graceful daemon shutdown (`returning`), from which the node's
   * grace period counts, or before the node leaves the cluster (`leaving`), which cuts it short.
   */
  async announce(intent: Intent): Promise<void> {
    try {
      await this.#session?.announce(intent);
    } catch (error) {
      if (!isShoalError(error)) throw error;
      this.#parts.log.at('info', 'cannot notify the manager that this node is stopping', { error });
    }
  }

  /** See `FloatingAddresses.handOver`. */
  async handOverAddresses(): Promise<void> {
    await this.#parts.floating?.handOver();
  }

  /** Resolves when the agent is disposed of. @throws the unexpected error that stopped the agent */
  async settled(): Promise<void> {
    await this.#group.settle();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.#group[Symbol.asyncDispose]();
    } finally {
      await this.#parts.journal[Symbol.asyncDispose]();
    }
  }

  #adopt(): void {
    const { assignments, statuses } = this.#parts.journal.content;
    for (const [taskId, assignment] of assignments)
      this.#tasks.adopt(assignment, statusIn(statuses.get(taskId)));
  }

  async #followEngine(signal: AbortSignal): Promise<void> {
    for await (const event of this.#parts.executor.events(signal)) {
      this.#tasks.handle(event);
      if (event.kind !== 'container') this.#askEngineAgain();
    }
  }

  /**
   * Sends the manager a new node description whenever the engine connects, disconnects or may have
   * been replaced. An engine that was only slow emits no event when it recovers, so the agent polls
   * it while it counts as unavailable.
   */
  async #followDescription(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (!isComplete(this.#description)) this.#askAgainLater();
      await this.#engineChanged.wait(signal);
      if (signal.aborted) return;
      this.#description = await this.#describe(signal, this.#engineFacts);
      this.#session?.describe(this.#description);
    }
  }

  async #pollDescription(signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#pause(describePollMs, signal);
      if (signal.aborted) return;
      this.#checkDescription(await this.#describe(signal));
    }
  }

  /**
   * Schedules a new description if `known` differs from the agent's current one. A stale
   * description sent to a partitioned manager can commit late and overwrite a newer one.
   */
  #checkDescription(known: NodeDescription | undefined): void {
    if (known === undefined || this.#description === undefined) return;
    // The managers keep the last inventory while the node reports none.
    const volumes = this.#description.volumes ?? known.volumes;
    const description = encodeNodeDescription({ ...this.#description, volumes });
    if (!equalBytes(encodeNodeDescription(known), description)) this.#askAgainLater();
  }

  #askAgainLater(): void {
    if (this.#isAskingAgain) return;
    this.#isAskingAgain = true;
    this.#group.spawn('asking the engine again', async (signal) => {
      await this.#pause(describeRetryMs, signal);
      this.#isAskingAgain = false;
      this.#askEngineAgain();
    });
  }

  #askEngineAgain(): void {
    this.#engineFacts = undefined;
    this.#engineChanged.notify();
  }

  async #pause(durationMs: number, signal: AbortSignal): Promise<void> {
    await this.#parts.clock.sleep(durationMs, signal).catch(() => undefined);
  }

  async #describe(signal: AbortSignal, known?: Promise<NodeDescription>): Promise<NodeDescription> {
    const { clock, executor, volumes, describe } = this.#parts;
    const deadline = { clock, durationMs: describeDeadlineMs, signal };
    const description = await withDeadline(deadline, async (inner) => {
      this.#engineFacts = known ?? executor.describe(inner);
      const described = await this.#engineFacts;
      // The managers must know the node's volumes before they place a task on it.
      if (volumes !== undefined) await volumes.inventory.whenTried(inner);
      return described;
    });
    this.#parts.deadBackends?.noteEngine(description.engineAvailable);
    const { floating, standbys, processes } = this.#parts;
    processes?.noteEngine(description.engineAvailable);
    return describe({
      ...description,
      floating: floating?.reports ?? [],
      standby: standbys?.report,
      frozenContainers: volumes?.frozen.ids ?? [],
      deadTasks: processes?.deadTasks ?? [],
      impairment: this.impairment,
      taskWarnings: this.#parts.portWatch?.byTask ?? new Map(),
    });
  }

  async #keepSession(signal: AbortSignal): Promise<void> {
    let retries = 0;
    while (!signal.aborted) {
      const startedMs = this.#parts.clock.nowMs();
      try {
        await this.#oneSession(signal);
      } catch (error) {
        if (signal.aborted) return;
        if (!isShoalError(error)) throw error;
        this.#parts.log.at('info', 'session ended', { error });
        this.#parts.sessionEnded?.(error);
        if (error.code === 'notFound' && error.fields['kind'] === 'node')
          this.#parts.floating?.setExpelled(true);
      } finally {
        const lastedMs = this.#parts.clock.nowMs() - startedMs;
        if (this.hasSession && lastedMs > goodSessionMs) retries = 0;
        this.#session = undefined;
      }
      await this.#pause(
        jitterBelow(backoffMs(sessionBackoff, retries), this.#parts.random),
        signal,
      );
      retries += 1;
    }
  }

  async #oneSession(signal: AbortSignal): Promise<void> {
    this.#watch.expectContact();
    const channel = await this.#parts.connect(signal);
    this.#description = await this.#describe(signal);
    if (!isComplete(this.#description)) this.#askAgainLater();
    const session = new Session({
      ...this.#parts,
      channel,
      reporter: this.#reporter,
      watch: this.#watch,
      hello: {
        machine: this.#parts.machine?.(),
        description: this.#description,
        assignmentsVersion: this.#parts.journal.content.mark.assignmentsVersion,
        endpointsVersion: this.#followedVersion,
        clusterIncarnation: this.#parts.journal.content.mark.clusterIncarnation,
      },
      sink: this.#sink(),
      probes: () => this.#parts.deadBackends?.probeReport,
      agentGroup: this.#group,
      opened: (open) => {
        this.#session = session;
        this.#parts.floating?.setExpelled(false);
        this.attachments?.sessionOpened(channel, open);
        if (this.#description !== undefined) session.describe(this.#description);
        for (const report of this.#tasks.reports())
          this.#reporter.push(report.taskId, report.status);
      },
    });
    await session.run(signal);
  }

  #sink(): SessionSink {
    return {
      secrets: this.#parts.secrets,
      assign: (assignments, remove) => {
        this.#assign(assignments, remove);
      },
      assignedAll: (keep, version, clusterIncarnation) => {
        this.#tasks.removeOthers(keep);
        this.#mark({ assignmentsVersion: version, clusterIncarnation });
        this.#tasks.removeOrphans();
      },
      assignedVersion: (version) => {
        this.#mark({ assignmentsVersion: version });
      },
      endpoints: (update, version) => {
        this.#applier.receive(update, version);
        if (update.topology) this.#parts.floating?.topologyChanged();
        if (update.topology) this.#parts.logArchive?.purgesChanged();
        this.#parts.deadBackends?.stateChanged();
      },
      heard: (message) => {
        this.#mark({ managers: message.managers });
        this.#checkDescription(message.node?.status?.description);
        this.#labels = message.node?.spec?.labels ?? this.#labels;
        this.#parts.heard?.(message);
      },
      unknownTask: (taskId) => {
        this.#tasks.remove(taskId);
      },
    };
  }

  #assign(assignments: readonly Assignment[], remove: readonly string[]): void {
    const { journal } = this.#parts;
    const values = assignments.map((one) =>
      withNewestKeeping(one, journal.content.assignments.get(one.taskId)),
    );
    journal.append(values.map((value) => newJournalRecord({ record: { kind: 'assign', value } })));
    for (const assignment of assignments) {
      this.#tasks.assign(assignment, statusIn(journal.content.statuses.get(assignment.taskId)));
    }
    for (const taskId of remove) this.#tasks.remove(taskId);
  }

  #mark(fields: Partial<JournalMark>): void {
    const value = { ...this.#parts.journal.content.mark, ...fields };
    this.#parts.journal.append([newJournalRecord({ record: { kind: 'mark', value } })]);
  }

  #report(taskId: string, status: TaskStatus): void {
    const value = reportOf(taskId, status);
    this.#parts.journal.append([newJournalRecord({ record: { kind: 'status', value } })]);
    this.#reporter.push(taskId, status);
    const assignment = this.#parts.journal.content.assignments.get(taskId);
    if (assignment !== undefined) this.#parts.deadBackends?.taskChanged(assignment);
  }

  #forget(taskId: string): void {
    this.#reporter.drop(taskId);
    this.#parts.journal.append([newJournalRecord({ record: { kind: 'forget', value: taskId } })]);
  }
}

/**
 * False while the engine is unavailable or has not reported the CPUs that the scheduler needs for
 * reservations.
 */
function isComplete(description: NodeDescription | undefined): boolean {
  return description === undefined || (description.engineAvailable && description.nanoCpus > 0);
}
