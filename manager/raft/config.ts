import type { Randomness } from './randomness.ts';
import { invariant } from './invariant.ts';
import { isCount } from './entry.ts';
import { isMemberId, type MemberId } from './member.ts';
import type { LogStorage } from './log/storage.ts';
import type { Trace } from './trace.ts';

/**
 * How reads are made linearizable. With `safe`, a quorum confirms the leader for each batch of
 * reads. Lease-based reads are not implemented, because a paused process breaks them; `lease-based`
 * only makes a follower ignore `MsgForgetLeader`.
 */
export type ReadOnlyOption = 'safe' | 'lease-based';

/**
 * Settings of one Raft member. Sizes are in bytes and may be Infinity; the driver sets the tick
 * length.
 */
export interface RaftOptions {
  readonly id: MemberId;
  readonly storage: LogStorage;
  readonly randomness: Randomness;
  readonly trace: Trace;
  /**
   * The election timeout in ticks. Each follower randomizes it to between once and twice this
   * value.
   */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** The state machine's applied index at startup; 0 means the index of the stored snapshot. */
  readonly applied: number;
  /** Size limit of the entries in one `MsgApp`. At least one entry is always sent. */
  readonly messageBytesMax: number;
  /** Size limit of the entries handed to the state machine and not yet applied. */
  readonly applyingBytesMax: number;
  /** Limit on a leader's uncommitted payload bytes. Proposals beyond it are dropped. */
  readonly uncommittedBytesMax: number;
  readonly inflightMessagesMax: number;
  readonly inflightBytesMax: number;
  /** If true, log writes and applying run asynchronously and report completion with messages. */
  readonly asyncStorageWrites: boolean;
  /** If true, a leader steps down after an election timeout without contact with a quorum. */
  readonly checkQuorum: boolean;
  /** If true, a member checks that it could win an election before it increments its term. */
  readonly preVote: boolean;
  readonly readOnly: ReadOnlyOption;
  /** If true, followers drop proposals instead of forwarding them to the leader. */
  readonly disableProposalForwarding: boolean;
  /** If true, the caller must ensure that configuration changes are proposed one at a time. */
  readonly disableConfChangeValidation: boolean;
  /** If true, a leader steps down as soon as it applies its own removal from the voters. */
  readonly stepDownOnRemoval: boolean;
}

/**
 * Validates Raft options. @throws RaftInvariantError, since bad options are a programming error.
 */
export function checkOptions(options: RaftOptions): void {
  invariant(isMemberId(options.id), 'a member has an id');
  const { electionTicks, heartbeatTicks } = options;
  invariant(isCount(electionTicks) && isCount(heartbeatTicks), 'time goes by in whole ticks');
  invariant(isCount(options.applied), 'what was applied ends at an index');
  invariant(options.heartbeatTicks > 0, 'heartbeats take time');
  invariant(options.electionTicks > options.heartbeatTicks, 'elections outlast heartbeats');
  invariant(options.messageBytesMax >= 0 && options.applyingBytesMax > 0, 'messages have room');
  invariant(options.uncommittedBytesMax >= 0, 'a leader takes what it can commit at once');
  invariant(options.inflightMessagesMax > 0, 'at least one message may be under way');
  invariant(
    options.inflightBytesMax >= options.messageBytesMax ||
      (options.messageBytesMax === Infinity && options.inflightBytesMax > 0),
    'a whole message fits into the window',
  );
  invariant(
    options.readOnly !== 'lease-based' || options.checkQuorum,
    'a lease needs a leader that checks its quorum',
  );
}
