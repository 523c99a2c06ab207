import { invariant } from '../../common/pure/invariant.ts';
import { limits } from '../../common/pure/limits.ts';
import type { RaftOptions } from '../raft/config.ts';
import type { StorageOptions } from './storage.ts';

/** Duration of one Raft tick. */
const raftTickMs = 50;
/** Election timeout. Raft randomizes it between this value and twice this value. */
const raftElectionTicks = 10;
/** Interval of a busy leader's heartbeats. */
const raftHeartbeatTicks = 2;
/** How long an idle member sleeps, and so the interval of an idle leader's heartbeats. */
export const idleTicks = 10;
/**
 * How much longer than an election timeout a leader and its followers wait for each other. They do so
 * at every cluster level, because a follower may learn of the level later than its leader.
 */
export const graceTicks: number = 3 * idleTicks;
/** Size of the entries in one Raft message, unless a single entry is larger. */
export const maxRaftMessageBytes = 262_144;
/** Unacknowledged append messages to one follower, and the size of their entries. */
export const maxRaftInflightMessages = 256;
const maxRaftInflightBytes = 4_194_304;
/** Bytes that the WAL writes with one fsync (group commit). */
const walGroupBytes = 1_048_576;
/**
 * Entries that trigger a snapshot, provided they cost as much to load as the last snapshot. During
 * a snapshot, a store of a million tasks takes only a third of its usual writes.
 */
const snapshotEntries = 10_000;
/** Entries kept in the log after compaction, for followers that lag slightly. */
const snapshotTrailingEntries = 500;

/** Settings of one member's consensus driver. They cannot change after startup. */
export interface DriverOptions extends StorageOptions {
  /**
   * Applied entries that trigger the next snapshot, provided that replaying them costs as much as
   * loading the last snapshot.
   */
  readonly snapshotEntries: number;
  /** Bytes of log entries that trigger the next snapshot, as `snapshotEntries` does by count. */
  readonly snapshotBytes: number;
  /**
   * Limit on bytes proposed but not yet delivered to the main thread. Proposals beyond it are
   * dropped.
   */
  readonly backlogBytes: number;
  /** Limit on unapplied entry bytes. Beyond it a follower drops the leader's appends. */
  readonly waitingBytes: number;
  /** Forces this member to be the only voter, after quorum loss. Set it for one start only. */
  readonly recover: boolean;
  /** Length of one Raft tick in milliseconds. */
  readonly tickMs: number;
  readonly raft: Omit<
    RaftOptions,
    'id' | 'storage' | 'randomness' | 'trace' | 'applied' | 'asyncStorageWrites'
  >;
}

const raftOptions: DriverOptions['raft'] = {
  electionTicks: raftElectionTicks,
  heartbeatTicks: raftHeartbeatTicks,
  messageBytesMax: maxRaftMessageBytes,
  applyingBytesMax: limits.consensusCreditBytes,
  // The driver enforces its own limit on uncommitted bytes, `backlogBytes`.
  uncommittedBytesMax: Number.POSITIVE_INFINITY,
  inflightMessagesMax: maxRaftInflightMessages,
  inflightBytesMax: maxRaftInflightBytes,
  checkQuorum: true,
  preVote: true,
  readOnly: 'safe',
  // A follower's main thread forwards change sets to the leader itself.
  disableProposalForwarding: true,
  disableConfChangeValidation: false,
  stepDownOnRemoval: true,
};

/** The consensus settings that differ from member to member. */
export interface MemberOptions {
  /** Absolute path of the member's `raft` directory; created if missing. */
  readonly directory: string;
  readonly clusterId: string;
  /** The member's Raft id: a positive integer of at most 48 bits. */
  readonly memberId: number;
}

/** Returns the default driver options for `member`, overridden by `changes`. */
export function driverOptions(
  member: MemberOptions,
  changes: Partial<DriverOptions> = {},
): DriverOptions {
  const isRaftId = Number.isSafeInteger(member.memberId) && member.memberId > 0;
  invariant(isRaftId && member.memberId < 2 ** 48, 'a raft id has 48 bits and is not 0');
  return Object.freeze({
    segmentBytes: limits.walSegmentBytes,
    groupBytes: walGroupBytes,
    entryBytes: limits.entryBytes,
    trailingEntries: snapshotTrailingEntries,
    snapshotEntries,
    snapshotBytes: limits.snapshotLogBytes,
    backlogBytes: limits.proposerBytes,
    waitingBytes: limits.raftWaitingBytes,
    voters: [member.memberId],
    recover: false,
    tickMs: raftTickMs,
    raft: raftOptions,
    ...member,
    ...changes,
  });
}
