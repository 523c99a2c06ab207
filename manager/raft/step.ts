import type { RaftCore } from './core.ts';
import { hexId } from './describe.ts';
import {
  answerVoteRequest,
  isInLease,
  isVoteRequest,
  learnCommitted,
  refuseVote,
  startElection,
  traceIgnoredVote,
  traceVote,
} from './election.ts';
import { entriesBytes, payloadBytes } from './entry.ts';
import { none } from './member.ts';
import { message, type Message, type MessageType } from './message.ts';
import type { Outcome } from './outcome.ts';
import { entriesApplied } from './proposals.ts';
import { stepCandidate } from './roles/candidate.ts';
import { stepFollower } from './roles/follower.ts';
import { stepLeader } from './roles/leader.ts';

/** Handlers for the messages that every role treats alike. */
const handlers: Partial<Record<MessageType, (core: RaftCore, received: Message) => void>> = {
  MsgHup: (core) => startElection(core, core.options.preVote ? 'pre-election' : 'election'),
  MsgStorageAppendResp: appendStored,
  MsgStorageApplyResp: applyDone,
  MsgVote: answerVoteRequest,
  MsgPreVote: answerVoteRequest,
};

/** Processes one message: first compares terms, then dispatches by message type and role. */
export function step(core: RaftCore, received: Message): Outcome {
  if (received.term > core.term) {
    if (!enterHigherTerm(core, received)) return undefined;
  } else if (received.term < core.term && received.term !== 0) {
    answerLowerTerm(core, received);
    return undefined;
  }
  const handle = handlers[received.type];
  if (handle === undefined) return stepRole(core, received);
  handle(core, received);
  return undefined;
}

function stepRole(core: RaftCore, received: Message): Outcome {
  if (core.role === 'StateLeader') return stepLeader(core, received);
  if (core.role === 'StateFollower') return stepFollower(core, received);
  return stepCandidate(core, received);
}

/**
 * Handles a message with a higher term, usually by becoming a follower. Returns false if the
 * message must be ignored.
 */
function enterHigherTerm(core: RaftCore, received: Message): boolean {
  if (isVoteRequest(received.type) && !received.force && isInLease(core)) {
    traceIgnoredVote(core, received);
    return false;
  }
  // A pre-vote request or grant carries a future term, which must not be adopted.
  const isOfTermToCome =
    received.type === 'MsgPreVote' || (received.type === 'MsgPreVoteResp' && !received.reject);
  if (isOfTermToCome) return true;
  traceTerm(core, received, 'received a', 'higher');
  const isFromLeader =
    received.type === 'MsgApp' || received.type === 'MsgHeartbeat' || received.type === 'MsgSnap';
  core.becomeFollower(received.term, isFromLeader ? received.from : none);
  return true;
}

/**
 * Handles a message with a lower term. Most are ignored, but some get a response that reveals the
 * newer term.
 */
function answerLowerTerm(core: RaftCore, received: Message): void {
  const { checkQuorum, preVote } = core.options;
  const isFromLeader = received.type === 'MsgHeartbeat' || received.type === 'MsgApp';
  if ((checkQuorum || preVote || isCutOff(core)) && isFromLeader) {
    // Send the stale leader the higher term. If its vote requests cannot spread that term, this
    // member could otherwise never rejoin.
    core.send({ type: 'MsgAppResp', to: received.from });
  } else if (received.type === 'MsgPreVote') {
    traceVote(core, received, 'rejected');
    refuseVote(core, received.from, 'MsgPreVoteResp');
  } else if (received.type === 'MsgStorageAppendResp') {
    if (received.index !== 0) {
      // Ignore the write: other leaders may have overwritten those entries and then restored them
      // (ABA).
      core.options.trace.info(
        () =>
          `${hexId(core.id)} [term: ${core.term}] ignored entry appends from a ` +
          `${received.type} message with lower term [term: ${received.term}]`,
      );
    }
    snapshotStored(core, received);
  } else {
    traceTerm(core, received, 'ignored a', 'lower');
    if (received.type === 'MsgPreVoteResp') learnCommitted(core, received);
  }
}

/**
 * True if this member cannot spread its term by campaigning: it may not campaign, or it asks
 * members that are no longer voters. (In etcd's raft such a member never rejoins without
 * check-quorum or pre-vote.)
 */
function isCutOff(core: RaftCore): boolean {
  const { role, vote, id, electionElapsed, options } = core;
  const hasStood = role !== 'StateLeader' && vote === id;
  return !core.isPromotable() || (hasStood && electionElapsed >= options.heartbeatTicks);
}

function traceTerm(
  core: RaftCore,
  received: Message,
  what: string,
  relation: 'higher' | 'lower',
): void {
  core.options.trace.info(
    () =>
      `${hexId(core.id)} [term: ${core.term}] ${what} ${received.type} message with ` +
      `${relation} term from ${hexId(received.from)} [term: ${received.term}]`,
  );
}

function appendStored(core: RaftCore, received: Message): void {
  if (received.index !== 0) {
    core.log.unstable.stableTo({ term: received.logTerm, index: received.index });
  }
  snapshotStored(core, received);
}

/**
 * Marks a snapshot as stored. This is valid in any term, because a snapshot holds only committed
 * state.
 */
function snapshotStored(core: RaftCore, received: Message): void {
  if (received.snapshot === undefined) return;
  core.log.unstable.stableSnapshotTo(received.snapshot.index);
  entriesApplied(core, received.snapshot.index, 0);
}

function applyDone(core: RaftCore, received: Message): void {
  const last = received.entries.at(-1);
  if (last === undefined) return;
  entriesApplied(core, last.index, entriesBytes(received.entries));
  core.releaseUncommitted(payloadBytes(received.entries));
}

/** Advances the election and heartbeat timers. See `RawNode.tick`. */
export function tick(core: RaftCore, extraTicks = 0, leaderTicks = 1): void {
  if (core.role === 'StateLeader') tickLeader(core, extraTicks, leaderTicks);
  else tickElection(core);
}

function tickElection(core: RaftCore): void {
  core.electionElapsed += 1;
  if (!core.isPromotable() || core.electionElapsed < core.randomizedElectionTicks) return;
  core.electionElapsed = 0;
  startElection(core, core.options.preVote ? 'pre-election' : 'election');
}

function tickLeader(core: RaftCore, extraTicks: number, ticks: number): void {
  core.heartbeatElapsed += ticks;
  core.electionElapsed += ticks;
  if (core.electionElapsed >= core.options.electionTicks + extraTicks) {
    core.electionElapsed = 0;
    if (core.options.checkQuorum) stepLocally(core, 'MsgCheckQuorum');
    // Abort a leadership transfer that has timed out, so that proposals are accepted again.
    if (isLeader(core)) core.transferee = none;
  }
  if (!isLeader(core) || core.heartbeatElapsed < core.options.heartbeatTicks) return;
  core.heartbeatElapsed = 0;
  stepLocally(core, 'MsgBeat');
}

function isLeader(core: RaftCore): boolean {
  return core.role === 'StateLeader';
}

function stepLocally(core: RaftCore, type: 'MsgCheckQuorum' | 'MsgBeat'): void {
  step(core, message({ type, to: core.id, from: core.id }));
}
