import { invariant } from '../../common/pure/invariant.ts';
import type { Random } from '../../common/pure/random.ts';
import { decodeConfChange, type ConfChange } from '../raft/confchange/change.ts';
import { noData, type Entry, type EntryId } from '../raft/entry.ts';
import { appendThread, applyThread, none, type MemberId } from '../raft/member.ts';
import type { Message } from '../raft/message.ts';
import { RawNode } from '../raft/raw-node.ts';
import type { ReadState } from '../raft/read-queue.ts';
import type { Ready } from '../raft/ready.ts';
import type { HardState, Snapshot } from '../raft/snapshot.ts';
import { silentTrace } from '../raft/trace.ts';
import { Configurations } from './configurations.ts';
import { DurableIndexes } from './durable-indexes.ts';
import { LogWindow } from './log-window.ts';
import { graceTicks, type DriverOptions } from './options.ts';
import type { Envelope, Peers } from './peers.ts';
import type { Leadership, PeerProgress } from './port.ts';
import type { WriteAheadLog } from './wal/log.ts';
import { encodeHandle } from './snapshot-handle.ts';
import type { Timing } from './timing.ts';
import type { LogRecord, SnapshotMark } from './wal/record.ts';

/** A member that yields leadership multiplies its election timeout by this factor. */
const yieldFactor = 4;

/** Callbacks from a `RaftMember` to the consensus driver. */
export interface MemberEvents {
  /** Reports a proposal's term and index in the log, or undefined if it was dropped. */
  placed(requestId: number, place: EntryId | undefined): void;
  /** Delivers the next committed entry. */
  committed(entry: Entry): void;
  /** The leader or the term may have changed. */
  led(): void;
  /** A ReadIndex request has its read index. */
  readable(state: ReadState): void;
  /** The Raft membership may have changed, as of the entry at `index`. */
  reconfigured(index: number): void;
  /** Asks the driver to send this `MsgSnap` with its content, then call `reportSnapshot`. */
  sendSnapshot(message: Message): void;
  /** A follower needs a newer snapshot than this member has. */
  snapshotMissed(): void;
  /** The leader's snapshot is installed. The main thread must load it before any later entry. */
  installed(mark: SnapshotMark): void;
  /** The log lacks entries up to `index` that this member once acknowledged. The member halts. */
  outdated(index: number): void;
  /** The write-ahead log failed, or an invariant was violated. */
  failed(error: unknown): void;
}

export interface MemberParts {
  readonly options: DriverOptions;
  readonly log: WriteAheadLog;
  readonly peers: Peers;
  readonly random: Random;
  readonly timing: Timing;
  readonly events: MemberEvents;
}

/** Committed entries not yet applied, and the responses to step into Raft once they are. */
interface Applying {
  readonly lastIndex: number;
  readonly responses: readonly Message[];
}

/**
 * One Raft member: connects the Raft library to the write-ahead log and the peer transport.
 *
 * Calls made in one event-loop iteration are processed together, so their entries share a disk
 * write. Votes and acknowledgements are sent only after the state they cover is durable.
 */
export class RaftMember {
  readonly #parts: MemberParts;
  readonly #window = new LogWindow();
  readonly #durableIndexes = new DurableIndexes();
  readonly #node: RawNode;
  readonly #configurations: Configurations;
  readonly #applying: Applying[] = [];
  #hardState: HardState;
  /** The file of the snapshot most recently received from a leader. */
  #received: SnapshotMark | undefined;
  /** Resolves when everything appended to the write-ahead log so far is durable. */
  #lastWrite: Promise<void> = Promise.resolve();
  /** Proposals of this event-loop iteration, not yet passed to the Raft library. */
  #proposed: { readonly requestId: number; readonly data: Uint8Array }[] = [];
  /** Peers that may have lost messages, not yet reported to the Raft library. */
  readonly #unreachable = new Set<MemberId>();
  /** Bytes proposed and not yet appended to the write-ahead log. */
  #unwrittenBytes = 0;
  /** Number of appends to the write-ahead log that are not yet durable. */
  #writes = 0;
  #isPlanned = false;
  /** True while this member is unhealthy and lets another one lead. */
  #isYielding = false;
  #yieldedTicks = 0;
  #isClosed = false;
  /** True during a call into the Raft library or the handling of its output. Detects re-entry. */
  #isInside = false;
  /** True if the log contained configuration changes at startup. */
  readonly #hasChanges: boolean;

