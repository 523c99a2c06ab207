import type { ByteStream, Net } from '../../../common/ports/net.ts';
import type { TaskSockets } from '../../../common/ports/task-sockets.ts';
import type { Commands } from '../../../common/ports/commands.ts';
import type { EngineApi } from '../../../common/ports/engine-api.ts';
import type { PeerIdentity } from '../../../common/ports/identity.ts';
import type { RpcChannel, RpcDialer } from '../../../common/ports/rpc.ts';
import type { Disk } from '../../../common/ports/disk.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { Random } from '../../../common/pure/random.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import type { MemoryRpcServer } from '../../../common/run/rpc/memory-channel.ts';
import type { Leadership } from '../../../manager/consensus/port.ts';
import type { Bootstrap } from '../../../manager/bootstrap/bootstrap.ts';
import type { Manager } from '../../../manager/manager.ts';
import { laterIncarnation } from '../../../manager/bootstrap/recovery.ts';
import { newestLevel } from '../../../manager/store/levels.ts';
import { sweepNode } from '../../../node/daemon/sweep.ts';
import { createApi } from '../../../node/httpapi/api.ts';
import type { Handler } from '../../../node/httpapi/http.ts';
import type { IdentityFile } from '../../../node/identity/identity.ts';
import type { Identity } from '../../../node/roles/identity.ts';
import { PersistedIdentity } from '../../../node/identity/persisted-identity.ts';
import { UnfinishedMark } from '../../../node/identity/unfinished-mark.ts';
import { LockedWorker } from '../../../node/roles/locked-worker.ts';
import type { ManagerLaunch, RoleHost, WorkerSession } from '../../../node/roles/port.ts';
import { Roles } from '../../../node/roles/roles.ts';
import type { AssignmentsMessage } from '../../../proto/gen/dispatcher.ts';
import type { Agent } from '../../../worker/agent/agent.ts';
import type { PeerSockets } from '../../../worker/probes/port.ts';
import { ProxyClient } from '../../../worker/proxy/client.ts';
import type { PublishedPorts, ServiceNames } from '../../../worker/proxy/port.ts';
import { DiskOwner } from '../../../worker/disk/disk-owner.ts';
import { startWorker } from '../../../worker/worker.ts';
import { productInfo } from '../../lib/api-fixture.ts';
import { noPushedImages } from '../compose/images.ts';
import type { Registry } from '../compose/registry.ts';
import type { Shipping } from '../compose/shipping.ts';
import type { MemoryNetwork } from '../../lib/fakes/memory-net.ts';
import type { Autolock } from '../faults/autolock.ts';
import type { SimConsensus } from './consensus.ts';
import { heldDisk } from './held-disk.ts';
import { Incarnation, ProcessClock } from './incarnation.ts';
import { joinCluster, renewIdentity } from './joining.ts';
import type { Machine } from './machine.ts';
import { SimManagerRole } from './manager-role.ts';
import { SimNodeControl } from './node-control.ts';
import { watchWarnings, type NodeWarnings } from './node-warnings.ts';
import { noteSessions } from './note-sessions.ts';
import type { SimOptions } from '../runner/options.ts';
import type { RaftWatch } from '../checks/raft-watch.ts';
import type { PeerNetwork } from '../network/peer-network.ts';
import { noPlantedParts, type PlantedParts } from '../planted/planted-parts.ts';
import { ProcessEngine, type EngineHooks } from './process-engine.ts';
import { recordEndpoints } from './record-endpoints.ts';
import type { SimClock } from '../runner/sim-clock.ts';
import { TraceLog, type Trace } from '../runner/trace.ts';
import type { BackupStorage } from '../volumes/backups.ts';
import { volumeParts } from '../volumes/worker-parts.ts';
import { uncompressed } from '../../lib/fakes/uncompressed.ts';

export const identityFolder = '/node';
const workerFolder = '/worker';
const paths = { raft: '/raft' };
/** How long the proxy may keep open connections when the node leaves, milliseconds. */
const proxyLeaveGraceMs = 1000;
/**
 * Matches the error states that injected faults may leave a node in. Any other error fails the
 * simulation.
 */
const expectedErrors = /leave it with --force|cannot start yet/;
/** A no-op tracker of the node's IP address, because simulated machines never change theirs. */
const fixedAddress = {
  warning: undefined,
  poll: () => Promise.resolve(),
  handleSession: () => undefined,
  run: () => Promise.resolve(),
};
/**
 * The longest time that a restarted, locked manager waits for its unlock key, in virtual
 * milliseconds.
 */
