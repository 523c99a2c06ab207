/**
 * Reasons for which the Raft library rejects a message or call. The texts are those of etcd's raft.
 */
export const refusals = {
  /**
   * There is no leader, or it is not accepting proposals. The proposal will never be in the log.
   */
  proposalDropped: 'raft proposal dropped',
  /** A message type that is local to a member arrived from outside. */
  localMessage: 'raft: cannot step raft local message',
  /** A response came from a sender that is not a member. */
  unknownPeer: 'raft: cannot step as peer not found',
  /** The message is inconsistent, so its sender does not follow the protocol. */
  malformed: 'raft: cannot step malformed message',
} as const;

export type RaftRefusal = (typeof refusals)[keyof typeof refusals];

/**
 * The result of a call into the Raft library: the reason for a rejection, or undefined on success.
 */
export type Outcome = RaftRefusal | undefined;
