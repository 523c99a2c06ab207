import type { ClusterApi } from '../../proto/ports/cluster-api.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { Disk } from '../../common/ports/disk.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import type { Random } from '../../common/pure/random.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type { Bootstrap } from '../../manager/bootstrap/bootstrap.ts';
import type { Agent } from '../../worker/agent/agent.ts';
import type { IdentityStore } from './identity.ts';
import { ManagerSelector } from './manager-selector.ts';
import { ManagerSupervisor } from './manager-supervisor.ts';
import { RoleTracker } from './role-tracker.ts';
import type {
  AddressTracker,
  CertificateRenewer,
  LocalManager,
  RoleHost,
  RoleNet,
  WorkerSession,
} from './port.ts';
import { MachineClaim } from './machine-claim.ts';

export interface RolesParts {
  readonly identity: IdentityStore;
  readonly host: RoleHost;
  /** The node's cluster connections. `Roles` owns and disposes them. */
  readonly net: RoleNet;
  /** `--managers`: manager addresses (host:port) to try besides the address book. */
  readonly managersAt: readonly string[];
  readonly paths: { readonly raft: string };
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** The initial state of a new cluster. Set only during `swarm init`. */
  readonly bootstrap: Bootstrap | undefined;
  /** Reports a problem that the operator must fix. Whatever runs keeps running. */
  readonly degraded: (reason: string) => void;
  /** The node holds the role that the cluster wants. Clears an earlier `degraded`. */
  readonly recovered: () => void;
  /** Another machine holds the node. The caller must replace these roles with new ones, which wait. */
  readonly displaced: () => void;
  /** The roles cannot continue: the process must end. */
  readonly failed: (error: unknown) => void;
}

/**
 * Runs the roles of a swarm member: always the worker, and the manager while the cluster grants that role.
 *
 * The worker starts first, so that existing tasks keep running even if the manager cannot start.
 */
export class Roles implements AsyncDisposable {
  readonly #parts: RolesParts;
  readonly #group = new TaskGroup();
  readonly #selector: ManagerSelector;
  readonly #roleTracker: RoleTracker;
  readonly #manager: ManagerSupervisor;
  readonly #address: AddressTracker;
  readonly #renewer: CertificateRenewer | undefined;
  readonly #claim: MachineClaim;
  readonly #firstSession = Promise.withResolvers<void>();
  #agent: Agent | undefined;
  #hasStarted = false;
  #starting: Promise<void> = Promise.resolve();
  #ending: Promise<void> | undefined;

