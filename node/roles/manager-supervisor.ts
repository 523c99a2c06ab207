import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import type { TaskGroup } from '../../common/run/task-group.ts';
import type { Bootstrap } from '../../manager/bootstrap/bootstrap.ts';
import { divergence, isDivergence } from '../../manager/membership/consistency-check.ts';
import { mayRunManager } from '../lifecycle/role.ts';
import type { IdentityStore } from './identity.ts';
import type { RoleTracker } from './role-tracker.ts';
import type { LocalManager, RoleHost } from './port.ts';
import type { Impairment } from '../../proto/gen/objects.ts';

const retryMs = 5000;

export interface ManagerSupervisorParts {
  readonly identity: IdentityStore;
  readonly roleTracker: RoleTracker;
  readonly host: Pick<RoleHost, 'loadManager' | 'newManager' | 'requireManagerPorts'>;
  /** Runs the supervisor's jobs. Its signal aborts when the roles end. */
  readonly group: TaskGroup;
  readonly clock: Clock;
  readonly log: Log;
  /** The initial state of a new cluster. Only the first manager that starts receives it. */
  readonly bootstrap: Bootstrap | undefined;
  /** Runs in the background after each successful start. */
  readonly serving: (signal: AbortSignal) => Promise<void>;
  /** Reports a failure that the worker survives. `what` prefixes the error's message. */
  readonly report: (error: unknown, what: string) => void;
  readonly impairment: () => Impairment | undefined;
  readonly recovered: () => void;
  /** Reports a fatal error: the process must exit. */
  readonly failed: (error: unknown) => void;
}

/** Starts, restarts and stops the node's manager. At most one manager runs at a time. */
export class ManagerSupervisor {
  readonly #parts: ManagerSupervisorParts;
  #bootstrap: Bootstrap | undefined;
  #manager: LocalManager | undefined;

  constructor(parts: ManagerSupervisorParts) {
    this.#parts = parts;
    this.#bootstrap = parts.bootstrap;
  }

  /** The manager, while it serves. */
  get serving(): LocalManager | undefined {
    return this.#manager?.isServing === true ? this.#manager : undefined;
  }

  /** The revision of the manager's store, also while it starts. */
  get revision(): number | undefined {
    return this.#manager?.revision;
  }

  /**
   * Starts the manager of a node whose roles are starting.
   * @returns false if no manager serves: the node lost the role meanwhile, or a failure was reported
   * @throws ShoalError if the manager cannot start and the worker has no other manager to use
   */
  async start(): Promise<boolean> {
    const { identity, roleTracker, group } = this.#parts;
    // A user waits for `swarm init`, with or without --force-new-cluster: fail at once.
    if (this.#bootstrap !== undefined || identity.current.recoversAs !== undefined) {
      await roleTracker.rejoinIfLogLost(group.signal);
      return await this.#startOnce();
    }
    return await (roleTracker.knowsOthers ? this.#startOrReport() : this.#startWithRetries());
  }

  /** Starts the manager after a promotion, or under a new Raft id. */
  startInBackground(): void {
    this.#spawn(() => this.#startOrReport());
  }

  /** Stops the manager, if there is one. */
  async stop(): Promise<void> {
    const manager = this.#manager;
    this.#manager = undefined;
    await manager?.[Symbol.asyncDispose]();
  }

  async #startOrReport(): Promise<boolean> {
    const { group, report } = this.#parts;
    try {
      return await this.#startWithRetries();
    } catch (error) {
      if (!group.signal.aborted) report(error, 'the manager of this node cannot start');
      return false;
    }
  }

  /** Retries transient failures for as long as the node keeps its Raft id. */
  async #startWithRetries(): Promise<boolean> {
    const { identity, roleTracker, group, clock, report, recovered } = this.#parts;
    let { raftId } = identity.current;
    while (identity.current.raftId === raftId) {
      try {
        if (await roleTracker.rejoinIfLogLost(group.signal)) ({ raftId } = identity.current);
        const isServing = await this.#startOnce();
        if (isServing) recovered();
        return isServing;
      } catch (error) {
        if (group.signal.aborted) throw error;
        await this.stop();
        if (await this.#isLogSetAside(error)) continue;
        if (!isTransient(error)) throw error;
        report(error, 'the manager of this node cannot start yet');
      }
      await clock.sleep(retryMs, group.signal);
    }
    return false;
  }

