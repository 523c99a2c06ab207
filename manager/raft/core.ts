import { checkOptions, type RaftOptions } from './config.ts';
import { hexId } from './describe.ts';
import { isCount, payloadBytes, placed, noData, type ProposedEntry } from './entry.ts';
import { invariant } from './invariant.ts';
import { RaftLog } from './log/raft-log.ts';
import type { LogStorage } from './log/storage.ts';
import { none, type MemberId } from './member.ts';
import {
  isElectionMessage,
  stamped,
  waitsForAppend,
  type Message,
  type MessageFields,
  type MessageType,
} from './message.ts';
import { ReadQueue, type ReadRequest, type ReadState } from './read-queue.ts';
import { isHardState, type HardState } from './snapshot.ts';
import { Progress } from './tracker/progress.ts';
import { Tracker } from './tracker/tracker.ts';

/** A Raft member's role. The names are those of etcd's raft. */
export type Role = 'StateFollower' | 'StatePreCandidate' | 'StateCandidate' | 'StateLeader';

/**
 * The state of one Raft member and its primitive operations: send, append and change role.
 *
 * It is internal to the library. Callers use `RawNode`.
 */
export class RaftCore {
  readonly options: RaftOptions;
  readonly id: MemberId;
  readonly log: RaftLog;
  tracker: Tracker = new Tracker();

  term = 0;
  /** The candidate that this member voted for in the current term. */
  vote: MemberId = none;
  role: Role = 'StateFollower';
  leader: MemberId = none;

  /**
   * Ticks since the last election started or leader message arrived; on a leader, since the last
   * quorum check.
   */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  /**
   * The election timeout, randomized on each term or role change to avoid repeated split votes
   * (paper, §5.2).
   */
  randomizedElectionTicks = 0;

  /** The target of a leadership transfer in progress. The leader drops proposals meanwhile. */
  transferee: MemberId = none;
  /** On a leader: no configuration change is accepted until this index is applied. */
  pendingConfIndex = 0;
  /** On a leader: payload bytes that were accepted and are not yet applied. */
  uncommittedBytes = 0;

  /** Outgoing messages that may be sent immediately. */
  outbox: Message[] = [];
  /** Outgoing messages that may be sent only once the current `Ready` is durable. */
  outboxAfterAppend: Message[] = [];

  /** On a leader: ReadIndex requests that wait for confirmation by a quorum. */
  reads: ReadQueue = new ReadQueue();
  /** On a leader: ReadIndex requests that arrived before it committed an entry in its term. */
  earlyReads: ReadRequest[] = [];
  /** This member's completed ReadIndex requests, to be returned in the next `Ready`. */
  readStates: ReadState[] = [];

  constructor(options: RaftOptions, log?: RaftLog) {
    checkOptions(options);
    this.options = options;
    this.id = options.id;
    this.log =
      log ??
      new RaftLog(options.storage, {
        applyingBytesMax: options.applyingBytesMax,
        trace: options.trace,
      });
  }

