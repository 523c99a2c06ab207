// Tests the simulator's Raft checker: it reports a history that breaks each invariant, and accepts
// correct histories.
import { expect, test } from 'vitest';

import type { FromConsensus } from '../../manager/consensus/port.ts';
import { message, type Message } from '../../manager/raft/message.ts';
import { emptyConfState } from '../../manager/raft/snapshot.ts';
import { RaftWatch } from './checks/raft-watch.ts';

type Step = Message | FromConsensus;

const first = { type: 'EntryNormal', index: 1, term: 1, data: Uint8Array.of(1) } as const;
const other = { ...first, data: Uint8Array.of(2) };
const append = message({ type: 'MsgApp', from: 1, to: 2, term: 1, entries: [first] });
const ack = message({ type: 'MsgAppResp', from: 2, to: 1, term: 1, index: 1 });
const commit: Step = { kind: 'committed', entries: [first] };
const stand = message({ type: 'MsgVote', from: 3, to: 2, term: 2 });
const vote = message({ type: 'MsgVoteResp', from: 2, to: 3, term: 2 });
const lead = message({ type: 'MsgHeartbeat', from: 3, to: 2, term: 2 });
const again = { ...append, term: 2, entries: [first, { ...first, index: 2, term: 2 }] };

function members(index: number, voters: number[], votersOutgoing: number[] = []): Step {
  return { kind: 'members', index, confState: { ...emptyConfState, voters, votersOutgoing } };
}

test.each<[string, string[], Step[]]>([
  ['a commit and an election', [], [ack, commit, { ...stand, logTerm: 1, index: 1 }, vote, lead]],
  ['a commit by an entry of the next term', [], [again, { ...ack, term: 2, index: 2 }, commit]],
  ['a joint change', [], [members(1, [4, 5], [1, 2, 3]), members(2, [4, 5])]],
  ['two leaders of a term', ['R1'], [{ ...lead, term: 1 }]],
  ['two entries of one index and term', ['R2'], [{ ...append, entries: [other] }]],
  ['a leader that lacks a commit', ['R3'], [ack, commit, stand, lead]],
  ['two commits at one index', ['R4'], [ack, commit, { kind: 'committed', entries: [other] }]],
  ['a commit by counting an old entry', ['R5'], [again, { ...ack, term: 2 }, commit]],
  ['a commit that only a stranger has', ['R6'], [{ ...ack, from: 4 }, commit]],
  ['two votes in a term', ['R7'], [vote, { ...vote, to: 1 }]],
  ['a term that goes back', ['R7'], [vote, ack]],
  ['two more voters at once', ['R9'], [members(1, [1, 2, 3, 4, 5])]],
  ['members that differ about who votes', ['R9'], [members(0, [1, 2])]],
])('in %s it finds %j', (_, wanted, steps) => {
  expect(findIn(steps)).toEqual(wanted);
});

const removes = members(1, [1, 3]);
const second = { ...first, index: 2 };
const goesOn: Step[] = [
  { ...append, index: 1, logTerm: 1, entries: [second] },
  { ...ack, index: 2 },
  { kind: 'committed', entries: [second] },
];
const standsAgain = { ...stand, from: 2, to: 3, logTerm: 1, index: 1 };

test.each<[string, string[], number, Step[]]>([
  ['it counts for a leader that does not know', [], 3, goesOn],
  ['it counts for a leader that knows', ['R11'], 1, goesOn],
  ['it stands for election and does not know', [], 1, [standsAgain]],
  ['it stands for election and knows', ['R11'], 2, [standsAgain]],
  ['it leads and knows', ['R11'], 2, [{ ...lead, from: 2, to: 3 }]],
  ['it stands for election when it is back', [], 2, [members(2, [1, 2, 3]), standsAgain]],
])('where a member was removed and %s it finds %j', (_, wanted, knower, steps) => {
  expect(findIn([ack, removes, commit, ...steps], knower)).toEqual(wanted);
});

/**
 * Feeds a history to the Raft checker and returns the invariants that it reports as broken.
 * @param knower the member whose main thread learns of the configuration changes
 */
function findIn(steps: readonly Step[], knower = 1): readonly string[] {
  const found: string[] = [];
  const watch = new RaftWatch(
    (invariant) => {
      found.push(invariant);
    },
    () => undefined,
  );
  const run = watch.started(knower);
  for (const step of [members(0, [1, 2, 3]), append, ...steps]) {
    if ('kind' in step) watch.told(step);
    else watch.sent(step);
    if ('confState' in step) run.told(step);
  }
  return found;
}
