import type { Clock } from '../../common/ports/clock.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { invariant } from '../../common/pure/invariant.ts';
import { seededRandom, type Random } from '../../common/pure/random.ts';
import type { Disk } from '../../common/ports/disk.ts';
import type { Entropy } from '../../common/ports/entropy.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { noData, type Entry, type EntryId } from '../raft/entry.ts';
import type { Message } from '../raft/message.ts';
import { Delivery } from './delivery.ts';
import type { FromConsensus, Leadership, ToConsensus } from './port.ts';
import type { Envelope, Peers } from './peers.ts';
import { GroupWatch } from './group-watch.ts';
import { Proposals } from './proposals.ts';
import { RaftMember } from './raft-member.ts';
import { Reads } from './reads.ts';
import { recoverAlone } from './recovery.ts';
import { SnapshotTaker } from './snapshot-taker.ts';
import { Storage } from './storage.ts';
import { outdatedLog } from './wal/failure.ts';
import { receiveFile, sendFile } from './snapshot-transfer.ts';
import { runTicks } from './ticks.ts';
import { Timing } from './timing.ts';
import { graceTicks, idleTicks, type DriverOptions } from './options.ts';
import type { LogCipher } from './wal/cipher.ts';
import type { WriteAheadLog } from './wal/log.ts';
import type { SnapshotMark } from './wal/record.ts';

/** The consensus driver's dependencies for I/O, time and randomness. */
export interface DriverPorts {
  readonly disk: Disk;
  readonly entropy: Entropy;
  readonly cipher: LogCipher;
  readonly clock: Clock;
  readonly peers: Peers;
}

type SnapshotChunk = Extract<ToConsensus, { kind: 'snapshotChunk' }>;

type Job =
  | SnapshotChunk
  | { readonly kind: 'installed'; readonly mark: SnapshotMark }
  | { readonly kind: 'outdated'; readonly acknowledged: number }
  | { readonly kind: 'stop' };

/**
 * Runs consensus for one member. It drives the Raft library, the write-ahead log and the snapshots,
 * and reports to the main thread.
 *
 * Guarantees:
 * 1. An entry or its outcome is reported as `committed` only after it is durable on a quorum and on
 *   this member.
 * 2. Entries are delivered in index order, exactly once, within the flow-control credit.
 * 3. Pending completions live only in this process; none is persisted.
 * 4. A snapshot file is durable before the log references it, and the log references it before
 *   anything older is deleted.
 * 5. Any storage error is fatal: pending proposals get `unknown`, then `failed` is sent.
 * 6. `emit` is called only from the driver's own jobs, or by `post` after its work is done.
 * 7. The Raft library learns that entries are applied only after the main thread reports it.
 */
export class ConsensusDriver {
  readonly #options: DriverOptions;
  readonly #ports: DriverPorts;
  readonly #emit: (message: FromConsensus) => void;
  readonly #group = new TaskGroup();
  readonly #delivery: Delivery;
  readonly #proposals = new Proposals();
  readonly #reads: Reads;
  readonly #timing: Timing;
  /** Queue of jobs that `run` processes one at a time. */
  readonly #inbox: Job[] = [];
  #storage: Storage | undefined;
  #member: RaftMember | undefined;
  #watch: GroupWatch | undefined;
  #snapshots: SnapshotTaker | undefined;
  /** The leadership last reported to the main thread. Reports start once the log is replayed. */
  #told: Leadership = { term: 0, leader: undefined, self: false };
  /** Number of snapshot chunks sent to the main thread and not yet acknowledged. */
  #chunksOut = 0;
  #isReplayed = false;
  #isTicking = false;
  #isReceiving = false;
  #isRemoved = false;
  /** True if the cluster was force-recovered without this member. */
  #isLeftBehind = false;
  #isEnding = false;
  #isOver = false;
  readonly #wakeup = new Wakeup();
  readonly #leaderChanged = new Wakeup();

