import { checkBesideSwarm } from './beside-swarm.ts';
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { TmpfsFiles } from '../../common/platform/tmpfs-files.ts';
import type { ClusterApi, ClusterEvent, RequestContext } from '../../proto/ports/cluster-api.ts';
import type {
  InitRequest,
  JoinRequest,
  NodeControl,
  NodeFacts,
  LocationRequest,
  Restored,
  RestoreRequest,
  SwarmState,
} from '../../proto/ports/node-control.ts';
import { messageOf, isShoalError, refused, ShoalError } from '../../common/pure/errors.ts';
import { parseUnlockKey } from '../../common/pure/cluster/unlock-key.ts';
import { withStallLimit } from '../../common/run/deadline.ts';
import { EventHistory } from '../../manager/controlapi/events/event-history.ts';
import type { Bootstrap } from '../../manager/bootstrap/bootstrap.ts';
import type { Agent } from '../../worker/agent/agent.ts';
import type { ContainerAttachments } from '../../worker/attachments/port.ts';
import { IdentityFile } from '../identity/identity.ts';
import type { NodeNetwork } from '../../proto/gen/dispatcher.ts';
import { PersistedIdentity } from '../identity/persisted-identity.ts';
import { UnfinishedMark } from '../identity/unfinished-mark.ts';
import { initialLifecycle, stepLifecycle } from '../lifecycle/lifecycle.ts';
import type { LifecycleAction, LifecycleEvent, LifecycleState } from '../lifecycle/lifecycle.ts';
import type { Identity, OwnMachine } from '../roles/identity.ts';
import { LockedWorker } from '../roles/locked-worker.ts';
import { hasSegments } from '../roles/role-tracker.ts';
import { Roles } from '../roles/roles.ts';
import {
  addressOf,
  bindAddress,
  readHostPort,
  withAdvertise,
  withDefaultAdvertise,
} from './addresses.ts';
import type { DaemonConfig } from './config.ts';
import { chooseEncryption, probeEncryption } from './encryption-check.ts';
import { isHostShuttingDown } from './host-shutdown.ts';
import { enrol, planJoin } from './joining.ts';
import { leaveRefusal } from './leaving.ts';
import { loadManagerCode } from './load-manager-code.ts';
import { requireManagerPorts } from './ports-check.ts';
import { roleHost, startHostWorker, type RoleHostParts } from './role-host.ts';
import { sweepNode } from './sweep.ts';
import type { ClusterRestorePlan } from '../../proto/http/cluster-restore.ts';
import type { RestoreLocation } from './restore-location.ts';
import { prepareStop } from './prepare-stop.ts';
import { isOnCard, readMarks, recognizeMachine } from '../identity/machine.ts';
import { isOnlyManager, saveMachine } from '../roles/machine-claim.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { unlessCode } from '../../common/run/failures.ts';
import { deadlines } from '../deadlines.ts';
import { joinKeyFor, type JoinKey } from './join-key.ts';

const noManagerWarning =
  'this node has no manager, so it gets no changes and its routes may be out of date: check that a majority of the managers runs, and that this node reaches their cluster port. If the managers have new addresses, restart this daemon with --managers NEW_ADDRESS:2377 (SHOAL_MANAGERS in /etc/default/shoal)';

/**
 * How long the proxy may drain open connections when the node leaves the swarm, in milliseconds.
 */
const proxyLeaveGraceMs = 1_000;
/** How long `unlock` waits for the manager, which may need peers that are still locked. */
const unlockWaitMs = 5_000;

export interface NodeParts extends Omit<
  RoleHostParts,
  'identity' | 'net' | 'noteEvent' | 'warnings'
> {
  /** `--default-advertise-addr` of the daemon; empty when it was not given. */
  readonly defaultAdvertise: string;
  readonly defaultEncryption: DaemonConfig['defaultEncryption'];
  /** Reports a fatal error: the process must exit. */
  readonly failed: (error: unknown) => void;
}

