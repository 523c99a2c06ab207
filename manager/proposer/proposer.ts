import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { noMetrics, type Metrics } from '../../common/ports/metrics.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { encodeStateCheck } from '../../proto/gen/changeset.ts';
import type { SubmitRequest } from '../../proto/gen/managers.ts';
import type { ConsensusPort, FromConsensus, Leadership } from '../consensus/port.ts';

import type { ConfChange } from '../raft/confchange/change.ts';
import type { LocalTime } from '../store/cluster-time.ts';
import { captureSnapshot } from '../store/snapshot.ts';
import type { Store } from '../store/store.ts';
import type { StoreView } from '../store/view.ts';
import { Barriers } from './barriers.ts';
import { checkForwarded, encodeSet, wallStampBytes } from './encode-set.ts';
import { Forwarding } from './forwarding.ts';
import { BatchDelay } from './batch-delay.ts';
import { ApplyQueue, type StateComparer } from './apply-queue.ts';
import { proposerMetrics, type ProposerMetrics } from './metrics.ts';
import { Outbox, type WaitingSet } from './outbox.ts';
import type {
  DropReason,
  ForwardedOutcome,
  LeaderLink,
  ProposerPort,
  SetOutcome,
  SetRequest,
} from './port.ts';
import { ApplyAcks } from './apply-acks.ts';
import { storeMetrics, type StoreMetrics } from './store-metrics.ts';
import { WallStamp } from './wall-stamp.ts';
import { maxApplyTurnBytes, proposerRetryMs } from './limits.ts';

/** Full Raft entries that may be proposed and not yet resolved. */
export const maxProposerEntries = 64;
/** Raft entries in flight before the proposer holds back a partial batch to fill it up. */
const proposerSharedEntries = 1;
/** Maximum delay before the main thread reports its applied index to the consensus thread. */
export const proposerReceiptMs = 50;
/** How long writes and reads wait for a leader. After this long without one they fail at once. */
export const leaderlessMs = 10_000;
/** The durable writes in a row that an election with one split vote takes. Waits for a leader grow by as much. */
const electionWrites = 4;
/** The same for a change set, which may also wait for the batch before it. The sum stays below `limits.clientAnswerMs`. */
const proposalWrites = 7;
/** How long the main thread applies entries before it yields. An entry is never split. */
const applyTurnMs = 2;

type ConsensusOutcome = Extract<FromConsensus, { kind: 'outcome' }>['outcome'];

/** Messages from the consensus thread about Raft membership and the other members. */
export type GroupMessage = Extract<
  FromConsensus,
  { kind: 'members' | 'progress' | 'removed' | 'refused' | 'unsent' }
>;

/** The leader attaches its state checksum to one in this many log entries. */
const checkEntries = 64;

/**
 * The batching delay waits for this multiple of the last entry's change sets: their callers will
 * submit again, and new callers have arrived meanwhile.
 */
const delayFactor = 1.5;

/** Interval at which pending change sets and read barriers are checked for timeouts. */
const sweepMs = 1000;

export interface ProposerParts {
  readonly consensus: ConsensusPort;
  readonly store: Store;
  readonly clock: Clock;
  readonly log: Log;
  /** Optional: without it, no metrics are recorded. */
  readonly metrics?: Metrics;
  /** Client for a remote leader. Without it, change sets are never forwarded. */
  readonly leader?: LeaderLink;
  /** Optional callback for the consistency check between managers. */
  readonly compared?: StateComparer;
}

/**
 * The main thread's side of consensus. It proposes change sets or forwards them to the leader,
 * applies committed entries to the store, and reports each outcome to the caller.
 *
 * Change sets from users and nodes wait while there is no leader and are resent to the next one. A
 * set that is proposed twice takes effect once.
 *
 * Messages from the consensus thread are handled synchronously and in order. Only long work
 * (replay, snapshots) continues in later event-loop iterations.
 */