  /** @param emit sends a message to the main thread. It must not throw or call `post`. */
  constructor(options: DriverOptions, ports: DriverPorts, emit: (message: FromConsensus) => void) {
    this.#options = options;
    this.#ports = ports;
    this.#emit = emit;
    this.#timing = new Timing(ports.clock, graceTicks * options.tickMs);
    this.#delivery = new Delivery((entries) => {
      this.#send({ kind: 'committed', entries });
    });
    this.#reads = new Reads(ports.entropy, {
      ask: (context) => {
        this.#member?.readIndex(context);
      },
      answer: (requestId, index) => {
        this.#send({ kind: 'barrierDone', requestId, index });
      },
    });
  }

  /** Runs until `stop` or a failure. The last message is `stopped` or `failed`. Never rejects. */
  async run(): Promise<void> {
    try {
      await this.#start();
      await this.#serve();
    } catch (error) {
      this.#fail(error);
    }
    try {
      await this.#stop();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Handles a message from the main thread and takes ownership of its buffers. */
  post(message: ToConsensus): void {
    if (this.#isOver) return;
    switch (message.kind) {
      case 'propose':
        this.#propose(message);
        return;
      case 'changeMembers':
        this.#changeMembers(message);
        return;
      case 'transfer':
        if (message.to === 0) this.#watch?.transferToBest();
        else this.#member?.transfer(message.to);
        return;
      case 'peers':
        this.#ports.peers.update(message.peers, message.removed, message.self);
        return;
      case 'incarnation':
        this.#ports.peers.belong(message);
        return;
      case 'credentials':
        this.#ports.peers.renew(message);
        return;
      case 'alive':
        this.#watch?.heardMain();
        return;
      case 'admitLastRelease':
        this.#ports.peers.admitLastRelease?.();
        return;
      case 'readBarrier':
        this.#reads.add(message.requestId);
        return;
      case 'applied':
        this.#applied(message.index);
        return;
      case 'credit':
        this.#delivery.addCredit(message.entries, message.bytes);
        return;
      case 'chunkTaken':
        this.#chunksOut -= 1;
        this.#wakeup.notify();
        return;
      case 'snapshotChunk':
      case 'stop':
        this.#inbox.push(message);
        this.#wakeup.notify();
    }
  }

  /** Handles a peer's Raft message. Messages before startup or after shutdown are dropped. */
  receive(message: Envelope): void {
    if (this.#isEnding || this.#isOver || this.#isLeftBehind) return;
    this.#watch?.heard(message);
    this.#timing.received(message);
    this.#member?.receive(message);
  }

  /** Reports that messages sent to member `id` may have been lost. */
  unreachable(id: number): void {
    if (!this.#isEnding && !this.#isOver) this.#member?.unreachable(id);
  }

  /** Reports that the process of member `id` has exited. */
  gone(id: number): void {
    if (!this.#isEnding && !this.#isOver) this.#watch?.gone(id);
  }

  /** Reports to the main thread that this member refused peers, or was refused by them. */
  refused(refused: Omit<Extract<FromConsensus, { kind: 'refused' }>, 'kind'>): void {
    this.#send({ kind: 'refused', ...refused });
  }

  /**
   * Handles a peer's notice that this member was removed from the Raft group. An `incarnation`
   * above 0 means that the cluster was force-recovered without it. The member then ignores all
   * peers, so it cannot vote, commit or serve reads.
   */
  removed(incarnation: number): void {
    const isNews = incarnation > 0 ? !this.#isLeftBehind : !this.#isRemoved;
    if (this.#isEnding || !isNews) return;
    this.#isRemoved = true;
    this.#isLeftBehind ||= incarnation > 0;
    this.#send({ kind: 'removed', incarnation });
  }

  /**
   * Receives a snapshot from the leader. Resolves when it is stored or found to be stale; Raft may
   * still discard it. No other snapshot is accepted until `content` ends or throws.
   * @throws `unavailable` before startup and after shutdown, `tooBusy` during another transfer,
   *   `invalidArgument` for a malformed snapshot, and disk errors. No partial file remains.
   */
  async receiveSnapshot(message: Message, content: AsyncIterable<Uint8Array>): Promise<void> {
    const storage = this.#storage;
    const member = this.#member;
    const isOut = this.#isEnding || this.#isOver || this.#isLeftBehind;
    if (storage === undefined || member === undefined || isOut)
      throw new ShoalError('unavailable', 'this Raft member is not running');
    const { term, leader } = member.leadership;
    if (message.term === term && leader !== undefined && leader !== message.from)
      throw new ShoalError(
        'invalidArgument',
        'the sender of the snapshot is not the leader of its term',
      );
    if (this.#isReceiving) throw new ShoalError('tooBusy', 'another snapshot is being received');
    this.#isReceiving = true;
    try {
      await this.#receive(storage, member, { message, content });
    } finally {
      this.#isReceiving = false;
      if (!this.#isEnding && !this.#isOver) await storage.removeUnnamed();
    }
  }

  async #receive(
    storage: Storage,
    member: RaftMember,
    { message, content }: { message: Message; content: AsyncIterable<Uint8Array> },
  ): Promise<void> {
    if ((message.snapshot?.index ?? 0) <= member.commitIndex) {
      member.install(message, undefined);
      return;
    }
    const received = await receiveFile(storage, message, content);
    try {
      if (this.#isEnding || this.#isOver)
        throw new ShoalError('unavailable', 'this Raft member has stopped');
      member.install(message, received.mark);
      await member.flush();
    } finally {
      received.release();
    }
  }

  /** Replays the log. A sole voter campaigns at once; others wait for the election timeout. */
  async #start(): Promise<void> {
    const storage = await Storage.open(this.#options, this.#ports);
    this.#storage = storage;
    const { log } = storage;
    if (this.#options.recover) await recoverAlone(log, this.#options.memberId);
    const lastIndex = log.lastIndex;
    this.#delivery.begin(log.mark?.index ?? 0);
    await this.#replaySnapshot(storage, log.mark);
    this.#snapshots = new SnapshotTaker({
      options: this.#options,
      storage,
      delivery: this.#delivery,
      clock: this.#ports.clock,
      confStateAt: (at) => this.#member?.configurations.changedAt(at),
      want: () => {
        this.#send({ kind: 'snapshotWanted' });
      },
      saved: (mark) => {
        this.#member?.snapshotSaved(mark, this.#options.trailingEntries);
      },
    });
    const seed = this.#ports.entropy.bytes(4).reduce((number, byte) => number * 256 + byte, 0);
    const random = seededRandom(seed);
    const member = this.#newMember(log, random);
    this.#member = member;
    this.#watch = this.#newWatch(member);
    log.onWriting((isWriting) => {
      this.#timing.writing(isWriting);
      if (!isWriting) this.#watch?.tellWriteTime();
    });
    const index = member.startsAlone ? lastIndex : member.commitIndex;
    this.#delivery.whenReached(index, () => {
      this.#replayed(index);
    });
    this.#reconfigured(log.mark?.index ?? 0);
    if (member.isAlone) member.campaign();
  }

  #newMember(log: WriteAheadLog, random: Random): RaftMember {
    const { peers } = this.#ports;
    return new RaftMember({
      options: this.#options,
      log,
      peers,
      random,
      timing: this.#timing,
      events: {
        placed: (requestId, place) => {
          this.#placed(requestId, place);
        },
        committed: (entry) => {
          this.#committed(entry);
        },
        led: () => {
          this.#tellLeadership();
          this.#startTicks();
        },
        readable: ({ context, index }) => {
          this.#reads.answered(context, index);
        },
        reconfigured: (index) => {
          this.#reconfigured(index);
        },
        sendSnapshot: (message) => {
          this.#sendSnapshot(message);
        },
        snapshotMissed: () => {
          this.#snapshots?.miss();
        },
        installed: (mark) => {
          this.#delivery.restart(mark.index);
          this.#inbox.push({ kind: 'installed', mark });
          this.#wakeup.notify();
        },
        outdated: (acknowledged) => {
          this.#inbox.push({ kind: 'outdated', acknowledged });
          this.#wakeup.notify();
        },
        failed: (error) => {
          this.#fail(error);
        },
      },
    });
  }

  #newWatch(member: RaftMember): GroupWatch {
    const { clock } = this.#ports;
    const { tickMs, raft } = this.#options;
    return new GroupWatch({
      member,
      memberId: this.#options.memberId,
      clock,
      timing: this.#timing,
      tickMs,
      electionMs: tickMs * raft.electionTicks,
      handedOver: () => this.#delivery.sentIndex,
      emit: (message) => {
        this.#send(message);
      },
      spawn: (name, job) => {
        this.#spawn(name, job);
      },
    });
  }

  /**
   * Sends the startup snapshot to the main thread without flow control, because peers may need this
   * member's vote before the main thread has loaded it.
   */
  async #replaySnapshot(storage: Storage, mark: SnapshotMark | undefined): Promise<void> {
    if (mark === undefined) return;
    for await (const chunk of storage.snapshots.read(mark)) this.#sendChunk(mark, chunk);
  }

  #sendChunk({ index, term }: SnapshotMark, chunk: Pick<SnapshotChunk, 'data' | 'last'>): void {
    this.#chunksOut += 1;
    this.#send({ kind: 'snapshotChunk', index, term, ...chunk });
  }

  /** Streams the leader's snapshot to the main thread, discarding a local snapshot in progress. */
  async #install(storage: Storage, mark: SnapshotMark): Promise<void> {
    await this.#snapshots?.installed();
    await storage.removeOlder();
    // A newer snapshot has superseded this one, and the main thread will get that instead.
    if (storage.log.mark?.index !== mark.index) return;
    for await (const chunk of storage.snapshots.read(mark)) {
      while (this.#chunksOut > 0 && !this.#isToEnd) await this.#nextMessage();
      if (this.#isToEnd) return;
      this.#sendChunk(mark, chunk);
    }
    this.#delivery.release(mark.index);
  }

  get #isToEnd(): boolean {
    return this.#isOver || this.#inbox.some(({ kind }) => kind === 'stop' || kind === 'outdated');
  }

  /**
   * Moves an outdated log aside, so that it never votes under this Raft id again. @throws `corrupt`
   */
  async #setAside(acknowledged: number): Promise<void> {
    const lastIndex = this.#storage?.log.lastIndex ?? 0;
    await this.#storage?.setLogAside();
    throw outdatedLog({ lastIndex, acknowledged, directory: this.#options.directory });
  }

  #sendSnapshot(message: Message): void {
    const { to } = message;
    const storage = this.#storage;
    if (storage === undefined) return;
    this.#spawn('send a snapshot', async (signal) => {
      // The Raft library is on the call stack and must not be re-entered, so yield first.
      await Promise.resolve();
      const { hasArrived, error } = await sendFile(storage, this.#ports.peers, message, signal);
      if (this.#isOver || signal.aborted) return;
      this.#member?.reportSnapshot(to, hasArrived);
      if (error === undefined) return;
      this.#send({ kind: 'unsent', to, message: describeFailure(error).message });
      // A corrupt snapshot file would fail again, so take a new snapshot.
      if (isShoalError(error, 'corrupt')) this.#snapshots?.miss();
    });
  }

  /** Runs a background job. A failure of the job is fatal to this member. */
  #spawn(name: string, job: (signal: AbortSignal) => Promise<void>): void {
    this.#group.spawn(name, async (signal) => {
      try {
        await job(signal);
      } catch (error) {
        if (!signal.aborted) this.#fail(error);
      }
    });
  }

  #replayed(index: number): void {
    this.#send({ kind: 'replayed', index });
    this.#isReplayed = true;
    this.#tellLeadership();
  }

  /** Reports the new Raft membership, and starts the tick timer if there are now other members. */
  #reconfigured(index: number): void {
    const member = this.#member;
    if (member === undefined) return;
    this.#send({ kind: 'members', index, confState: member.configurations.confState });
    this.#startTicks();
  }

  #startTicks(): void {
    const member = this.#member;
    if (member === undefined || this.#isTicking || member.isAtRest) return;
    this.#isTicking = true;
    const { clock } = this.#ports;
    const { tickMs, raft } = this.#options;
    let ticks = 0;
    this.#spawn('ticks', async (signal) => {
      const tick = (slept: number): number => {
        member.tick(slept);
        this.#watch?.tick(slept);
        ticks += slept;
        if (ticks >= raft.electionTicks + this.#timing.lagMs / tickMs) {
          ticks = 0;
          this.#reads.askAgain();
        }
        this.#isTicking = !member.isAtRest;
        if (!this.#isTicking) return 0;
        return this.#watch?.isIdle === true ? idleTicks : 1;
      };
      await runTicks(
        { clock, tickMs, interrupt: this.#leaderChanged, signal },
        tick,
        (lateTicks) => {
          this.#timing.stalled(lateTicks * tickMs);
        },
      );
    });
  }

  #tellLeadership(): void {
    const now = this.#member?.leadership;
    if (now === undefined) return;
    this.#timing.led(now);
    if (!this.#isReplayed) return;
    const before = this.#told;
    const isSame = now.leader === before.leader && now.self === before.self;
    if (isSame && (now.leader === undefined || now.term === before.term)) return;
    this.#told = now;
    this.#leaderChanged.notify();
    if (before.self) this.#abandonProposals();
    this.#send({ kind: 'leadership', ...now });
    this.#reads.led(now.leader !== undefined);
  }

  /** Reports pending proposals as `unknown`: the next leader may still commit them. */
  #abandonProposals(): void {
    for (const requestId of this.#proposals.abandon()) {
      this.#send({ kind: 'outcome', requestId, outcome: 'unknown', index: 0 });
    }
  }

  #propose({ requestId, term, data }: Extract<ToConsensus, { kind: 'propose' }>): void {
    const refusal = this.#refusal(term, data.length);
    if (refusal === undefined) {
      this.#proposals.ask({ requestId, type: 'EntryNormal', bytes: data.length });
      this.#member?.propose(requestId, data);
    } else this.#send({ kind: 'outcome', requestId, outcome: refusal, index: 0 });
  }

  #changeMembers(message: Extract<ToConsensus, { kind: 'changeMembers' }>): void {
    const { requestId, term, change } = message;
    const refusal = this.#refusal(term, 0);
    if (refusal === undefined) {
      this.#proposals.ask({ requestId, type: 'EntryConfChangeV2', bytes: 0 });
      this.#member?.proposeChange(requestId, change);
    } else this.#send({ kind: 'outcome', requestId, outcome: refusal, index: 0 });
  }

  #placed(requestId: number, place: EntryId | undefined): void {
    if (this.#proposals.place(requestId, place) && place === undefined)
      this.#send({ kind: 'outcome', requestId, outcome: 'dropped', index: 0 });
  }

  /** Returns why a proposal of size `bytes` is rejected before it reaches Raft, if it is. */
  #refusal(term: number, bytes: number): 'dropped' | 'noRoom' | undefined {
    const member = this.#member;
    const isOut = this.#isEnding || this.#isLeftBehind;
    if (member === undefined || isOut || !this.#told.self) return 'dropped';
    if (term !== 0 && term !== this.#told.term) return 'dropped';
    if (bytes > this.#options.entryBytes) return 'dropped';
    const backlog = this.#delivery.waitingBytes + this.#proposals.bytes + bytes;
    if (backlog > this.#options.backlogBytes) return 'dropped';
    if (member.hasRoomFor(bytes)) return undefined;
    return this.#watch?.passOn() === true ? 'dropped' : 'noRoom';
  }

  #committed(entry: Entry): void {
    if (this.#isOver) return;
    const { index, term, type } = entry;
    const settled = this.#proposals.settle(entry);
    if (settled !== undefined) {
      const { requestId, isCommitted } = settled;
      const outcome = isCommitted ? 'committed' : 'dropped';
      this.#send({ kind: 'outcome', requestId, outcome, index: isCommitted ? index : 0 });
    }
    const data = type === 'EntryNormal' ? entry.data : noData;
    this.#delivery.add({ index, term, data });
  }

  #applied(index: number): void {
    invariant(index <= this.#delivery.sentIndex, 'main applies only what it was given');
    this.#watch?.applied(index);
    this.#member?.applied(index);
    if (this.#isReplayed && !this.#isEnding) this.#snapshots?.applied(index);
  }

  async #serve(): Promise<void> {
    for (;;) {
      const message = this.#inbox.shift();
      if (this.#isOver || message?.kind === 'stop') return;
      if (message === undefined) await this.#nextMessage();
      else if (message.kind === 'snapshotChunk') await this.#snapshots?.save(message);
      else if (message.kind === 'outdated') await this.#setAside(message.acknowledged);
      else if (this.#storage !== undefined) await this.#install(this.#storage, message.mark);
    }
  }

  async #nextMessage(): Promise<void> {
    await this.#wakeup.next();
  }

  /** Shuts down and refuses new proposals. A sole voter first settles its pending ones. */
  async #stop(): Promise<void> {
    this.#isEnding = true;
    this.#group.abort();
    if (this.#isOver) {
      await this.#closeAfterFailure();
      return;
    }
    if (this.#member?.isAlone === true) await this.#settleProposals(this.#member);
    this.#reads.abandon();
    this.#member?.close();
    await this.#storage?.close();
    this.#abandonProposals();
    this.#send({ kind: 'stopped' });
    this.#isOver = true;
    await this.#group[Symbol.asyncDispose]();
  }

  /** Flushes the log while proposals keep settling. Unapplied entries may block the rest. */
  async #settleProposals(member: RaftMember): Promise<void> {
    for (let before = Infinity; this.#proposals.size < before;) {
      before = this.#proposals.size;
      // The first flush makes the entries durable, and the second processes their commit.
      await member.flush();
      await member.flush();
    }
  }

  /** Closes storage and ignores errors: the main thread already knows of the first failure. */
  async #closeAfterFailure(): Promise<void> {
    try {
      await this.#storage?.close();
    } catch {
      return;
    }
  }

  #fail(error: unknown): void {
    if (this.#isOver) return;
    this.#abandonProposals();
    this.#reads.abandon();
    this.#member?.close();
    this.#isOver = true;
    this.#emit({ kind: 'failed', ...describeFailure(error) });
    this.#group.abort();
    this.#wakeup.notify();
  }

  #send(message: FromConsensus): void {
    if (!this.#isOver) this.#emit(message);
  }
}

function describeFailure(error: unknown): {
  readonly code: 'storageFailed' | 'corrupt' | 'internal';
  readonly message: string;
} {
  const message = error instanceof Error ? error.message : String(error);
  if (!isShoalError(error)) return { code: 'internal', message };
  const details = Object.entries(error.fields).map(([name, value]) => `${name} ${value}`);
  const text = details.length === 0 ? message : `${message} (${details.join(', ')})`;
  if (error.code === 'corrupt' || error.code === 'dataRootTooNew')
    return { code: 'corrupt', message: text };
  return { code: 'storageFailed', message: text };
}