  get hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committed };
  }

  /**
   * Loads the persisted hard state at startup. The snapshot, applied index and entries may be ahead
   * of it, because it is written last and a commit index alone is not synced. That is safe: the
   * snapshot and applied entries are committed, and no promise was made in a term known only from
   * entries.
   */
  loadState(state: HardState): void {
    const first = this.log.firstIndex();
    const last = this.log.lastIndex();
    invariant(isCount(first) && isCount(last), 'the stored log ends at an index');
    invariant(first >= 1 && last >= first - 1, 'the stored log follows on what is compacted');
    for (const index of [first - 1, last]) {
      const term = this.log.term(index);
      invariant(typeof term === 'number' && isCount(term), 'the ends of the stored log have terms');
    }
    invariant(isHardState(state), 'the stored hard state is one');
    invariant(state.commit <= last, 'the stored log has all that was committed');
    invariant(this.options.applied <= last, 'the stored log has all that was applied');
    const { applied } = this.options;
    this.log.committed = Math.max(this.log.committed, state.commit, applied);
    this.term = state.term;
    this.vote = state.vote;
  }

  /** Queues an outgoing message, filling in this member's id and term. */
  send(fields: MessageFields): void {
    const isElection = isElectionMessage(fields.type);
    invariant(
      isElection === (fields.term !== undefined && fields.term !== 0),
      'messages of elections, and only they, say which term they mean',
    );
    const isForwarded = fields.type === 'MsgProp' || fields.type === 'MsgReadIndex';
    const term = isElection ? (fields.term ?? 0) : isForwarded ? 0 : this.term;
    const sent = stamped(fields, fields.from ?? this.id, term);
    if (waitsForAppend(sent.type) || this.#claimsUnwritten(sent.type)) {
      // A vote or acknowledgement, even one to this member itself, must be durable before it is
      // sent.
      this.outboxAfterAppend.push(sent);
    } else {
      invariant(sent.to !== this.id, 'a member sends itself only messages that wait for storage');
      this.outbox.push(sent);
    }
  }

  /**
   * True for a vote request that advertises log entries that are not yet durable, so it must wait.
   * After a crash the candidate could otherwise campaign in the same term with a shorter log, and
   * count votes granted to the longer one. (etcd's raft sends such requests immediately.)
   */
  #claimsUnwritten(type: MessageType): boolean {
    if (type !== 'MsgVote' || !this.options.asyncStorageWrites) return false;
    return this.log.hasUnstableEntries || this.log.unstable.snapshot !== undefined;
  }

  /**
   * Appends entries as the leader. Returns false, appending nothing, if they exceed the uncommitted
   * size limit.
   */
  appendEntries(proposed: readonly ProposedEntry[]): boolean {
    if (!this.#takeUncommitted(payloadBytes(proposed))) {
      this.options.trace.warn(
        () =>
          `${hexId(this.id)} appending new entries to log would exceed uncommitted entry size limit; ` +
          'dropping proposal',
      );
      return false;
    }
    const last = this.log.lastIndex();
    const entries = proposed.map((one, position) => placed(one, this.term, last + 1 + position));
    this.send({ type: 'MsgAppResp', to: this.id, index: this.log.append(entries) });
    return true;
  }

  /**
   * Counts `bytes` against the uncommitted size limit. Empty entries always pass, as does anything
   * when nothing is pending, so the limit cannot stall the group.
   */
  #takeUncommitted(bytes: number): boolean {
    const total = this.uncommittedBytes + bytes;
    if (this.uncommittedBytes > 0 && bytes > 0 && total > this.options.uncommittedBytesMax) {
      return false;
    }
    this.uncommittedBytes = total;
    return true;
  }

  /**
   * Subtracts applied bytes from the uncommitted size. It clamps at 0, since an earlier leader's
   * entries were never counted.
   */
  releaseUncommitted(bytes: number): void {
    this.uncommittedBytes = Math.max(0, this.uncommittedBytes - bytes);
  }

  /**
   * Advances the commit index to what a quorum has, if that entry is from the leader's term (paper,
   * §5.4.2). Returns true if it advanced.
   */
  maybeCommit(): boolean {
    return this.log.maybeCommit({ term: this.term, index: this.tracker.committed() });
  }

  hasCommittedInTerm(): boolean {
    return this.log.termOrZero(this.log.committed) === this.term;
  }

  /** True if this member may campaign: it is a voter and has no snapshot pending. */
  isPromotable(): boolean {
    const own = this.tracker.progress.get(this.id);
    return own !== undefined && !own.isLearner && this.log.unstable.snapshot === undefined;
  }

  becomeFollower(term: number, leader: MemberId): void {
    this.#reset(term);
    this.leader = leader;
    this.role = 'StateFollower';
    this.options.trace.info(() => `${hexId(this.id)} became follower at term ${this.term}`);
  }

  /** Becomes a pre-candidate. Term and vote stay unchanged, since a pre-vote promises nothing. */
  becomePreCandidate(): void {
    invariant(this.role !== 'StateLeader', 'a leader does not stand for election');
    this.tracker.resetVotes();
    this.leader = none;
    this.role = 'StatePreCandidate';
    this.options.trace.info(() => `${hexId(this.id)} became pre-candidate at term ${this.term}`);
  }

  becomeCandidate(): void {
    invariant(this.role !== 'StateLeader', 'a leader does not stand for election');
    this.#reset(this.term + 1);
    this.vote = this.id;
    this.role = 'StateCandidate';
    this.options.trace.info(() => `${hexId(this.id)} became candidate at term ${this.term}`);
  }

  becomeLeader(): void {
    invariant(this.role === 'StateCandidate', 'only a candidate becomes leader');
    this.#reset(this.term);
    this.leader = this.id;
    this.role = 'StateLeader';
    const own = this.tracker.progress.get(this.id);
    invariant(own !== undefined, 'a leader is a member');
    own.becomeReplicate();
    own.recentActive = true;
    // Assume that the uncommitted entries hold a configuration change: waiting is cheaper than
    // scanning them.
    this.pendingConfIndex = this.log.lastIndex();
    const isAppended = this.appendEntries([{ type: 'EntryNormal', data: noData }]);
    invariant(isAppended, 'an entry without payload is always taken');
    this.options.trace.info(() => `${hexId(this.id)} became leader at term ${this.term}`);
  }

  drawElectionTicks(): void {
    const { randomness, electionTicks } = this.options;
    this.randomizedElectionTicks = electionTicks + randomness.below(electionTicks);
  }

  #reset(term: number): void {
    if (this.term !== term) {
      this.term = term;
      this.vote = none;
    }
    this.leader = none;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.drawElectionTicks();
    this.transferee = none;
    this.tracker.resetVotes();
    this.#resetProgress();
    this.pendingConfIndex = 0;
    this.uncommittedBytes = 0;
    this.reads = new ReadQueue();
    this.earlyReads = [];
  }

  /** Resets all replication progress, which is stale after a change of term or role. */
  #resetProgress(): void {
    const last = this.log.lastIndex();
    const progress = new Map<MemberId, Progress>();
    for (const [id, one] of this.tracker.progress) {
      const isSelf = id === this.id;
      const fresh = new Progress({
        match: isSelf ? last : 0,
        next: last + 1,
        isLearner: one.isLearner,
        recentActive: false,
        limits: one.inflights.limits,
      });
      progress.set(id, fresh);
    }
    this.tracker.use(this.tracker.config, progress);
  }

  /** Returns a deep copy that uses `storage`, for state-space search in tests. */
  clone(storage: LogStorage): RaftCore {
    const options = { ...this.options, storage };
    const copy = new RaftCore(options, this.log.clone(storage, options.trace));
    copy.tracker = this.tracker.clone();
    copy.term = this.term;
    copy.vote = this.vote;
    copy.role = this.role;
    copy.leader = this.leader;
    copy.electionElapsed = this.electionElapsed;
    copy.heartbeatElapsed = this.heartbeatElapsed;
    copy.randomizedElectionTicks = this.randomizedElectionTicks;
    copy.transferee = this.transferee;
    copy.pendingConfIndex = this.pendingConfIndex;
    copy.uncommittedBytes = this.uncommittedBytes;
    copy.outbox = [...this.outbox];
    copy.outboxAfterAppend = [...this.outboxAfterAppend];
    copy.reads = this.reads.clone();
    copy.earlyReads = [...this.earlyReads];
    copy.readStates = [...this.readStates];
    return copy;
  }
}