export class Proposer implements ProposerPort, AsyncDisposable {
  readonly view: StoreView;
  /** Rejects on a fatal error, after which the process must exit. Never resolves. */
  readonly failure: Promise<never>;
  readonly #consensus: ConsensusPort;
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #metrics: ProposerMetrics;
  readonly #storeMetrics: StoreMetrics;
  readonly #group = new TaskGroup();
  readonly #outbox = new Outbox();
  readonly #forwarding: Forwarding | undefined;
  readonly #barriers: Barriers;
  readonly #applyQueue: ApplyQueue;
  readonly #applyAcks: ApplyAcks;
  readonly #stamp = new WallStamp();
  readonly #batchDelay: BatchDelay;
  readonly #handlers = new Set<(leadership: Leadership) => void>();
  /** Callbacks for the outcome of pending membership changes, by request id. */
  readonly #changes = new Map<number, (outcome: ConsensusOutcome) => void>();
  readonly #groupHandlers = new Set<(message: GroupMessage) => void>();
  readonly #ready = Promise.withResolvers<void>();
  readonly #fail: (error: unknown) => void;
  #leadership: Leadership | undefined;
  #replayedIndex: number | undefined;
  /** Monotonic time since which there has been no leader; undefined while there is one. */
  #leaderlessMs: number | undefined;
  #writeMs = 0;
  #heard: readonly number[] = [];
  #requestId = 0;
  #uncheckedEntries = 0;
  #isFlushPlanned = false;
  #isRetryPlanned = false;
  #isSweeping = false;
  #isStopping = false;
  #hasFailed = false;
  #isClosed = false;
  #isStreaming = false;
  /** Bytes applied to the store in this event-loop iteration. */
  #turnBytes = 0;
  #isTurnPlanned = false;
  /**
   * True if an applied-index acknowledgement went to the consensus thread within the last
   * `proposerReceiptMs`.
   */
  #hasSentAck = false;
  /** Monotonic time at which the last log entry was proposed. */
  #proposedMs = 0;
  #whenIdle: (() => void) | undefined;

