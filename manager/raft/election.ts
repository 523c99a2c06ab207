import type { RaftCore } from './core.ts';
import { hexId } from './describe.ts';
import type { EntryId } from './entry.ts';
import { none, type MemberId } from './member.ts';
import type { Message, MessageType } from './message.ts';
import { voterIds } from './quorum/joint.ts';
import type { Tally } from './tracker/tracker.ts';

/**
 * The kind of campaign. `pre-election` is the pre-vote round; `transfer` is ordered by the leader
 * and overrides its lease.
 */
export type CampaignKind = 'pre-election' | 'election' | 'transfer';

/** Page size in bytes when scanning the log for unapplied configuration changes. */
const scanBytes = 1 << 20;

/** Starts a campaign after an election timeout or on request, if this member is eligible. */
export function startElection(core: RaftCore, kind: CampaignKind): void {
  const { trace } = core.options;
  const id = hexId(core.id);
  if (core.role === 'StateLeader') {
    trace.debug(() => `${id} ignoring MsgHup because already leader`);
    return;
  }
  if (!core.isPromotable()) {
    trace.warn(() => `${id} is unpromotable and can not campaign`);
    return;
  }
  if (hasUnappliedConfChange(core)) {
    trace.warn(
      () =>
        `${id} cannot campaign at term ${core.term} since there are still pending configuration ` +
        'changes to apply',
    );
    return;
  }
  trace.info(() => `${id} is starting a new election at term ${core.term}`);
  campaign(core, kind);
}

/**
 * True if a committed configuration change is unapplied. Campaigning then could win with an
 * outdated quorum.
 */
function hasUnappliedConfChange(core: RaftCore): boolean {
  const { log } = core;
  let next = log.applied + 1;
  while (next <= log.committed) {
    const entries = log.slice(next, log.committed + 1, scanBytes);
    // The entries were replaced by a snapshot, whose configuration is already in effect.
    if (typeof entries === 'string') return false;
    if (entries.some(({ type }) => type !== 'EntryNormal')) return true;
    next += entries.length;
  }
  return false;
}

export function campaign(core: RaftCore, kind: CampaignKind): void {
  if (kind === 'pre-election') core.becomePreCandidate();
  else core.becomeCandidate();
  const isPre = kind === 'pre-election';
  const type = isPre ? 'MsgPreVote' : 'MsgVote';
  // A pre-vote is for the next term, but does not increment the member's own.
  const term = isPre ? core.term + 1 : core.term;
  const last = core.log.lastId();
  const committed = committedId(core);
  for (const to of voterIds(core.tracker.config.voters)) {
    if (to === core.id) {
      // The candidate's own vote counts only once it is durable, like any other.
      core.send({ type: responseTo(type), to, term });
      continue;
    }
    core.options.trace.info(
      () =>
        `${hexId(core.id)} [logterm: ${last.term}, index: ${last.index}] sent ${type} request ` +
        `to ${hexId(to)} at term ${core.term}`,
    );
    const force = kind === 'transfer';
    core.send({ type, to, term, index: last.index, logTerm: last.term, force, committed });
  }
}

function responseTo(type: 'MsgVote' | 'MsgPreVote'): 'MsgVoteResp' | 'MsgPreVoteResp' {
  return type === 'MsgVote' ? 'MsgVoteResp' : 'MsgPreVoteResp';
}

/** Records a vote response and returns the election's tally so far. */
export function countVote(
  core: RaftCore,
  { from, type, reject }: Pick<Message, 'from' | 'type' | 'reject'>,
): Tally {
  core.options.trace.info(
    () =>
      `${hexId(core.id)} received ${type}${reject ? ' rejection' : ''} from ${hexId(from)} ` +
      `at term ${core.term}`,
  );
  core.tracker.recordVote(from, !reject);
  return core.tracker.tally();
}

