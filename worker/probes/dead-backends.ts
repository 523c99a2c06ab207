import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { noMetrics, type Metrics } from '../../common/ports/metrics.ts';
import { equalBytes } from '../../common/pure/text/bytes.ts';
import type { Random } from '../../common/pure/random.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { encodeProbeReport, newProbeReport } from '../../proto/gen/dispatcher.ts';
import type {
  Assignment,
  EndpointSet,
  ProbeReport,
  TaskReport,
  Topology,
} from '../../proto/gen/dispatcher.ts';
import { encodePeerMemory, newPeerMemory, type PeerMemory } from '../../proto/gen/node.ts';
import { TaskState, type PathReport, type TaskStatus } from '../../proto/gen/objects.ts';
import { needsKernelState, type NodePlan } from '../dataplane/kernel/node-plan.ts';
import { PeerDetector } from '../dataplane/liveness/peer-detector.ts';
import type { PeerChange, PeerState } from '../dataplane/liveness/peer-detector.ts';
import {
  affectedSets,
  findDead,
  inRotation,
  nodesWithBackends,
  noneDead,
  someBackend,
  type Exclusions,
} from '../dataplane/liveness/exclusions.ts';
import { packetSize } from '../dataplane/liveness/path-echo.ts';
import { PathTable } from '../dataplane/liveness/path-table.ts';
import { isFault, type PathResult } from '../dataplane/liveness/path-trial.ts';
import { PathProver } from './path-prover.ts';
import { absentNodes, LostMembers, type LostMembersParts } from './lost-members.ts';
import { LostTasks, type LostTasksParts } from './lost-tasks.ts';
import { deadContainersMetric, peerLossesMetric, peersMetric, peerStates } from './metrics.ts';
import type { PeerSockets } from './port.ts';
import { Prober } from './prober.ts';
import { ReportExchange } from './report-exchange.ts';
import { mayRestart } from '../task/restart.ts';

/** Updates from the managers are batched for this long, because an evaluation reads every set. Milliseconds. */
const batchMs = 250;
/** A peer that is silent for this long is a warning, unless the managers miss it too. */
const unreachableMs = 20_000;

export interface DeadBackendsParts extends Pick<LostMembersParts, 'resetConnections'> {
  readonly nodeId: string;
  /** Sockets for peer probing. Without them the node detects only its own dead containers. */
  readonly peerSockets?: PeerSockets | undefined;
  /** The journal's content. */
  readonly state: () => {
    readonly endpoints: ReadonlyMap<string, EndpointSet>;
    readonly topology: Topology | undefined;
    readonly assignments?: ReadonlyMap<string, Assignment>;
    readonly statuses: ReadonlyMap<string, TaskReport>;
    readonly peers: PeerMemory | undefined;
  };
  /** Persists the value of `state().peers`. */
  readonly remember: (memory: PeerMemory) => void;
  /** Watches the node's attached containers. */
  readonly attachments: {
    /** Ids of the attachments whose container has stopped. */
    readonly stopped: ReadonlySet<string>;
    follow(sets: Iterable<EndpointSet>): void;
    run(changed: () => void, signal: AbortSignal): Promise<void>;
  };
  /**
   * Checks whether any container is still attached to a bridge. Without it the node does not notice
   * containers that exit while the engine is down.
   */
  readonly areBridgesEmpty?: LostTasksParts['areBridgesEmpty'];
  /** Called with the ids of the sets for which `filter` has a new result. */
  readonly changed: (setIds: readonly string[]) => void;
  /** Called when `probeReport` has a new value. */
  readonly reportChanged?: () => void;
  /** Called when `pathReport` has a new value. */
  readonly pathsChanged?: () => void;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly metrics?: Metrics | undefined;
}

/**
 * Finds backends that the managers still list but that cannot serve: dead containers on any node,
 * and tasks on nodes that stopped answering probes or to which no path is proven.
 */