  /** @returns false if the node lost the role before the manager served */
  async #startOnce(): Promise<boolean> {
    const { identity, roleTracker, group, serving } = this.#parts;
    const bootstrap = this.#bootstrap;
    this.#bootstrap = undefined;
    group.signal.throwIfAborted();
    const { raftId } = identity.current;
    await this.#prepare();
    // A concurrent role change may have started a manager, and two must never write one log.
    await this.stop();
    group.signal.throwIfAborted();
    const isSameMember = identity.current.raftId === raftId && identity.current.role === 'manager';
    if (!isSameMember || !mayRunManager(roleTracker.role)) return false;
    const manager = this.#newManager(bootstrap);
    this.#manager = manager;
    try {
      await manager.start();
    } catch (error) {
      if (this.#manager !== manager) return false;
      throw error;
    }
    this.#spawn(serving);
    return true;
  }

  /**
   * Checks and persists what a manager needs before it starts. @throws ShoalError if no manager may
   * start now
   */
  async #prepare(): Promise<void> {
    const { identity, host } = this.#parts;
    const { raftId, divergedRaftId, listenAddress } = identity.current;
    if (divergedRaftId === raftId)
      throw divergence('the state of this manager differs from that of the others');
    if (host.loadManager !== undefined) await host.loadManager();
    // The manager binds the cluster port only once it votes. A failure at that point could cost the cluster its quorum.
    if (this.#manager === undefined) await host.requireManagerPorts(listenAddress);
    // Persist `hasLog` first, so that a node that loses its log never restarts empty under the same Raft id.
    if (identity.current.raftId === raftId && !identity.current.hasLog)
      await identity.change({ hasLog: true });
  }

  #newManager(bootstrap: Bootstrap | undefined): LocalManager {
    const { identity, roleTracker, host } = this.#parts;
    const { raftId } = identity.current;
    const manager: LocalManager = host.newManager({
      identity: identity.current,
      bootstrap,
      impairment: this.#parts.impairment,
      keyFile: {
        unlockKey: () => identity.current.unlockKey ?? '',
        seal: (unlockKey) => identity.change({ unlockKey }),
      },
      saveIncarnation: async (incarnation) => {
        const { current } = identity;
        // The manager may not have applied its whole log yet, and the incarnation never decreases.
        if (incarnation > current.incarnation || current.recoversAs !== undefined)
          await identity.change({ incarnation, recoversAs: undefined });
      },
      removed: (incarnation) => {
        if (this.#manager === manager) roleTracker.removed(incarnation);
      },
      failed: (error) => {
        if (this.#manager !== manager) return;
        if (isDivergence(error)) this.#saveDivergence(raftId);
        if (manager.isServing) this.#spawn(() => this.#handleFailure(error));
      },
    });
    return manager;
  }

  /** A diverged manager stops, and one with an outdated log rejoins. Any other failure ends the process. */
  async #handleFailure(error: unknown): Promise<void> {
    const { log, report, failed } = this.#parts;
    if (isDivergence(error)) {
      report(error, 'the manager of this node has stopped');
      await this.stop();
    } else if (await this.#isLogSetAside(error)) {
      log.at('error', 'restarting the manager of this node', { error });
      await this.stop();
      await this.#startOrReport();
    } else {
      failed(error);
    }
  }

  /** True if consensus set an outdated log aside, and other managers can supply a new one. */
  async #isLogSetAside(error: unknown): Promise<boolean> {
    return isShoalError(error, 'corrupt') && (await this.#parts.roleTracker.canRejoin());
  }

  /** Without this record a restarted daemon would serve the wrong state until the next consistency check. */
  #saveDivergence(raftId: number): void {
    const { identity, log } = this.#parts;
    identity.change({ divergedRaftId: raftId }).catch((error: unknown) => {
      log.at('error', 'cannot persist that the state of this manager has diverged', { error });
    });
  }

  #spawn(job: (signal: AbortSignal) => Promise<unknown>): void {
    this.#parts.group.spawn('manager', async (signal) => {
      try {
        await job(signal);
      } catch (error) {
        if (!signal.aborted) this.#parts.failed(error);
      }
    });
  }
}

/**
 * True for an error that a retry may fix: a port that is briefly taken, or a disk that fails once
 * or is full.
 */
function isTransient(error: unknown): boolean {
  return (
    isShoalError(error, 'unavailable') ||
    isShoalError(error, 'storageFailed') ||
    isShoalError(error, 'limitExceeded')
  );
}
