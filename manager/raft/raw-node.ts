import { encodeConfChange, type ConfChange } from './confchange/change.ts';
import { restoreConfig } from './confchange/restore.ts';
import type { RaftOptions } from './config.ts';
import { inflightLimits, makeConfChange, switchConfig } from './configuration.ts';
import { RaftCore } from './core.ts';
import { hexId } from './describe.ts';
import { entriesBytes, unplaced, type Entry, type EntryType, type ProposedEntry } from './entry.ts';
import { invariant } from './invariant.ts';
import type { ApplyRule } from './log/raft-log.ts';
import type { Gap, LogStorage } from './log/storage.ts';
import { appendThread, applyThread, isLocalThread, none, type MemberId } from './member.ts';
import { isLocalMessage, isResponse, message, type Message } from './message.ts';
import { refusals, type Outcome } from './outcome.ts';
import type { Ready, SoftState } from './ready.ts';
import { sameHardState, isEmptyHardState, type ConfState, type HardState } from './snapshot.ts';
import { step, tick } from './step.ts';
import type { Config } from './tracker/config.ts';
import type { ProgressMap } from './tracker/tracker.ts';
import { isWellFormed } from './well-formed.ts';

/** A Raft member's current state, as returned by `RawNode.status`. */
export interface RaftStatus {
  readonly id: MemberId;
  readonly hardState: HardState;
  readonly softState: SoftState;
  readonly applied: number;
  readonly lastIndex: number;
  readonly config: Config;
  /** The replication progress of each member; empty unless this member is the leader. */
  readonly progress: ProgressMap;
  readonly transferee: MemberId;
}

/**
 * The completion messages of the log writer and the state machine; each is undefined if it has no
 * work.
 */
interface StorageResponses {
  readonly append: Message | undefined;
  readonly apply: Message | undefined;
}

/**
 * A member's full state, for state-space search in tests. Members with equal state and storage
 * behave identically.
 */
export interface ExploredMember {
  readonly core: RaftCore;
  /** The soft and hard state most recently reported to the driver. */
  readonly knownSoftState: SoftState;
  readonly knownHardState: HardState;
  /** Messages that the member steps into itself on `advance`. */
  readonly onAdvance: readonly Message[];
}

/**
 * The public API of one Raft member. The driver feeds it messages, proposals and ticks, and polls
 * it for a `Ready`.
 *
 * It never blocks or calls back. Each `ready` must be followed by `advance` or, with asynchronous
 * storage writes, by the responses attached to its messages.
 */
export class RawNode {
  readonly #core: RaftCore;
  readonly #isAsync: boolean;
  #knownSoftState: SoftState;
  #knownHardState: HardState;
  /** With synchronous writes: messages that the member steps into itself on `advance`. */
  #onAdvance: readonly Message[] = [];

  /**
   * Starts a member from the state in `options.storage`.
   *
   * @throws RaftInvariantError if the stored state or the options are inconsistent.
   */
  constructor(options: RaftOptions, core?: RaftCore) {
    this.#isAsync = options.asyncStorageWrites;
    this.#core = core ?? started(options);
    this.#knownSoftState = this.softState;
    this.#knownHardState = this.#core.hardState;
  }

