import type { RaftCore } from '../core.ts';
import { hexId } from '../describe.ts';
import { awaitedResponse, campaign, countVote, learnCommitted } from '../election.ts';
import { none } from '../member.ts';
import type { Message, MessageType } from '../message.ts';
import { refusals, type Outcome } from '../outcome.ts';
import { broadcastAppend } from '../replication.ts';
import { receiveFromLeader } from './from-leader.ts';

const handlers: Partial<Record<MessageType, (core: RaftCore, received: Message) => void>> = {
  MsgApp: leaderFound,
  MsgHeartbeat: leaderFound,
  MsgSnap: leaderFound,
  MsgVoteResp: voteReceived,
  MsgPreVoteResp: voteReceived,
  MsgTimeoutNow: ignoreTimeoutNow,
};

/**
 * Handles a message as a candidate or pre-candidate. The two differ only in which responses they
 * count and in what follows a win.
 */
export function stepCandidate(core: RaftCore, received: Message): Outcome {
  if (received.type === 'MsgProp') {
    core.options.trace.info(
      () => `${hexId(core.id)} no leader at term ${core.term}; dropping proposal`,
    );
    return refusals.proposalDropped;
  }
  handlers[received.type]?.(core, received);
  return undefined;
}

/** Steps down because another member has won this term, then handles its message. */
function leaderFound(core: RaftCore, received: Message): void {
  core.becomeFollower(received.term, received.from);
  receiveFromLeader(core, received);
}

function ignoreTimeoutNow(core: RaftCore, received: Message): void {
  core.options.trace.debug(
    () =>
      `${hexId(core.id)} [term ${core.term} state ${core.role}] ignored MsgTimeoutNow ` +
      `from ${hexId(received.from)}`,
  );
}

function voteReceived(core: RaftCore, received: Message): void {
  // Ignore a late pre-vote response during the real election, and vice versa.
  if (received.type !== awaitedResponse(core)) return;
  learnCommitted(core, received);
  if (core.role === 'StateFollower') return;
  const { granted, rejected, result } = countVote(core, received);
  core.options.trace.info(
    () =>
      `${hexId(core.id)} has received ${granted} ${received.type} votes and ` +
      `${rejected} vote rejections`,
  );
  if (result === 'VoteLost') {
    // Keep the current term: a pre-vote response may carry a future term that was never entered.
    core.becomeFollower(core.term, none);
  } else if (result === 'VoteWon') {
    if (core.role === 'StatePreCandidate') {
      campaign(core, 'election');
    } else if (core.tracker.votes.get(core.id) === true) {
      // The candidate's own vote must be durable first. Otherwise it could crash, forget the term,
      // win it again and write different entries in it.
      core.becomeLeader();
      broadcastAppend(core);
    }
  }
}