const lockedMsMax = 1000;
const never = new AbortController().signal;

export interface DaemonParts {
  readonly node: Machine;
  /** The ordinal of this daemon start on its node, from 1. */
  readonly run: number;
  readonly options: SimOptions;
  readonly clock: SimClock;
  readonly random: Random;
  readonly trace: Trace;
  readonly engine: EngineApi;
  readonly network: MemoryNetwork;
  readonly peers: PeerNetwork;
  readonly peerSockets: PeerSockets | undefined;
  /** Present in runs with a Compose user. */
  readonly taskSockets: TaskSockets | undefined;
  readonly registry: Registry;
  readonly shipping: Shipping | undefined;
  /**
   * Returns the Raft invariant checker for a cluster incarnation. A forced recovery starts a new
   * incarnation.
   */
  readonly raftWatch: (incarnation: number) => RaftWatch;
  readonly autolock: Autolock;
  readonly backupStorage: BackupStorage;
  readonly hooks: EngineHooks;
  readonly assigned: (nodeId: string, message: AssignmentsMessage) => void;
  readonly dialer: (daemon: Daemon) => RpcDialer;
  /** Called with each new manager before it applies any entry. */
  readonly managerCreated: (manager: Manager) => void;
  readonly led: (raftId: number, leadership: Leadership) => void;
  /** Called when the node enters an error state that needs an operator. */
  readonly degraded: (reason: string) => void;
  readonly failed: (error: unknown) => void;
  readonly planted?: PlantedParts;
}

export interface StartOptions {
  /**
   * The initial cluster state and this node's identity, given only when the node initialises a new
   * cluster.
   */
  readonly bootstrap?: Bootstrap;
  readonly identity?: Identity;
}