/** Handles a `MsgVote` for the current term, or a `MsgPreVote` for the current or a later term. */
export function answerVoteRequest(core: RaftCore, asked: Message): void {
  const type = asked.type === 'MsgPreVote' ? 'MsgPreVote' : 'MsgVote';
  const mayVote =
    core.vote === asked.from ||
    (core.vote === none && core.leader === none) ||
    (type === 'MsgPreVote' && asked.term > core.term);
  const isGranted = mayVote && core.log.isUpToDate({ term: asked.logTerm, index: asked.index });
  traceVote(core, asked, isGranted ? 'cast' : 'rejected');
  if (!isGranted) {
    refuseVote(core, asked.from, responseTo(type));
    learnCommitted(core, asked);
    return;
  }
  // Respond with the request's term, since a granted pre-vote is for that future term.
  core.send({ type: responseTo(type), to: asked.from, term: asked.term });
  if (type === 'MsgVote') {
    core.electionElapsed = 0;
    core.vote = asked.from;
  }
}

/**
 * Rejects a vote request. The response carries this member's term, so that a stale pre-candidate
 * catches up, and its commit index; see `learnCommitted`.
 */
export function refuseVote(
  core: RaftCore,
  to: MemberId,
  type: 'MsgVoteResp' | 'MsgPreVoteResp',
): void {
  // A member in term 0 knows only its initial configuration, so it has nothing to report.
  if (core.term === 0) return;
  core.send({ type, to, term: core.term, reject: true, committed: committedId(core) });
}

function committedId({ log }: RaftCore): EntryId {
  return { index: log.committed, term: log.termOrZero(log.committed) };
}

/**
 * Advances the commit index from a vote request or rejection, to avoid election deadlocks that
 * etcd's raft does not resolve. A committed entry is committed whatever the message's term.
 *
 * A demoted or removed member may have the longest log and alone know that the change committed. It
 * does not campaign, and it rejects candidates that still need its vote. Its commit index lets them
 * apply the change and use the new quorum. Likewise, a member may learn from a candidate that it is
 * a voter again.
 */
export function learnCommitted(core: RaftCore, { committed }: Message): void {
  // A leader derives its commit index from its followers' acknowledgements.
  if (core.role === 'StateLeader') return;
  if (committed === undefined || !core.log.maybeCommit(committed)) return;
  // A candidate steps down if a newly committed configuration change may have altered the quorum.
  if (core.role === 'StateFollower') return;
  if (hasUnappliedConfChange(core)) core.becomeFollower(core.term, none);
}

/**
 * True if the leader made contact within the election timeout, so vote requests are ignored
 * (thesis, §4.2.3).
 */
export function isInLease(core: RaftCore): boolean {
  return (
    core.options.checkQuorum &&
    core.leader !== none &&
    (core.role === 'StateLeader' || core.electionElapsed < core.options.electionTicks)
  );
}

export function traceIgnoredVote(core: RaftCore, asked: Message): void {
  core.options.trace.info(
    () =>
      `${voteLine(core, asked, 'ignored')}: lease is not expired ` +
      `(remaining ticks: ${core.options.electionTicks - core.electionElapsed})`,
  );
}

export function traceVote(core: RaftCore, asked: Message, verdict: 'cast' | 'rejected'): void {
  core.options.trace.info(() => voteLine(core, asked, verdict));
}

function voteLine(core: RaftCore, asked: Message, verdict: string): string {
  const last = core.log.lastId();
  const preposition = verdict === 'cast' ? 'for' : 'from';
  return (
    `${hexId(core.id)} [logterm: ${last.term}, index: ${last.index}, vote: ${hexId(core.vote)}] ` +
    `${verdict} ${asked.type} ${preposition} ${hexId(asked.from)} ` +
    `[logterm: ${asked.logTerm}, index: ${asked.index}] at term ${core.term}`
  );
}

export function isVoteRequest(type: MessageType): boolean {
  return type === 'MsgVote' || type === 'MsgPreVote';
}

/** The type of vote response that the current candidate or pre-candidate counts. */
export function awaitedResponse(core: RaftCore): MessageType {
  return core.role === 'StatePreCandidate' ? 'MsgPreVoteResp' : 'MsgVoteResp';
}