export class DeadBackends {
  readonly #parts: DeadBackendsParts;
  readonly #detector: PeerDetector;
  readonly #prober: Prober | undefined;
  readonly #exchange: ReportExchange | undefined;
  readonly #paths: PathTable;
  readonly #prover: PathProver | undefined;
  readonly #lostTasks: LostTasks;
  readonly #lostMembers: LostMembers;
  readonly #stateChanged = new Wakeup();
  readonly #countLosses: (by: number) => void;
  /** When each peer last stopped answering. */
  readonly #lostAtMs = new Map<string, number>();
  #exclusions: Exclusions;
  #absent: ReadonlySet<string> = new Set();
  #plan: NodePlan | undefined;
  /** The topology of the last evaluation. */
  #topology: Topology | undefined;
  #pathReport: PathReport | undefined;
  #probeReport = newProbeReport();
  /**
   * Local tasks whose containers exited while the engine was down. Their status still says RUNNING.
   */
  #lost: ReadonlySet<string> = new Set();
  /** Local tasks that are dead until their restart in place. They are reported like attached containers, which may run again. */
  #restarting: ReadonlySet<string> = new Set();

  constructor(parts: DeadBackendsParts) {
    const { peerSockets: sockets, clock, log } = parts;
    const { answeredNodes, silentNodes, deadTasks, paths } = parts.state().peers ?? newPeerMemory();
    const detector = new PeerDetector(parts.nodeId, {
      answered: answeredNodes,
      silent: silentNodes,
    });
    this.#parts = parts;
    this.#detector = detector;
    this.#paths = new PathTable(parts.nodeId, paths);
    this.#paths.follow(parts.state().topology);
    this.#pathReport = this.#paths.report;
    this.#exclusions = { ...noneDead, tasks: new Set(deadTasks), ...this.#excludedNodes() };
    this.#countLosses = (parts.metrics ?? noMetrics).counter(peerLossesMetric);
    this.#lostMembers = new LostMembers(parts);
    this.#lostTasks = new LostTasks({
      clock,
      running: () => this.#runningTasks(),
      areBridgesEmpty: async (signal) => (await parts.areBridgesEmpty?.(signal)) === true,
      lost: (taskIds) => {
        this.#lost = this.#lost.union(taskIds).intersection(parts.state().statuses);
        this.#evaluate();
      },
    });
    if (sockets === undefined) return;
    this.#prober = new Prober({
      sockets,
      detector,
      clock,
      changed: (changes) => {
        this.#notePeers(changes);
      },
      raise: (alarm) => this.#exchange?.raise(alarm),
    });
    this.#exchange = new ReportExchange({
      sockets,
      incarnation: parts.random.u32(),
      clock,
      log,
      changed: () => {
        this.#evaluate();
      },
      guardsChanged: () => {
        this.#stateChanged.notify();
      },
      alarmed: (alarm) => this.#prober?.check(alarm),
      echoed: (nodeId, echo) => this.#prover?.receive(nodeId, echo),
    });
    this.#prover = this.#newProver(sockets);
  }

  /** The state of every other node that has a tunnel address, by node id. */
  get peers(): ReadonlyMap<string, PeerState> {
    const { nodeId: ownId, state } = this.#parts;
    const others = (state().topology?.peers ?? []).filter(({ nodeId }) => nodeId !== ownId);
    return new Map(others.map(({ nodeId }) => [nodeId, this.#detector.stateOf(nodeId)]));
  }

  /** One warning for each peer whose tasks this node has not reached for a while. The managers word the faults of `pathReport` themselves. */
  get warnings(): readonly string[] {
    const nowMs = this.#parts.clock.nowMs();
    return [...this.#detector.silent.difference(this.#absent)]
      .filter((nodeId) => !this.#paths.isUnreachable(nodeId))
      .filter((nodeId) => nowMs - (this.#lostAtMs.get(nodeId) ?? Infinity) >= unreachableMs)
      .flatMap((nodeId) => this.#plan?.peers.get(nodeId)?.dataPathAddress ?? [])
      .map(
        (address) =>
          `this node cannot reach the tasks on the node at ${address}: check the firewalls between them with "shoal doctor"`,
      );
  }

  /** The probe results that this node reports to the managers. */
  get probeReport(): ProbeReport {
    return this.#probeReport;
  }

  /** The results of the path tests, for the node's description. */
  get pathReport(): PathReport | undefined {
    return this.#pathReport;
  }

  /** False once the path to the node is known to carry no traffic. */
  reaches(nodeId: string): boolean {
    if (this.#detector.silent.has(nodeId) || this.#paths.isUnreachable(nodeId)) return false;
    return !this.#exclusions.barredNodes.has(nodeId);
  }

  /** Returns the endpoint set without the backends that this node has found dead or unreachable. */
  filter(set: EndpointSet): EndpointSet {
    return inRotation(set, this.#exclusions);
  }

  /** To be called when the endpoint sets or the topology have changed. */
  stateChanged(): void {
    // A new peer must count as unproven before the sinks get its backends.
    if (this.#parts.state().topology !== this.#topology) this.#evaluate();
    else this.#stateChanged.notify();
  }

  /** Call this with the result of every check of the engine's availability. */
  noteEngine(isAvailable: boolean): void {
    this.#lostTasks.noteEngine(isAvailable);
  }

  /**
   * Call this with the network plan that is applied to the kernel. Peers are probed only once the
   * tunnel to them is set up.
   */
  planned(plan: NodePlan): void {
    if (plan === this.#plan) return;
    const hasNewPeers = plan.peers.size !== this.#plan?.peers.size;
    this.#plan = plan;
    if (hasNewPeers) this.#evaluate();
    else this.#stateChanged.notify();
  }

  /**
   * Call this when a local task has a new status in `state`. A task that stops gracefully has
   * already left its endpoint set.
   */
  taskChanged({ taskId, serviceId }: { taskId: string; serviceId: string }): void {
    const { statuses, endpoints } = this.#parts.state();
    const wasLost = this.#lost.has(taskId);
    if (wasLost) this.#lost = this.#lost.difference(new Set([taskId]));
    const isRestarting = this.#mayRestart(taskId) && isDead(statuses.get(taskId)?.status);
    if (wasLost || isRestarting !== this.#restarting.has(taskId)) this.#evaluate();
    if (!isDead(statuses.get(taskId)?.status) || this.#exclusions.tasks.has(taskId)) return;
    const set = endpoints.get(serviceId);
    if (set !== undefined && someBackend(set, ({ id }) => id === taskId)) this.#evaluate();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { attachments, clock } = this.#parts;
    const evaluate = (): void => {
      this.#evaluate();
    };
    using _gauges = this.#gauges();
    await using group = new TaskGroup(signal);
    group.spawn('peer probes', async (inner) => await this.#prober?.run(inner));
    group.spawn('peer reports', async (inner) => await this.#exchange?.run(inner));
    group.spawn('path tests', async (inner) => await this.#prover?.run(inner));
    group.spawn('stopped attachments', (inner) => attachments.run(evaluate, inner));
    group.spawn('lost tasks', (inner) => this.#lostTasks.run(inner));
    group.spawn('connection resets', (inner) => this.#lostMembers.run(inner));
    group.spawn('evaluation', async (inner) => {
      while (!inner.aborted) {
        evaluate();
        await this.#stateChanged.wait(inner);
        await clock.sleep(batchMs, inner);
      }
    });
    await group.settle();
  }

  #evaluate(): void {
    const { nodeId, state, attachments, changed } = this.#parts;
    const { endpoints, topology } = state();
    this.#absent = absentNodes(endpoints.values());
    const targets = nodesWithBackends(endpoints.values()).union(this.#absent);
    this.#topology = topology;
    this.#paths.follow(topology);
    attachments.follow(endpoints.values());
    this.#retarget(targets);
    const before = this.#exclusions;
    const ownTasks = this.#deadTasks();
    this.#restarting = new Set(ownTasks.values().filter((taskId) => this.#mayRestart(taskId)));
    const reports = new Map(this.#exchange?.reports).set(nodeId, {
      tasks: ownTasks.difference(this.#restarting),
      attachments: attachments.stopped.union(this.#restarting),
    });
    const dead = findDead(endpoints.values(), reports, before.tasks);
    const after = {
      tasks: new Set(dead.values().flatMap(({ tasks }) => tasks)),
      attachments: new Set(dead.values().flatMap((ofNode) => ofNode.attachments)),
      ...this.#excludedNodes(),
    };
    this.#exclusions = after;
    const own = dead.get(nodeId) ?? noneDead;
    // A peer may still list a restarting task that has left this node's sets.
    this.#exchange?.publish({ ...own, attachments: own.attachments.union(this.#restarting) });
    this.#remember();
    const setIds = affectedSets(endpoints.values(), { before, after });
    if (setIds.length > 0) changed(setIds);
    this.#lostMembers.follow(endpoints.values(), this.#detector.silent);
    this.#reportPaths();
  }

  #excludedNodes(): Pick<Exclusions, 'silentNodes' | 'barredNodes'> {
    const { doubted, barred } = this.#paths;
    return { silentNodes: this.#detector.silent.union(doubted), barredNodes: barred };
  }

  #newProver(sockets: PeerSockets): PathProver {
    const addressOf = (id: string): string => this.#plan?.peers.get(id)?.tunnelAddress ?? '';
    return new PathProver({
      clock: this.#parts.clock,
      send: (nodeId, bytes) => {
        if (addressOf(nodeId) !== '') this.#exchange?.sendEcho(addressOf(nodeId), bytes);
      },
      probe: (nodeId, answered) => {
        const path = { from: this.#plan?.tunnel?.address ?? '', to: addressOf(nodeId) };
        if (path.to === '') return () => undefined;
        return sockets.probe(path, (outcome) => {
          if (outcome !== 'answered') return;
          this.#detector.noteEarly(nodeId);
          answered();
        });
      },
      wasProven: (nodeId) => this.#paths.wasProven(nodeId),
      resultOf: (nodeId) => this.#paths.resultOf(nodeId),
      changed: this.#notePath.bind(this),
    });
  }

  #notePath(nodeId: string, result: PathResult): void {
    const { log } = this.#parts;
    const peer = this.#plan?.peers.get(nodeId);
    const fields = { nodeId, address: peer?.dataPathAddress, ...result };
    if (isFault(result)) log.at('warn', 'the path to a peer fails its test', fields);
    else if (isFault(this.#paths.resultOf(nodeId)))
      log.at('info', 'the path to a peer passes its test again', fields);
    if (!isFault(result) && peer !== undefined) this.#exchange?.greet(peer.tunnelAddress);
    this.#paths.take(nodeId, result);
    // The scheduler waits for a new node's first report.
    if (this.#pathReport === undefined) this.#evaluate();
    else this.#stateChanged.notify();
  }

  #reportPaths(): void {
    const { report } = this.#paths;
    if (JSON.stringify(report) === JSON.stringify(this.#pathReport)) return;
    this.#pathReport = report;
    this.#parts.pathsChanged?.();
  }

  #mayRestart(taskId: string): boolean {
    const { assignments, statuses } = this.#parts.state();
    return mayRestart(assignments?.get(taskId), statuses.get(taskId)?.status);
  }

  #deadTasks(): Set<string> {
    const dead = this.#parts
      .state()
      .statuses.values()
      .filter(({ taskId, status }) => isDead(status) || this.#lost.has(taskId));
    return new Set(dead.map(({ taskId }) => taskId));
  }

  #runningTasks(): Set<string> {
    const reports = this.#parts.state().statuses.values();
    const running = reports.filter(({ status }) => status?.state === TaskState.running);
    return new Set(running.map(({ taskId }) => taskId)).difference(this.#lost);
  }

  /**
   * Updates which peers are probed. Until the first plan arrives, peers that were unresponsive
   * before a restart stay marked so.
   */
  #retarget(targets: ReadonlySet<string>): void {
    if (this.#plan === undefined) return;
    const { endpoints, topology } = this.#parts.state();
    const { tunnel, peers: planned } = this.#plan;
    const peers = (needsKernelState(this.#plan) ? [...planned.values()] : []).map(
      ({ nodeId, tunnelAddress }) => [nodeId, tunnelAddress] as const,
    );
    this.#prober?.retarget(
      { address: tunnel?.address ?? '', peers: new Map(peers.filter(([id]) => targets.has(id))) },
      {
        members: new Set(topology?.peers.map(({ nodeId }) => nodeId)),
        alarming: this.#exchange?.alarming ?? new Set(),
      },
    );
    this.#exchange?.setPeers(new Map(peers), targets);
    this.#prover?.retarget(
      this.#paths.peers.intersection(new Map(peers)),
      tunnel && topology && packetSize(tunnel, topology, endpoints.values()),
    );
    this.#reportOn([...this.#detector.watched]);
  }

  #reportOn(watched: readonly string[]): void {
    const inState = (state: PeerState): string[] =>
      watched.filter((nodeId) => this.#detector.stateOf(nodeId) === state);
    const report = newProbeReport({ answering: inState('answering'), silent: inState('silent') });
    if (equalBytes(encodeProbeReport(report), encodeProbeReport(this.#probeReport))) return;
    this.#probeReport = report;
    this.#parts.reportChanged?.();
  }

  #notePeers(changes: readonly PeerChange[]): void {
    const { log, clock } = this.#parts;
    for (const id of this.#lostAtMs.keys())
      if (!this.#detector.silent.has(id)) this.#lostAtMs.delete(id);
    for (const { nodeId, kind } of changes) {
      const peer = this.#plan?.peers.get(nodeId);
      const fields = { nodeId, address: peer?.dataPathAddress };
      if (kind === 'lost') {
        this.#countLosses(1);
        this.#lostAtMs.set(nodeId, clock.nowMs());
        log.at('warn', 'peer stopped answering probes; its tasks leave the rotation', fields);
      } else if (kind === 'back') {
        log.at('info', 'peer answers probes again; its tasks return to the rotation', fields);
      }
      this.#prover?.test(nodeId);
      if (kind !== 'lost' && peer !== undefined) this.#exchange?.greet(peer.tunnelAddress);
    }
    this.#evaluate();
  }

  #remember(): void {
    const { state, remember } = this.#parts;
    const { provenNodes, faults } = this.#paths.memory;
    const memory = newPeerMemory({
      answeredNodes: [...this.#detector.answered].toSorted(),
      silentNodes: [...this.#detector.silent].toSorted(),
      deadTasks: [...this.#exclusions.tasks].toSorted(),
      paths: provenNodes.length + faults.length > 0 ? { provenNodes, faults } : undefined,
    });
    const stored = state().peers ?? newPeerMemory();
    if (!equalBytes(encodePeerMemory(memory), encodePeerMemory(stored))) remember(memory);
  }

  #gauges(): Disposable {
    const metrics = this.#parts.metrics ?? noMetrics;
    const gauges = new DisposableStack();
    for (const state of peerStates) {
      const count = (): number => [...this.peers.values()].filter((one) => one === state).length;
      gauges.defer(metrics.gauge(peersMetric, count, state));
    }
    const countDead = (): number => this.#exclusions.tasks.size + this.#exclusions.attachments.size;
    gauges.defer(metrics.gauge(deadContainersMetric, countDead));
    return gauges;
  }
}

/** A running task with an error is being stopped or restarted by its node, for example because it is unhealthy. */
function isDead(status: TaskStatus | undefined): boolean {
  if (status === undefined) return false;
  return status.state === TaskState.running
    ? status.error !== ''
    : status.state > TaskState.running;
}