/** One run of a node's daemon: production code over simulated ports, wired like the real daemon. */
export class Daemon {
  /** The daemon's simulated main thread, which faults can pause or kill. */
  readonly life: Incarnation = new Incarnation(() => this.#parts.node.wokeUp?.(this));
  /**
   * The consensus thread. It ends with the process, but keeps running while the main thread is
   * paused.
   */
  readonly thread: Incarnation = new Incarnation(() => this.#parts.node.wokeUp?.(this));
  readonly name: string;
  readonly handler: Handler;
  readonly clock: ProcessClock;
  /**
   * The ids of the tasks to which this node's proxy sends connections; undefined until the first
   * endpoints are applied.
   */
  endpoints: ReadonlySet<string> | undefined;
  readonly #parts: DaemonParts;
  readonly #planted: PlantedParts;
  readonly #log: TraceLog;
  readonly #disk: Disk;
  readonly #file: IdentityFile;
  readonly #unfinished: UnfinishedMark;
  readonly #streams = new Set<ByteStream>();
  readonly #engine: EngineApi;
  readonly #commands: Commands = {
    run: (command, signal) => this.life.hold(this.#parts.node.kernel.run(command, signal)),
  };
  readonly #proxy: PublishedPorts;
  /** Only if the managers serve certificates and the users of routes. */
  readonly #certificates: ProxyClient | undefined;
  readonly #serviceNames: ServiceNames;
  readonly #warnings: NodeWarnings | undefined;
  #starting: Promise<void> | undefined;
  /** True once the daemon has checked its disk for a cluster identity. */
  #hasLooked = false;
  #identity: PersistedIdentity | undefined;
  #roles: Roles | undefined;
  /** The daemon's running manager role; undefined on a worker. */
  #role: SimManagerRole | undefined;
  #managerRuns = 0;
  #isEnding = false;

  constructor(parts: DaemonParts) {
    const { node, clock } = parts;
    this.#parts = parts;
    this.#planted = parts.planted ?? noPlantedParts;
    this.name = node.name;
    this.clock = new ProcessClock(clock, this.life, () => node.skewMs);
    this.#disk = heldDisk(node.disk, this.life);
    this.#file = parts.autolock.identityFile(this.#disk, identityFolder);
    this.#unfinished = new UnfinishedMark(this.#disk, identityFolder);
    this.#log = new TraceLog(parts.trace, node.name, () => this.life.isDead);
    this.life.onEnd(() => {
      for (const stream of this.#streams) stream.destroy();
    });
    const engine = new ProcessEngine(parts.engine, this.life, parts.hooks);
    this.#engine = this.#planted.engine(engine);
    const client = this.#proxyClient();
    this.#serviceNames = client;
    const proxy = recordEndpoints(client, (taskIds) => {
      this.endpoints = taskIds;
    });
    this.#proxy = this.#planted.publishedPorts(proxy);
    this.#certificates = this.#planted.managerParts.https && client;
    const watched = { ...parts, disk: this.#disk, clock: this.clock, log: this.#log };
    this.#warnings = watchWarnings(watched, () => this.#roles, this.#failed);
    this.handler = this.#createHandler();
  }

  /**
   * The daemon's Docker Engine client. Its responses arrive only while the daemon's process runs.
   */
  get engine(): EngineApi {
    return this.#engine;
  }

  get identity(): Identity | undefined {
    return this.#identity?.current;
  }

  get agent(): Agent | undefined {
    return this.#roles?.agent;
  }

  get manager(): Manager | undefined {
    return this.#role?.manager;
  }

  get consensus(): SimConsensus | undefined {
    return this.#role?.consensus;
  }

  /** The manager's RPC server, to which other nodes connect; undefined on a worker. */
  get server(): MemoryRpcServer | undefined {
    return this.#role?.server;
  }

  get isServing(): boolean {
    return this.#role?.isServing === true;
  }

  /** The identity that this daemon presents to RPC servers, in place of a TLS certificate. */
  peerIdentity(): PeerIdentity {
    const identity = this.identity;
    const host = this.#parts.node.address;
    if (identity === undefined)
      return { nodeId: asId(''), clusterId: asId(''), role: 'anyone', host };
    const { nodeId, clusterId, role, raftId } = identity;
    return { nodeId, clusterId, role, raftId, host };
  }

  /**
   * Kills the daemon's main and consensus threads.
   * @param isHeard true if the machine stays up and resets the daemon's connections
   */
  kill(isHeard: boolean): void {
    this.life.kill();
    this.thread.kill();
    this.#role?.killed(isHeard);
  }

  pause(): void {
    this.life.pause();
    this.thread.pause();
  }

  resume(): void {
    this.thread.resume();
    this.life.resume();
  }

  /**
   * Resumes the cluster stored on disk, or initialises one, and resolves once the roles serve.
   * Without a cluster the daemon waits to join one.
   */
  async start(how: StartOptions = {}): Promise<void> {
    this.#starting = this.#start(how).catch(this.#failed);
    await this.#starting;
  }

  /**
   * Simulates `docker swarm join`, and resolves once a manager has accepted the node.
   * @throws ShoalError if the join failed or its response was lost
   */
  async join(request: {
    readonly manager: { readonly nodeId: string; readonly address: string };
    readonly keyNumber: number;
    readonly token: string;
  }): Promise<void> {
    const { address } = this.#parts.node;
    this.#requireLook();
    await this.#unfinished.set();
    await using channel = this.#parts.dialer(this).dial(request.manager);
    const deadline = { clock: this.clock, durationMs: limits.joinAttemptMs, signal: never };
    const identity = await withDeadline(deadline, (signal) =>
      joinCluster(channel, { ...request, address }, signal),
    );
    await this.#file.save(identity);
    await this.#unfinished.clear();
    this.#identity = new PersistedIdentity(this.#file, identity, true);
    void this.start();
  }

  /**
   * Simulates `docker swarm init --force-new-cluster`, and resolves once this node serves as the
   * only manager.
   * @throws ShoalError if the node is not a manager
   */
  async recover(): Promise<void> {
    this.#requireLook();
    const identity = this.#identity;
    if (identity?.current.role !== 'manager')
      throw new ShoalError('notSwarmManager', '--force-new-cluster works only on a manager');
    await this.#endRoles();
    const { nodeId, managers, incarnation } = identity.current;
    await identity.change({
      managers: managers.filter((manager) => manager.nodeId === nodeId),
      recoversAs: laterIncarnation(incarnation, this.clock.wallMs()),
    });
    await this.start();
  }

  /**
   * Simulates `docker swarm leave --force`.
   * @throws ShoalError if the node cannot leave yet, for example while its engine is down
   */
  async leave(): Promise<void> {
    this.#requireLook();
    await this.#engine.ping(never);
    await this.agent?.announce('leaving');
    await this.#endRoles();
    await this.#proxy.stop(proxyLeaveGraceMs, never);
    const identity = this.#identity?.current;
    if (identity !== undefined)
      await sweepNode(
        { engine: this.#engine, commands: this.#commands, log: this.#log },
        identity.nodeId,
        never,
      );
    await this.#forget();
  }

  /** Shuts the daemon down gracefully, as SIGTERM does. */
  async stop(): Promise<void> {
    this.#isEnding = true;
    await this.agent?.announce('returning');
    await this.#endRoles();
  }

  async #start({ bootstrap, identity }: StartOptions): Promise<void> {
    const known = identity ?? (await this.#load());
    if (known === undefined) await this.#clearWaste();
    this.#hasLooked = true;
    if (known === undefined || this.#isEnding) return;
    const { index, boots } = this.#parts.node;
    const machine = {
      id: `m${index}`,
      boot: `b${boots}`,
      state: 'holder',
      uuid: '',
      macs: [],
      kernel: '',
    } as const;
    const kept = new PersistedIdentity(this.#file, { ...known, machine }, bootstrap === undefined);
    this.#identity = kept;
    const roles = this.#newRoles(kept, bootstrap);
    this.#roles = roles;
    try {
      await roles.start();
    } catch (error) {
      if (this.#roles === roles) throw error;
    }
    if (bootstrap !== undefined) await kept.save();
  }

  /**
   * Loads the node's identity. A locked node keeps its tasks running without a manager session
   * until the operator enters the unlock key.
   */
  async #load(): Promise<Identity | undefined> {
    const locked = await this.#file.loadLocked();
    if (locked === undefined) return await this.#file.load();
    const identity = new PersistedIdentity(this.#file, locked, false);
    await using worker = new LockedWorker({
      startWorker: (session) => this.#startWorker(identity, session),
      log: this.#log,
      failed: this.#failed,
    });
    await worker.start();
    await this.clock.sleep(this.#parts.random.fork('unlock').below(lockedMsMax), never);
    return await this.#parts.autolock.unlock(this.#file);
  }

  /**
   * Like the real daemon, deletes the leftovers of an interrupted leave. Any other unexpected Raft
   * log is an error.
   */
  async #clearWaste(): Promise<void> {
    if (await this.#unfinished.isSet()) await this.#forget();
    if (await this.#disk.exists(paths.raft))
      throw new Error('there is a log, and no identity to which it belongs');
  }

  async #forget(): Promise<void> {
    await this.#unfinished.set();
    await this.#file.remove();
    for (const path of [paths.raft, workerFolder]) await this.#disk.removeTree(path);
    await this.#disk.syncDirectory('/');
    await this.#disk.removeTree(identityFolder);
    this.#identity = undefined;
  }

  #requireLook(): void {
    if (!this.#hasLooked) throw new ShoalError('unavailable', 'the node is starting');
  }

  async #endRoles(): Promise<void> {
    const roles = this.#roles;
    this.#roles = undefined;
    await roles?.[Symbol.asyncDispose]();
    await this.#starting;
  }

  readonly #failed = (error: unknown): void => {
    if (!this.life.isDead && !this.#isEnding) this.#parts.failed(error);
  };

  #newRoles(identity: PersistedIdentity, bootstrap: Bootstrap | undefined): Roles {
    const host: RoleHost = {
      startWorker: (session) => this.#startWorker(identity, session),
      newManager: (launch) => this.#newManager(launch),
      requireManagerPorts: () => Promise.resolve(),
      newAddressTracker: () => fixedAddress,
      renewCertificate: renewIdentity,
      newDataKey: () => identity.current.dataKey,
    };
    return new Roles({
      identity,
      host,
      net: {
        dialer: this.#parts.dialer(this),
        renew: () => undefined,
        [Symbol.asyncDispose]: () => Promise.resolve(),
      },
      managersAt: [],
      paths,
      disk: this.#disk,
      clock: this.clock,
      random: this.#parts.random,
      log: this.#log,
      bootstrap,
      degraded: (reason) => {
        if (!expectedErrors.test(reason)) this.#failed(new Error(reason));
        else if (!this.life.isDead) this.#parts.degraded(reason);
      },
      recovered: () => undefined,
      displaced: () => this.#failed(new Error('the machine that held a node first was displaced')),
      failed: this.#failed,
    });
  }

  #newManager(launch: ManagerLaunch): SimManagerRole {
    this.#managerRuns += 1;
    const { node, options, clock, random, peers, led } = this.#parts;
    const role = new SimManagerRole({
      ...launch,
      node,
      options,
      life: this.life,
      thread: this.thread,
      clock: this.clock,
      world: clock,
      trees: this.#parts.shipping && { disk: this.#disk, directory: `${paths.raft}/trees` },
      threadDisk: heldDisk(node.disk, this.thread),
      random: random.fork(`manager ${this.#managerRuns}`),
      log: this.#log,
      dialer: this.#parts.dialer(this),
      peers,
      raftWatch: this.#parts.raftWatch,
      nodeWarnings: this.#warnings,
      planted: this.#planted,
      led: (leadership) => {
        led(launch.identity.raftId, leadership);
      },
      failed: (error) => {
        // Fail the simulation on a corrupt Raft log. The daemon would replace the log, but no
        // simulated fault should corrupt one.
        if (isShoalError(error, 'corrupt') && this.#role === role) this.#failed(error);
        else launch.failed(error);
      },
      ending: () => {
        if (this.#role === role) this.#role = undefined;
      },
    });
    this.#role = role;
    this.#parts.managerCreated(role.manager);
    return role;
  }

  async #startWorker(identity: PersistedIdentity, session: WorkerSession): Promise<Agent> {
    const { node, random, shipping } = this.#parts;
    const { clock } = this;
    const room = new DiskOwner({ read: node.space.read, clock, log: this.#log });
    const shipped = shipping?.workerParts(
      node,
      { life: this.life, clock, disk: this.#disk },
      workerFolder,
    );
    return await startWorker({
      ...session,
      room,
      compression: uncompressed,
      ...this.#planted.volumeParts(volumeParts(this.#parts, this)),
      nodeId: identity.current.nodeId,
      hostname: node.name,
      engine: this.#engine,
      commands: this.#commands,
      peerSockets: this.#parts.peerSockets,
      taskSockets: this.#parts.taskSockets,
      ...shipped,
      engineImages:
        this.#parts.taskSockets &&
        this.#parts.registry.imagesOf(node.engine, shipped?.engineImages ?? noPushedImages),
      publishedPorts: this.#proxy,
      routeCertificates: this.#certificates,
      serviceNames: this.#serviceNames,
      disk: this.#disk,
      probeDisks: async () => {
        await clock.sleep(node.syncMs + node.diskSlowMs / 2, never);
        await this.life.hold(node.storage.pass());
      },
      files: node.files,
      directory: workerFolder,
      clock,
      random,
      log: this.#log,
      hostNetworks: { read: () => [], lastRead: () => [], interfaceWithin: () => undefined },
      connect: async (signal) => this.#noted(await session.connect(signal), identity),
      replaceManager: session.replaceManager,
      describe: (description) => ({
        ...description,
        ...this.#warnings?.describe(description),
        dataPathAddress: node.address,
        levelMax: newestLevel,
        resticVersion: '0.12.1',
        rebootRequired: true,
      }),
    });
  }

  #noted(channel: RpcChannel, identity: PersistedIdentity): RpcChannel {
    const { sessionIds } = this.#parts.node;
    return noteSessions(this.#planted.channel(channel), {
      session: (sessionId) => {
        if (sessionIds.at(-1) !== sessionId) sessionIds.push(sessionId);
      },
      assignments: (message) => {
        this.#parts.assigned(identity.current.nodeId, message);
      },
    });
  }

  #proxyClient(): ProxyClient {
    const { node, random, run } = this.#parts;
    const { proxy } = node;
    const client = new ProxyClient({
      net: this.#net(),
      clock: this.clock,
      random: random.fork('proxy'),
      log: this.#log,
      spawner: { spawn: () => this.life.hold(proxy.spawn()) },
      socketPath: proxy.socketPath,
      pid: 10_000 + run,
      build: 'virtual',
    });
    client.run(new AbortController().signal).catch(this.#failed);
    return client;
  }

  /**
   * Returns the daemon's network interface. The streams that it dials are destroyed when the
   * daemon's process ends.
   */
  #net(): Net {
    const net = this.#parts.network.host(this.name);
    return {
      listen: (address, accept) => net.listen(address, accept),
      dial: async (address, signal) => {
        const stream = await this.life.hold(net.dial(address, signal));
        this.#streams.add(stream);
        return stream;
      },
      connect: (address, outcome) => net.connect(address, outcome),
    };
  }

  #createHandler(): Handler {
    return createApi({
      control: new SimNodeControl(() => {
        const api = this.isServing ? this.manager?.api : undefined;
        const shown = api === undefined ? undefined : this.#planted.api(api);
        return { identity: this.identity, api: shown };
      }),
      engine: this.#parts.registry.httpOf(this.#parts.node.engine),
      clock: this.clock,
      log: this.#log,
      random: this.#parts.random.fork('api'),
      product: productInfo,
    });
  }
}
