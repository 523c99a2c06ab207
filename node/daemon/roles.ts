import { TmpfsFiles } from '../../common/platform/tmpfs-files.ts';
import type { ClusterApi, ClusterEvent } from '../../common/ports/cluster-api.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { Commands } from '../../common/ports/commands.ts';
import type { Disk } from '../../common/ports/disk.ts';
import type { EngineApi } from '../../common/ports/engine-api.ts';
import type { Entropy } from '../../common/ports/entropy.ts';
import type { Log } from '../../common/ports/log.ts';
import type { Metrics } from '../../common/ports/metrics.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import type { Random } from '../../common/pure/random.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type { Founding } from '../../manager/founding.ts';
import { divergence, isDivergence } from '../../manager/membership/state-votes.ts';
import { newestLevel, oldestLevel } from '../../manager/store/levels.ts';
import type { SessionMessage } from '../../proto/gen/dispatcher.ts';
import type { Agent } from '../../worker/agent/agent.ts';
import type { PublishedPorts, ServiceNames } from '../../worker/proxy/port.ts';
import type { ContainerAttachments } from '../../worker/attachments/port.ts';
import { startWorker } from '../../worker/worker.ts';
import type { DataRootPaths } from '../dataroot/data-root.ts';
import { issuerFacts } from '../identity/certificate.ts';
import type { KeptIdentity } from '../identity/kept-identity.ts';
import type { ClusterNet } from './cluster-net.ts';
import type { DiskWatch } from './disk-watch.ts';
import type { NodeNetwork } from '../../proto/gen/dispatcher.ts';
import { readHostPort, type Interfaces } from './addresses.ts';
import { HostWatch } from './host-watch.ts';
import { ManagerRole } from './manager-role.ts';
import { Membership } from './membership.ts';
import { OwnAddress } from './own-address.ts';
import { requireManagerPorts } from './ports-check.ts';
import { SessionWays } from './session-ways.ts';

/** Wait before a manager that could not start is started again, milliseconds. */
const managerRetryMs = 5000;

export interface RolesParts {
  readonly identity: KeptIdentity;
  /** The roles' from now on: it ends with them. */
  readonly net: ClusterNet;
  readonly hostname: string;
  /** `--advertise-addr` of the daemon; empty when it was not given. */
  readonly advertise: string;
  /** Where managers may be beside the addresses of before: host:port. */
  readonly managersAt: readonly string[];
  readonly interfaces: () => Interfaces;
  readonly paths: DataRootPaths;
  readonly disk: Disk;
  readonly room: DiskWatch;
  readonly engine: EngineApi;
  readonly commands: Commands;
  readonly publishedPorts: PublishedPorts;
  readonly serviceNames: ServiceNames;
  readonly clock: Clock;
  readonly random: Random;
  readonly entropy: Entropy;
  readonly log: Log;
  /** Takes what the manager counts; nobody when absent. */
  readonly metrics?: Metrics;
  /** Only when the cluster is being founded. */
  readonly founding: Founding | undefined;
  /** Takes what users are shown of each change. */
  readonly noteEvent: (event: ClusterEvent) => void;
  /** Something that people have to see and mend: what runs goes on. @param reason in words */
  readonly degraded: (reason: string) => void;
  /** The roles are as the cluster wants them, after `degraded` or not. */
  readonly mended: () => void;
  /** The roles cannot go on: the process must end. */
  readonly failed: (error: unknown) => void;
}

/**
 * The roles that a node holds in its swarm, created and disposed within the running process: always the worker, and the manager while the cluster
 * says so.
 *
 * The worker begins first: what ran before goes on, whatever becomes of the manager.
 */
export class Roles implements AsyncDisposable {
  readonly #parts: RolesParts;
  readonly #group = new TaskGroup();
  readonly #ways: SessionWays;
  readonly #membership: Membership;
  readonly #address: OwnAddress;
  readonly #heardOnce = Promise.withResolvers<void>();
  #agent: Agent | undefined;
  #manager: ManagerRole | undefined;
  /** A cluster is founded once: not by a manager that the node becomes later. */
  #isFirstManager = true;
  #hasStarted = false;
  #starting: Promise<void> = Promise.resolve();
  #ending: Promise<void> | undefined;