  constructor(parts: ProposerParts) {
    const { consensus, store, clock, log, metrics = noMetrics, leader } = parts;
    const { compared = () => undefined } = parts;
    this.view = store.view;
    this.#leaderlessMs = clock.nowMs();
    this.#consensus = consensus;
    this.#store = store;
    this.#clock = clock;
    this.#log = log;
    this.#metrics = proposerMetrics(metrics);
    this.#storeMetrics = storeMetrics(metrics, store);
    this.#applyQueue = new ApplyQueue(store, compared, () => {
      consensus.post({ kind: 'chunkTaken' });
    });
    this.#barriers = new Barriers(() => this.#askBarrier());
    this.#applyAcks = new ApplyAcks(consensus);
    const spawn = (name: string, job: (signal: AbortSignal) => Promise<void>): void => {
      this.#spawn(name, job);
    };
    const over = (): void => {
      this.#flush();
    };
    this.#batchDelay = new BatchDelay({ clock, spawn, factor: delayFactor, over });
    if (leader !== undefined) {
      this.#forwarding = new Forwarding({
        leader,
        outbox: this.#outbox,
        clock,
        spawn,
        signal: this.#group.signal,
        nextId: () => this.#nextRequestId(),
        outcomeOf: (setId) => store.outcomeOf(setId),
        revision: () => store.view.revision,
        appliedIndex: () => store.applied.index,
        caughtUp: (signal) => this.#catchUp(signal),
        settled: () => {
          this.#flush();
          this.#checkIdle();
        },
      });
    }
    const { promise, reject } = Promise.withResolvers<never>();
    this.failure = promise;
    this.#fail = reject;
    // Awaiting these promises is optional, so avoid unhandled rejections.
    promise.catch(() => undefined);
    this.#ready.promise.catch(() => undefined);
    consensus.receive((message) => {
      this.#receive(message);
    });
    consensus.post({
      kind: 'credit',
      entries: limits.consensusCreditEntries,
      bytes: limits.consensusCreditBytes,
    });
  }

  /** The current term and leader; undefined until the consensus thread first reports them. */
  get leadership(): Leadership | undefined {
    return this.#leadership;
  }

  /** The time of this manager's last durable write; 0 on a healthy disk. */
  get writeMs(): number {
    return this.#writeMs;
  }

  /** The members that have lately sent a Raft message to this one. Followers send each other none. */
  get heard(): readonly number[] {
    return this.#heard;
  }

  /**
   * Calls `handler` with the current leader, if known, and on every change. Returns a function that
   * unsubscribes.
   */
  onLeadership(handler: (leadership: Leadership) => void): () => void {
    this.#handlers.add(handler);
    if (this.#leadership !== undefined) handler(this.#leadership);
    return () => {
      this.#handlers.delete(handler);
    };
  }

  /**
   * Calls `handler` with each later message about Raft membership. Returns a function that
   * unsubscribes.
   */
  onGroup(handler: (message: GroupMessage) => void): () => void {
    this.#groupHandlers.add(handler);
    return () => {
      this.#groupHandlers.delete(handler);
    };
  }

  /**
   * Resolves once the store has applied every log entry that was known to be committed at startup.
   * @throws the error of `failure`, or the reason of `signal`.
   */
  async ready(signal: AbortSignal): Promise<void> {
    await awaitSignal(Promise.race([this.#ready.promise, this.failure]), signal);
  }

  async submit(set: SetRequest, signal: AbortSignal): Promise<SetOutcome> {
    signal.throwIfAborted();
    const known = this.#store.outcomeOf(set.id);
    if (known !== undefined) return known;
    const waiting = this.#outbox.get(set.id);
    if (waiting !== undefined) return await awaitSignal(waiting.outcome, signal);
    const dropped = this.#cannotTake(set.term);
    if (dropped !== undefined) return dropped;
    const encoded = encodeSet(set, this.view.level, this.#store.state.time.steps);
    if (encoded.kind === 'refused') return encoded;
    const { bytes } = encoded;
    const queued = this.#queue({ id: set.id, bytes, ops: set.ops.length, term: set.term });
    return queued instanceof Promise ? await awaitSignal(queued, signal) : queued;
  }

  /**
   * On the leader, proposes change sets that another manager encoded and forwarded. Each is handled
   * as in `submit`, and the outcomes are returned together.
   */
  async submitForwarded(
    { sets, knownRevision }: SubmitRequest,
    signal: AbortSignal,
  ): Promise<readonly ForwardedOutcome[]> {
    signal.throwIfAborted();
    // Some of the resent sets may already have taken effect, and this leader cannot detect that.
    // Drop them: the sender retries when it has applied more of the log.
    if (knownRevision !== 0 && (this.#isBehind || !this.#store.remembersSince(knownRevision)))
      return sets.map(() => ({ kind: 'dropped', reason: 'notLeader' }));
    // One `awaitSignal` for the whole batch: it costs more than all other work per set here.
    return await awaitSignal(Promise.all(sets.map((set) => this.#takeForwarded(set))), signal);
  }

  async barrier(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    if (this.#isStopping || this.#hasFailed) {
      throw new ShoalError('unavailable', 'the manager is stopping');
    }
    await this.#catchUp(signal);
  }

  /**
   * Proposes a Raft membership change if this member is the leader in `term`. `onGroup` reports
   * when the change takes effect.
   * @throws the reason of `signal`
   */
  async changeMembers(
    term: number,
    change: ConfChange,
    signal: AbortSignal,
  ): Promise<'committed' | 'dropped' | 'noRoom' | 'unknown'> {
    const requestId = this.#nextRequestId();
    const { promise, resolve } = Promise.withResolvers<ConsensusOutcome>();
    this.#changes.set(requestId, resolve);
    this.#consensus.post({ kind: 'changeMembers', requestId, term, change });
    return await awaitSignal(promise, signal);
  }

  /**
   * Stops accepting change sets and waits until those in flight have an outcome or `signal` aborts.
   */
  async drain(signal: AbortSignal): Promise<void> {
    this.#isStopping = true;
    if (this.#outbox.size === 0) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#whenIdle = resolve;
    await awaitSignal(promise, signal);
  }

  /**
   * Shuts the proposer down. Change sets in flight get the outcome `unknown`. The consensus thread
   * keeps running until its owner stops it.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopping = true;
    this.#isClosed = true;
    this.#giveUp();
    this.#handlers.clear();
    this.#storeMetrics.close();
    await this.#group[Symbol.asyncDispose]();
  }

  async #takeForwarded(bytes: Uint8Array): Promise<ForwardedOutcome> {
    const set = checkForwarded(bytes);
    if (set === undefined) return { kind: 'unfit' };
    const known = this.#store.outcomeOf(set.id);
    if (known !== undefined) return known;
    const waiting = this.#outbox.get(set.id);
    if (waiting !== undefined) return await waiting.outcome;
    if (this.#isStopping || this.#hasFailed) return { kind: 'dropped', reason: 'stopping' };
    // A forwarded change set is never forwarded again.
    if (this.#leadership?.self !== true) return { kind: 'dropped', reason: 'notLeader' };
    // Bind the set to this term. The sender resends it to the next leader, and a copy kept here
    // could arrive after the store has forgotten the first outcome and so apply twice.
    const { term } = this.#leadership;
    return await this.#queue({ id: set.id, bytes, ops: set.ops.length, term });
  }

  #queue(set: Pick<WaitingSet, 'id' | 'bytes' | 'ops' | 'term'>): SetOutcome | Promise<SetOutcome> {
    if (this.#outbox.isFull(set.bytes.length)) return { kind: 'dropped', reason: 'tooBusy' };
    const added = this.#outbox.add({ ...set, sinceMs: this.#clock.nowMs() });
    this.#planFlush();
    this.#sweep();
    return added.outcome;
  }

  /**
   * Like `barrier`, but also works during shutdown, when change sets in flight still need an
   * outcome.
   */
  async #catchUp(signal: AbortSignal): Promise<void> {
    if (this.#isLeaderless) throw noLeader();
    const done = this.#barriers.add(this.#clock.nowMs());
    this.#sweep();
    await awaitSignal(done, signal);
  }

  #cannotTake(term: number): SetOutcome | undefined {
    if (this.#isStopping || this.#hasFailed) return { kind: 'dropped', reason: 'stopping' };
    const isFenced = term !== 0 && !(this.#leads && term === this.#leadership?.term);
    return isFenced || this.#isLeaderless ? { kind: 'dropped', reason: 'notLeader' } : undefined;
  }

  get #leads(): boolean {
    return this.#leadership?.self === true;
  }

  /** True when there has been no leader for `leaderlessMs`, so requests should fail fast. */
  get #isLeaderless(): boolean {
    const sinceMs = this.#leaderlessMs;
    return (
      sinceMs !== undefined &&
      this.#clock.nowMs() - sinceMs >= leaderlessMs + electionWrites * this.#writeMs
    );
  }

  get #localTime(): LocalTime {
    return { nowMs: this.#clock.nowMs(), wallMs: this.#clock.wallMs() };
  }

  /**
   * Schedules the flush as a microtask, so that change sets submitted together share a log entry.
   */
  #planFlush(): void {
    if (this.#isFlushPlanned) return;
    this.#isFlushPlanned = true;
    queueMicrotask(() => {
      this.#isFlushPlanned = false;
      this.#flush();
    });
  }

  /**
   * Proposes the queued change sets, or forwards them to the leader. Does nothing without a leader.
   */
  #flush(): void {
    const leader = this.#leadership?.leader;
    if (!this.#leads) {
      if (leader !== undefined) this.#forwarding?.flush(leader);
    } else if (!this.#isDelaying && !(this.#isBehind && this.#outbox.hasDoubts))
      this.#proposeQueued();
  }

  get #isDelaying(): boolean {
    const { queued } = this.#outbox;
    return this.#batchDelay.isHolding(queued) && !this.#outbox.overflows(limits.entryBytes);
  }

  /**
   * True while a new leader has not applied all entries of earlier terms. Those entries may contain
   * a change set that is about to be resent.
   */
  get #isBehind(): boolean {
    return this.#store.applied.term !== this.#leadership?.term;
  }

  #proposeQueued(): void {
    while (this.#outbox.queued > 0 && this.#outbox.entries < this.#entriesMax()) {
      const requestId = this.#nextRequestId();
      const queued = this.#outbox.queued;
      const data = this.#outbox.nextEntry(
        requestId,
        wallStampBytes(this.#stamp.at(this.#localTime), this.#store.state.time.steps),
        this.#nextCheck(),
      );
      this.#batchDelay.end();
      this.#proposedMs = this.#clock.nowMs();
      this.#metrics.proposed(queued - this.#outbox.queued, data.length);
      this.#metrics.posted(requestId, this.#proposedMs);
      this.#consensus.post({ kind: 'propose', requestId, term: 0, data });
    }
  }

  #entriesMax(): number {
    const { entryBytes } = limits;
    return this.#outbox.overflows(entryBytes) ? maxProposerEntries : proposerSharedEntries;
  }

  /**
   * Returns this member's state checksum once every `checkEntries` entries, for the followers to
   * compare with theirs.
   */
  #nextCheck(): Uint8Array | undefined {
    this.#uncheckedEntries += 1;
    if (this.#uncheckedEntries < checkEntries) return undefined;
    this.#uncheckedEntries = 0;
    return encodeStateCheck(this.#store.check);
  }

  #nextRequestId(): number {
    this.#requestId += 1;
    return this.#requestId;
  }

  #askBarrier(): number {
    const requestId = this.#nextRequestId();
    this.#consensus.post({ kind: 'readBarrier', requestId });
    return requestId;
  }

  #receive(message: FromConsensus): void {
    if (this.#hasFailed || this.#isClosed) return;
    switch (message.kind) {
      case 'committed':
        this.#applyQueue.addEntries(message.entries);
        this.#applyQueued();
        break;
      case 'snapshotChunk':
        this.#applyQueue.addChunk(message);
        this.#applyQueued();
        break;
      case 'outcome':
        this.#answered(message);
        break;
      case 'barrierDone':
        this.#barriers.answer(message.requestId, message.index, this.#store.applied.index);
        break;
      case 'leadership':
        this.#lead(message);
        break;
      case 'replayed':
        this.#replayedIndex = message.index;
        this.#checkReady();
        break;
      case 'snapshotWanted':
        this.#streamSnapshot();
        break;
      case 'progress':
        this.#consensus.post({ kind: 'alive' });
        for (const handler of this.#groupHandlers) handler(message);
        break;
      case 'writeTime':
        this.#writeMs = message.ms;
        break;
      case 'heard':
        this.#heard = message.ids;
        break;
      case 'members':
      case 'removed':
      case 'refused':
      case 'unsent':
        for (const handler of this.#groupHandlers) handler(message);
        break;
      case 'failed':
        this.#failWith(new ShoalError(message.code, message.message));
        break;
      case 'stopped':
        this.#isStopping = true;
        this.#giveUp();
        break;
    }
  }

  /** Applies queued entries and snapshot chunks, up to the budget of this event-loop iteration. */
  #applyQueued(): void {
    if (this.#applyQueue.isEmpty || this.#turnBytes >= maxApplyTurnBytes) return;
    try {
      this.#applyRound();
    } catch (error) {
      this.#failWith(error);
    }
    // Small rounds may share one budget across event-loop iterations. Schedule a reset only when
    // half of it is used, or when work remains that no other event would resume.
    const isHalfFull = this.#turnBytes >= maxApplyTurnBytes / 2;
    if (isHalfFull || !this.#applyQueue.isEmpty) this.#planTurn();
  }

  #applyRound(): void {
    const startMs = this.#clock.nowMs();
    const wasBehind = this.#isBehind;
    const isOver = (): boolean => this.#clock.nowMs() - startMs >= applyTurnMs;
    const round = this.#applyQueue.round(maxApplyTurnBytes - this.#turnBytes, isOver);
    const nowMs = this.#clock.nowMs();
    this.#storeMetrics.applied(round.entries, nowMs - startMs);
    const { index } = this.#store.applied;
    // A snapshot chunk uses the iteration's whole byte budget, as does a round that ran out of
    // time.
    const isWhole = round.entries === 0 || isOver();
    this.#turnBytes += isWhole ? maxApplyTurnBytes : round.bytes;
    this.#stamp.follow(this.view.clusterMs, this.#store.state.time.steps, this.#localTime);
    this.#applyAcks.add(index, round);
    this.#sendAck();
    for (const { setId, outcome } of round.results) this.#settle(setId, outcome, nowMs);
    if (round.isReplaced) {
      this.#storeMetrics.replaced();
      this.#outbox.settleGone((setId) => this.#store.outcomeOf(setId));
    }
    if (wasBehind && !this.#isBehind) {
      this.#outbox.forgetSettled();
      this.#planFlush();
    }
    this.#forwarding?.advance(index);
    this.#barriers.advance(index);
    this.#checkReady();
    this.#checkIdle();
  }

  #settle(setId: string, outcome: SetOutcome, nowMs: number): void {
    const waiting = this.#outbox.get(setId);
    if (waiting === undefined) return;
    this.#outbox.settle(setId, outcome);
    this.#metrics.settled(nowMs - waiting.sinceMs);
  }

  /**
   * Acknowledges the applied index to the consensus thread. The first acknowledgement is immediate,
   * and those that follow shortly after are coalesced.
   */
  #sendAck(): void {
    if (!this.#hasSentAck || this.#applyAcks.isDue) this.#applyAcks.send();
    if (this.#hasSentAck) return;
    this.#hasSentAck = true;
    this.#spawn('receipts', async (signal) => {
      do await this.#clock.sleep(proposerReceiptMs, signal);
      while (this.#applyAcks.send());
      this.#hasSentAck = false;
    });
  }

  /** Resets the apply budget and continues applying in the next event-loop iteration. */
  #planTurn(): void {
    if (this.#isTurnPlanned) return;
    this.#isTurnPlanned = true;
    this.#spawn('apply', async (signal) => {
      await this.#clock.sleep(0, signal);
      this.#isTurnPlanned = false;
      this.#turnBytes = 0;
      this.#applyQueued();
    });
  }

  #answered(message: Extract<FromConsensus, { kind: 'outcome' }>): void {
    this.#changes.get(message.requestId)?.(message.outcome);
    if (this.#changes.delete(message.requestId)) return;
    const sets = this.#outbox.takeEntry(message.requestId);
    this.#metrics.answered(message.requestId, message.outcome === 'committed', this.#clock.nowMs());
    switch (message.outcome) {
      case 'committed':
        // A committed change set gets its outcome later, when it is applied.
        this.#batchDelay.begin(sets.length, this.#clock.nowMs() - this.#proposedMs);
        break;
      case 'dropped':
        // Consensus is overloaded or is transferring leadership.
        this.#outbox.requeue(sets, false);
        this.#planRetry();
        return;
      case 'noRoom':
        for (const set of sets) this.#drop(set, 'diskFull');
        break;
      case 'unknown':
        // This member has lost leadership; the `leadership` message follows.
        this.#abandon(sets);
        return;
    }
    this.#flush();
    this.#checkIdle();
  }

  #drop(set: WaitingSet, reason: DropReason): void {
    this.#outbox.settle(set.id, set.isInDoubt ? { kind: 'unknown' } : { kind: 'dropped', reason });
  }

  /** Flushes the queue again after `proposerRetryMs`. */
  #planRetry(): void {
    if (this.#isRetryPlanned) return;
    this.#isRetryPlanned = true;
    this.#spawn('retry', async (signal) => {
      await this.#clock.sleep(proposerRetryMs, signal);
      this.#isRetryPlanned = false;
      this.#flush();
    });
  }

  #lead({ term, leader, self }: Leadership): void {
    const before = this.#leadership;
    this.#leadership = { term, leader, self };
    // A failed election does not restart the leaderless timer.
    this.#leaderlessMs =
      leader === undefined ? (this.#leaderlessMs ?? this.#clock.nowMs()) : undefined;
    if (before?.self === true && (!self || before.term !== term)) this.#endLeading();
    this.#forwarding?.abandon();
    if (self) this.#stamp.begin();
    this.#log.at('info', 'leadership changed', { term, leader, self });
    for (const handler of this.#handlers) handler(this.#leadership);
    this.#planFlush();
  }

  #endLeading(): void {
    this.#outbox.settleQueued(({ term }) => term !== 0, { kind: 'dropped', reason: 'notLeader' });
    this.#abandon(this.#outbox.takeProposed());
  }

  /**
   * Handles proposals in flight when leadership is lost. A controller's change set is fenced by its
   * term and has no effect unless already committed. All others are resent to the next leader.
   */
  #abandon(proposed: readonly WaitingSet[]): void {
    for (const { id, term } of proposed) {
      if (term !== 0) this.#outbox.settle(id, { kind: 'unknown' });
    }
    this.#outbox.requeue(proposed, true);
  }

  #checkReady(): void {
    if (this.#replayedIndex === undefined) return;
    if (this.#store.applied.index >= this.#replayedIndex) this.#ready.resolve();
  }

  #checkIdle(): void {
    if (this.#outbox.size > 0) return;
    this.#whenIdle?.();
    this.#whenIdle = undefined;
  }

  /**
   * Takes a point-in-time snapshot of the store and sends it to the consensus thread, one slice per
   * event-loop iteration.
   */
  #streamSnapshot(): void {
    if (this.#isStreaming) return;
    this.#isStreaming = true;
    // The consensus thread accepts a snapshot only up to an index acknowledged as applied.
    this.#applyAcks.send();
    const cut = captureSnapshot(this.#store);
    this.#spawn('snapshot', async (signal) => {
      try {
        while (!cut.isDone) {
          const data = cut.encodeSlice(limits.snapshotSliceRows);
          // The consensus thread may request the next snapshot as soon as it has the last chunk.
          this.#isStreaming = !cut.isDone;
          this.#consensus.post({ kind: 'snapshotChunk', ...cut.applied, data, last: cut.isDone });
          await this.#clock.sleep(0, signal);
        }
      } finally {
        cut.close();
      }
    });
  }

  /**
   * Periodically times out pending change sets and read barriers, for as long as any are pending.
   */
  #sweep(): void {
    if (this.#isSweeping) return;
    this.#isSweeping = true;
    this.#spawn('sweep', async (signal) => {
      while (this.#outbox.size + this.#barriers.size > 0) {
        await this.#clock.sleep(sweepMs, signal);
        const sinceMs = this.#clock.nowMs() - limits.proposerAgeMs - proposalWrites * this.#writeMs;
        this.#outbox.expire(sinceMs, {
          kind: 'dropped',
          reason: this.#leadership?.leader === undefined ? 'notLeader' : 'tooBusy',
        });
        this.#barriers.expire(sinceMs);
        if (this.#isLeaderless) this.#giveUpOnLeader();
        this.#flush();
        this.#checkIdle();
      }
      this.#isSweeping = false;
    });
  }

  #giveUpOnLeader(): void {
    this.#outbox.settleAll({ kind: 'dropped', reason: 'notLeader' });
    this.#barriers.failAll('lostQuorum', 'no manager leads at the moment');
  }

  /** Runs a background job. A failure of the job is fatal to the manager. */
  #spawn(name: string, job: (signal: AbortSignal) => Promise<void>): void {
    this.#group.spawn(name, async (signal) => {
      try {
        await job(signal);
      } catch (error) {
        if (!signal.aborted) this.#failWith(error);
      }
    });
  }

  #failWith(error: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#giveUp();
    this.#log.at('error', 'the manager stopped after a fatal error', { error });
    this.#fail(error);
  }

  /**
   * Settles all pending requests at shutdown or failure. A change set that was already proposed may
   * still commit.
   */
  #giveUp(): void {
    this.#outbox.settleAll({ kind: 'dropped', reason: 'stopping' });
    this.#barriers.failAll('unavailable', 'the manager is stopping');
    for (const answer of this.#changes.values()) answer('unknown');
    this.#changes.clear();
    this.#checkIdle();
  }
}

function noLeader(): ShoalError {
  return new ShoalError('lostQuorum', 'no manager leads at the moment');
}
