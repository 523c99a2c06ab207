import { NodeRole } from '../proto/gen/specs.ts';
import type { ClusterApi } from '../proto/ports/cluster-api.ts';
import { noMetrics } from '../common/ports/metrics.ts';
import type { RpcHandler } from '../common/ports/rpc.ts';
import type { ConnectionServer } from '../common/ports/streams.ts';
import { ShoalError } from '../common/pure/errors.ts';
import { belowFloor, floorLevel } from '../common/pure/cluster/feature-levels.ts';
import { awaitSignal } from '../common/run/await-signal.ts';
import { sleepAwake } from '../common/run/awake-sleep.ts';
import { withStallLimit } from '../common/run/deadline.ts';
import { TaskGroup } from '../common/run/task-group.ts';
import { Impairment, Table } from '../proto/gen/objects.ts';
import { bootstrapSet } from './bootstrap/bootstrap.ts';
import { recoverySet } from './bootstrap/recovery.ts';
import { Components } from './components.ts';
import { noteRefusals, noteUnsent } from './consensus/metrics.ts';
import type { Leadership } from './consensus/port.ts';
import { clusterEvents } from './controlapi/events/cluster-events.ts';
import { EventPublisher } from './reports/events/publisher.ts';
import { runJobs, wakeOn } from './leader/jobs.ts';
import { ManagerMetrics } from './reports/metrics/manager-metrics.ts';
import type { ManagerParts } from './parts.ts';
import type { SetRequest } from './proposer/port.ts';
import { leaderlessMs, type GroupMessage } from './proposer/proposer.ts';
import { droppedError } from './proposer/submit.ts';
import { raiseToFloor } from './leader/raise-to-floor.ts';
import { managersOf } from './rpc/peer-managers.ts';
import type { Store } from './store/store.ts';
import type { StoreView } from './store/view.ts';
import { watchStaleStore } from './agents/dispatcher/stale-store.ts';

/** How long a manager without a leader keeps serving agent sessions. */
const sessionsLeaderlessMs = 2000;

/**
 * The manager role. It runs the proposer, the store, the RPC services and the control API on
 * every manager, and the control loop only on the leader.
 *
 * A promotion creates it and a demotion disposes it, within a running daemon. The caller closes the
 * consensus port.
 */
export class Manager implements AsyncDisposable {
  readonly api: ClusterApi;
  /** The RPC handlers that this manager serves to other nodes. */
  readonly handlers: readonly RpcHandler[];
  /** Serves the connections that nodes open for byte streams. */
  readonly streams: ConnectionServer;
  readonly #parts: ManagerParts;
  readonly #components: Components;
  readonly #group = new TaskGroup();
  /** Resolves once the store contains the cluster. */
  readonly #begun = Promise.withResolvers<void>();
  /** Resolves once this manager is a Raft voter. */
  readonly #votes = Promise.withResolvers<void>();
  #leadership: Leadership | undefined;
  /**
   * Identifies the current period without a leader, across failed elections; undefined while there
   * is a leader.
   */
  #leaderless: object | undefined;
  #isStoreStale = false;
  #publisher: EventPublisher | undefined;
  #metrics: ManagerMetrics | undefined;
  #endNoting: (() => void) | undefined;
  #leading: TaskGroup | undefined;

