import type { Clock } from '../../common/ports/clock.ts';
import type { Message } from '../raft/message.ts';
import type { Leadership } from './port.ts';

/** Cap on a measured write or vote. A longer one was a hang, which says little about the next. */
export const measuredMsMax = 5000;
/** How long one unfinished write holds the election timer. A member with a hung disk must still notice a lost leader. */
const writeHoldMsMax = 30_000;
/** Each term in a row that elects no leader gives the next one this much more time, up to the cap. */
const failedTermMs = 250;
const failedTermsMsMax = 30_000;
/** Cap on what one stall of this thread adds to `lagMs`, because a single pause is not starvation. */
const stallMsMax = 250;
const lagMsMax = 1500;
const lagHalfLifeMs = 30_000;

/**
 * Measures how slow a member is, and holds its election timer accordingly. The randomized timeout
 * runs after the hold, so members whose writes end together still campaign at different times.
 *
 * Heartbeats need CPU but no disk. So lag delays the suspicion of a leader, while slow writes
 * and failed terms lengthen an election.
 */
export class Timing {
  readonly #clock: Clock;
  readonly #graceMs: number;
  /** When the disk began the write in progress. */
  #writeBeganMs: number | undefined;
  #writeMs = 0;
  #lag = { ms: 0, atMs: 0 };
  #term = 0;
  #termBeganMs: number;
  #hasLeader = false;
  /** Terms begun since the last leader, and the longest time that a vote took in them. */
  #leaderlessTerms = 0;
  #voteMs = 0;
  #heldUntilMs = 0;

  /** @param graceMs how long each message of the leader holds the timer. */
  constructor(clock: Clock, graceMs: number) {
    this.#clock = clock;
    this.#graceMs = graceMs;
    this.#termBeganMs = clock.nowMs();
  }

  /** Duration of the last durable write, without its time in the queue. */
  get writeMs(): number {
    return this.#writeMs;
  }

  /** The time that this thread has lately lost to stalls: a decaying sum. */
  get lagMs(): number {
    const { ms, atMs } = this.#lag;
    return Math.floor(ms / 2 ** ((this.#clock.nowMs() - atMs) / lagHalfLifeMs));
  }

  /** True while ticks do not count towards the election timeout. */
  get isHeld(): boolean {
    const nowMs = this.#clock.nowMs();
    const isWriting = nowMs - (this.#writeBeganMs ?? -Infinity) < writeHoldMsMax;
    return isWriting || nowMs < this.#heldUntilMs;
  }

  /** How much longer the timer is held at least, while the leader stays the same. */
  get heldMs(): number {
    return this.#heldUntilMs - this.#clock.nowMs();
  }

  /** Records that this thread ran `lateMs` late. */
  stalled(lateMs: number): void {
    const ms = Math.min(this.lagMs + Math.min(lateMs, stallMsMax), lagMsMax);
    this.#lag = { ms, atMs: this.#clock.nowMs() };
  }

  /** Records that the log has begun, or has ended, the write and sync of one group. */
  writing(isWriting: boolean): void {
    const beganMs = this.#writeBeganMs;
    const nowMs = this.#clock.nowMs();
    this.#writeBeganMs = isWriting ? nowMs : undefined;
    if (beganMs === undefined) return;
    this.#writeMs = Math.min(nowMs - beganMs, measuredMsMax);
    // A peer that is as slow may have had to finish another write before its vote.
    if (!this.#hasLeader) this.#hold(this.#writeMs);
  }

  /** Records a peer's message. */
  received({ type, term }: Message): void {
    if (term !== this.#term) return;
    if (type === 'MsgHeartbeat' || type === 'MsgApp') this.#hold(this.#graceMs + this.lagMs);
    else if (type === 'MsgVoteResp' && !this.#hasLeader)
      this.#voteMs = Math.max(this.#voteMs, this.#clock.nowMs() - this.#termBeganMs);
  }

  /** Records the current term and leader. */
  led({ term, leader }: Leadership): void {
    const hasLeader = leader !== undefined;
    const isNewLeader = hasLeader && (!this.#hasLeader || term !== this.#term);
    if (hasLeader !== this.#hasLeader) {
      this.#hasLeader = hasLeader;
      this.#leaderlessTerms = 0;
      this.#voteMs = 0;
      this.#heldUntilMs = 0;
    }
    if (isNewLeader) this.#hold(this.#graceMs + this.lagMs);
    if (term === this.#term) return;
    this.#term = term;
    this.#termBeganMs = this.#clock.nowMs();
    if (hasLeader) return;
    const backoffMs = Math.min(this.#leaderlessTerms * failedTermMs, failedTermsMsMax);
    this.#hold(Math.min(this.#voteMs, measuredMsMax) + backoffMs);
    this.#leaderlessTerms += 1;
  }

  #hold(durationMs: number): void {
    this.#heldUntilMs = Math.max(this.#heldUntilMs, this.#clock.nowMs() + durationMs);
  }
}
