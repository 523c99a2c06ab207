import { dirname } from 'node:path';
import { TmpfsFiles } from '../../common/platform/tmpfs-files.ts';
import type { ClusterApi, ClusterEvent, RequestContext } from '../../common/ports/cluster-api.ts';
import type {
  InitRequest,
  JoinRequest,
  NodeControl,
  NodeFacts,
  Restored,
  RestoreRequest,
  SwarmState,
} from '../../common/ports/node-control.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { parseUnlockKey } from '../../common/pure/unlock-key.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { EventHistory } from '../../manager/controlapi/event-history.ts';
import { checkClusterSpec } from '../../manager/controlapi/validate/cluster-spec.ts';
import type { Bootstrap } from '../../manager/cluster/bootstrap.ts';
import { laterIncarnation } from '../../manager/cluster/recovery.ts';
import type { Agent } from '../../worker/agent/agent.ts';
import type { ContainerAttachments } from '../../worker/attachments/port.ts';
import { IdentityFile } from '../identity/identity.ts';
import type { NodeNetwork } from '../../proto/gen/dispatcher.ts';
import { PersistedIdentity } from '../identity/persisted-identity.ts';
import { UnfinishedMark } from '../identity/unfinished-mark.ts';
import { initialLifecycle, stepLifecycle } from '../lifecycle/lifecycle.ts';
import type { LifecycleAction, LifecycleEvent, LifecycleState } from '../lifecycle/lifecycle.ts';
import type { Identity } from '../roles/identity.ts';
import { LockedWorker } from '../roles/locked-worker.ts';
import { hasSegments } from '../roles/role-tracker.ts';
import { Roles } from '../roles/roles.ts';
import { bindAddress, readHostPort, withAdvertise, withDefaultAdvertise } from './addresses.ts';
import { planInit } from './init-plan.ts';
import { enrol, planJoin } from './joining.ts';
import { recoveryAddresses, requireWholeLog } from './recovery.ts';
import { leaveRefusal } from './leaving.ts';
import { requireManagerPorts } from './ports-check.ts';
import { planRestore, writeRestoredLog } from './restoring.ts';
import { roleHost, startHostWorker, type RoleHostParts } from './role-host.ts';
import { sweepNode } from './sweep.ts';

/** How long the proxy may keep open connections when the node leaves, milliseconds. */
const proxyLeaveGraceMs = 1_000;
/** How long `unlock` waits for the manager, which may need peers that are still locked. */
const unlockWaitMs = 5_000;

export interface NodeParts extends Omit<RoleHostParts, 'identity' | 'net' | 'noteEvent'> {
  /** `--default-advertise-addr` of the daemon; empty when it was not given. */
  readonly defaultAdvertise: string;
  /** The node cannot go on: the process must end. */
  readonly failed: (error: unknown) => void;
}

/** One node: its life cycle, its identity, and the roles that it holds. */
export class Node implements NodeControl, AsyncDisposable {
  readonly #parts: NodeParts;
  readonly #identityFile: IdentityFile;
  readonly #unfinished: UnfinishedMark;
  readonly #events = new EventHistory();
  #state: LifecycleState = initialLifecycle;
  #identity: PersistedIdentity | undefined;
  #roles: Roles | undefined;
  /** Set while `#identity` lacks its keys. */
  #locked: LockedWorker | undefined;
  /** Why the roles could not begin, if they could not. Never rejects. */
  #resuming: Promise<unknown> = Promise.resolve();
  #isDisposed = false;
  /** Roles that end before they have begun say that they failed, which is no news then. */
  #isEndingRoles = false;

  constructor(parts: NodeParts) {
    this.#parts = parts;
    this.#identityFile = new IdentityFile(parts.disk, parts.paths.node);
    this.#unfinished = new UnfinishedMark(parts.disk, parts.paths.node);
  }

