import type { Clock } from '../../common/ports/clock.ts';
import type { Disk } from '../../common/ports/disk.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { asId } from '../../common/pure/ids.ts';
import { limits } from '../../common/pure/limits.ts';
import type { Random } from '../../common/pure/random.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { SessionMessage } from '../../proto/gen/dispatcher.ts';
import { NodeRole } from '../../proto/gen/specs.ts';
import type { DataRootPaths } from '../dataroot/data-root.ts';
import type { Identity, KnownManager } from '../identity/identity.ts';
import type { KeptIdentity } from '../identity/kept-identity.ts';
import type { ClusterNet } from './cluster-net.ts';
import type { Credentials } from './joining.ts';
import { ManagerPicks } from './manager-picks.ts';
import { isExpelled, renewCertificate } from './renewal.ts';

const expelledText = 'this node was removed from the swarm: leave it with --force, then join again';
const leftBehindText =
  'the swarm was recovered without this manager, which serves no more: leave it with --force, then join again';

export interface MembershipParts {
  readonly identity: KeptIdentity;
  readonly net: ClusterNet;
  readonly disk: Disk;
  readonly paths: Pick<DataRootPaths, 'raft'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Starts the manager role as the identity says it. Does not wait. */
  readonly startManager: () => void;
  /** Ends the manager role; harmless when there is none. */
  readonly endManager: () => Promise<void>;
  /** The node shows itself to managers with its new certificate from now on. */
  readonly reconnect: () => void;
  /** As of the roles. */
  readonly degraded: (reason: string) => void;
  /** Asks for a certificate; the product's own way when absent. */
  readonly renew?: typeof renewCertificate;
}

/**
 * Follows what the cluster says of this node: who its managers are, which role it has, and whether it belongs to it at all.
 *
 * A change of role is a new certificate first; then the manager role begins or ends within the running process.
 */
export class Membership {
  readonly #parts: MembershipParts;
  readonly #picks: ManagerPicks;
  readonly #changed = new Wakeup();
  /** The role that the cluster last gave this node. */
  #wanted: Identity['role'] | undefined;
  #isRemoved = false;
  #isLeftBehind = false;
  #isExpelled = false;
  #isDoubted = false;
  #doubtWaitMs: number = limits.renewRetryMs;
  #isChanging = false;
  #isRegaining = false;

  constructor(parts: MembershipParts) {
    this.#parts = parts;
    this.#picks = new ManagerPicks(parts.random);
  }

  /** True once the node is none of the cluster's any more, or of another one than it was: no manager may start here. */
  get isExpelled(): boolean {
    return this.#isExpelled;
  }

  /** True from the end of one role until the next one is kept: no manager may start on what is about to go. */
  get isChanging(): boolean {
    return this.#isChanging;
  }