  constructor(parts: ManagerParts) {
    this.#parts = parts;
    this.#components = new Components(parts, {
      leadership: () => this.#leadership,
      spawn: this.#spawn.bind(this),
    });
    this.api = this.#components.api;
    this.handlers = this.#components.handlers;
    this.streams = this.#components.streams;
  }

  /** False while this manager has no leader, so that agents should use another manager. */
  get servesNodes(): boolean {
    return this.#components.dispatcher.servesNodes;
  }

  /** The cluster's incarnation; 0 until the store contains the cluster. */
  get incarnation(): number {
    return this.view.cluster()?.lifecycle.incarnation ?? 0;
  }

  /** A problem that the operator should fix, if any. */
  get warning(): string | undefined {
    const warnings = [this.#publisher?.warning, this.#components.lego?.warning];
    if (this.#isBelowFloor) warnings.push(belowFloor('this cluster'));
    return warnings.filter((warning) => warning !== undefined).join('; ') || undefined;
  }

  get view(): StoreView {
    return this.#components.store.view;
  }

  get store(): Store {
    return this.#components.store;
  }

  /**
   * Replays the Raft log, then bootstraps or recovers the cluster, or waits until a joined cluster
   * has been replicated. Resolves once the manager serves requests, as leader or as follower.
   * @throws ShoalError `corrupt`, `storageFailed`, `levelTooLow`
   */
  async start(signal: AbortSignal): Promise<void> {
    const { knownManagers, metrics = noMetrics, log } = this.#parts;
    this.#publisher = newPublisher(this.#parts, this.#components.store);
    const refused = noteRefusals(metrics, log);
    const unsent = noteUnsent(log);
    this.#components.proposer.onGroup((message) => {
      if (message.kind === 'removed') this.#parts.removedFromCluster(message.incarnation);
      else if (message.kind === 'refused') refused(message);
      else if (message.kind === 'unsent') unsent(message);
      else this.#onGroupMessage(message);
    });
    this.#components.proposer.onLeadership((leadership) => {
      this.#leadership = leadership;
      this.#publisher?.setLeader(leadership.self);
      this.#lead(leadership.self ? leadership.term : undefined);
      this.#serveNodesWhileLed();
    });
    this.#spawn('stale store', (inner) => this.#serveNodesWhileCurrent(inner));
    this.#components.proposer.failure.catch(this.#parts.failed);
    this.#components.others.update(knownManagers, this.view);
    // If consensus fails, the startup would otherwise wait forever.
    await Promise.race([this.#begin(signal), this.#components.proposer.failure]);
  }

  async #begin(signal: AbortSignal): Promise<void> {
    const { bootstrap, knownManagers, recoversAs } = this.#parts;
    await this.#components.proposer.ready(signal);
    this.#admitLastRelease();
    if (bootstrap !== undefined) {
      this.#noteEvents();
      await this.#awaitOwnElection(signal);
      await this.#commitFirstSet(bootstrapSet(bootstrap), signal);
    } else if (recoversAs !== undefined) {
      await this.#awaitOwnElection(signal);
      await this.#components.proposer.barrier(signal);
      await this.#commitFirstSet(
        recoverySet(this.view, { ...this.#parts, recoversAs }, this.#components.newSetId()),
        signal,
      );
    } else if (knownManagers.length > 0) {
      const isJoining = this.view.cluster() === undefined;
      await this.#awaitCluster(signal);
      // A join completes only once this manager votes. As a learner it adds no fault tolerance, and
      // the user would not know.
      await awaitSignal(this.#votes.promise, signal);
      if (isJoining && this.#isBelowFloor) await this.#resign(signal);
    }
    if (this.view.cluster() === undefined) {
      throw new ShoalError(
        'corrupt',
        'the log holds no cluster: leave the swarm with --force, or restore the data root from a backup',
      );
    }
    this.#begun.resolve();
    // Replayed changes were published as events when they happened, by this manager or another.
    if (bootstrap === undefined) this.#noteEvents();
    this.#followNodes();
    this.#metrics = new ManagerMetrics({
      ...this.#parts,
      proposer: this.#components.proposer,
      problems: () => this.#components.api.problems.ofLeader(),
      voters: () => this.#components.membership.voters,
      isAnswering: (id) => this.#components.others.isAnswering(id),
    });
    this.#spawn('unlock key', async (inner) => await this.#components.unlockKey?.run(inner));
    this.#spawn('file trees', async (inner) => await this.#components.trees?.run(inner));
    this.#spawn('lego', async (inner) => await this.#components.lego?.run(inner));
    this.#spawn('event publisher', async (inner) => await this.#publisher?.run(inner));
    this.#spawn('dispatcher', (inner) => this.#components.dispatcher.run(inner));
    // Consensus emits no leadership event if it never reaches a peer (all may have been replaced),
    // so start the no-leader timer here.
    this.#serveNodesWhileLed();
  }

  /**
   * Transfers leadership if this manager leads and has peers. Waits until another manager leads or
   * `signal` aborts.
   */
  async handOver(signal: AbortSignal): Promise<void> {
    if (this.#leadership?.self !== true || !this.#components.membership.hasOthers) return;
    const led = this.#awaitLeadership(({ self, leader }) => !self && leader !== undefined, signal);
    this.#parts.consensus.post({ kind: 'transfer', to: 0 });
    try {
      await led;
    } catch {
      this.#parts.log.at('warn', 'leadership transfer timed out');
    }
  }

  /**
   * Stops the controllers and sessions, then the proposer. Pending writes end with an unknown
   * outcome.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#endNoting?.();
    this.#metrics?.[Symbol.dispose]();
    this.#publisher?.[Symbol.dispose]();
    this.#components.logs[Symbol.dispose]();
    await this.#components.others[Symbol.asyncDispose]();
    await this.#group[Symbol.asyncDispose]();
    await this.#components.proposer[Symbol.asyncDispose]();
  }

  #onGroupMessage(
    message: Exclude<GroupMessage, { kind: 'removed' | 'refused' | 'unsent' }>,
  ): void {
    this.#components.membership.hear(message);
    if (message.kind !== 'members') return;
    if (message.confState.voters.includes(this.#parts.raftId)) this.#votes.resolve();
  }

  async #awaitLeadership(
    isWanted: (now: Leadership) => boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const end = this.#components.proposer.onLeadership((now) => {
      if (isWanted(now)) resolve();
    });
    await awaitSignal(promise, signal).finally(end);
  }

  /** The proposer counts the start of consensus as time without a leader, so after a long one it would refuse at once. */
  async #awaitOwnElection(signal: AbortSignal): Promise<void> {
    const error = (): Error =>
      new ShoalError('lostQuorum', 'this manager did not become the leader');
    const deadline = { clock: this.#parts.clock, durationMs: leaderlessMs, signal, error };
    await withStallLimit(deadline, (inner) => this.#awaitLeadership(({ self }) => self, inner));
  }

  /** Commits the first change set of a new or recovered cluster. */
  async #commitFirstSet(set: SetRequest, signal: AbortSignal): Promise<void> {
    const outcome = await this.#components.proposer.submit(set, signal);
    if (outcome.kind === 'dropped') throw droppedError(outcome.reason);
    if (outcome.kind !== 'done') {
      throw new ShoalError('internal', 'cannot commit the first change set of the cluster', {
        fields: { outcome: outcome.kind },
      });
    }
  }

  /**
   * Stops the controllers of the previous leader term, and starts those of `term` unless it is
   * undefined.
   */
  #lead(term: number | undefined): void {
    this.#leading?.abort();
    this.#leading = undefined;
    if (term === undefined) return;
    this.#group.spawn(`leadership of term ${term}`, (signal) => this.#runLeadership(term, signal));
  }

  /**
   * Runs a background job. Its failure is fatal, because a partly working manager must not keep
   * running.
   */
  #spawn(name: string, job: (signal: AbortSignal) => Promise<void>): void {
    this.#group.spawn(name, async (signal) => {
      try {
        await job(signal);
      } catch (error) {
        if (!signal.aborted) this.#parts.failed(error);
      }
    });
  }

  async #runLeadership(term: number, signal: AbortSignal): Promise<void> {
    await using leading = new TaskGroup(signal);
    this.#leading = leading;
    leading.spawn('cpu use', (inner) => this.#components.cpu.run(inner));
    leading.spawn('callers', (inner) => this.#components.callers.run(inner));
    leading.spawn('jobs', async (inner) => {
      // This manager may win an election before the log replay has completed its store.
      await awaitSignal(this.#begun.promise, inner);
      const { proposer, newSetId } = this.#components;
      const { clock } = this.#parts;
      const storedLevel = await raiseToFloor({ proposer, newSetId, clock }, term, inner);
      await runJobs(inner, {
        controllers: (job) => this.#components.controlLoop().lead(term, job),
        ...this.#components.leaderJobs(term, storedLevel),
      });
    });
    try {
      await leading.settle();
    } catch (error) {
      this.#parts.failed(error);
    }
  }

  /**
   * Suspends agent sessions after `sessionsLeaderlessMs` without a leader. This manager
   * cannot commit their reports then, and another manager may be able to.
   */
  #serveNodesWhileLed(): void {
    if (this.#leadership?.leader !== undefined) {
      this.#leaderless = undefined;
      if (!this.#isStoreStale) this.#components.dispatcher.resume();
      return;
    }
    if (this.#leaderless !== undefined) return;
    const leaderless = {};
    this.#leaderless = leaderless;
    this.#spawn('sessions without a leader', async (signal) => {
      await sleepAwake(this.#parts.clock, sessionsLeaderlessMs, signal);
      if (this.#leaderless === leaderless) this.#components.dispatcher.suspend();
    });
  }

  /** Sends the agents to other managers while a hung disk holds this one's store back. */
  async #serveNodesWhileCurrent(signal: AbortSignal): Promise<void> {
    const { clock, impairment } = this.#parts;
    if (impairment === undefined) return;
    const { dispatcher, proposer } = this.#components;
    const isInDoubt = (): boolean =>
      impairment() === Impairment.diskStalled && this.#leadership?.self !== true;
    const changed = (isStale: boolean): void => {
      this.#isStoreStale = isStale;
      if (isStale) dispatcher.suspend();
      else this.#serveNodesWhileLed();
    };
    await watchStaleStore({ proposer, clock, isInDoubt, changed }, signal);
  }

  /** Resolves once the store contains the cluster. */
  async #awaitCluster(signal: AbortSignal): Promise<void> {
    using changed = wakeOn(this.#components.subscribe.bind(this.#components), 'all');
    while (this.view.cluster() === undefined) {
      await changed.wait(signal);
      signal.throwIfAborted();
    }
  }

  /**
   * Below the floor, a manager of the last release cannot be told from an older one. This manager
   * could then win an election, raise the level, and so stop the older ones.
   */
  #admitLastRelease(): void {
    if (!this.#isBelowFloor) this.#parts.consensus.post({ kind: 'admitLastRelease' });
  }

  /**
   * A join cannot tell an older cluster from one of the last release, so this node learns it only
   * from the log. It demotes itself, because leaving at once would cost the others its vote.
   */
  async #resign(signal: AbortSignal): Promise<void> {
    const { nodeId, log } = this.#parts;
    await this.#components.proposer.barrier(signal);
    const node = this.view.node(nodeId);
    if (!this.#isBelowFloor || node === undefined) return;
    log.at('warn', 'this node stays a worker', { reason: belowFloor('this cluster') });
    const context = { actor: { kind: 'node', nodeId }, traceId: '', signal } as const;
    const spec = { ...node.spec, role: NodeRole.worker };
    await this.api.updateNode(context, nodeId, node.specVersion, spec);
  }

  get #isBelowFloor(): boolean {
    return this.view.cluster() !== undefined && this.view.level < floorLevel;
  }

  /** Keeps the peer addresses and the Raft membership in sync with the store. */
  #followNodes(): void {
    const look = (): void => {
      this.#admitLastRelease();
      this.#components.others.update(managersOf(this.view), this.view);
      this.#components.membership.look();
    };
    look();
    this.#components.subscribe((events) => {
      if (events.some(({ table }) => table === Table.nodes || table === Table.clusters)) look();
    }, look);
  }

  /** Starts publishing store changes as user-visible events. */
  #noteEvents(): void {
    const { noteEvent } = this.#parts;
    if (noteEvent === undefined) return;
    this.#endNoting = this.#components.subscribe((events) => {
      for (const event of events)
        for (const shown of clusterEvents(event, this.view.clusterMs)) noteEvent(shown);
    });
  }
}

function newPublisher(parts: ManagerParts, store: Store): EventPublisher | undefined {
  const { eventBroker: broker } = parts;
  const isFounder = parts.bootstrap !== undefined;
  return (
    broker && new EventPublisher({ ...parts, broker, store, isFounder, describe: clusterEvents })
  );
}
