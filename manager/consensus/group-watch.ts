import type { Clock } from '../../common/ports/clock.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import type { Message } from '../raft/message.ts';
import { idleTicks } from './options.ts';
import type { FromConsensus } from './port.ts';
import type { RaftMember } from './raft-member.ts';
import { MainStalls } from './stalls.ts';
import { measuredMsMax, type Timing } from './timing.ts';

/**
 * Delay before campaigning after the leader's process exits. The other voters need it to notice
 * too, or they would refuse their votes.
 */
const noticeMs = 20;
/**
 * Voters campaign this far apart after the leader exits. Each can win before the next starts, which
 * avoids split votes.
 */
const standStepMs = 50;

/**
 * Minimum interval between leadership transfers due to a full disk. Each new term uses some of the
 * log's reserve, so leadership must not circle when all disks are full.
 */
const passOnEveryMs = 5 * 60_000;

/** Election timeouts for which a leader with a full disk waits for a successor before it refuses proposals. */
const handoverTimeouts = 4;

/**
 * Election timeouts for which a leader's disk may stall before it counts as stuck. One write can
 * take a second during an image pull.
 */
const diskPatience = 2;

/** Election timeouts for which a peer counts as present after its last message. */
const heardTimeouts = 4;

/** Election timeouts without work after which a leader is idle. */
const idleTimeouts = 2;

/** Election timeouts after which an idle leader repeats a report, to see that its main thread answers. */
const repeatTimeouts = 4;

export interface GroupWatchParts {
  readonly member: RaftMember;
  readonly memberId: number;
  readonly clock: Clock;
  readonly timing: Timing;
  readonly tickMs: number;
  readonly electionMs: number;
  /** Returns the highest log index delivered to the main thread. */
  readonly handedOver: () => number;
  readonly emit: (message: FromConsensus) => void;
  readonly spawn: (name: string, job: (signal: AbortSignal) => Promise<void>) => void;
}

/**
 * Health checks on top of the Raft library. It reports the followers' progress to the main thread
 * and campaigns early when the leader's process exits. It gives up leadership while the local main
 * thread is stuck or unresponsive, or the disk is stalled.
 */
export class GroupWatch {
  readonly #parts: GroupWatchParts;
  readonly #heardMs = new Map<number, number>();
  #toldMs = 0;
  #toldProgress = '';
  #busyMs = 0;
  #appliedIndex = 0;
  #toldWriteMs = 0;
  #toldHeard = '';
  /** The clock for stalls. It counts ticks, so a pause of the whole process accuses neither the main thread nor the disk. */
  #awakeMs = 0;
  /** The last tick at which this member had no leadership to give away. Stalls count from then. */
  #followedMs = 0;
  readonly #main = new MainStalls();
  /** The entry whose commit is being timed, and how long the previous one took. */
  #timed: { readonly index: number; readonly sinceMs: number } | undefined;
  #commitMs = 0;
  #commitIndex = 0;
  /** The log's durable index at the previous tick. */
  #durableIndex = 0;
  /** When the disk stalled. */
  #hangingMs: number | undefined;
  #hasAskedTransfer = false;
  #passedOnMs = Number.NEGATIVE_INFINITY;
  /** When this leader began to wait for a successor because its disk is full. */
  #handoverMs = Number.NEGATIVE_INFINITY;

  constructor(parts: GroupWatchParts) {
    this.#parts = parts;
  }