  constructor(parts: RolesParts) {
    this.#parts = parts;
    const { host, net, random } = parts;
    this.#claim = new MachineClaim({ ...parts, dialer: net.dialer });
    this.#selector = new ManagerSelector({
      ...parts,
      dialer: net.dialer,
      random: random.fork('session ways'),
      ownManager: () => this.#managerForAgent(),
    });
    this.#roleTracker = new RoleTracker({
      ...parts,
      random: random.fork('membership'),
      renew: host.renewCertificate,
      newDataKey: host.newDataKey,
      startManager: () => {
        this.#manager.startInBackground();
      },
      endManager: async () => {
        await this.#manager.stop();
        parts.recovered();
      },
      reconnect: () => {
        this.#selector.reset();
      },
    });
    this.#manager = new ManagerSupervisor({
      ...parts,
      roleTracker: this.#roleTracker,
      group: this.#group,
      impairment: () => this.#agent?.impairment,
      serving: (signal) => this.#selector.moveToOwnManager(signal),
      report: (error, what) => {
        this.#report(error, what);
      },
    });
    this.#address = host.newAddressTracker(
      () => this.#manager.serving?.channel(),
      () => {
        // A connection from the old address only times out, and by then the node counts as down.
        this.#selector.reset();
        this.#agent?.describeAgain();
      },
    );
    this.#renewer = host.newCertificateRenewer?.({
      localManager: () => this.#manager.serving?.channel(),
      membershipChanged: (outcome) => {
        this.#roleTracker.offer(outcome);
        if (outcome !== 'expelled') this.#claim.needsRoles();
      },
      isExpelled: () => this.#roleTracker.role.kind === 'expelled',
      degraded: parts.degraded,
      recovered: parts.recovered,
    });
    // Avoid an unhandled rejection if the roles stop while no caller awaits this promise.
    this.#firstSession.promise.catch(() => undefined);
  }

  /**
   * Resolves once the local manager serves, or a remote manager has accepted the agent's session.
   * @throws ShoalError if the roles cannot start; they are disposed then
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

  /** A value that changes with each step of the start. */
  get progress(): string {
    const { hasLog } = this.#parts.identity.current;
    return [this.#agent !== undefined, hasLog, this.#manager.revision].join();
  }

  /** The cluster API, while this node's manager serves. */
  get api(): ClusterApi | undefined {
    return this.#manager.serving?.api;
  }

  /** The node's agent; undefined until the worker has started. */
  get agent(): Agent | undefined {
    return this.#agent;
  }

  get warnings(): readonly string[] {
    const own = [this.#address.warning, this.#renewer?.warning, this.#manager.serving?.warning];
    return [...own.filter((warning) => warning !== undefined), ...(this.#agent?.warnings ?? [])];
  }

  /** Ends the session first, then the manager. Containers and the proxy keep running. Idempotent. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#ending ??= this.#end();
    await this.#ending;
  }

  async #end(): Promise<void> {
    this.#group.abort();
    this.#firstSession.reject(new ShoalError('cancelled', 'the roles of this node are stopping'));
    await this.#selector[Symbol.asyncDispose]();
    // Interrupts a start that is waiting for its manager.
    if (!this.#hasStarted) await this.#manager.stop();
    await this.#starting;
    await this.#agent?.[Symbol.asyncDispose]();
    await this.#manager.stop();
    await this.#group[Symbol.asyncDispose]();
    await this.#parts.net[Symbol.asyncDispose]();
  }

  async #start(): Promise<void> {
    this.#group.spawn('certificate', (signal) => this.#renewCertificates(signal));
    if (!this.#claim.isHolder) {
      await this.#claim.untilAdmitted(this.#group.signal);
      this.#parts.recovered();
    }
    const failure = Promise.withResolvers<never>();
    failure.promise.catch(() => undefined);
    this.#agent = await this.#parts.host.startWorker(this.#session(), this.#group);
    this.#agent.settled().catch((error: unknown) => {
      failure.reject(error);
      if (this.#hasStarted) this.#parts.failed(error);
    });
    this.#group.signal.throwIfAborted();
    await Promise.race([this.#connect(), failure.promise]);
  }

  async #connect(): Promise<void> {
    const { identity } = this.#parts;
    await this.#address.poll();
    this.#group.spawn('address', (signal) => this.#address.run(signal));
    this.#group.spawn('membership', (signal) => this.#followMembership(signal));
    const isServing = identity.current.role === 'manager' && (await this.#manager.start());
    if (!isServing) await this.#firstSession.promise;
  }

  async #followMembership(signal: AbortSignal): Promise<void> {
    try {
      await this.#roleTracker.run(signal);
    } catch (error) {
      if (!signal.aborted) this.#report(error, 'the role of this node cannot be changed');
    }
  }

  async #renewCertificates(signal: AbortSignal): Promise<void> {
    try {
      await this.#renewer?.run(signal);
    } catch (error) {
      if (!signal.aborted) this.#report(error, 'the certificate of this node cannot be renewed');
    }
  }

  #session(): WorkerSession {
    return {
      connect: (signal) => this.#selector.connect(signal),
      replaceManager: (signal) => this.#selector.replace(signal),
      machine: () => this.#claim.machine,
      heard: (message) => {
        void this.#claim.admitted();
        this.#roleTracker.handleSession(message);
        this.#address.handleSession(message);
        this.#renewer?.handleSession(message);
        this.#firstSession.resolve();
      },
      sessionEnded: (error) => {
        void this.#followVerdict(error);
        this.#renewer?.sessionEnded();
        if (isShoalError(error, 'notFound')) this.#roleTracker.requestVerification();
      },
    };
  }

  async #followVerdict(error: unknown): Promise<void> {
    if (await this.#claim.follow(error)) this.#parts.displaced();
  }

  /** The agent avoids a local manager that has lost its peers, unless no other manager is known. */
  #managerForAgent(): LocalManager | undefined {
    const manager = this.#manager.serving;
    return manager?.servesNodes === true || !this.#roleTracker.knowsOthers ? manager : undefined;
  }

  /** An expected failure degrades the node; a bug ends the process. */
  #report(error: unknown, what: string): void {
    if (!isShoalError(error)) {
      this.#parts.failed(error);
      return;
    }
    this.#parts.log.at('error', 'a role of this node failed', { error });
    this.#parts.degraded(`${what}: ${error.message}`);
  }
}
