import { ShoalError } from '../../common/pure/errors.ts';
import { asId, newId } from '../../common/pure/ids.ts';
import { seededRandom, type Random } from '../../common/pure/random.ts';
import type { Leadership } from '../../manager/consensus/port.ts';
import type { Bootstrap } from '../../manager/bootstrap/bootstrap.ts';
import type { Manager } from '../../manager/manager.ts';
import type { Identity } from '../../node/roles/identity.ts';
import type { AssignmentsMessage } from '../../proto/gen/dispatcher.ts';
import { memberId } from '../lib/manager/consensus.ts';
import type { FakeContainer } from '../lib/fakes/engine/container.ts';
import { MemoryNetwork } from '../lib/fakes/memory-net.ts';
import { Autolock } from './faults/autolock.ts';
import { registryAuth, revealsSecret } from './clients/confidential.ts';
import { Programs } from './compose/programs.ts';
import { Registry } from './compose/registry.ts';
import { Shipping } from './compose/shipping.ts';
import { Connections } from './network/connections.ts';
import { ContainerHosts } from './machines/container-hosts.ts';
import { Daemon, identityFolder } from './machines/daemon.ts';
import { joinTokens, simBootstrap } from './machines/bootstrap.ts';
import { privateImage } from './machines/images.ts';
import { founderIdentity, joinCluster } from './machines/joining.ts';
import type { SimOptions } from './runner/options.ts';
import { RaftWatch } from './checks/raft-watch.ts';
import { VolumeWatch } from './checks/volume-watch.ts';
import { PeerNetwork } from './network/peer-network.ts';
import type { PlantedParts } from './planted/planted-parts.ts';
import { SimClock } from './runner/sim-clock.ts';
import { probeSockets } from './network/probe-sockets.ts';
import { SimNode } from './machines/sim-node.ts';
import { Trace } from './runner/trace.ts';
import type { BackupStorage } from './volumes/backups.ts';
import { Ways } from './network/ways.ts';

/** A violation that a simulation found: the invariant's code and a description. */
export interface Violation {
  readonly invariant: string;
  readonly detail: string;
  /** Tells the faults apart that break one invariant of the Compose user. */
  readonly cause?: string;
}

/** No run can go on after these. */
const fatal = ['crash', 'livelock', 'liveness', 'determinism'];

export interface WorldParts {
  /** The Compose user builds an image or mounts project files. */
  readonly ships?: boolean;
  readonly options: SimOptions;
  readonly traceSink: ((line: string) => void) | undefined;
  readonly planted: PlantedParts | undefined;
  /** True if the run goes on after this violation. */
  readonly tolerates: (violation: Violation) => boolean;
  /** Called with each new manager before it applies any entry. */
  readonly managerCreated: (node: SimNode, manager: Manager) => void;
  /**
   * Called for each manager that is no longer part of the cluster, so that the checks ignore it.
   */
  readonly leftBehind: (node: SimNode) => void;
  /** Called with each engine call that changes a container, before the engine receives it. */
  readonly callAsked: (node: SimNode, call: string, container: string) => void;
  /** Called with each message of a node's assignment stream, before the node receives it. */
  readonly assigned: (nodeId: string, message: AssignmentsMessage) => void;
  readonly containerStarted: (node: SimNode, container: Readonly<FakeContainer>) => void;
}

/**
 * A whole simulated cluster of production code on virtual time: the machines, their network and
 * their daemons.
 */
export class World {
  readonly options: SimOptions;
  readonly clock = new SimClock();
  readonly trace: Trace;
  readonly network: MemoryNetwork;
  readonly nodes: readonly SimNode[];
  readonly random: Random;
  /** Names of the rare events that the run has reached. */
  readonly seen = new Set<string>();
  /** The nodes that a fault is currently promoting or demoting. */
  readonly changingRole = new Set<SimNode>();
  /** The number of operations and faults performed so far, by kind. */
  readonly counts = new Map<string, number>();
  /** The id of every network that the cluster has ever had. */
  readonly networkIds = new Set<string>();
  /** Every name and alias that a service has ever had. */
  readonly serviceNames = new Set<string>();
  readonly autolock: Autolock = new Autolock(this);
  readonly volumeWatch: VolumeWatch = new VolumeWatch(this);
  violation: Violation | undefined;
  /** The programs in the containers of the Compose user. */
  readonly programs: Programs | undefined;
  readonly shipping: Shipping | undefined;
  readonly registry: Registry;
  readonly ways: Ways;
  readonly peers: PeerNetwork;
  readonly #parts: WorldParts;
  readonly #connections: Connections;
  readonly #raftWatches = new Map<number, RaftWatch>();
  readonly backupStorage: BackupStorage = new Map();
  #keys = 0;
  /** The leader's Raft id, by term. */
  readonly #leaders = new Map<number, number>();