/** The local node: its lifecycle state, its identity, and its worker and manager roles. */
export class Node implements NodeControl, AsyncDisposable {
  /** Why the remote API that the cluster asks for is not served. */
  readonly apiWarnings: string[] = [];
  readonly #parts: NodeParts;
  readonly #identityFile: IdentityFile;
  readonly #unfinished: UnfinishedMark;
  readonly #events = new EventHistory();
  #state: LifecycleState = initialLifecycle;
  #identity: PersistedIdentity | undefined;
  #roles: Roles | undefined;
  /** The agent of a locked node. Set while the identity's keys are still encrypted. */
  #locked: LockedWorker | undefined;
  /** Resolves to the error that kept the roles from starting, if any. Never rejects. */
  #resuming: Promise<unknown> = Promise.resolve();
  #location: RestoreLocation | undefined;
  /** Set from the start of a join until one succeeds. */
  #joinKey: JoinKey | undefined;
  #isDisposed = false;
  /**
   * True while the roles are being stopped. An interrupted start then fails, and that failure is
   * not reported.
   */
  #isEndingRoles = false;

  constructor(parts: NodeParts) {
    this.#parts = parts;
    this.#identityFile = new IdentityFile(parts.disk, parts.paths.node);
    this.#unfinished = new UnfinishedMark(parts.disk, parts.paths.node);
  }

  /**
   * Loads the node's identity from the data root, if there is one. Must run before the API opens,
   * or `swarm init` could overwrite an existing swarm. A failure puts the node in state `error`;
   * the daemon keeps running.
   */
  async open(): Promise<void> {
    try {
      const locked = await this.#identityFile.loadLocked();
      if (locked !== undefined) {
        this.#lock(new PersistedIdentity(this.#identityFile, locked, false));
        return;
      }
      const identity = await this.#identityFile.load();
      const hasIdentity = identity !== undefined;
      if (hasIdentity) this.#identity = new PersistedIdentity(this.#identityFile, identity, true);
      if (!hasIdentity) await this.#clearWaste();
      this.#step({ kind: 'started', hasIdentity });
    } catch (error) {
      this.#resumeFailed(error);
    }
  }