  /**
   * Finds out whether the data root knows a swarm. Comes before the API opens: a node that does not know yet would take itself
   * for a free one, and found a swarm over its own. A failure shows as state `error`; it does not end the node.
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
    const parts = { ...this.#parts, identity };
    this.#identity = identity;
    this.#locked = new LockedWorker({
      ...parts,
      startWorker: (session, group) => startHostWorker(parts, session, group),
    });
    this.#step({ kind: 'startedLocked' });
    parts.log.at('warn', 'this manager is locked: run "shoal unlock" or "docker swarm unlock"');
  }

  /**
   * What is left of a founding or a leave that a crash cut short goes; a log that is there for another reason stays.
   * @throws ShoalError `corrupt`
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

  /** Takes up the swarm that `open` found, if any. A failure shows as state `error`; it does not end the node. */
  async start(): Promise<void> {
    const isFound = this.#state.kind === 'pending' && this.#state.purpose === 'resume';
    // The API opens first, so `unlock` may have started the roles already.
    if (isFound && this.#roles === undefined) this.#resuming = this.#resume();
    await this.#locked?.start();
    await this.#resuming;
  }

  facts(): NodeFacts {
    const identity = this.#identity?.current;
    const isManager = this.#state.kind === 'active' && this.#roles?.api !== undefined;
    return {
      swarmState: swarmState(this.#state),
      controlAvailable: isManager,
      nodeId: identity?.nodeId ?? '',
      nodeAddress: identity === undefined ? '' : readHostPort(identity.advertiseAddress).host,
      error: this.#state.kind === 'error' ? this.#state.message : '',
      managers: identity?.managers ?? [],
      warnings: [...this.#shortage(), ...(this.#roles?.warnings ?? [])],
    };
  }

  /** The cluster's networks as the worker last received them. */
  get networks(): readonly NodeNetwork[] {
    return (this.#roles ?? this.#locked)?.agent?.networks ?? [];
  }

  /** Undefined while the worker does not run. */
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

  /** Undefined while the node is in no swarm. */
  attachments(): ContainerAttachments | undefined {
    return this.#roles?.agent?.attachments;
  }

  events(signal: AbortSignal): AsyncGenerator<readonly ClusterEvent[]> {
    return this.#events.read(signal);
  }

  async init(_context: RequestContext, request: InitRequest): Promise<string> {
    const placed = withAdvertise(request, this.#parts.advertise);
    if (request.forceNewCluster && this.#locked !== undefined)
      throw new ShoalError('locked', 'this node is locked');
    if (request.forceNewCluster && this.#identity !== undefined)
      return await this.#recover(this.#identity, placed);
    if (this.#state.kind !== 'inactive')
      throw new ShoalError('alreadyInSwarm', 'this node is already part of a swarm');
    checkClusterSpec(request.spec);
    const refusal = this.#parts.room.refusal();
    if (refusal !== undefined) throw refusal;
    const plan = await planInit(this.#parts, this.#placed(request), this.#parts.interfaces());
    await requireManagerPorts(bindAddress(plan.identity));
    this.#step({ kind: 'initRequested' });
    try {
      await this.#clearWaste();
      const identity = new PersistedIdentity(this.#identityFile, plan.identity, false);
      this.#identity = identity;
      await this.#unfinished.set();
      await this.#begin(identity, plan.bootstrap);
      // What makes the node a member: a crash before this leaves an inactive node, and `start` clears what is left of the attempt.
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
    await requireManagerPorts(plan.listen);
    const { clock } = this.#parts;
    const untilMs = clock.nowMs() + limits.joinWaitMs;
    this.#step({ kind: 'joinRequested' });
    const deadline = { clock, durationMs: limits.joinWaitMs, signal: context.signal };
    await this.#enrol(() => withDeadline(deadline, (inner) => enrol(this.#parts, plan, inner)));
    this.#step({ kind: 'enrolled' });
    this.#resuming = this.#resume();
    await this.#awaitRoles(Math.max(0, untilMs - clock.nowMs()), context.signal);
  }

  async restore({ signal }: RequestContext, request: RestoreRequest): Promise<Restored> {
    if (this.#state.kind !== 'inactive')
      throw new ShoalError('alreadyInSwarm', 'this node is already part of a swarm');
    const { room, log } = this.#parts;
    const refusal = room.refusal();
    if (refusal !== undefined) throw refusal;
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

  async unlock(context: RequestContext, text: string): Promise<void> {
    if (this.#state.kind !== 'locked') {
      // Throws on a node that is not a manager.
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
    await this.#awaitRoles(unlockWaitMs, context.signal).catch((error: unknown) => {
      if (!isShoalError(error, 'timeout')) throw error;
    });
  }

  async leave(context: RequestContext, force: boolean): Promise<void> {
    if (this.#state.kind === 'inactive')
      throw new ShoalError('notInSwarm', 'this node is not part of a swarm');
    if (this.#locked !== undefined && !force)
      throw new ShoalError('locked', 'this node is locked', { fields: { reason: 'leave' } });
    if (this.#mayHoldLog && !force) throw await leaveRefusal(this.#roles?.api, context);
    await this.#requireEngine(context.signal);
    this.#step({ kind: 'leaveRequested' });
    try {
      await this.#end();
      this.#step({ kind: 'left' });
    } catch (error) {
      // Half gone is an error that people see; leaving again goes on from there.
      this.#step({ kind: 'failed', message: `leaving the swarm failed: ${messageOf(error)}` });
      throw error;
    }
  }

  /** `request` with the address that the daemon's options give it. */
  #placed<Request extends { readonly advertiseAddress: string }>(request: Request): Request {
    const { advertise, defaultAdvertise, interfaces } = this.#parts;
    return withDefaultAdvertise(withAdvertise(request, advertise), defaultAdvertise, interfaces());
  }

  /** True also where the identity cannot be read: the log that lies beside it may be the only one. */
  get #mayHoldLog(): boolean {
    if (this.#identity === undefined) return this.#state.kind === 'error';
    return this.#identity.current.role === 'manager';
  }

  /** Stops the roles in order; containers and proxy stay. Twice is harmless. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#isDisposed) return;
    this.#isDisposed = true;
    await this.#roles?.agent?.announceReturn();
    await this.#endRoles();
  }

  /**
   * A manager whose quorum is lost for good goes on alone, with all that its log holds. One that cannot is refused, and is what it was before. What fails
   * later on the way shows as state `error`, and can be tried again.
   * @returns the node's id
   */
  async #recover(identity: PersistedIdentity, request: InitRequest): Promise<string> {
    const { nodeId, role, incarnation } = identity.current;
    const { clock, disk, interfaces, paths } = this.#parts;
    if (role !== 'manager')
      throw new ShoalError('notSwarmManager', 'only a manager can go on as the only one');
    const addresses = recoveryAddresses(identity.current, request, interfaces());
    // Before anything is touched: as long as it knows the others, it comes back with their log.
    if (!(await hasSegments(disk, paths.raft)))
      throw new ShoalError(
        'failedPrecondition',
        'the log of this manager is gone, so it cannot go on alone: run this on another manager, or wait for one, from which it gets the log by itself',
      );
    this.#step({ kind: 'recoveryRequested' });
    await this.#prepareRecovery(identity, addresses.listenAddress);
    const managers = identity.current.managers.filter((manager) => manager.nodeId === nodeId);
    try {
      // Kept first: should the daemon end on the way, the next one goes on with it, and nobody of before is listened to.
      const recoversAs = laterIncarnation(incarnation, clock.wallMs());
      // Alone it has nobody to differ from.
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

  /** Ends the roles, which hold ports and log, and looks at both. @throws ShoalError what is in the way; the roles begin again then */
  async #prepareRecovery(identity: PersistedIdentity, listenAddress: string): Promise<void> {
    try {
      await this.#endRoles();
      await requireManagerPorts(readHostPort(listenAddress));
      await requireWholeLog(identity.current, this.#parts);
    } catch (error) {
      // As after a start of the daemon: that may wait for other managers, and can be cut short.
      this.#step({ kind: 'started', hasIdentity: true });
      this.#resuming = this.#resume();
      throw error;
    }
  }

  /** Makes the node a member under the identity that `obtain` returns. A failure or a crash before that is saved leaves nothing behind. */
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

  /** Ends a founding or an enrolment that failed. What the disk does not let go now is cleared by the next one. */
  async #abandon(reason: unknown): Promise<void> {
    try {
      await this.#endRoles();
      await this.#forget();
    } catch (error) {
      this.#parts.log.at('error', 'what is left of a swarm cannot be removed yet', { error });
    }
    this.#identity = undefined;
    this.#step({ kind: 'failed', message: messageOf(reason) });
  }

  /** @throws ShoalError `timeout {reason: join}` when they take longer: they go on; why they cannot begin */
  async #awaitRoles(durationMs: number, signal: AbortSignal): Promise<void> {
    const deadline = { clock: this.#parts.clock, durationMs, signal };
    const failure = await withDeadline(deadline, (inner) => {
      const aborted = new Promise<never>((_, reject) => {
        inner.addEventListener('abort', () => {
          reject(inner.reason instanceof Error ? inner.reason : new Error('the wait ended'));
        });
      });
      return Promise.race([this.#resuming, aborted]);
    }).catch((error: unknown) => {
      if (!isShoalError(error, 'timeout')) throw error;
      throw new ShoalError('timeout', 'the node was taken in, but its roles do not serve yet', {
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
    throw new ShoalError(step.code, 'the node is in another state');
  }

  /** @returns why the roles could not begin, if they could not */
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
    this.#parts.log.at('error', 'the swarm of this node cannot be taken up', { error });
    this.#step({ kind: 'failed', message: messageOf(error) });
  }

  /** @param bootstrap only when the cluster is being founded */
  async #begin(identity: PersistedIdentity, bootstrap?: Bootstrap): Promise<void> {
    // What was under way when the daemon was told to stop must not keep it from that.
    if (this.#isDisposed) throw new ShoalError('cancelled', 'the daemon ends');
    const { failed, nets, ...parts } = this.#parts;
    const net = nets.open(identity.current);
    const noteEvent = (event: ClusterEvent): void => {
      this.#events.note(event);
    };
    const roles = new Roles({
      ...parts,
      identity,
      net,
      host: roleHost({ ...parts, identity, nets, net, noteEvent }),
      bootstrap,
      degraded: (message) => {
        if (this.#roles === roles) this.#step({ kind: 'failed', message });
      },
      recovered: () => {
        if (this.#roles === roles) this.#step({ kind: 'mended' });
      },
      failed: (error) => {
        this.#step({ kind: 'failed', message: messageOf(error) });
        failed(error);
      },
    });
    this.#roles = roles;
    await roles.start();
    const { nodeId, clusterId, role } = identity.current;
    this.#parts.log.at('info', 'the swarm is served', { nodeId, clusterId, role });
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

  /** Leaving must not leave containers behind: without the engine it is refused before anything was touched. */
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

  async #end(): Promise<void> {
    const never = new AbortController().signal;
    await this.#endRoles();
    await this.#parts.publishedPorts.stop(proxyLeaveGraceMs, never);
    if (this.#identity !== undefined)
      await sweepNode(this.#parts, this.#identity.current.nodeId, never);
    if (this.#identity !== undefined)
      await new TmpfsFiles(this.#identity.current.nodeId).removeAll();
    await this.#forget();
  }

  async #forget(): Promise<void> {
    const { disk, paths } = this.#parts;
    await this.#unfinished.set();
    await this.#identityFile.remove();
    for (const path of [paths.raft, paths.worker]) await disk.removeTree(path);
    // A log that came back after a power cut without the mark would be taken for one whose identity was lost.
    await disk.syncDirectory(dirname(paths.node));
    await disk.removeTree(paths.node);
    this.#identity = undefined;
    this.#locked = undefined;
  }
}

function swarmState(state: LifecycleState): SwarmState {
  return state.kind === 'leaving' ? 'active' : state.kind;
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
