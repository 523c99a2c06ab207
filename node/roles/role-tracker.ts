import type { Clock } from '../../common/ports/clock.ts';
import type { Disk } from '../../common/ports/disk.ts';
import type { Log } from '../../common/ports/log.ts';
import { backoffMs, jitterAround } from '../../common/pure/backoff.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { asId } from '../../common/pure/ids.ts';
import { limits } from '../../common/pure/limits.ts';
import type { Random } from '../../common/pure/random.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { SessionMessage } from '../../proto/gen/dispatcher.ts';
import { NodeRole } from '../../proto/gen/specs.ts';
import { type CertifiedRole, type Role, type RoleEvent, stepRole } from '../lifecycle/role.ts';
import type { Credentials, IdentityStore, KnownManager } from './identity.ts';
import { ManagerPicks } from './manager-picks.ts';
import type { RenewCertificate, RoleNet } from './port.ts';

const retryBackoff = { firstMs: limits.renewRetryMs, maxMs: limits.renewRetryMsMax };

export const expelledText =
  'this node was removed from the swarm: leave it with --force, then join again';
const leftBehindText =
  'the swarm was recovered without this manager, which serves no more: leave it with --force, then join again';

export interface RoleTrackerParts {
  readonly identity: IdentityStore;
  readonly net: RoleNet;
  readonly disk: Disk;
  readonly paths: { readonly raft: string };
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly renew: RenewCertificate;
  readonly newDataKey: () => Uint8Array;
  /** Starts the manager in the background, under the current identity. */
  readonly startManager: () => void;
  /** Stops the manager, if there is one. */
  readonly endManager: () => Promise<void>;
  /** Restarts the agent's session, so that it uses the new certificate. */
  readonly reconnect: () => void;
  /** Reports a problem that the operator must fix. */
  readonly degraded: (reason: string) => void;
}

/**
 * Owns the node's `Role`, and keeps it and the address book in step with the cluster.
 *
 * A role change gets a new certificate first, and then starts or stops the manager within the running process.
 */
export class RoleTracker {
  readonly #parts: RoleTrackerParts;
  readonly #picks: ManagerPicks;
  readonly #changed = new Wakeup();
  #role: Role;
  /** The role that the cluster last gave this node. */
  #desired: CertifiedRole | undefined;
  /**
   * A pending renewal outcome from `offer`. It is ignored once the certificate that it `replaces`
   * is no longer current.
   */
  #offer: { readonly outcome: Credentials | 'expelled'; readonly replaces: string } | undefined;
  #needsVerification = false;
  #verifyRetries = 0;

  constructor(parts: RoleTrackerParts) {
    this.#parts = parts;
    this.#picks = new ManagerPicks(parts.random);
    this.#role = { kind: parts.identity.current.role };
  }

  get role(): Role {
    return this.#role;
  }

  /** True if the address book lists a manager other than this node. */
  get knowsOthers(): boolean {
    const { managers, nodeId } = this.#parts.identity.current;
    return managers.some((manager) => manager.nodeId !== nodeId);
  }

