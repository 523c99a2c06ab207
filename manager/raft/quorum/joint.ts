import type { MemberId } from '../member.ts';
import {
  committedByMajority,
  votedByMajority,
  type AckedIndex,
  type VoteResult,
  type Votes,
} from './majority.ts';

/**
 * The voters of a configuration. `outgoing` is empty except during joint consensus (thesis, §4.3).
 */
export interface JointVoters {
  readonly incoming: ReadonlySet<MemberId>;
  readonly outgoing: ReadonlySet<MemberId>;
}

export function isJoint(voters: JointVoters): boolean {
  return voters.outgoing.size > 0;
}

export function isVoter(voters: JointVoters, id: MemberId): boolean {
  return voters.incoming.has(id) || voters.outgoing.has(id);
}

/** Returns the ids of the incoming and outgoing voters, in ascending order. */
export function voterIds(voters: JointVoters): MemberId[] {
  return [...new Set([...voters.incoming, ...voters.outgoing])].sort((a, b) => a - b);
}

/** Returns the highest index that a majority of both the incoming and the outgoing voters has. */
export function committedByBoth(voters: JointVoters, acked: AckedIndex): number {
  const incoming = committedByMajority(voters.incoming, acked);
  if (!isJoint(voters)) return incoming;
  return Math.min(incoming, committedByMajority(voters.outgoing, acked));
}

/**
 * Tallies a joint election. Winning needs a majority in both voter sets; losing in either loses.
 */
export function votedByBoth(voters: JointVoters, votes: Votes): VoteResult {
  const incoming = votedByMajority(voters.incoming, votes);
  const outgoing = votedByMajority(voters.outgoing, votes);
  if (incoming === outgoing) return incoming;
  return incoming === 'VoteLost' || outgoing === 'VoteLost' ? 'VoteLost' : 'VotePending';
}