  get softState(): SoftState {
    return { leader: this.#core.leader, role: this.#core.role };
  }

  status(): RaftStatus {
    const core = this.#core;
    const isLeader = core.role === 'StateLeader';
    return {
      id: core.id,
      hardState: core.hardState,
      softState: this.softState,
      applied: core.log.applied,
      lastIndex: core.log.lastIndex(),
      config: core.tracker.config,
      progress: isLeader ? core.tracker.progress : new Map(),
      transferee: core.transferee,
    };
  }

  /** Returns the term of the log entry at `index`, whether it is durable or not. */
  termAt(index: number): number | Gap {
    return this.#core.log.term(index);
  }

  /**
   * @param extraTicks how much longer than an election timeout a leader waits for its quorum, or for a transfer.
   * @param leaderTicks how many ticks this one counts for on a leader, which sends at most one heartbeat for them.
   */
  tick(extraTicks = 0, leaderTicks = 1): void {
    tick(this.#core, extraTicks, leaderTicks);
  }

  /** Overrides the randomized election timeout until the next change of term or role. */
  setRandomizedElectionTicks(ticks: number): void {
    this.#core.randomizedElectionTicks = ticks;
  }

  /** Starts an election now. */
  campaign(): Outcome {
    return this.#stepLocal({ type: 'MsgHup', to: this.#core.id });
  }

  /**
   * Proposes a command for the log. Success means that it was appended or forwarded to the leader;
   * it may still be lost.
   */
  propose(data: Uint8Array): Outcome {
    return this.#proposeEntry({ type: 'EntryNormal', data });
  }

  /**
   * Like `propose`, for several commands. Either all get consecutive log indexes, or none is
   * appended.
   */
  proposeAll(commands: readonly Uint8Array[]): Outcome {
    return this.#stepProposals(commands.map((data) => unplaced({ type: 'EntryNormal', data })));
  }

  /**
   * Proposes a configuration change. The type `EntryConfChange` supports only a single change
   * without joint consensus.
   */
  proposeConfChange(type: Exclude<EntryType, 'EntryNormal'>, change: ConfChange): Outcome {
    return this.#proposeEntry(encodeConfChange(type, change));
  }

  /**
   * Applies a committed configuration change and returns the new configuration. Call it for each
   * one, in log order.
   */
  applyConfChange(change: ConfChange): ConfState {
    return makeConfChange(this.#core, change);
  }

  /** Validates and processes a message from a peer or from local storage. */
  step(received: Message): Outcome {
    if (isLocalMessage(received.type) && !isLocalThread(received.from)) {
      return refusals.localMessage;
    }
    const isKnown = this.#core.tracker.progress.has(received.from);
    if (isResponse(received.type) && !isLocalThread(received.from) && !isKnown) {
      return refusals.unknownPeer;
    }
    if (!isWellFormed(received, this.#core)) return refusals.malformed;
    return step(this.#core, received);
  }

  /** Reports that a message sent to member `id` was lost. */
  reportUnreachable(id: MemberId): void {
    this.#stepLocal({ type: 'MsgUnreachable', to: this.#core.id, from: id });
  }

  /** Reports whether a snapshot sent to member `id` arrived. Call it once for each snapshot. */
  reportSnapshot(id: MemberId, arrived: boolean): void {
    this.#stepLocal({ type: 'MsgSnapStatus', to: this.#core.id, from: id, reject: !arrived });
  }

  /**
   * Asks the leader to transfer leadership to member `id`. Success shows only as a change of
   * leader.
   */
  transferLeader(id: MemberId): void {
    this.#stepLocal({ type: 'MsgTransferLeader', to: this.#core.id, from: id });
  }

  /** Makes a leader step down, as if it had lost its quorum. Does nothing in other roles. */
  stepDown(): void {
    if (this.#core.role === 'StateLeader') this.#core.becomeFollower(this.#core.term, none);
  }

  /** Makes a follower forget its leader until it next receives a message from one. */
  forgetLeader(): Outcome {
    return this.#stepLocal({ type: 'MsgForgetLeader', to: this.#core.id });
  }

  /**
   * Sends a ReadIndex request. Unless it is lost, a later `Ready` returns an index that covers
   * everything committed now. `context` identifies the request and must never be reused, not even
   * for a retry.
   */
  readIndex(context: number): void {
    this.#stepLocal({ type: 'MsgReadIndex', to: this.#core.id, from: this.#core.id, context });
  }

  get hasReady(): boolean {
    const core = this.#core;
    return (
      !this.#isSoftStateKnown() ||
      this.#changedHardState() !== undefined ||
      core.log.unstable.nextSnapshot() !== undefined ||
      core.outbox.length > 0 ||
      core.outboxAfterAppend.length > 0 ||
      core.log.unstable.hasNextEntries ||
      core.log.hasNextCommitted(this.#applyRule) ||
      core.readStates.length > 0
    );
  }

  /**
   * A read-only view of this member's state apart from storage, for state-space search in tests.
   */
  get explored(): ExploredMember {
    return {
      core: this.#core,
      knownSoftState: this.#knownSoftState,
      knownHardState: this.#knownHardState,
      onAdvance: this.#onAdvance,
    };
  }

  /** Returns all pending work for the driver, and marks it as in progress. */
  ready(): Ready {
    invariant(this.#onAdvance.length === 0, 'the last ready was dealt with');
    const core = this.#core;
    const entries = core.log.unstable.nextEntries();
    const hardState = core.hardState;
    const isVoteNew =
      hardState.term !== this.#knownHardState.term || hardState.vote !== this.#knownHardState.vote;
    const ready: Ready = {
      softState: this.#isSoftStateKnown() ? undefined : this.softState,
      hardState: this.#changedHardState(),
      readStates: core.readStates,
      entries,
      snapshot: core.log.unstable.nextSnapshot(),
      committedEntries: core.log.nextCommitted(this.#applyRule),
      messages: core.outbox,
      mustSync: entries.length > 0 || isVoteNew,
    };
    const responses = this.#storageResponses(ready);
    const work = this.#work(ready, responses);
    const withWork = work.length === 0 ? ready : { ...ready, messages: [...core.outbox, ...work] };
    this.#accept(withWork, responses);
    return withWork;
  }

  /** With synchronous writes: reports that the driver has finished processing the last `Ready`. */
  advance(): void {
    invariant(!this.#isAsync, 'asynchronous writes are answered by message');
    const own = this.#onAdvance;
    this.#onAdvance = [];
    for (const one of own) step(this.#core, one);
  }

  /** Returns a deep copy that uses `storage`, for state-space search in tests. */
  clone(storage: LogStorage): RawNode {
    const core = this.#core.clone(storage);
    const copy = new RawNode(core.options, core);
    copy.#knownSoftState = this.#knownSoftState;
    copy.#knownHardState = this.#knownHardState;
    copy.#onAdvance = this.#onAdvance;
    return copy;
  }

  /**
   * With synchronous writes, unstable entries may be applied, because the driver writes them first.
   */
  get #applyRule(): ApplyRule {
    return { allowUnstable: !this.#isAsync };
  }

  #isSoftStateKnown(): boolean {
    const { leader, role } = this.#core;
    return leader === this.#knownSoftState.leader && role === this.#knownSoftState.role;
  }

  #changedHardState(): HardState | undefined {
    const { hardState } = this.#core;
    const isKnown = isEmptyHardState(hardState) || sameHardState(hardState, this.#knownHardState);
    return isKnown ? undefined : hardState;
  }

  /** Builds the messages with which storage reports that it has written and applied `ready`. */
  #storageResponses(ready: Ready): StorageResponses {
    const { id, term, log } = this.#core;
    const { snapshot, committedEntries: entries } = ready;
    const last = log.hasUnstableEntries ? log.lastId() : undefined;
    const isAwaited = last !== undefined || snapshot !== undefined;
    return {
      append: isAwaited
        ? message({
            type: 'MsgStorageAppendResp',
            to: id,
            from: appendThread,
            term,
            index: last?.index ?? 0,
            logTerm: last?.term ?? 0,
            snapshot,
          })
        : undefined,
      apply:
        entries.length > 0
          ? message({ type: 'MsgStorageApplyResp', to: id, from: applyThread, entries })
          : undefined,
    };
  }

  /**
   * Returns the messages that follow the immediate ones in a `Ready`: storage work, and responses
   * that need a write first.
   */
  #work(ready: Ready, responses: StorageResponses): readonly Message[] {
    const { id, outboxAfterAppend } = this.#core;
    if (!this.#isAsync) return outboxAfterAppend.filter(({ to }) => to !== id);
    const work: Message[] = [];
    const hasAppend =
      ready.entries.length > 0 ||
      ready.hardState !== undefined ||
      ready.snapshot !== undefined ||
      outboxAfterAppend.length > 0;
    if (hasAppend) {
      const { append } = responses;
      const after = append === undefined ? outboxAfterAppend : [...outboxAfterAppend, append];
      work.push(this.#appendWork(ready, after));
    }
    if (responses.apply !== undefined) {
      work.push(
        message({
          type: 'MsgStorageApply',
          to: applyThread,
          from: id,
          entries: ready.committedEntries,
          responses: [responses.apply],
        }),
      );
    }
    return work;
  }

  #appendWork(ready: Ready, responses: readonly Message[]): Message {
    const { entries, snapshot, hardState } = ready;
    return message({
      type: 'MsgStorageAppend',
      to: appendThread,
      from: this.#core.id,
      entries,
      snapshot,
      responses,
      term: hardState?.term ?? 0,
      vote: hardState?.vote ?? none,
      commit: hardState?.commit ?? 0,
    });
  }

  #accept(ready: Ready, responses: StorageResponses): void {
    const core = this.#core;
    if (ready.softState !== undefined) this.#knownSoftState = ready.softState;
    if (ready.hardState !== undefined) this.#knownHardState = ready.hardState;
    if (!this.#isAsync) {
      const own = core.outboxAfterAppend.filter(({ to }) => to === core.id);
      const { append, apply } = responses;
      this.#onAdvance = [
        ...own,
        ...(append === undefined ? [] : [append]),
        ...(apply === undefined ? [] : [apply]),
      ];
    }
    core.readStates = [];
    core.outbox = [];
    core.outboxAfterAppend = [];
    core.log.unstable.acceptInProgress();
    const last = ready.committedEntries.at(-1);
    if (last === undefined) return;
    core.log.acceptApplying(last.index, entriesBytes(ready.committedEntries), this.#applyRule);
  }

  #proposeEntry(proposed: ProposedEntry): Outcome {
    return this.#stepProposals([unplaced(proposed)]);
  }

  #stepProposals(entries: readonly Entry[]): Outcome {
    return this.#stepLocal({ type: 'MsgProp', to: this.#core.id, from: this.#core.id, entries });
  }

  #stepLocal(fields: Parameters<typeof message>[0]): Outcome {
    return step(this.#core, message(fields));
  }
}

function started(options: RaftOptions): RaftCore {
  const core = new RaftCore(options);
  const { hardState, confState } = options.storage.initialState();
  const restored = restoreConfig(confState, {
    lastIndex: core.log.lastIndex(),
    limits: inflightLimits(core),
  });
  invariant(restored.ok, 'the stored configuration is one');
  switchConfig(core, restored.config, restored.progress);
  core.loadState(hardState);
  if (options.applied > 0) core.log.appliedTo(options.applied, 0);
  core.becomeFollower(core.term, none);
  const last = core.log.lastId();
  options.trace.info(
    () =>
      `newRaft ${hexId(core.id)} [peers: [${peersOf(core)}], term: ${core.term}, ` +
      `commit: ${core.log.committed}, applied: ${core.log.applied}, ` +
      `lastindex: ${last.index}, lastterm: ${last.term}]`,
  );
  return core;
}

function peersOf(core: RaftCore): string {
  const voters = core.tracker.ids.filter(
    (id) => core.tracker.progress.get(id)?.isLearner === false,
  );
  return voters.map((id) => hexId(id)).join(',');
}