  /** Takes what a manager says at the start of a session, and later. */
  hear(message: SessionMessage): void {
    if (this.#isOfLaterCluster(message.clusterIncarnation)) {
      this.removed(message.clusterIncarnation);
      return;
    }
    this.#rememberManagers(message);
    const { role, raftId } = message.node?.lifecycle ?? {};
    if (role === undefined) return;
    this.#wanted = role === NodeRole.manager ? 'manager' : 'worker';
    const { current } = this.#parts.identity;
    if (this.#wanted !== current.role) this.#changed.notify();
    // Where all others were replaced while it was away nobody is left who could tell its manager that it was, too.
    else if (current.role === 'manager' && raftId !== current.raftId) this.doubt();
  }

  /**
   * The manager of this node was told that it does not belong to the group any more, or with an `incarnation` above 0 that the cluster was recovered
   * without it. Then its log may hold what the others do not know: it is kept until a person has the node leave.
   */
  removed(incarnation: number): void {
    if (incarnation > 0) this.#isLeftBehind = true;
    else this.#isRemoved = true;
    this.#changed.notify();
  }

  /** A manager did not know this node, its session or its number: another one is asked whether the cluster still has it. */
  doubt(): void {
    this.#isDoubted = true;
    this.#changed.notify();
  }

  /** Makes changes of the role until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#isDoubted) await this.#dispelDoubt(signal);
      if (this.#isLeftBehind) await this.#expel(leftBehindText, signal);
      if (!this.#isSettled) await this.#follow(signal);
      else if (this.#isDoubted) await this.#backOff(signal);
      else await this.#changed.wait(signal);
    }
  }

  /** True when there are other managers as far as this node has heard. */
  get knowsOthers(): boolean {
    const { managers, nodeId } = this.#parts.identity.current;
    return managers.some((manager) => manager.nodeId !== nodeId);
  }

  /** True when this manager had a log that is gone, and others are known from whom it gets another one. */
  async canRegainLog(): Promise<boolean> {
    return this.knowsOthers && (await this.#hasLostLog());
  }

  /**
   * Before the manager starts: a log that was there and is gone cannot be begun again under the same number, or entries that others count on would be missing
   * unnoticed. The node comes back as a new member.
   * @returns whether it is another one now
   * @throws ShoalError `corrupt` when there is no other manager to come back to
   */
  async regainLog(signal: AbortSignal): Promise<boolean> {
    const { paths, log } = this.#parts;
    if (!(await this.#hasLostLog())) return false;
    if (!this.knowsOthers) {
      throw new ShoalError(
        'corrupt',
        `the log of this manager is gone, and no other manager is known: restore ${paths.raft} from a backup, or leave the swarm with --force`,
        { fields: { path: paths.raft } },
      );
    }
    log.at('warn', 'the log of this manager is gone: it comes back as a new member', {
      path: paths.raft,
    });
    this.#isRegaining = true;
    try {
      const renewed = await this.#renew(true, signal);
      if (renewed === undefined) throw new ShoalError('failedPrecondition', expelledText);
      if (renewed === 'needless') return false;
      await this.#take(renewed);
      return true;
    } finally {
      this.#isRegaining = false;
    }
  }

  async #hasLostLog(): Promise<boolean> {
    const { identity, disk, paths } = this.#parts;
    return identity.current.hasLog && !(await hasSegments(disk, paths.raft));
  }

  /** Only a recovery begins another incarnation, and it takes nobody along. */
  #isOfLaterCluster(incarnation: number): boolean {
    const { current } = this.#parts.identity;
    return current.role === 'manager' && incarnation > current.incarnation;
  }

  get #isSettled(): boolean {
    const hasWantedRole =
      this.#wanted === undefined || this.#wanted === this.#parts.identity.current.role;
    return hasWantedRole && !this.#isRemoved && !this.#isLeftBehind;
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { identity, log, endManager } = this.#parts;
    const before = identity.current;
    if (this.#isRemoved) await endManager();
    const renewed = await this.#renew(false, signal);
    if (signal.aborted || renewed === 'needless') return;
    if (renewed !== undefined && this.#isOfLaterCluster(renewed.incarnation)) {
      this.removed(renewed.incarnation);
      return;
    }
    if (renewed === undefined) {
      await this.#expel(expelledText, signal);
      return;
    }
    log.at('info', 'this node has another role', { role: renewed.role, before: before.role });
    this.#isRemoved = false;
    this.#wanted = renewed.role;
    const isNewMember = renewed.role === 'manager' && renewed.raftId !== before.raftId;
    this.#isChanging = true;
    try {
      if (before.role === 'manager' && (renewed.role === 'worker' || isNewMember))
        await endManager();
      await this.#insistOn(renewed, signal);
    } finally {
      this.#isChanging = false;
    }
    this.#parts.reconnect();
    if (isNewMember) this.#parts.startManager();
  }

  /** Whoever signs certificates knows all that is committed. The doubt stays until one answers: a session that holds does not raise it again. */
  async #dispelDoubt(signal: AbortSignal): Promise<void> {
    this.#isDoubted = false;
    const { identity, net, renew = renewCertificate } = this.#parts;
    const asked = identity.current;
    let answer: Credentials;
    try {
      const parts = { dialer: net.dialer, picks: this.#picks, identity: asked };
      answer = await renew({ ...parts, logLost: false }, signal);
    } catch (error) {
      signal.throwIfAborted();
      if (!isShoalError(error)) throw error;
      if (isShoalError(error, 'notFound')) await this.#expel(expelledText, signal);
      else this.#isDoubted ||= this.knowsOthers;
      return;
    }
    this.#doubtWaitMs = limits.renewRetryMs;
    const isOther = asked.role === 'manager' && answer.raftId !== asked.raftId;
    // One that lost its log takes its new number by itself, or has done so meanwhile.
    if (isOther && !this.#isRegaining && identity.current.raftId === asked.raftId)
      this.#isRemoved = true;
  }

  /** Waits before the next manager is asked about a doubt, unless there is news. */
  async #backOff(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const { clock, random } = this.#parts;
    const durationMs = this.#doubtWaitMs * (0.5 + random.unit());
    this.#doubtWaitMs = Math.min(this.#doubtWaitMs * 2, limits.renewRetryMsMax);
    await withDeadline({ clock, durationMs, signal }, (inner) => this.#changed.wait(inner));
  }

  /** Nothing more is to be heard of this cluster. */
  async #expel(reason: string, signal: AbortSignal): Promise<void> {
    this.#isExpelled = true;
    await this.#parts.endManager();
    this.#parts.log.at('error', reason);
    this.#parts.degraded(reason);
    await new Promise<void>((resolve) => {
      signal.addEventListener(
        'abort',
        () => {
          resolve();
        },
        { once: true },
      );
    });
  }

  /**
   * Asks until a manager answers with another role or number than the node has: what takes a manager out of the group comes before that. Silence says nothing, as
   * the others may have lost their quorum.
   * @returns undefined when the node is none of the cluster's any more; `needless` when it is to keep the role that it has after all, or got another one
   *   meanwhile
   */
  async #renew(
    logLost: boolean,
    signal: AbortSignal,
  ): Promise<Credentials | 'needless' | undefined> {
    const { identity, net, clock, random, log, renew = renewCertificate } = this.#parts;
    const before = identity.current;
    let waitMs: number = limits.renewRetryMs;
    for (;;) {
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
        if (isExpelled(error)) return undefined;
        log.at('warn', 'no certificate could be had yet', { error });
      }
      await clock.sleep(waitMs * (0.5 + random.unit()), signal);
      const isOver = logLost ? identity.current.raftId !== before.raftId : this.#isSettled;
      if (isOver) return 'needless';
      waitMs = Math.min(waitMs * 2, limits.renewRetryMsMax);
    }
  }

