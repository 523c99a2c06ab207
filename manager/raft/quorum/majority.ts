import type { MemberId } from '../member.ts';

export type VoteResult = 'VoteWon' | 'VoteLost' | 'VotePending';

/** Returns the highest index that a member has acknowledged; undefined if unknown. */
export type AckedIndex = (id: MemberId) => number | undefined;

/** The votes received so far, by member: true if granted, false if rejected. */
export type Votes = ReadonlyMap<MemberId, boolean>;

/** The smallest majority of `size` members. */
function majorityOf(size: number): number {
  return Math.floor(size / 2) + 1;
}

/**
 * Returns the highest index that a majority of `voters` has. An empty set gives Infinity, so that
 * the other set of a joint configuration decides alone.
 */
export function committedByMajority(voters: ReadonlySet<MemberId>, acked: AckedIndex): number {
  if (voters.size === 0) return Infinity;
  // Insertion sort: this runs for every acknowledgement, and there are few voters.
  const descending: number[] = [];
  for (const id of voters) insertDescending(descending, acked(id) ?? 0);
  return descending[majorityOf(voters.size) - 1] ?? 0;
}

function insertDescending(indexes: number[], index: number): void {
  let at = indexes.length;
  for (; at > 0; at -= 1) {
    const before = indexes[at - 1] ?? 0;
    if (before >= index) break;
    indexes[at] = before;
  }
  indexes[at] = index;
}

/**
 * Tallies the votes of one voter set. An empty set counts as won, so that the other set of a joint
 * configuration decides alone.
 */
export function votedByMajority(voters: ReadonlySet<MemberId>, votes: Votes): VoteResult {
  if (voters.size === 0) return 'VoteWon';
  let granted = 0;
  let open = 0;
  for (const id of voters) {
    const vote = votes.get(id);
    if (vote === undefined) open += 1;
    else if (vote) granted += 1;
  }
  const needed = majorityOf(voters.size);
  if (granted >= needed) return 'VoteWon';
  return granted + open >= needed ? 'VotePending' : 'VoteLost';
}
