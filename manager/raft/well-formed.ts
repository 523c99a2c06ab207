import type { RaftCore } from './core.ts';
import { isCount, type Entry } from './entry.ts';
import { isLocalThread, isMemberId } from './member.ts';
import {
  isElectionMessage,
  isLocalMessage,
  waitsForAppend,
  type Message,
  type MessageType,
} from './message.ts';
import type { ConfState, Snapshot } from './snapshot.ts';

/**
 * The largest accepted jump in term: more than a century of continuous elections. Adopting a term
 * further ahead could exhaust the range of terms.
 */
const missedTermsMax = 2 ** 32;

/** Validation rules by message type. Types that are not listed have no extra rule. */
const rules: Partial<Record<MessageType, (received: Message, core: RaftCore) => boolean>> = {
  MsgApp: (received) => entriesFollow(received),
  // A leader sends a commit index only up to what the follower has acknowledged.
  MsgHeartbeat: (received, core) => received.commit <= core.log.lastIndex(),
  MsgSnap: ({ snapshot, term }) => snapshot !== undefined && isOfTerm(snapshot, term),
  // Only the leader of the message's term uses the acknowledged index. Others use just the term.
  MsgAppResp: (received, core) =>
    received.reject ||
    received.index <= core.log.lastIndex() ||
    core.role !== 'StateLeader' ||
    received.term !== core.term,
  // A proposal carries no term, because the leader assigns index and term.
  MsgProp: ({ entries, term }) => entries.length > 0 && term === 0,
  MsgReadIndex: ({ term }) => term === 0,
};

/** Message types that must carry their sender's term. */
const ofSomeTerm: ReadonlySet<MessageType> = new Set<MessageType>([
  'MsgApp',
  'MsgAppResp',
  'MsgHeartbeat',
  'MsgHeartbeatResp',
  'MsgSnap',
  'MsgTimeoutNow',
  'MsgReadIndexResp',
]);

/**
 * Checks that a member following the protocol could have sent this message: numbers are in range,
 * entries are consecutive, and no index or term is impossible.
 *
 * A message that fails is dropped entirely, so the rest of the library need not validate it.
 */
export function isWellFormed(received: Message, core: RaftCore): boolean {
  // Messages from local storage come from the driver and are trusted.
  if (isLocalThread(received.from) && isLocalMessage(received.type)) return true;
  return (
    numbersAreCounts(received) &&
    received.to === core.id &&
    received.term <= core.term + missedTermsMax &&
    isFromSomebody(received, core) &&
    (rules[received.type]?.(received, core) ?? true)
  );
}

/**
 * Validates the sender and term. A member sends itself only votes and acknowledgements, never
 * rejections. A vote request's log term may exceed its term, after a crash between writing entries
 * and hard state.
 */
function isFromSomebody({ type, from, term, reject }: Message, core: RaftCore): boolean {
  if (!ofSomeTerm.has(type) && !isElectionMessage(type)) return true;
  if (from === core.id && (reject || !waitsForAppend(type))) return false;
  return term > 0 && isMemberId(from);
}

function isOfTerm({ index, term, confState }: Snapshot, sentIn: number): boolean {
  return isPosition(index) && isPosition(term) && term <= sentIn && hasMemberIds(confState);
}

function hasMemberIds({ voters, learners, votersOutgoing, learnersNext }: ConfState): boolean {
  return [voters, learners, votersOutgoing, learnersNext].every((ids) => ids.every(isMemberId));
}

function entriesFollow({ entries, index, logTerm, term }: Message): boolean {
  let previous: Pick<Entry, 'index' | 'term'> = { index, term: logTerm };
  for (const entry of entries) {
    const follows = entry.index === previous.index + 1 && entry.term >= previous.term;
    if (!follows || !isPosition(entry.term)) return false;
    previous = entry;
  }
  return isCount(previous.index) && previous.term <= term;
}

function numbersAreCounts(received: Message): boolean {
  const { term, logTerm, index, commit, rejectHint, context, from, committed } = received;
  return (
    isCount(term) &&
    isCount(logTerm) &&
    isCount(index) &&
    isCount(commit) &&
    isCount(rejectHint) &&
    isCount(context) &&
    isCount(from) &&
    isCount(committed?.index ?? 0) &&
    isCount(committed?.term ?? 0)
  );
}

function isPosition(value: number): boolean {
  return isCount(value) && value > 0;
}