  #lock(identity: PersistedIdentity): void {
    const parts = { ...this.#parts, identity, warnings: () => this.#sharedWarnings() };
    this.#identity = identity;
    this.#locked = new LockedWorker({
      ...parts,
      startWorker: (session, group) => startHostWorker(parts, session, group),
    });
    this.#step({ kind: 'startedLocked' });
    parts.log.at('warn', 'this manager is locked: run "shoal unlock" or "docker swarm unlock"');
  }

  /**
   * Deletes the leftovers of an init, join or leave that a crash interrupted. Any other Raft log
   * without an identity is kept.
   * @throws ShoalError `corrupt` if there is such a log
   */
  async #clearWaste(): Promise<void> {
    const { disk, paths } = this.#parts;
    if (await this.#unfinished.isSet()) await this.#forget();
    if (!(await disk.exists(paths.raft))) return;
    throw new ShoalError(
      'corrupt',
      `the identity of this node is missing, though its log is there: restore ${paths.node} from a backup, or leave the swarm with --force, which erases the log (containers of its tasks then have to be removed by hand)`,
      { fields: { path: paths.node } },
    );
  }

  /**
   * Resumes the swarm that `open` found, if any. A failure puts the node in state `error`; the
   * daemon keeps running.
   */
  async start(): Promise<void> {
    const isFound = this.#state.kind === 'pending' && this.#state.purpose === 'resume';
    // The API opens first, so `unlock` may have started the roles already.
    if (isFound && this.#roles === undefined) this.#resuming = this.#resume();
    // A locked machine cannot ask whether it holds the node.
    if (this.#machine().state === 'holder') await this.#locked?.start();
    await this.#resuming;
  }

  facts(): NodeFacts {
    const identity = this.#identity?.current;
    const isManager = this.#state.kind === 'active' && this.#roles?.api !== undefined;
    const isAlone = !isManager && this.#roles?.agent?.lacksManager === true;
    const isRunning = this.#state.kind === 'pending' || this.#state.kind === 'active';
    return {
      swarmState: swarmState(this.#state),
      controlAvailable: isManager,
      isManagerStarting: isRunning && !isManager && identity?.role === 'manager',
      clusterId: identity?.clusterId,
      nodeId: identity?.nodeId ?? '',
      nodeAddress: identity === undefined ? '' : readHostPort(identity.advertiseAddress).host,
      error: this.#state.kind === 'error' ? this.#state.message : '',
      managers: identity?.managers ?? [],
      warnings: [...(isAlone ? [noManagerWarning] : []), ...this.#sharedWarnings()],
    };
  }

  /** The warnings that the managers get. That of a missing manager would reach them only once it is over. */
  #sharedWarnings(): readonly string[] {
    return [...this.#shortage(), ...this.apiWarnings, ...(this.#roles?.warnings ?? [])];
  }

  /** The cluster's networks as the worker last received them. */
  get networks(): readonly NodeNetwork[] {
    return (this.#roles ?? this.#locked)?.agent?.networks ?? [];
  }

  /** The node's agent; undefined while the worker role is not running. */
  get agent(): Agent | undefined {
    return this.#roles?.agent;
  }

  get certificatePem(): string | undefined {
    return this.#identity?.current.certificatePem;
  }

  #shortage(): readonly string[] {
    const text = this.#parts.room.shortage;
    return text === undefined ? [] : [text];
  }

  cluster(): ClusterApi {
    const api = this.#roles?.api;
    if (api !== undefined) return api;
    throw new ShoalError('notSwarmManager', 'this node is not a swarm manager');
  }

  /** Returns the agent's container attachments; undefined while the node is in no swarm. */
  attachments(): ContainerAttachments | undefined {
    return this.#roles?.agent?.attachments;
  }

  events(signal: AbortSignal): AsyncGenerator<readonly ClusterEvent[]> {
    return this.#events.read(signal);
  }

  async init(context: RequestContext, request: InitRequest): Promise<string> {
    const placed = withAdvertise(request, this.#parts.advertise);
    if (request.forceNewCluster && this.#locked !== undefined)
      throw new ShoalError('locked', 'this node is locked');
    if (request.forceNewCluster && this.#identity !== undefined)
      return await this.#recover(this.#identity, placed);
    if (this.#state.kind !== 'inactive')
      throw new ShoalError('alreadyInSwarm', 'this node is already part of a swarm');
    const { checkClusterSpec, planInit } = await loadManagerCode();
    checkClusterSpec(request.spec);
    const refusal = this.#parts.room.refusal();
    if (refusal !== undefined) throw refusal;
    const plan = await planInit(this.#parts, this.#placed(request), this.#parts.interfaces());
    const listen = bindAddress(plan.identity);
    await checkBesideSwarm(this.#parts, { listen, cluster: plan.bootstrap }, context.signal);
    await requireManagerPorts(listen);
    const dataPath = request.dataPathAddress || plan.bootstrap.nodeAddress;
    const { commands, clock, interfaces, defaultEncryption } = this.#parts;
    const address = addressOf(dataPath, interfaces()) ?? dataPath;
    const wanted = request.encrypt ?? (defaultEncryption === 'off' ? false : undefined);
    const encrypts = await chooseEncryption(commands, { address, wanted }, context.signal);
    const encryptedAtMs = encrypts ? Math.floor(clock.wallMs()) : undefined;
    this.#step({ kind: 'initRequested' });
    try {
      await this.#clearWaste();
      const identity = new PersistedIdentity(this.#identityFile, plan.identity, false);
      this.#identity = identity;
      await this.#unfinished.set();
      await this.#begin(identity, { ...plan.bootstrap, encryptedAtMs });
      // Saving the identity commits the init. After an earlier crash the node is inactive, and the
      // next start deletes the leftovers.
      await identity.save();
      await this.#unfinished.clear();
      this.#step({ kind: 'serving' });
      return plan.identity.nodeId;
    } catch (error) {
      await this.#abandon(error);
      throw error;
    }
  }

  async join(context: RequestContext, request: JoinRequest): Promise<void> {
    if (this.#state.kind !== 'inactive')
      throw new ShoalError('alreadyInSwarm', 'this node is already part of a swarm');
    const plan = planJoin(this.#placed(request), this.#parts.interfaces());
    const refusal = this.#parts.room.refusal();
    if (refusal !== undefined) throw refusal;
    await checkBesideSwarm(this.#parts, { listen: plan.listen }, context.signal);
    await requireManagerPorts(plan.listen);
    const dataPath = plan.dataPath || (plan.advertise?.host ?? '');
    const encryptionError = await probeEncryption(this.#parts.commands, dataPath, context.signal);
    this.#step({ kind: 'joinRequested' });
    await this.#enrol(async () => {
      this.#joinKey = await joinKeyFor(plan, this.#joinKey, this.#parts.clock.nowMs());
      const { key } = this.#joinKey;
      return await enrol(this.#parts, { plan: { ...plan, encryptionError }, key }, context);
    });
    this.#joinKey = undefined;
    this.#step({ kind: 'enrolled' });
    this.#resuming = this.#resume();
    await this.#awaitRoles(deadlines.joinStallMs, context);
  }

  async restore({ signal }: RequestContext, request: RestoreRequest): Promise<Restored> {
    if (this.#state.kind !== 'inactive')
      throw new ShoalError('alreadyInSwarm', 'this node is already part of a swarm');
    const { room, log } = this.#parts;
    const refusal = room.refusal();
    if (refusal !== undefined) throw refusal;
    const { planRestore, writeRestoredLog } = await loadManagerCode();
    const plan = await planRestore(this.#parts, this.#placed(request), signal);
    const { identity, takenAtMs } = plan;
    await requireManagerPorts(bindAddress(identity));
    this.#step({ kind: 'joinRequested' });
    await this.#enrol(() => writeRestoredLog(this.#parts, plan, signal).then(() => identity));
    this.#step({ kind: 'enrolled' });
    log.at('info', 'restored the swarm from a backup', { clusterId: identity.clusterId });
    this.#resuming = this.#resume();
    const failure = await this.#resuming;
    if (failure !== undefined) throw failure;
    return { nodeId: identity.nodeId, takenAtMs, isAutolocked: identity.unlockKey !== '' };
  }

  async planRestore(
    { signal }: RequestContext,
    request: LocationRequest,
  ): Promise<ClusterRestorePlan> {
    return await (await this.#openLocation()).plan(this.#placed(request), signal);
  }

  async restoreFrom(context: RequestContext, request: LocationRequest): Promise<Restored> {
    const order = await (await this.#openLocation()).order(this.#placed(request), context.signal);
    const withState = { ...request, order, backup: order.survey.backup };
    return await this.restore(context, withState);
  }

  async #openLocation(): Promise<RestoreLocation> {
    if (this.#state.kind !== 'inactive')
      throw refused('this node is already part of a swarm: restore on a blank machine');
    const code = await loadManagerCode();
    return (this.#location ??= new code.RestoreLocation(this.#parts));
  }

  async unlock(context: RequestContext, text: string): Promise<void> {
    if (this.#state.kind !== 'locked') {
      // `cluster()` throws `notSwarmManager` on a node that is not a manager.
      if (this.#identity?.current.role !== 'manager') this.cluster();
      throw new ShoalError('conflict', 'swarm is not locked');
    }
    const key = parseUnlockKey(text);
    if (key === undefined) {
      const message = 'invalid key string: an unlock key is "SWMKEY-1-" followed by 43 characters';
      throw new ShoalError('invalidArgument', message);
    }
    const identity = await this.#identityFile.load(key);
    if (identity === undefined) throw new ShoalError('corrupt', 'the identity file is missing');
    this.#step({ kind: 'keyAccepted' });
    await this.#endRoles();
    this.#locked = undefined;
    this.#identity = new PersistedIdentity(this.#identityFile, identity, true);
    this.#step({ kind: 'started', hasIdentity: true });
    this.#resuming = this.#resume();
    await unlessCode('timeout', this.#awaitRoles(unlockWaitMs, context));
  }

  async leave(context: RequestContext, force: boolean): Promise<readonly string[]> {
    if (this.#state.kind === 'inactive')
      throw new ShoalError('notInSwarm', 'this node is not part of a swarm');
    if (this.#locked !== undefined && !force)
      throw new ShoalError('locked', 'this node is locked', { fields: { reason: 'leave' } });
    if (this.#mayHoldLog && !force) throw await leaveRefusal(this.#roles?.api, context);
    await this.#requireEngine(context.signal);
    this.#step({ kind: 'leaveRequested' });
    try {
      await this.#roles?.agent?.handOverAddresses();
      await this.#roles?.agent?.announce('leaving');
      const warnings = await this.#end();
      this.#step({ kind: 'left' });
      return warnings;
    } catch (error) {
      // A partial leave shows as state `error`. Another `swarm leave` continues from there.
      this.#step({ kind: 'failed', message: `leaving the swarm failed: ${messageOf(error)}` });
      throw error;
    }
  }

  /** Applies the daemon's `--advertise-addr` and `--default-advertise-addr` to a request. */
  #placed<Request extends { readonly advertiseAddress: string }>(request: Request): Request {
    const { advertise, defaultAdvertise, interfaces } = this.#parts;
    return withDefaultAdvertise(withAdvertise(request, advertise), defaultAdvertise, interfaces());
  }

  /**
   * True for a manager, and also if the identity is unreadable: the Raft log beside it may be the
   * only copy.
   */
  get #mayHoldLog(): boolean {
    if (this.#identity === undefined) return this.#state.kind === 'error';
    return this.#identity.current.role === 'manager';
  }

  /** Stops the roles in order. Containers and the proxy keep running. Idempotent. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#isDisposed) return;
    this.#isDisposed = true;
    const isShuttingDown = await isHostShuttingDown();
    await prepareStop(this.#roles?.agent, this.#parts.version, isShuttingDown);
    await this.#endRoles();
  }

  /**
   * Implements `--force-new-cluster`: this manager becomes the only one and keeps everything in its
   * log. If the preconditions fail, the node is unchanged. A later failure puts it in state
   * `error`, and the command can be retried.
   * @returns the node's id
   */
  async #recover(identity: PersistedIdentity, request: InitRequest): Promise<string> {
    const { nodeId, role, incarnation } = identity.current;
    const { clock, disk, interfaces, paths } = this.#parts;
    if (role !== 'manager')
      throw new ShoalError('notSwarmManager', '--force-new-cluster works only on a manager');
    const { laterIncarnation, recoveryAddresses } = await loadManagerCode();
    const addresses = recoveryAddresses(identity.current, request, interfaces());
    // Check before changing anything: while this manager still knows its peers, it can get the log
    // back from them.
    if (!(await hasSegments(disk, paths.raft)))
      throw refused(
        'the log of this manager is gone, so it cannot force a new cluster: run this on another manager, or wait until another manager is back and sends it the log',
      );
    this.#step({ kind: 'recoveryRequested' });
    await this.#prepareRecovery(identity, addresses.listenAddress);
    const managers = identity.current.managers.filter((manager) => manager.nodeId === nodeId);
    try {
      // Persist the new incarnation first, so that a restarted daemon continues the recovery and
      // refuses the former managers.
      const recoversAs = laterIncarnation(incarnation, clock.wallMs());
      // Clear the divergence mark: a single manager has no peer to diverge from.
      await identity.change({ ...addresses, managers, recoversAs, divergedRaftId: undefined });
    } catch (error) {
      this.#resumeFailed(error);
      throw error;
    }
    this.#resuming = this.#resume();
    const failure = await this.#resuming;
    if (failure !== undefined) throw failure;
    return nodeId;
  }

  /**
   * Stops the roles, which hold the ports and the log, then checks that the ports are free and the
   * log is readable.
   * @throws ShoalError if a check fails; the roles are then restarted
   */
  async #prepareRecovery(identity: PersistedIdentity, listenAddress: string): Promise<void> {
    try {
      await this.#endRoles();
      await requireManagerPorts(readHostPort(listenAddress));
      const { requireWholeLog } = await loadManagerCode();
      await requireWholeLog(identity.current, this.#parts);
    } catch (error) {
      // Resume as after a daemon start: this may wait for other managers, and can be interrupted.
      this.#step({ kind: 'started', hasIdentity: true });
      this.#resuming = this.#resume();
      throw error;
    }
  }

  /**
   * Makes the node a member with the identity that `obtain` returns. A failure or crash before the
   * identity is saved leaves nothing behind.
   */
  async #enrol(obtain: () => Promise<Identity>): Promise<void> {
    try {
      await this.#clearWaste();
      await this.#unfinished.set();
      const identity = new PersistedIdentity(this.#identityFile, await obtain(), false);
      await identity.save();
      await this.#unfinished.clear();
      this.#identity = identity;
    } catch (error) {
      await this.#abandon(error);
      throw error;
    }
  }

  /**
   * Rolls back a failed init or join. Files that cannot be deleted now are deleted by the next
   * attempt.
   */
  async #abandon(reason: unknown): Promise<void> {
    try {
      await this.#endRoles();
      await this.#forget();
    } catch (error) {
      this.#parts.log.at(
        'error',
        'cannot remove the state of the failed init or join; the next attempt retries',
        { error },
      );
    }
    this.#identity = undefined;
    this.#step({ kind: 'failed', message: messageOf(reason) });
  }

  /**
   * Waits for the roles to start.
   * @throws ShoalError `timeout {reason: join}` after `durationMs` without progress, while the start continues in
   *   the background; or the start's error
   */
  async #awaitRoles(durationMs: number, { signal, advanced }: RequestContext): Promise<void> {
    const progress = (): string | undefined => {
      // This wait has its own limit, so the request's must not end it.
      advanced?.();
      return this.#roles?.progress;
    };
    const limit = { clock: this.#parts.clock, durationMs, signal, progress };
    const started = withStallLimit(limit, (inner) => awaitSignal(this.#resuming, inner));
    const failure = await started.catch((error: unknown) => {
      if (!isShoalError(error, 'timeout')) throw error;
      throw new ShoalError('timeout', 'the node has joined, but its roles have not started yet', {
        fields: { reason: 'join' },
        cause: error,
      });
    });
    if (failure !== undefined) throw failure;
  }

  #step(event: LifecycleEvent): LifecycleAction {
    const step = stepLifecycle(this.#state, event);
    if (step.kind === 'next') {
      this.#state = step.state;
      return step.action;
    }
    if (step.code === 'busy')
      throw new ShoalError(
        'unavailable',
        'this node is joining, leaving, unlocking or recovering a swarm; try again in a moment',
      );
    throw new ShoalError(
      step.code,
      'the request is not valid in the current swarm state of this node',
    );
  }

  /** Starts the roles of the stored identity. @returns the error if they could not start */
  async #resume(): Promise<unknown> {
    const identity = this.#identity;
    if (identity === undefined) return undefined;
    try {
      await this.#begin(identity);
      this.#step({ kind: 'serving' });
      return undefined;
    } catch (error) {
      if (!this.#isEndingRoles && !this.#isDisposed) this.#resumeFailed(error);
      return error;
    }
  }

  #resumeFailed(error: unknown): void {
    this.#parts.log.at('error', 'cannot resume the swarm membership of this node', { error });
    this.#step({ kind: 'failed', message: messageOf(error) });
  }

  /** @param bootstrap only when the cluster is being founded */
  async #begin(identity: PersistedIdentity, bootstrap?: Bootstrap): Promise<void> {
    // An init or join that was in progress must not delay the daemon's shutdown.
    if (this.#isDisposed) throw new ShoalError('cancelled', 'the daemon is stopping');
    const { failed, nets, ...parts } = this.#parts;
    const machine = this.#machine();
    const isSaved = isDeepStrictEqual(machine, identity.current.machine);
    const saving = isSaved ? undefined : saveMachine(identity, machine, parts.log);
    const net = nets.open(identity.current);
    const noteEvent = (event: ClusterEvent): void => {
      this.#events.note(event);
    };
    const roles = new Roles({
      ...parts,
      identity,
      net,
      host: roleHost({
        ...parts,
        identity,
        nets,
        net,
        noteEvent,
        warnings: () => this.#sharedWarnings(),
      }),
      bootstrap,
      degraded: (message) => {
        if (this.#roles === roles) this.#step({ kind: 'failed', message });
      },
      recovered: () => {
        if (this.#roles === roles) this.#step({ kind: 'recovered' });
      },
      displaced: () => {
        if (this.#roles === roles) this.#waitAsDisplaced().catch(failed);
      },
      failed: (error) => {
        this.#step({ kind: 'failed', message: messageOf(error) });
        failed(error);
      },
    });
    this.#roles = roles;
    await Promise.all([roles.start(), saving]);
    const { nodeId, clusterId, role } = identity.current;
    this.#parts.log.at('info', 'this node is active in the swarm', { nodeId, clusterId, role });
  }

  #machine(): OwnMachine {
    const identity = this.#identity?.current;
    const interfaces = this.#parts.interfaces();
    const isInPlace =
      identity !== undefined &&
      isOnlyManager(identity) &&
      isOnCard(readHostPort(identity.advertiseAddress).host, interfaces);
    return recognizeMachine(identity?.machine, readMarks(interfaces), isInPlace);
  }

  /** Restarts the roles, which then wait until this machine holds the node again. */
  async #waitAsDisplaced(): Promise<void> {
    // A leave or a recovery that is under way ends the roles itself.
    if (stepLifecycle(this.#state, { kind: 'displaced' }).kind !== 'next') return;
    this.#step({ kind: 'displaced' });
    await this.#endRoles();
    this.#step({ kind: 'started', hasIdentity: true });
    this.#resuming = this.#resume();
  }

  async #endRoles(): Promise<void> {
    const roles = this.#roles;
    this.#roles = undefined;
    this.#isEndingRoles = true;
    try {
      await (roles ?? this.#locked)?.[Symbol.asyncDispose]();
      await this.#resuming;
    } finally {
      this.#isEndingRoles = false;
    }
  }

  /**
   * Refuses a leave while the engine is down, before anything is changed: leaving must remove the
   * task containers.
   */
  async #requireEngine(signal: AbortSignal): Promise<void> {
    try {
      await this.#parts.engine.ping(signal);
    } catch (error) {
      if (!isShoalError(error)) throw error;
      throw new ShoalError(
        'engineUnavailable',
        'the Docker Engine does not answer, so the containers of this swarm cannot be removed: start it first',
        {
          cause: error,
        },
      );
    }
  }

  async #end(): Promise<readonly string[]> {
    const never = new AbortController().signal;
    await this.#endRoles();
    await this.#parts.publishedPorts.stop(proxyLeaveGraceMs, never);
    const nodeId = this.#identity?.current.nodeId;
    const warnings = nodeId === undefined ? [] : await sweepNode(this.#parts, nodeId, never);
    if (nodeId !== undefined) await new TmpfsFiles(nodeId).removeAll();
    await this.#forget();
    return warnings;
  }

  async #forget(): Promise<void> {
    const { disk, paths } = this.#parts;
    await this.#unfinished.set();
    await this.#identityFile.remove();
    for (const path of [paths.raft, paths.worker]) await disk.removeTree(path);
    // Make the deletions durable before the unfinished mark goes. Otherwise a log that reappears
    // after a power loss would look like one whose identity was lost.
    await disk.syncDirectory(dirname(paths.node));
    await disk.removeTree(paths.node);
    this.#identity = undefined;
    this.#locked = undefined;
  }
}

function swarmState(state: LifecycleState): SwarmState {
  return state.kind === 'leaving' ? 'active' : state.kind;
}
