import { Inflights, type InflightLimits } from './inflights.ts';

/**
 * How the leader replicates to a follower.
 * - Probe: one append per heartbeat, until the point where the logs match is found.
 * - Replicate: appends are pipelined without waiting for responses.
 * - Snapshot: nothing is sent until the snapshot has arrived.
 */
export type ProgressState = 'StateProbe' | 'StateReplicate' | 'StateSnapshot';

export interface ProgressStart {
  readonly match: number;
  readonly next: number;
  readonly isLearner: boolean;
  readonly recentActive: boolean;
  readonly limits: InflightLimits;
}

/** The leader's record of one member's replication progress. It keeps one for itself too. */
export class Progress {
  /** The highest index up to which the follower's log is known to match the leader's. */
  match: number;
  /**
   * The next index to send; entries between `match` and it are in flight. Invariant: match < next.
   */
  next: number;
  /** The highest commit index sent to the follower. */
  sentCommit = 0;
  state: ProgressState = 'StateProbe';
  /** In `StateSnapshot`: the index of the snapshot being sent. */
  pendingSnapshot = 0;
  /** True if the member has responded since the leader's last quorum check. */
  recentActive: boolean;
  /**
   * True while appends wait for a response, because a probe is in flight or the inflight window is
   * full.
   */
  isFlowPaused = false;
  isLearner: boolean;
  inflights: Inflights;

  constructor(start: ProgressStart) {
    this.match = start.match;
    this.next = start.next;
    this.isLearner = start.isLearner;
    this.recentActive = start.recentActive;
    this.inflights = new Inflights(start.limits);
  }

  becomeProbe(): void {
    // After sending a snapshot, probe from the entry that follows it.
    const afterSnapshot = this.state === 'StateSnapshot' ? this.pendingSnapshot + 1 : 0;
    this.#enter('StateProbe');
    this.next = Math.max(this.match + 1, afterSnapshot);
    this.#capSentCommit();
  }

  becomeReplicate(): void {
    this.#enter('StateReplicate');
    this.next = this.match + 1;
  }

  becomeSnapshot(index: number): void {
    this.#enter('StateSnapshot');
    this.pendingSnapshot = index;
    this.next = index + 1;
    this.sentCommit = index;
  }

  /**
   * Records that an append with `entries` entries and `bytes` of payload was sent, starting at
   * `next`.
   */
  sentEntries(entries: number, bytes: number): void {
    if (this.state !== 'StateReplicate') {
      this.isFlowPaused ||= entries > 0;
      return;
    }
    if (entries > 0) {
      this.next += entries;
      this.inflights.add(this.next - 1, bytes);
    }
    // Pause on a full window, so that one empty append is sent per response and not one per
    // proposal.
    this.isFlowPaused = this.inflights.isFull;
  }

  /** True if sending commit index `index` on its own would advance the follower's commit index. */
  canBumpCommit(index: number): boolean {
    return index > this.sentCommit && this.sentCommit < this.next - 1;
  }

  /**
   * Records that the follower has acknowledged up to `index`. Returns false if that is not news.
   */
  maybeUpdate(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.isFlowPaused = false;
    return true;
  }

  /**
   * Moves `next` back after the follower rejected the append at `rejected`; `matchHint` is where
   * its log may match. Returns false for a stale rejection.
   */
  maybeDecreaseTo(rejected: number, matchHint: number): boolean {
    if (this.state === 'StateReplicate') {
      if (rejected <= this.match) return false;
      this.next = this.match + 1;
      this.#capSentCommit();
      return true;
    }
    // Only one probe is in flight, so a rejection of any other index is stale.
    if (this.next - 1 !== rejected) return false;
    this.next = Math.max(Math.min(rejected, matchHint + 1), this.match + 1);
    this.#capSentCommit();
    this.isFlowPaused = false;
    return true;
  }

  get isPaused(): boolean {
    return this.state === 'StateSnapshot' || this.isFlowPaused;
  }

  clone(): Progress {
    const copy = new Progress({
      match: this.match,
      next: this.next,
      isLearner: this.isLearner,
      recentActive: this.recentActive,
      limits: this.inflights.limits,
    });
    copy.inflights = this.inflights.clone();
    copy.sentCommit = this.sentCommit;
    copy.state = this.state;
    copy.pendingSnapshot = this.pendingSnapshot;
    copy.isFlowPaused = this.isFlowPaused;
    return copy;
  }

  #enter(state: ProgressState): void {
    this.isFlowPaused = false;
    this.pendingSnapshot = 0;
    this.state = state;
    this.inflights.reset();
  }

  /** Caps `sentCommit` after `next` moves back, because entries from `next` on count as unsent. */
  #capSentCommit(): void {
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
  }
}