  constructor(parts: WorldParts) {
    const { options } = parts;
    this.#parts = parts;
    this.options = options;
    this.random = seededRandom(options.seed);
    this.trace = new Trace(
      () => this.clock.nowMs(),
      (line) => {
        this.checkHidden('a log', line);
        parts.traceSink?.(line);
      },
    );
    const latency = this.random.fork('network');
    this.network = new MemoryNetwork({
      clock: this.clock,
      latencyMs: (from, to) => (from === to ? 0 : latency.unit() * options.linkMs),
    });
    const hosts = new ContainerHosts(this.network, (address) => {
      // Tolerate a duplicate address while some node is out of the cluster: a removed node keeps
      // its containers until its owner makes it leave.
      const isBorne = this.nodes.some((node) => this.#isOut(node));
      if (!isBorne) this.fail('N1', `two running containers have address ${address}`);
      return isBorne;
    });
    const { clock, network, random } = this;
    const written = (place: string, bytes: Uint8Array): void => {
      this.checkHidden(place, bytes);
    };
    this.nodes = Array.from(
      { length: options.workers + options.managers },
      (_, index) => new SimNode({ index, options, clock, random, network, hosts, written }),
    );
    this.ways = new Ways(clock);
    const { peerMs, peerLost: lost, peerTwice: twice, peerOvertaken: overtaken } = options;
    const peerParts = { clock, ways: this.ways, random: random.fork('peers') };
    this.peers = new PeerNetwork(peerParts, peerMs, { lost, twice, overtaken });
    this.#connections = new Connections({
      clock,
      ways: this.ways,
      nodes: () => this.nodes,
      spawn: (name, job) => {
        this.spawn(name, job);
      },
    });
    for (const node of this.nodes) this.#traceContainers(node);
    this.registry = new Registry(this.nodes.map(({ engine }) => engine));
    this.shipping = parts.ships ? new Shipping(this) : undefined;
    this.programs = options.composeSteps > 0 ? new Programs(this) : undefined;
  }

  /** The nodes that currently run a serving manager. */
  get serving(): readonly SimNode[] {
    return this.nodes.filter((node) => !node.isLeftBehind && node.daemon?.isServing === true);
  }

  /** The serving manager with the newest store revision; undefined if no manager is serving. */
  get manager(): Manager | undefined {
    let newest: Manager | undefined;
    for (const { daemon } of this.serving) {
      const manager = daemon?.manager;
      if (manager === undefined) continue;
      if (newest === undefined || manager.view.revision > newest.view.revision) newest = manager;
    }
    return newest;
  }

  /**
   * The node that considers itself the Raft leader. If several do, the one with the highest term.
   */
  get leader(): SimNode | undefined {
    const termOf = (node: SimNode): number => node.daemon?.consensus?.leadership.term ?? 0;
    return this.nodes
      .filter(({ isLeftBehind }) => !isLeftBehind)
      .filter(({ daemon }) => daemon?.consensus?.leadership.self === true)
      .toSorted((one, other) => termOf(other) - termOf(one))[0];
  }

  /** True if the node is a manager, or was one when its daemon last ran. */
  isManager(node: SimNode): boolean {
    const role = node.daemon?.identity?.role;
    if (role !== undefined) node.isManager = role === 'manager';
    return node.isManager;
  }

  /** Returns an unused key number. Managers identify a joining node by its key. */
  newKey(): number {
    this.#keys += 1;
    return this.#keys;
  }

  count(name: string, times = 1): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + times);
  }

  /**
   * Records an invariant violation, unless there already is one. The simulation ends after the
   * current step.
   */
  fail(invariant: string, detail: string, cause?: string): void {
    const violation = { invariant, detail, ...(cause !== undefined && { cause }) };
    if (!fatal.includes(invariant) && this.#parts.tolerates(violation)) {
      this.trace.add('world', `known failure ${invariant} (${cause}): ${detail}`);
      this.seen.add(`known failure ${invariant}: ${cause}`);
    } else this.violation ??= violation;
  }

  /** Checks invariant K3: secret data and registry credentials are never written in clear. */
  checkHidden(place: string, content: string | Uint8Array): void {
    if (this.options.stackClients > 0 && revealsSecret(content))
      this.fail('K3', `${place} has a secret in clear`);
    if (this.options.autolock > 0 && Buffer.from(content).includes('SWMKEY-1-'))
      this.fail('K3', `${place} has the unlock key in clear`);
  }

  /** Runs `job` in the background. If it rejects, the simulation fails with a `crash` violation. */
  spawn(name: string, job: () => Promise<void>): void {
    job().catch((error: unknown) => {
      this.fail(
        'crash',
        `${name}: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`,
      );
    });
  }

  async sleep(durationMs: number): Promise<void> {
    await this.clock.sleep(durationMs, new AbortController().signal);
  }

  /** Initialises the cluster and lets all nodes join it; resolves once all its managers serve. */
  async found(): Promise<void> {
    const [founder, ...others] = this.nodes;
    if (founder === undefined) return;
    founder.nodeId = newId(this.random.fork('founder'));
    const identity = founderIdentity({
      nodeId: founder.nodeId,
      raftId: memberId,
      advertiseAddress: `${founder.address}:2377`,
    });
    const random = this.random.fork('founding');
    const bootstrap = simBootstrap(founder.nodeId, random, this.options);
    const { unlockKey } = bootstrap.foundation.keys;
    await this.boot(founder, { bootstrap, identity: { ...identity, unlockKey } });
    for (const node of others) await this.#join(node);
    for (const node of others) this.spawn('boot', () => this.boot(node));
    while (this.serving.length < this.options.managers) await this.sleep(1);
  }

  /** Starts the daemon on a powered machine, and resolves once the daemon is serving. */
  async boot(
    node: SimNode,
    bootstrap?: { readonly bootstrap: Bootstrap; readonly identity: Identity },
  ): Promise<void> {
    node.runs += 1;
    const daemon = this.#newDaemon(node);
    node.daemon = daemon;
    node.bootedAtMs = this.clock.nowMs();
    this.trace.add(node.name, `daemon ${node.runs} starts`);
    this.#connections.dropOld(node);
    await daemon.start(bootstrap);
  }

  kill(node: SimNode): void {
    this.trace.add(node.name, 'daemon is killed');
    const { daemon } = node;
    node.killDaemon();
    if (daemon !== undefined) this.#connections.ended(node, daemon);
  }

  /** Shuts a node's daemon down gracefully, as SIGTERM does. */
  async stop(node: SimNode): Promise<void> {
    const { daemon } = node;
    this.trace.add(node.name, 'daemon is asked to stop');
    await daemon?.stop();
    if (node.daemon !== daemon) return;
    this.trace.add(node.name, 'daemon has stopped');
    this.kill(node);
  }

  /**
   * Starts a node's daemon in the background, if the machine has power and no daemon is running.
   */
  ensureUp(node: SimNode): void {
    if (!node.isOn || node.daemon !== undefined) return;
    this.spawn('boot', () => this.boot(node));
  }

  losePower(node: SimNode): void {
    this.trace.add(node.name, 'power is cut');
    node.losePower();
  }

  /**
   * Marks a manager as excluded by a `--force-new-cluster` recovery, whether or not it has learned
   * of it.
   */
  leaveBehind(node: SimNode): void {
    node.isLeftBehind = true;
    this.#parts.leftBehind(node);
  }

  /**
   * Destroys a machine permanently. An empty replacement takes its place when the power is
   * restored.
   */
  destroy(node: SimNode): void {
    this.trace.add(node.name, 'is destroyed');
    node.destroy();
  }

  async restorePower(node: SimNode): Promise<void> {
    this.trace.add(node.name, 'power is back');
    node.restorePower();
    await this.boot(node);
  }

  #isOut({ nodeId }: SimNode): boolean {
    return nodeId === '' || this.manager?.view.node(nodeId) === undefined;
  }

  /** Simulates `docker swarm join` with the token of its role, through any manager. */
  async #join(node: SimNode): Promise<void> {
    const [via] = this.serving;
    const server = via?.daemon?.server;
    if (server === undefined) throw new Error('nobody takes nodes in');
    const { address } = node;
    const nobody = asId<'node'>('');
    const channel = server.channel({
      nodeId: nobody,
      clusterId: asId<'cluster'>(''),
      role: 'anyone',
      host: address,
    });
    const role = node.index < this.options.managers ? 'manager' : 'worker';
    const place = { address, keyNumber: this.newKey(), token: joinTokens[role] };
    const identity = await joinCluster(channel, place, new AbortController().signal);
    channel.disconnect();
    node.nodeId = identity.nodeId;
    await this.autolock.identityFile(node.disk, identityFolder).save(identity);
  }

  #newDaemon(node: SimNode): Daemon {
    const { options, clock, trace, network, peers } = this;
    const daemon: Daemon = new Daemon({
      node,
      run: node.runs,
      options,
      clock,
      random: node.random.fork(`run ${node.runs}`),
      trace,
      engine: node.engine,
      network,
      peers,
      peerSockets: options.probes > 0 ? probeSockets(this, node) : undefined,
      taskSockets: this.programs?.socketsOf(node),
      registry: this.registry,
      shipping: this.shipping,
      autolock: this.autolock,
      backupStorage: this.backupStorage,
      raftWatch: (incarnation) => this.#raftWatch(incarnation),
      hooks: {
        before: (call, container) => {
          this.#parts.callAsked(node, call, container);
        },
        after: (call) => {
          this.#killAt(node, call);
        },
        pulls: (image, auth) => {
          if (image !== privateImage) return;
          if (auth === registryAuth) this.seen.add('an image was pulled with credentials');
          else this.fail('K2', `${node.name} pulls ${image} without its credentials`);
        },
      },
      assigned: this.#parts.assigned,
      dialer: (client) => ({
        dial: (target) => this.#connections.dial({ node, daemon: client }, target),
      }),
      managerCreated: (manager) => {
        if (!node.isLeftBehind) this.#parts.managerCreated(node, manager);
      },
      led: (raftId, leadership) => {
        this.#noteLeadership(node, raftId, leadership);
      },
      degraded: (reason) => {
        this.trace.add(node.name, `degraded: ${reason}`);
      },
      failed: (error) => {
        this.#daemonFailed(node, daemon, error);
      },
      ...(this.#parts.planted === undefined ? {} : { planted: this.#parts.planted }),
    });
    return daemon;
  }

  #raftWatch(incarnation: number): RaftWatch {
    const watch =
      this.#raftWatches.get(incarnation) ??
      new RaftWatch(this.fail.bind(this), (name) => this.seen.add(name));
    this.#raftWatches.set(incarnation, watch);
    return watch;
  }

  /** Records a leadership change and checks invariant R1: each Raft term has at most one leader. */
  #noteLeadership(node: SimNode, raftId: number, { term, self, leader }: Leadership): void {
    this.trace.add(node.name, `term ${term}: ${self ? 'leads' : `led by ${leader ?? 'nobody'}`}`);
    if (!self || node.isLeftBehind) return;
    const known = this.#leaders.get(term);
    if (known !== undefined && known !== raftId) {
      this.fail('R1', `term ${term} is led by ${known} and by ${raftId}`);
    }
    this.#leaders.set(term, raftId);
  }

  /**
   * If `killAt` is due, kills the daemon after the engine call took effect and before its response.
   */
  #killAt(node: SimNode, call: string): void {
    const { killAt } = node;
    if (killAt?.call !== call) return;
    killAt.left -= 1;
    if (killAt.left > 0) return;
    node.killAt = undefined;
    if (node.daemon === undefined) return;
    this.seen.add(`daemon killed right after ${call}`);
    this.kill(node);
  }

  /**
   * Handles a daemon that exits by itself. That is expected after a disk failure, and a bug
   * otherwise.
   */
  #daemonFailed(node: SimNode, daemon: Daemon, error: unknown): void {
    if (!this.#isExpected(error)) {
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      this.fail('crash', `${node.name}: ${text}`);
      return;
    }
    this.seen.add('daemon ended itself after a disk failure');
    this.trace.add(node.name, 'daemon ends itself');
    this.spawn('restart', async () => {
      if (node.daemon === daemon) this.kill(node);
      await this.sleep(500);
      if (node.isOn && node.daemon === undefined) await this.boot(node);
    });
  }

  #isExpected(error: unknown): boolean {
    if (!(error instanceof ShoalError)) return false;
    const { faults } = this.options;
    const isFull = error.code === 'limitExceeded' || error.code === 'storageFailed';
    if (isFull && (faults.includes('fullDisk') || faults.includes('diskFills'))) return true;
    return error.code === 'storageFailed' && faults.includes('diskFailure');
  }

  #traceContainers(node: SimNode): void {
    node.engine.observe(({ kind, container }) => {
      const task = container.name.split('.').slice(0, 2).join('.');
      this.trace.add(node.name, `container ${task} ${container.id.slice(0, 6)} ${kind}`);
      if (kind === 'started') this.#parts.containerStarted(node, container);
    });
  }
}