  /** True if nothing needs a tick for `idleTicks`. Elections, writes and stalls are timed by single ticks. */
  get isIdle(): boolean {
    const { electionMs, member, tickMs, timing } = this.#parts;
    if (this.#awakeMs - this.#busyMs < idleTimeouts * electionMs) return false;
    return member.leadership.self || timing.heldMs >= idleTicks * tickMs;
  }

  heard({ from, type, term }: Message): void {
    const { clock, member } = this.#parts;
    this.#heardMs.set(from, clock.nowMs());
    // A leader that campaigns has stepped down, so nobody needs to wait for it.
    if (type === 'MsgPreVote' && from === member.leadership.leader && term > member.leadership.term)
      member.forgetLeader();
  }

  /** Records that the main thread has applied the log up to `index`. */
  applied(index: number): void {
    if (index <= this.#appliedIndex) return;
    this.#appliedIndex = index;
    this.#main.end('apply', this.#awakeMs);
    this.#mayLead();
  }

  /** Records that the main thread has answered a `progress` message. */
  heardMain(): void {
    this.#main.end('answer', this.#awakeMs);
    if (this.#isAllApplied) this.#mayLead();
  }

  /** Runs the disk and main-thread health checks, `ticks` Raft ticks after the last call. */
  tick(ticks: number): void {
    const { electionMs, tickMs, member } = this.#parts;
    this.#awakeMs += ticks * tickMs;
    if (this.#isBusy) this.#busyMs = this.#awakeMs;
    this.#timeCommit(this.#awakeMs);
    this.#watchDisk(this.#awakeMs);
    this.#watchLead(this.#awakeMs);
    if (this.#awakeMs % electionMs < ticks * tickMs) this.#tellHeard();
    if (this.#awakeMs - this.#toldMs >= electionMs && member.leadership.self) this.#report();
  }

  /** Reports a changed time of a durable write to the main thread. */
  tellWriteTime(): void {
    const ms = Math.floor(this.#parts.timing.writeMs / 100) * 100;
    if (ms !== this.#toldWriteMs) this.#parts.emit({ kind: 'writeTime', ms });
    this.#toldWriteMs = ms;
  }

  /**
   * Transfers leadership to the most up-to-date active voter, if any. Ties go round-robin by Raft
   * id.
   */
  transferToBest(): void {
    const { member, memberId } = this.#parts;
    const active = member.voterProgress
      .filter(({ id }) => this.#isActive(id))
      .toSorted((one, other) => one.id - other.id);
    const inTurn = [
      ...active.filter(({ id }) => id > memberId),
      ...active.filter(({ id }) => id < memberId),
    ];
    const [best] = inTurn.toSorted((one, other) => other.matchIndex - one.matchIndex);
    if (best !== undefined) member.transfer(best.id);
  }

  /**
   * Tries to transfer leadership because the leader's disk is full.
   * @returns whether another member, which may have space, could still take over: a follower may be catching up, or campaigning.
   */
  passOn(): boolean {
    const { clock, electionMs, member, timing } = this.#parts;
    if (member.voterProgress.length === 0) return false;
    const nowMs = clock.nowMs();
    if (nowMs - this.#handoverMs >= passOnEveryMs) this.#handoverMs = nowMs;
    if (nowMs - this.#passedOnMs >= passOnEveryMs && this.#canDoWithoutThis) {
      this.#passedOnMs = nowMs;
      this.#handoverMs = nowMs;
      this.transferToBest();
    }
    return nowMs - this.#handoverMs < handoverTimeouts * electionMs + timing.lagMs;
  }

  /** Handles the exit of a member's process. If it was the leader, schedules an early election. */
  gone(id: number): void {
    const { member, memberId, clock, spawn } = this.#parts;
    const { leader, self, term } = member.leadership;
    this.#heardMs.delete(id);
    this.#tellHeard();
    if (self || leader !== id) return;
    member.forgetLeader();
    const others = member.configurations.confState.voters.filter((voter) => voter !== id);
    const before = others.filter((voter) => voter < memberId).length;
    spawn('stand for election', async (signal) => {
      // Pre-votes wait for the writes in progress, which would undo the order of the campaigns.
      await awaitSignal(member.flush(), signal);
      await clock.sleep(noticeMs + before * standStepMs, signal);
      const now = member.leadership;
      if (now.leader === undefined && now.term === term) member.campaign();
    });
  }

  /**
   * True if the active, caught-up followers form a majority without this member. A follower with a
   * full disk falls behind and so does not count.
   */
  get #canDoWithoutThis(): boolean {
    const { member } = this.#parts;
    const { voters } = member.configurations.confState;
    const able = member.voterProgress.filter(
      ({ id, matchIndex }) => this.#isActive(id) && matchIndex >= member.commitIndex,
    );
    return able.length * 2 > voters.length;
  }

  get #isAllApplied(): boolean {
    return this.#parts.handedOver() <= this.#appliedIndex;
  }

  get #isBusy(): boolean {
    const { member } = this.#parts;
    const { lastIndex, leadership } = member;
    if (leadership.leader === undefined || this.#commitIndex < lastIndex) return true;
    if (!leadership.self) return false;
    return (
      this.#appliedIndex < lastIndex ||
      member.isTransferring ||
      this.#main.currentMs(this.#awakeMs) > 0 ||
      member.progress.some(({ id, matchIndex }) => matchIndex < lastIndex && this.#isActive(id))
    );
  }

  #mayLead(): void {
    if (this.#hangingMs !== undefined) return;
    this.#hasAskedTransfer = false;
    this.#parts.member.yield(false);
  }

  #isActive(id: number, timeouts = 1): boolean {
    const { clock, electionMs, tickMs, timing } = this.#parts;
    const silentMs = clock.nowMs() - (this.#heardMs.get(id) ?? -Infinity);
    return silentMs <= timeouts * electionMs + timing.lagMs + idleTicks * tickMs;
  }

  #tellHeard(): void {
    const ids = [...this.#heardMs.keys()].filter((id) => this.#isActive(id, heardTimeouts));
    if (ids.join() !== this.#toldHeard) this.#parts.emit({ kind: 'heard', ids });
    this.#toldHeard = ids.join();
  }

  #report(): void {
    const { electionMs, emit, member } = this.#parts;
    const peers = member.progress.map((peer) => ({ ...peer, isActive: this.#isActive(peer.id) }));
    if (peers.length === 0) return;
    const { term } = member.leadership;
    const progress = JSON.stringify(peers);
    const isRecent = this.#awakeMs - this.#toldMs < repeatTimeouts * electionMs;
    if (this.isIdle && isRecent && progress === this.#toldProgress) return;
    this.#toldMs = this.#awakeMs;
    this.#toldProgress = progress;
    this.#main.begin('answer', this.#awakeMs);
    emit({ kind: 'progress', term, lastIndex: member.lastIndex, peers });
  }

  /** Measures how long a quorum takes to write an entry, which is what another leader could offer. */
  #timeCommit(nowMs: number): void {
    const { commitIndex, lastIndex } = this.#parts.member;
    if (this.#timed !== undefined && commitIndex < Math.min(this.#timed.index, lastIndex)) return;
    if (commitIndex > this.#commitIndex)
      this.#commitMs = Math.min(nowMs - (this.#timed?.sinceMs ?? nowMs), measuredMsMax);
    this.#commitIndex = commitIndex;
    this.#timed = commitIndex < lastIndex ? { index: lastIndex, sinceMs: nowMs } : undefined;
  }

  /**
   * Detects a stalled disk: the durable index does not advance although the others have committed
   * beyond it. If they are as slow, or have no quorum without this member, a new leader would not
   * help.
   */
  #watchDisk(nowMs: number): void {
    const { commitIndex, durableIndex } = this.#parts.member;
    const isHanging = durableIndex < commitIndex && durableIndex === this.#durableIndex;
    this.#durableIndex = durableIndex;
    if (isHanging) this.#hangingMs ??= nowMs;
    else if (this.#hangingMs !== undefined) {
      this.#hangingMs = undefined;
      if (this.#isAllApplied) this.#mayLead();
    }
  }

  /**
   * Gives up leadership if the main thread is stuck or unresponsive, or the disk is stalled. It
   * first tries a transfer, then steps down.
   */
  #watchLead(nowMs: number): void {
    const { electionMs, member, timing } = this.#parts;
    // A sole voter has no other member to give leadership to.
    if (!member.leadership.self || member.voterProgress.length === 0) {
      this.#followedMs = nowMs;
      return;
    }
    if (!this.#isAllApplied) this.#main.begin('apply', nowMs);
    const ledMs = nowMs - this.#followedMs;
    const mainLimitMs = 2 * Math.max(electionMs + timing.lagMs, this.#main.usualMs(nowMs));
    const diskLimitMs = (2 + diskPatience) * electionMs + 2 * this.#commitMs;
    const overdueMs = Math.max(
      Math.min(ledMs, this.#main.currentMs(nowMs)) - mainLimitMs,
      Math.min(ledMs, nowMs - (this.#hangingMs ?? nowMs)) - diskLimitMs,
    );
    if (overdueMs >= 0 && !this.#hasAskedTransfer) {
      this.#hasAskedTransfer = true;
      this.transferToBest();
    }
    if (overdueMs >= electionMs + this.#commitMs) member.yield(true);
  }
}