  /** Handles a message of the agent's session. */
  handleSession(message: SessionMessage): void {
    if (this.#isOfLaterCluster(message.clusterIncarnation)) {
      this.removed(message.clusterIncarnation);
      return;
    }
    this.#saveManagers(message);
    const { role, raftId } = message.node?.lifecycle ?? {};
    if (role === undefined) return;
    this.#desired = role === NodeRole.manager ? 'manager' : 'worker';
    const { current } = this.#parts.identity;
    if (this.#desired !== current.role) this.#changed.notify();
    // If every peer was replaced while this node was down, no peer is left to tell its manager of its removal.
    else if (current.role === 'manager' && raftId !== current.raftId) this.requestVerification();
  }

  /**
   * The manager was removed from the Raft group (`incarnation` is 0), or the cluster was recovered without it. In the second case its log may hold
   * entries that the cluster lacks, so the log stays until the operator makes the node leave.
   */
  removed(incarnation: number): void {
    this.#step({ kind: incarnation > 0 ? 'leftBehind' : 'removed' });
    this.#changed.notify();
  }

  /** A manager did not know this node, its session or its Raft id: asks the CA whether the node is still a member. */
  requestVerification(): void {
    this.#needsVerification = true;
    this.#changed.notify();
  }

  /** Takes the outcome of a renewal that changes the node's membership. A node with an expired certificate cannot ask for it again. */
  offer(outcome: Credentials | 'expelled'): void {
    this.#offer = { outcome, replaces: this.#parts.identity.current.certificatePem };
    this.#changed.notify();
  }

  /** Performs role changes until `signal` aborts or the node is expelled. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#needsVerification && this.#role.kind !== 'expelled') await this.#verify(signal);
      if (this.#role.kind === 'expelled') return;
      if (this.#role.kind === 'leftBehind') await this.#expel(leftBehindText);
      else if (!this.#isSettled) await this.#changeRole(signal);
      else if (this.#needsVerification) await this.#backOff(signal);
      else await this.#changed.wait(signal);
    }
  }

  /** True if this manager has lost its log and knows other managers that can supply a new one. */
  async canRejoin(): Promise<boolean> {
    return this.knowsOthers && (await this.#hasLostLog());
  }

  /**
   * Gets a new Raft id if the log is lost. Starting empty under the old id would silently drop entries that this member has acknowledged.
   * @returns whether the Raft id changed
   * @throws ShoalError `corrupt` if no other manager is known; `failedPrecondition` if the node was removed
   */
  async rejoinIfLogLost(signal: AbortSignal): Promise<boolean> {
    const { identity, paths, log } = this.#parts;
    if (!(await this.#hasLostLog())) return false;
    if (!this.knowsOthers) {
      throw new ShoalError(
        'corrupt',
        `the log of this manager is gone, and no other manager is known: restore ${paths.raft} from a backup, or leave the swarm with --force and run "shoal restore"`,
        { fields: { path: paths.raft } },
      );
    }
    log.at('warn', 'the log of this manager is gone; rejoining as a new Raft member', {
      path: paths.raft,
    });
    this.#step({ kind: 'rejoinStarted' });
    try {
      const renewed = await this.#renewUntilChanged(true, signal);
      if (renewed === 'expelled') throw new ShoalError('failedPrecondition', expelledText);
      if (renewed === 'needless') return false;
      await this.#installWithRetries(renewed, signal);
      return true;
    } finally {
      this.#step({ kind: 'rejoinEnded', certified: identity.current.role });
    }
  }

  #step(event: RoleEvent): void {
    this.#role = stepRole(this.#role, event);
  }

  async #hasLostLog(): Promise<boolean> {
    const { identity, disk, paths } = this.#parts;
    return identity.current.hasLog && !(await hasSegments(disk, paths.raft));
  }

  /** Only a recovery begins a new incarnation, and a recovery keeps no other manager. */
  #isOfLaterCluster(incarnation: number): boolean {
    const { current } = this.#parts.identity;
    return current.role === 'manager' && incarnation > current.incarnation;
  }

  get #offered(): Credentials | 'expelled' | undefined {
    const isCurrent = this.#offer?.replaces === this.#parts.identity.current.certificatePem;
    return isCurrent ? this.#offer?.outcome : undefined;
  }

  get #isSettled(): boolean {
    const { kind } = this.#role;
    // A rejoining manager handles the offered credentials in its own retry loop.
    if (this.#offered !== undefined && kind !== 'rejoining') return false;
    if (kind === 'removed' || kind === 'leftBehind') return false;
    return this.#desired === undefined || this.#desired === this.#parts.identity.current.role;
  }

  async #changeRole(signal: AbortSignal): Promise<void> {
    const { identity, log, endManager } = this.#parts;
    const before = identity.current;
    if (this.#role.kind === 'removed') await endManager();
    const renewed = await this.#renewUntilChanged(false, signal);
    if (signal.aborted || renewed === 'needless') return;
    if (renewed === 'expelled') {
      await this.#expel(expelledText);
      return;
    }
    if (this.#isOfLaterCluster(renewed.incarnation)) {
      this.removed(renewed.incarnation);
      return;
    }
    log.at('info', 'the role of this node changed', { role: renewed.role, before: before.role });
    this.#desired = renewed.role;
    const isNewMember = renewed.role === 'manager' && renewed.raftId !== before.raftId;
    this.#step({ kind: 'switchStarted' });
    try {
      if (before.role === 'manager' && (renewed.role === 'worker' || isNewMember))
        await endManager();
      await this.#installWithRetries(renewed, signal);
    } finally {
      this.#step({ kind: 'switchEnded', certified: identity.current.role });
    }
    this.#parts.reconnect();
    if (isNewMember) this.#parts.startManager();
  }

  /** The CA reads committed state, so its response is final. The request stays pending until one arrives: a healthy session does not repeat it. */
  async #verify(signal: AbortSignal): Promise<void> {
    this.#needsVerification = false;
    const { identity, net, renew } = this.#parts;
    const asked = identity.current;
    let response: Credentials;
    try {
      const parts = { dialer: net.dialer, picks: this.#picks, identity: asked };
      response = await renew({ ...parts, logLost: false }, signal);
    } catch (error) {
      signal.throwIfAborted();
      if (!isShoalError(error)) throw error;
      if (isShoalError(error, 'notFound')) await this.#expel(expelledText);
      else this.#needsVerification ||= this.knowsOthers;
      return;
    }
    this.#verifyRetries = 0;
    const isReplaced = asked.role === 'manager' && response.raftId !== asked.raftId;
    // A manager that lost its log may have taken its new Raft id meanwhile.
    if (isReplaced && identity.current.raftId === asked.raftId) this.#step({ kind: 'removed' });
  }

