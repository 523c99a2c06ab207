import type { Entry, EntryId } from './entry.ts';
import { none, type MemberId } from './member.ts';
import type { Snapshot } from './snapshot.ts';

/**
 * The Raft message types. The names are those of etcd's raft, which the traces and test scripts
 * use.
 */
export type MessageType =
  | 'MsgHup'
  | 'MsgBeat'
  | 'MsgProp'
  | 'MsgApp'
  | 'MsgAppResp'
  | 'MsgVote'
  | 'MsgVoteResp'
  | 'MsgSnap'
  | 'MsgHeartbeat'
  | 'MsgHeartbeatResp'
  | 'MsgUnreachable'
  | 'MsgSnapStatus'
  | 'MsgCheckQuorum'
  | 'MsgTransferLeader'
  | 'MsgTimeoutNow'
  | 'MsgReadIndex'
  | 'MsgReadIndexResp'
  | 'MsgPreVote'
  | 'MsgPreVoteResp'
  | 'MsgStorageAppend'
  | 'MsgStorageAppendResp'
  | 'MsgStorageApply'
  | 'MsgStorageApplyResp'
  | 'MsgForgetLeader';

/**
 * A Raft message between members, or between a member and its storage. Fields that a type does not
 * use hold their zero value, so that all messages have the same object shape.
 */
export interface Message {
  readonly type: MessageType;
  readonly to: MemberId;
  readonly from: MemberId;
  /** The sender's term; 0 for local messages and for forwarded proposals and reads. */
  readonly term: number;
  /** Term of the entry at `index`. In a rejecting `MsgAppResp`, of the entry at `rejectHint`. */
  readonly logTerm: number;
  readonly index: number;
  readonly entries: readonly Entry[];
  readonly commit: number;
  /** In `MsgStorageAppend` only: the vote to persist in the hard state. */
  readonly vote: MemberId;
  readonly snapshot: Snapshot | undefined;
  readonly reject: boolean;
  /**
   * In a rejecting `MsgAppResp`: the index for the leader to probe next; see
   * `RaftLog.findConflictByTerm`.
   */
  readonly rejectHint: number;
  /** In a vote request or rejection: an entry that the sender knows to be committed. */
  readonly committed: EntryId | undefined;
  /**
   * Marks a vote request from a leadership transfer, which overrides the current leader's lease.
   */
  readonly force: boolean;
  /**
   * In a heartbeat, the position in the leader's read queue. In a ReadIndex message, the caller's
   * request id. 0 means none.
   */
  readonly context: number;
  /** In storage messages only: responses to deliver once the work is durable or applied. */
  readonly responses: readonly Message[];
}

/**
 * The fields for building a message. `type` and `to` are required; the others default to zero
 * values.
 */
export type MessageFields = Partial<Message> & Pick<Message, 'type' | 'to'>;

const nothing: readonly never[] = [];

export function message(fields: MessageFields): Message {
  return stamped(fields, fields.from ?? none, fields.term ?? 0);
}

/**
 * Builds a message with the given sender and term. It is on the hot path, so it makes no
 * intermediate copy.
 */
export function stamped(fields: MessageFields, from: MemberId, term: number): Message {
  return {
    type: fields.type,
    to: fields.to,
    from,
    term,
    logTerm: fields.logTerm ?? 0,
    index: fields.index ?? 0,
    entries: fields.entries ?? nothing,
    commit: fields.commit ?? 0,
    vote: fields.vote ?? none,
    snapshot: fields.snapshot,
    reject: fields.reject ?? false,
    rejectHint: fields.rejectHint ?? 0,
    committed: fields.committed,
    force: fields.force ?? false,
    context: fields.context ?? 0,
    responses: fields.responses ?? nothing,
  };
}

const fromNobodyElse: ReadonlySet<MessageType> = new Set<MessageType>([
  'MsgHup',
  'MsgBeat',
  'MsgUnreachable',
  'MsgSnapStatus',
  'MsgCheckQuorum',
  'MsgStorageAppend',
  'MsgStorageAppendResp',
  'MsgStorageApply',
  'MsgStorageApplyResp',
]);

const responses: ReadonlySet<MessageType> = new Set<MessageType>([
  'MsgAppResp',
  'MsgVoteResp',
  'MsgHeartbeatResp',
  'MsgUnreachable',
  'MsgReadIndexResp',
  'MsgPreVoteResp',
  'MsgStorageAppendResp',
  'MsgStorageApplyResp',
]);

const ofElections: ReadonlySet<MessageType> = new Set<MessageType>([
  'MsgVote',
  'MsgVoteResp',
  'MsgPreVote',
  'MsgPreVoteResp',
]);

const afterAppend: ReadonlySet<MessageType> = new Set<MessageType>([
  'MsgAppResp',
  'MsgVoteResp',
  'MsgPreVoteResp',
]);

/** True for message types that originate within a member and are rejected from peers. */
export function isLocalMessage(type: MessageType): boolean {
  return fromNobodyElse.has(type);
}

/** True for response types, which are accepted only from known members. */
export function isResponse(type: MessageType): boolean {
  return responses.has(type);
}

/**
 * True for vote and pre-vote messages. They set their term explicitly, since a pre-vote uses a
 * future term.
 */
export function isElectionMessage(type: MessageType): boolean {
  return ofElections.has(type);
}

/**
 * True for votes and append acknowledgements, which may be sent only after all earlier writes are
 * durable.
 */
export function waitsForAppend(type: MessageType): boolean {
  return afterAppend.has(type);
}