  constructor(parts: MemberParts) {
    this.#parts = parts;
    const { log, options } = parts;
    const { index = 0, term = 0 } = log.mark ?? {};
    this.#configurations = new Configurations(log.voters, log.mark);
    const { confState } = this.#configurations;
    const data = log.mark === undefined ? noData : encodeHandle(log.mark);
    this.#window.applySnapshot({ data, index, term, confState });
    this.#window.configIndex = index;
    const entries = log.takeEntries();
    this.#hasChanges = entries.some(({ type }) => type !== 'EntryNormal');
    this.#window.append(entries);
    this.#window.setHardState(log.hardState);
    this.#hardState = log.hardState;
    this.#node = new RawNode({
      ...options.raft,
      id: options.memberId,
      storage: this.#window,
      randomness: parts.random,
      trace: silentTrace,
      applied: index,
      asyncStorageWrites: true,
    });
    this.#plan();
  }

  /** The current and past Raft configurations, by log index. */
  get configurations(): Configurations {
    return this.#configurations;
  }

  /** True if this member is a voter and the only member of the group. */
  get isAlone(): boolean {
    return this.#configurations.isAlone(this.#parts.options.memberId);
  }

  /** True if this member needs no ticks, because it is the leader and the only member. */
  get isAtRest(): boolean {
    return this.isAlone && this.leadership.self;
  }

  get leadership(): Leadership {
    const { hardState, softState } = this.#node.status();
    const { leader, role } = softState;
    return {
      term: hardState.term,
      leader: leader === none ? undefined : leader,
      self: role === 'StateLeader',
    };
  }

  get isTransferring(): boolean {
    return this.#node.status().transferee !== none;
  }

  /** True if the log mentions no other member, so all of it commits once this member is leader. */
  get startsAlone(): boolean {
    return this.isAlone && !this.#hasChanges;
  }

  /** The highest log index that this member knows to be committed. */
  get commitIndex(): number {
    return this.#node.status().hardState.commit;
  }

  /** The highest index of this member's log that is synced to disk. */
  get durableIndex(): number {
    return this.#parts.log.durable.lastIndex;
  }

  /** Starts an election now, unless this member is yielding leadership. */
  campaign(): void {
    if (this.#isYielding) return;
    this.#do(() => {
      this.#node.campaign();
    });
  }

  /**
   * Advances Raft's clock. A sole voter skips ticks during a write, or it would keep campaigning.
   */
  tick(ticks: number): void {
    if (this.isAlone && this.#writes > 0) return;
    if (!this.leadership.self && !this.#isTimeForElections()) return;
    const { timing, options } = this.#parts;
    const { isTransferring } = this;
    // The target of a transfer must finish its write in progress, and then write the rest of the log.
    const extraMs = isTransferring ? 2 * timing.writeMs : graceTicks * options.tickMs;
    const extraTicks = Math.floor((timing.lagMs + extraMs) / options.tickMs);
    this.#do(() => {
      // A transfer may have begun at the very end of these ticks.
      this.#node.tick(extraTicks, isTransferring ? 1 : ticks);
    });
  }

  /** Handles a peer's message other than `MsgSnap`. Drops entries if disk or memory is full. */
  receive(message: Envelope): void {
    if (this.#isClosed || message.type === 'MsgSnap' || this.#isFoundOut(message)) return;
    const bytes = message.entries.reduce((sum, entry) => sum + entry.data.length, 0);
    if (bytes > 0 && !this.#parts.log.hasRoomFor(bytes)) return;
    if (bytes > 0 && this.#window.waitingBytes > this.#parts.options.waitingBytes) return;
    this.#do(() => {
      this.#node.step(message);
    });
  }

  /** Halts this member and returns true if peers know that its log was once longer than it is. */
  #isFoundOut(message: Envelope): boolean {
    this.#durableIndexes.learn(message);
    const held = this.#durableIndexes.of(this.#parts.options.memberId);
    if (held <= this.lastIndex) return false;
    this.#isClosed = true;
    this.#parts.events.outdated(held);
    return true;
  }

  /**
   * Handles a `MsgSnap` stored in the file `mark`. Without `mark` it is stale and only answered.
   */
  install(message: Message, mark: SnapshotMark | undefined): void {
    this.#received = mark;
    this.#do(() => {
      this.#node.step(message);
    });
  }

  /** Reports to Raft whether the snapshot sent to member `id` arrived. */
  reportSnapshot(id: MemberId, hasArrived: boolean): void {
    this.#do(() => {
      this.#node.reportSnapshot(id, hasArrived);
    });
  }

  /** False if the disk has no space for `bytes` more of log entries. */
  hasRoomFor(bytes: number): boolean {
    return this.#parts.log.hasRoomFor(this.#unwrittenBytes + bytes);
  }

  /** Proposes `data`, batched per event-loop iteration. The `placed` event reports the result. */
  propose(requestId: number, data: Uint8Array): void {
    this.#proposed.push({ requestId, data });
    this.#unwrittenBytes += data.length;
    this.#plan();
  }

  /**
   * Proposes a configuration change. If it cannot start now, Raft appends an empty entry instead.
   */
  proposeChange(requestId: number, change: ConfChange): void {
    this.#do(() => {
      this.#proposeAll();
      const refusal = this.#node.proposeConfChange('EntryConfChangeV2', change);
      this.#placed([requestId], refusal === undefined);
    });
  }

  /** The followers' replication progress; empty unless this member is the leader. */
  get progress(): readonly Omit<PeerProgress, 'isActive'>[] {
    const { memberId } = this.#parts.options;
    const others = [...this.#node.status().progress].filter(([id]) => id !== memberId);
    return others.map(([id, { match }]) => ({ id, matchIndex: match }));
  }

  /** The replication progress of the followers that are voters. */
  get voterProgress(): readonly Omit<PeerProgress, 'isActive'>[] {
    const { voters } = this.#configurations.confState;
    return this.progress.filter(({ id }) => voters.includes(id));
  }

  get lastIndex(): number {
    return this.#node.status().lastIndex;
  }

  /** Reports that messages to member `id` may have been lost. Safe to call during a send. */
  unreachable(id: MemberId): void {
    this.#unreachable.add(id);
    this.#plan();
  }

  /** Forgets a leader that is known to be dead, so that this member grants votes at once. */
  forgetLeader(): void {
    this.#do(() => {
      this.#node.forgetLeader();
    });
  }

  /**
   * Starts or stops yielding leadership. A yielding member steps down, follows and votes. It
   * campaigns only after a longer timeout, in case no other member's log is recent enough to win.
   */
  yield(isYielding: boolean): void {
    this.#isYielding = isYielding;
    // A yielding member can be the leader again if no other member could win the election.
    if (!isYielding || !this.leadership.self) return;
    // The followers begin to count only after their grace period.
    this.#yieldedTicks = -graceTicks;
    this.#do(() => {
      this.#node.stepDown();
    });
  }

  /** Starts a leadership transfer to member `id`. Success shows only as a change of leader. */
  transfer(id: MemberId): void {
    // A follower would forward the request under another member's id.
    if (!this.leadership.self) return;
    this.#do(() => {
      this.#node.transferLeader(id);
    });
  }

  /**
   * Sends a ReadIndex request with a unique `context`. `readable` answers it, unless it is lost.
   */
  readIndex(context: number): void {
    this.#do(() => {
      this.#node.readIndex(context);
    });
  }

  /** Reports to Raft that the main thread has applied the log up to `index`. */
  applied(index: number): void {
    if ((this.#applying[0]?.lastIndex ?? Number.POSITIVE_INFINITY) > index) return;
    this.#do(() => {
      while ((this.#applying[0]?.lastIndex ?? Number.POSITIVE_INFINITY) <= index) {
        for (const response of this.#applying.shift()?.responses ?? []) this.#node.step(response);
      }
      this.#window.noteApplied(this.#node.status().applied);
      if (this.isAlone) this.#window.forgetInPieces(this.#node.status().applied);
    });
  }

  /** Compacts the in-memory log after a local snapshot, keeping `trailingEntries` for laggards. */
  snapshotSaved(mark: SnapshotMark, trailingEntries: number): void {
    const { index, term } = mark;
    const confState = this.#configurations.at(index);
    if (this.#window.term(index) === term)
      this.#window.noteSnapshot({ data: encodeHandle(mark), index, term, confState });
    this.#window.forget(Math.min(index - trailingEntries, this.#node.status().applied));
    this.#configurations.forget(index);
  }

  /** Waits until the writes for all earlier calls are durable. @throws `storageFailed` */
  async flush(): Promise<void> {
    this.#guard(() => {
      this.#pump();
    });
    await this.#lastWrite;
  }

  /** Stops this member. It starts no more writes, but still reports those that become durable. */
  close(): void {
    this.#isClosed = true;
  }

  /** Passes all pending proposals to Raft in one call, so each follower gets one `MsgApp`. */
  #proposeAll(): void {
    if (this.#proposed.length === 0) return;
    const proposed = this.#proposed;
    this.#proposed = [];
    const refusal = this.#node.proposeAll(proposed.map(({ data }) => data));
    if (refusal !== undefined) this.#unwrittenBytes = 0;
    this.#placed(
      proposed.map(({ requestId }) => requestId),
      refusal === undefined,
    );
  }

  /** Reports the log position of proposals just made. If accepted, they are the last entries. */
  #placed(requestIds: readonly number[], isTaken: boolean): void {
    const { hardState, lastIndex } = this.#node.status();
    const first = lastIndex - requestIds.length + 1;
    for (const [position, requestId] of requestIds.entries()) {
      const place = { term: hardState.term, index: first + position };
      this.#parts.events.placed(requestId, isTaken ? place : undefined);
    }
  }

  #plan(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    queueMicrotask(() => {
      this.#isPlanned = false;
      this.#guard(() => {
        this.#pump();
      });
    });
  }

  #pump(): void {
    if (this.#isClosed) return;
    this.#proposeAll();
    for (const id of this.#unreachable) this.#node.reportUnreachable(id);
    // V8 allocates a new hash table even when an empty set is cleared.
    if (this.#unreachable.size > 0) this.#unreachable.clear();
    while (this.#node.hasReady) this.#handle(this.#node.ready());
  }

  #handle(ready: Ready): void {
    const { events } = this.#parts;
    if (ready.softState !== undefined || ready.hardState !== undefined) events.led();
    for (const state of ready.readStates) events.readable(state);
    for (const message of ready.messages) this.#route(message);
    if (this.#window.takeMissed()) events.snapshotMissed();
  }

  #route(message: Message): void {
    this.#checkPromise(message);
    if (message.to === appendThread) this.#write(message);
    else if (message.to === applyThread) this.#handOver(message);
    else if (message.to === this.#parts.options.memberId) this.#node.step(message);
    else if (message.type === 'MsgSnap') this.#parts.events.sendSnapshot(message);
    else this.#parts.peers.send(this.#durableIndexes.enclose(message));
  }

  /**
   * Asserts that a vote or an append acknowledgement, even to this member itself, is durable before
   * it is sent. Earlier terms are exempt: the log may have been overwritten since.
   */
  #checkPromise({ type, to, term, index, reject }: Message): void {
    const isPromise = (type === 'MsgAppResp' && index > 0) || type === 'MsgVoteResp';
    const { hardState, lastIndex } = this.#parts.log.durable;
    if (!isPromise || reject || term < hardState.term) return;
    invariant(term === hardState.term, 'a promise is made in a term that is durable');
    if (type === 'MsgVoteResp')
      invariant(hardState.vote === to, 'a vote is durable before it is told');
    else invariant(index <= lastIndex, 'what is acknowledged is durable');
  }

  /** Writes the snapshot, then the entries, then the hard state, which may commit those entries. */
  #write(work: Message): void {
    const { options } = this.#parts;
    const { term, vote, commit } = work;
    if (term > 0) this.#hardState = { term, vote, commit };
    this.#unwrittenBytes = 0;
    const appends: LogRecord[][] = inGroups(work.entries, options.groupBytes).map((entries) => [
      { kind: 'entries', entries },
    ]);
    const installed = work.snapshot && this.#beginInstall(work.snapshot);
    if (installed !== undefined) appends.unshift([{ kind: 'snapshotMark', mark: installed }]);
    if (this.#mustWriteHardState(work.entries.length > 0)) {
      const record: LogRecord = { kind: 'hardState', state: this.#hardState };
      const last = appends.at(-1);
      if (last === undefined) appends.push([record]);
      else last.push(record);
    }
    this.#append(appends, () => {
      this.#written(work, installed);
    });
  }

  /** Appends records to the log and calls `written` once they and all earlier ones are durable. */
  #append(appends: readonly (readonly LogRecord[])[], written: () => void): void {
    const writes = appends.map((records) => this.#parts.log.append(records));
    // Appends become durable in order, and if one fails, all later ones fail too.
    if (writes.length > 0) this.#lastWrite = Promise.all(writes).then(() => undefined);
    this.#writes += 1;
    this.#lastWrite.then(
      () => {
        this.#writes -= 1;
        this.#guard(written);
      },
      (error: unknown) => {
        this.#parts.events.failed(error);
      },
    );
  }

  /** Persists the commit index of a configuration change: the old quorum may be gone at restart. */
  #noteCommit(): void {
    const { hardState } = this.#parts.log;
    if (hardState.commit >= this.#hardState.commit) return;
    this.#append([[{ kind: 'hardState', state: this.#hardState }]], () => undefined);
  }

  /**
   * Term and vote are always persisted, the commit index only along with entries. It can be
   * relearned from peers, and a sole voter commits its whole log. `#noteCommit` is the exception.
   */
  #mustWriteHardState(isWriting: boolean): boolean {
    const { term, vote, commit } = this.#parts.log.hardState;
    const isPromise = this.#hardState.term !== term || this.#hardState.vote !== vote;
    const isProgress = this.#hardState.commit !== commit && !this.isAlone;
    return isPromise || (isWriting && isProgress);
  }

  /** Adopts the configuration of a snapshot that Raft accepted, and returns its log record. */
  #beginInstall({ index, term, confState }: Snapshot): SnapshotMark {
    const mark = this.#received;
    invariant(
      mark?.index === index && mark.term === term,
      'a snapshot is stored before it is taken',
    );
    this.#configurations.restart(index, confState);
    this.#window.configIndex = index;
    this.#parts.events.reconfigured(index);
    return { ...mark, confState, isInstalled: true };
  }

  #written({ entries, responses, snapshot }: Message, installed: SnapshotMark | undefined): void {
    if (snapshot !== undefined) this.#window.applySnapshot(snapshot);
    if (installed !== undefined) this.#parts.events.installed(installed);
    this.#window.append(entries);
    for (const response of responses) this.#route(response);
    this.#plan();
  }

  #handOver({ entries, responses }: Message): void {
    const { lastIndex } = this.#parts.log.durable;
    for (const entry of entries) {
      invariant(entry.index <= lastIndex, 'only what is durable here is applied');
      this.#changeConfiguration(entry);
      this.#parts.events.committed(entry);
    }
    const index = entries.at(-1)?.index ?? 0;
    this.#durableIndexes.note({ id: this.#parts.options.memberId, index });
    this.#applying.push({ lastIndex: index, responses });
    if (entries.some(({ type }) => type !== 'EntryNormal')) this.#noteCommit();
  }

  /** Applies a committed configuration change. Every member ignores an invalid one alike. */
  #changeConfiguration(entry: Entry): void {
    const change = decodeConfChange(entry);
    if (change === undefined) return;
    this.#configurations.add(entry.index, this.#node.applyConfChange(change));
    this.#durableIndexes.keep(this.#configurations.confState);
    this.#window.configIndex = entry.index;
    this.#parts.events.reconfigured(entry.index);
  }

  /** Decides whether this tick counts towards a non-leader's election timeout. */
  #isTimeForElections(): boolean {
    this.#yieldedTicks = this.#isYielding ? this.#yieldedTicks + 1 : 0;
    if (this.#yieldedTicks === yieldFactor) this.#yieldedTicks = 0;
    return this.#yieldedTicks === 0 && !this.#parts.timing.isHeld;
  }

  /** Calls the Raft library unless this member is closed, and schedules handling of its output. */
  #do(action: () => void): void {
    if (this.#isClosed) return;
    this.#guard(action);
    this.#plan();
  }

  /** Runs `action` and halts this member if it throws, since its state can no longer be trusted. */
  #guard(action: () => void): void {
    try {
      invariant(!this.#isInside, 'the Raft library is not re-entered');
      this.#isInside = true;
      action();
    } catch (error) {
      this.#isClosed = true;
      this.#parts.events.failed(error);
    } finally {
      this.#isInside = false;
    }
  }
}

/** Splits entries into groups of at most `bytesMax`, each with at least one entry. */
function inGroups(entries: readonly Entry[], bytesMax: number): readonly (readonly Entry[])[] {
  const groups: Entry[][] = [];
  let bytes = 0;
  for (const entry of entries) {
    bytes += entry.data.length;
    const group = groups.at(-1);
    if (group === undefined || bytes > bytesMax) {
      groups.push([entry]);
      bytes = entry.data.length;
    } else group.push(entry);
  }
  return groups;
}