  /** Waits before the next verification. A change ends the wait early. */
  async #backOff(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const { clock, random } = this.#parts;
    const durationMs = jitterAround(backoffMs(retryBackoff, this.#verifyRetries), random);
    this.#verifyRetries += 1;
    await this.#changed.waitUpTo({ clock, durationMs, signal });
  }

  async #expel(reason: string): Promise<void> {
    this.#step({ kind: 'expelled' });
    await this.#parts.endManager();
    this.#parts.log.at('error', reason);
    this.#parts.degraded(reason);
  }

  /**
   * Requests certificates until one carries another role or Raft id: a manager leaves the Raft group before its role changes. A timeout proves
   * nothing, because the cluster may have lost its quorum.
   * @returns `needless` if the node keeps its role after all, or its Raft id changed meanwhile
   */
  async #renewUntilChanged(
    logLost: boolean,
    signal: AbortSignal,
  ): Promise<Credentials | 'needless' | 'expelled'> {
    const { identity, net, clock, random, log, renew } = this.#parts;
    const before = identity.current;
    for (let retries = 0; ; retries += 1) {
      if (this.#offered !== undefined) return this.#offered;
      try {
        const parts = {
          dialer: net.dialer,
          picks: this.#picks,
          identity: identity.current,
          logLost,
        };
        const renewed = await renew(parts, signal);
        if (identity.current.raftId !== before.raftId) return 'needless';
        if (renewed.role !== before.role || renewed.raftId !== before.raftId) return renewed;
      } catch (error) {
        signal.throwIfAborted();
        if (!isShoalError(error)) throw error;
        if (isExpelled(error)) return 'expelled';
        log.at('warn', 'cannot get a certificate; retrying', { error });
      }
      await clock.sleep(jitterAround(backoffMs(retryBackoff, retries), random), signal);
      const isOver = logLost ? identity.current.raftId !== before.raftId : this.#isSettled;
      if (isOver) return 'needless';
    }
  }

  /** The cluster announces a role change or a new Raft id only once, so a transient disk failure must not drop it. */
  async #installWithRetries(credentials: Credentials, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#parts;
    for (;;) {
      try {
        await this.#install(credentials);
        return;
      } catch (error) {
        if (!isShoalError(error)) throw error;
        log.at('error', 'cannot persist the new node role; retrying', { error });
      }
      await clock.sleep(limits.renewRetryMsMax, signal);
    }
  }

  /** Persists and uses `credentials`. A log belongs to one Raft id, so a new id deletes it. */
  async #install(credentials: Credentials): Promise<void> {
    const { identity, net, disk, paths, newDataKey } = this.#parts;
    if (credentials.raftId !== identity.current.raftId) await disk.removeTree(paths.raft);
    // A worker stores its data key unsealed, so that key must open neither an earlier log nor a later one.
    const rekeyed = credentials.raftId === identity.current.raftId ? {} : { dataKey: newDataKey() };
    await identity.change({ ...credentials, ...rekeyed, hasLog: false });
    net.renew(identity.current);
  }

  #saveManagers({ managers, clusterIncarnation }: SessionMessage): void {
    const { identity, log } = this.#parts;
    const known: readonly KnownManager[] = managers.map(({ nodeId, address, raftId }) => ({
      nodeId: asId(nodeId),
      address,
      raftId,
    }));
    const { current } = identity;
    const incarnation = Math.max(current.incarnation, clusterIncarnation);
    const isSame = incarnation === current.incarnation && areSame(known, current.managers);
    if (isSame || known.length === 0) return;
    identity.change({ managers: known, incarnation }).catch((error: unknown) => {
      log.at('warn', 'cannot persist the addresses of the managers', { error });
    });
  }
}

/** True if the cluster responded that the node is not a member. */
function isExpelled(error: unknown): boolean {
  return (
    isShoalError(error, 'notFound') ||
    isShoalError(error, 'permissionDenied') ||
    isShoalError(error, 'unauthenticated')
  );
}

function areSame(one: readonly KnownManager[], other: readonly KnownManager[]): boolean {
  const textOf = (managers: readonly KnownManager[]): string =>
    managers
      .map(({ nodeId, address, raftId }) => `${nodeId} ${address} ${String(raftId)}`)
      .toSorted((a, b) => (a < b ? -1 : 1))
      .join('\n');
  return textOf(one) === textOf(other);
}

/** True if `directory` holds a manager's log. */
export async function hasSegments(disk: Disk, directory: string): Promise<boolean> {
  const wal = `${directory}/wal`;
  if (!(await disk.exists(wal))) return false;
  return (await disk.list(wal)).some(({ name }) => name.endsWith('.wal'));
}