  /** The cluster says it once: a disk that fails for a moment must not make the node miss it. */
  async #insistOn(credentials: Credentials, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#parts;
    for (;;) {
      try {
        await this.#take(credentials);
        return;
      } catch (error) {
        if (!isShoalError(error)) throw error;
        log.at('error', 'another role cannot be kept yet', { error });
      }
      await clock.sleep(limits.renewRetryMsMax, signal);
    }
  }

  /** What the log of another member holds is of no use to this one. */
  async #take(credentials: Credentials): Promise<void> {
    const { identity, net, disk, paths } = this.#parts;
    if (credentials.raftId !== identity.current.raftId) await disk.removeTree(paths.raft);
    await identity.change({ ...credentials, hasLog: false });
    net.renew(identity.current);
  }

  #rememberManagers({ managers, clusterIncarnation }: SessionMessage): void {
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
      log.at('warn', 'the addresses of the managers could not be kept', { error });
    });
  }
}

function areSame(one: readonly KnownManager[], other: readonly KnownManager[]): boolean {
  const textOf = (managers: readonly KnownManager[]): string =>
    managers
      .map(({ nodeId, address, raftId }) => `${nodeId} ${address} ${String(raftId)}`)
      .toSorted((a, b) => (a < b ? -1 : 1))
      .join('\n');
  return textOf(one) === textOf(other);
}

/** True where the folder `directory` holds a manager's log. */
export async function hasSegments(disk: Disk, directory: string): Promise<boolean> {
  const wal = `${directory}/wal`;
  if (!(await disk.exists(wal))) return false;
  return (await disk.list(wal)).some(({ name }) => name.endsWith('.wal'));
}