  constructor(parts: RolesParts) {
    this.#parts = parts;
    const { identity, managersAt, net, clock, random } = parts;
    this.#ways = new SessionWays({
      identity,
      managersAt,
      dialer: net.dialer,
      clock,
      random: random.fork('session ways'),
      ownManager: () => {
        const manager = this.#manager;
        // Where there is no other one the node waits for its own.
        const isOnly = !this.#membership.knowsOthers && manager?.isServing === true;
        return manager?.servesNodes === true || isOnly ? manager : undefined;
      },
    });
    this.#membership = new Membership({
      ...parts,
      random: random.fork('membership'),
      startManager: () => {
        this.#spawnManager(async (signal) => {
          await this.#tryManager(signal);
        });
      },
      endManager: async () => {
        await this.#endManager();
        parts.mended();
      },
      reconnect: () => {
        this.#ways.reset();
      },
    });
    this.#address = new OwnAddress({
      ...parts,
      dialer: net.dialer,
      ownManager: () => (this.#manager?.isServing === true ? this.#manager.channel() : undefined),
    });
    // Nobody may be waiting when the roles end.
    this.#heardOnce.promise.catch(() => undefined);
  }

  /**
   * Starts the roles; resolves once they serve: the manager answers, or a manager elsewhere has taken the worker's session.
   * @throws ShoalError when they cannot; the roles have ended then
   */
  async start(): Promise<void> {
    const starting = this.#start();
    this.#starting = starting.catch(() => undefined);
    try {
      await starting;
      this.#hasStarted = true;
    } catch (error) {
      await this[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** The cluster, while this node's manager serves. */
  get api(): ClusterApi | undefined {
    return this.#manager?.isServing === true ? this.#manager.api : undefined;
  }

  get networks(): readonly NodeNetwork[] {
    return this.#agent?.networks ?? [];
  }

  get attachments(): ContainerAttachments | undefined {
    return this.#agent?.attachments;
  }

  get warnings(): readonly string[] {
    const { warning } = this.#address;
    const { failures } = this.#parts.publishedPorts.status();
    return [
      ...(warning === undefined ? [] : [warning]),
      ...(this.#agent?.warnings ?? []),
      ...failures.map(
        ({ port, protocol, error }) =>
          `published port ${port}/${protocol} cannot be served on this node: ${error}`,
      ),
    ];
  }

  /** Before the daemon ends in order, and is to be started again: the managers wait for the node, and move nothing away from it. */
  async announceReturn(): Promise<void> {
    await this.#agent?.announceReturn();
  }

  /** Sessions end first, then the manager finishes what is in flight; containers and proxy stay as they are. Twice is harmless. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#ending ??= this.#end();
    await this.#ending;
  }

  async #end(): Promise<void> {
    this.#group.abort();
    this.#heardOnce.reject(new ShoalError('cancelled', 'the roles of this node end'));
    await this.#ways[Symbol.asyncDispose]();
    // A start that waits for its manager is cut short; whatever it has made by then ends, too.
    if (!this.#hasStarted) await this.#endManager();
    await this.#starting;
    await this.#agent?.[Symbol.asyncDispose]();
    await this.#endManager();
    await this.#group[Symbol.asyncDispose]();
    await this.#parts.net[Symbol.asyncDispose]();
  }

  async #start(): Promise<void> {
    const failure = Promise.withResolvers<never>();
    failure.promise.catch(() => undefined);
    await this.#startWorker((error) => {
      failure.reject(error);
      if (this.#hasStarted) this.#parts.failed(error);
    });
    this.#group.signal.throwIfAborted();
    await Promise.race([this.#begin(), failure.promise]);
  }

  async #begin(): Promise<void> {
    const { identity } = this.#parts;
    await this.#address.look();
    this.#group.spawn('address', (signal) => this.#address.run(signal));
    this.#group.spawn('membership', (signal) => this.#followMembership(signal));
    const isServing = identity.current.role === 'manager' && (await this.#firstManager());
    // Also where the cluster took the role away meanwhile.
    if (!isServing) await this.#heardOnce.promise;
  }

  async #followMembership(signal: AbortSignal): Promise<void> {
    try {
      await this.#membership.run(signal);
    } catch (error) {
      if (!signal.aborted) this.#fail(error, 'the role of this node cannot be changed');
    }
  }

  /** The manager with which the node begins. @returns as `#startManager` */
  async #firstManager(): Promise<boolean> {
    const { identity, founding } = this.#parts;
    const { signal } = this.#group;
    // Whoever founds or recovers a cluster is told at once what is in the way.
    const isAskedFor = founding !== undefined || identity.current.recoversAs !== undefined;
    if (this.#membership.knowsOthers && !isAskedFor) return await this.#tryManager(signal);
    if (!isAskedFor) return await this.#insistOnManager(signal);
    await this.#membership.regainLog(signal);
    return await this.#startManager();
  }

  /** Starts the manager. Where it cannot start, people are told so, and the worker goes on under the others. @returns as `#startManager` */
  async #tryManager(signal: AbortSignal): Promise<boolean> {
    try {
      return await this.#insistOnManager(signal);
    } catch (error) {
      if (this.#ending !== undefined) return false;
      this.#fail(error, 'the manager of this node cannot start');
      return false;
    }
  }

  /** A node that neither has its manager nor says why would be no use to anybody. */
  #spawnManager(job: (signal: AbortSignal) => Promise<void>): void {
    this.#group.spawn('manager', async (signal) => {
      try {
        await job(signal);
      } catch (error) {
        if (!signal.aborted) this.#parts.failed(error);
      }
    });
  }

  /**
   * A manager whose log turned out to be too old gets another one; one whose state is wrong stops, and the worker goes on under the others. All else that
   * ends a manager ends the process.
   */
  async #outlive(error: unknown, signal: AbortSignal): Promise<void> {
    if (isDivergence(error)) {
      this.#fail(error, 'the manager of this node has stopped');
      await this.#endManager();
      return;
    }
    if (!(await this.#isLogSetAside(error))) {
      this.#parts.failed(error);
      return;
    }
    this.#parts.log.at('error', 'the manager of this node begins anew', { error });
    await this.#endManager();
    await this.#tryManager(signal);
  }

  /** True when the log turned out to be too old, and there are others from whom this node gets another one. */
  async #isLogSetAside(error: unknown): Promise<boolean> {
    return isShoalError(error, 'corrupt') && (await this.#membership.canRegainLog());
  }

  /** Starts the manager, again while what is in its way may pass and the node is to have it. @returns as `#startManager` */
  async #insistOnManager(signal: AbortSignal): Promise<boolean> {
    const { identity, clock, mended } = this.#parts;
    let { raftId } = identity.current;
    while (identity.current.raftId === raftId) {
      try {
        if (await this.#membership.regainLog(signal)) ({ raftId } = identity.current);
        const isServing = await this.#startManager();
        if (isServing) mended();
        return isServing;
      } catch (error) {
        if (this.#ending !== undefined) throw error;
        await this.#endManager();
        if (await this.#isLogSetAside(error)) continue;
        if (!mayPass(error)) throw error;
        this.#fail(error, 'the manager of this node cannot start yet');
      }
      await clock.sleep(managerRetryMs, signal);
    }
    return false;
  }

  #fail(error: unknown, what: string): void {
    if (!isShoalError(error)) {
      this.#parts.failed(error);
      return;
    }
    this.#parts.log.at('error', 'a role of this node failed', { error });
    this.#parts.degraded(`${what}: ${error.message}`);
  }

  /** @returns false when the role was taken away before it served */
  async #startManager(): Promise<boolean> {
    const { identity, paths } = this.#parts;
    const founding = this.#isFirstManager ? this.#parts.founding : undefined;
    this.#isFirstManager = false;
    this.#group.signal.throwIfAborted();
    const { raftId } = identity.current;
    await this.#prepareManager();
    // One that another change of the role has left: two would write one log.
    await this.#endManager();
    this.#group.signal.throwIfAborted();
    // Meanwhile the role may have been taken away, or given anew under another number, or the node expelled.
    const isOther = identity.current.raftId !== raftId || identity.current.role !== 'manager';
    if (isOther || this.#membership.isExpelled || this.#membership.isChanging) return false;
    const manager: ManagerRole = new ManagerRole({
      ...this.#parts,
      identity: identity.current,
      directory: paths.raft,
      founding,
      belongs: async (incarnation) => {
        const { current } = identity;
        // Of its own log the manager may not have taken in all yet: an incarnation never goes back.
        if (incarnation > current.incarnation || current.recoversAs !== undefined)
          await identity.change({ incarnation, recoversAs: undefined });
      },
      removed: (incarnation) => {
        if (this.#manager === manager) this.#membership.removed(incarnation);
      },
      failed: (error) => {
        if (this.#manager !== manager) return;
        if (isDivergence(error)) this.#keepDivergence(raftId);
        if (manager.isServing) this.#spawnManager((signal) => this.#outlive(error, signal));
      },
    });
    this.#manager = manager;
    try {
      await manager.start();
    } catch (error) {
      if (this.#manager !== manager) return false;
      throw error;
    }
    this.#spawnManager((signal) => this.#ways.moveToOwnManager(signal));
    return true;
  }

  /** @throws ShoalError why no manager may start here now */
  async #prepareManager(): Promise<void> {
    const { identity } = this.#parts;
    const { raftId, divergedRaftId, listenAddress } = identity.current;
    if (divergedRaftId === raftId)
      throw divergence('the state of this manager differs from that of the others');
    // It takes the port of the cluster only once it votes: to fail at that then may cost the others their quorum.
    if (this.#manager === undefined) await requireManagerPorts(readHostPort(listenAddress));
    // Begun logs are never begun anew under the same number.
    if (identity.current.raftId === raftId && !identity.current.hasLog)
      await identity.change({ hasLog: true });
  }

  /** Else the next start of the daemon would serve what is wrong until managers compare again. */
  #keepDivergence(raftId: number): void {
    const { identity, log } = this.#parts;
    identity.change({ divergedRaftId: raftId }).catch((error: unknown) => {
      log.at('error', 'it could not be kept that the state of this manager is wrong', { error });
    });
  }

  async #endManager(): Promise<void> {
    const manager = this.#manager;
    this.#manager = undefined;
    await manager?.[Symbol.asyncDispose]();
  }

  async #startWorker(failed: (error: unknown) => void): Promise<void> {
    const { identity, engine, disk, paths, clock, random, log } = this.#parts;
    const { nodeId, trustRootPem } = identity.current;
    const tls = { trustRootPem, ...issuerFacts(trustRootPem) };
    const host = new HostWatch(this.#parts);
    const agent = await startWorker({
      nodeId,
      hostname: this.#parts.hostname,
      engine,
      commands: this.#parts.commands,
      metrics: this.#parts.metrics,
      publishedPorts: this.#parts.publishedPorts,
      serviceNames: this.#parts.serviceNames,
      disk,
      files: new TmpfsFiles(nodeId),
      directory: paths.worker,
      clock,
      random,
      log,
      hostNetworks: host,
      connect: (signal) => this.#ways.connect(signal),
      describe: (description) => ({
        ...description,
        ...tls,
        ...host.describe(),
        levelMin: oldestLevel,
        levelMax: newestLevel,
      }),
      heard: (message) => {
        this.#hear(message);
      },
      sessionEnded: (error) => {
        if (isShoalError(error, 'notFound')) this.#membership.doubt();
      },
    });
    this.#agent = agent;
    agent.settled().catch(failed);
    if (this.#group.signal.aborted) return;
    const changed = (): void => {
      agent.describeAgain();
    };
    this.#group.spawn('host networks', (signal) => host.run(changed, signal));
  }

  #hear(message: SessionMessage): void {
    this.#membership.hear(message);
    this.#address.hear(message);
    this.#heardOnce.resolve();
  }
}

/** A port that somebody else has for a moment, or a disk that fails once or is full. */
function mayPass(error: unknown): boolean {
  return (
    isShoalError(error, 'unavailable') ||
    isShoalError(error, 'storageFailed') ||
    isShoalError(error, 'limitExceeded')
  );
}
