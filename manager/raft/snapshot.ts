import { isCount } from './entry.ts';
import { isMemberId, none, type MemberId } from './member.ts';

/** A Raft configuration as stored in snapshots. Each list of ids is in ascending order. */
export interface ConfState {
  readonly voters: readonly MemberId[];
  readonly learners: readonly MemberId[];
  /** The old voters during joint consensus; empty otherwise. */
  readonly votersOutgoing: readonly MemberId[];
  /** Outgoing voters that become learners when the joint configuration is left. */
  readonly learnersNext: readonly MemberId[];
  /** If true, the leader proposes leaving the joint configuration as soon as it is applied. */
  readonly autoLeave: boolean;
}

export const emptyConfState: ConfState = {
  voters: [],
  learners: [],
  votersOutgoing: [],
  learnersNext: [],
  autoLeave: false,
};

/**
 * A snapshot of the state machine at `index`. `data` is opaque to the library and may be just a
 * handle.
 */
export interface Snapshot {
  readonly data: Uint8Array;
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
}

/** Raft's persistent state, which must be durable before any message that depends on it is sent. */
export interface HardState {
  readonly term: number;
  readonly vote: MemberId;
  readonly commit: number;
}

export const emptyHardState: HardState = { term: 0, vote: 0, commit: 0 };

export function isEmptyHardState(state: HardState): boolean {
  return state.term === 0 && state.vote === 0 && state.commit === 0;
}

/**
 * Validates a hard state: term and commit are in range, and a vote is for a valid id in a term
 * above 0.
 */
export function isHardState({ term, vote, commit }: HardState): boolean {
  const isVote = vote === none || (isMemberId(vote) && term > 0);
  return isCount(term) && isCount(commit) && isVote;
}

export function sameHardState(a: HardState, b: HardState): boolean {
  return a.term === b.term && a.vote === b.vote && a.commit === b.commit;
}
