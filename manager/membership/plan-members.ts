import type { PeerProgress } from '../consensus/port.ts';
import type { ConfState } from '../raft/snapshot.ts';

/** A learner is promoted to voter once it lags by at most this many entries. */
const caughtUpEntries = 1000;

/** The leader's input for planning a Raft membership change. */
export interface MembersView {
  /** Raft ids of the nodes that should be voters. */
  readonly wanted: ReadonlySet<number>;
  readonly confState: ConfState;
  readonly peers: readonly PeerProgress[];
  readonly lastIndex: number;
  /** Raft id of the leader, which is this member. */
  readonly self: number;
}

export type MemberStep =
  /** Add the member as a learner, which has no vote until it has caught up. */
  | { readonly kind: 'add'; readonly raftId: number }
  | { readonly kind: 'promote'; readonly raftId: number }
  | { readonly kind: 'remove'; readonly raftId: number }
  /** The leader itself must be removed, so it first transfers leadership. */
  | { readonly kind: 'transfer' };

/**
 * Plans the next Raft membership change towards a group whose voters are exactly `wanted`.
 *
 * It plans one change at a time, and none during a joint configuration. A voter is removed only if
 * the remaining active voters form a quorum. The function is pure, and returns undefined when there
 * is nothing to do.
 */
export function planMembers(view: MembersView): MemberStep | undefined {
  const { wanted, confState, self } = view;
  const { voters, learners, votersOutgoing } = confState;
  if (votersOutgoing.length > 0 || wanted.size === 0) return undefined;
  const learner = learners.find((id) => !wanted.has(id));
  if (learner !== undefined) return { kind: 'remove', raftId: learner };
  const missing = [...wanted].find((id) => !voters.includes(id) && !learners.includes(id));
  if (missing !== undefined) return { kind: 'add', raftId: missing };
  const ready = learners.find((id) => hasCaughtUp(view, id));
  if (ready !== undefined) return { kind: 'promote', raftId: ready };
  const goes = voters.filter((id) => !wanted.has(id)).find((id) => canGo(view, id));
  if (goes === undefined) return undefined;
  return goes === self ? { kind: 'transfer' } : { kind: 'remove', raftId: goes };
}

/** True if the active voters still form a quorum after `raftId` is removed. */
export function canGo(
  { confState, peers, self }: Pick<MembersView, 'confState' | 'peers' | 'self'>,
  raftId: number,
): boolean {
  const left = confState.voters.filter((id) => id !== raftId);
  const active = left.filter((id) => id === self || isActive(peers, id));
  return active.length > left.length / 2;
}

function isActive(peers: readonly PeerProgress[], id: number): boolean {
  return peers.some((peer) => peer.id === id && peer.isActive);
}

function hasCaughtUp({ peers, lastIndex }: MembersView, id: number): boolean {
  const peer = peers.find((other) => other.id === id);
  if (peer?.isActive !== true || peer.matchIndex === 0) return false;
  return peer.matchIndex + caughtUpEntries >= lastIndex;
}
