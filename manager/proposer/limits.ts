// The limits that several files of this folder use.

/** Change sets that may wait in the proposer for their outcome. */
export const maxProposerSets = 4096;
/** Delay before a follower resends change sets that did not reach the leader. */
export const proposerRetryMs = 50;
/** Bytes of Raft entries or snapshot that the main thread applies before it yields. */
export const maxApplyTurnBytes = 131_072;
