// Tests the checker of one Raft member's process run: it reports indexes that go back and limits
// that are exceeded, and accepts valid runs.
import { expect, test } from 'vitest';

import { message } from '../../manager/raft/message.ts';
import { RunWatch } from './checks/run-watch.ts';
import { maxProposerEntries } from '../../manager/proposer/proposer.ts';
import { maxRaftInflightMessages, maxRaftMessageBytes } from '../../manager/consensus/options.ts';

type Step = (watch: RunWatch) => void;

const data = Uint8Array.of(1);

function hands(index: number): Step {
  return (watch) => watch.told({ kind: 'committed', entries: [{ index, term: 1, data }] });
}

function installs(index: number): Step {
  return (watch) => watch.told({ kind: 'snapshotChunk', index, term: 1, data, last: true });
}

function applies(index: number): Step {
  return (watch) => watch.posted({ kind: 'applied', index });
}

function proposes(requestId: number): Step {
  return (watch) => watch.posted({ kind: 'propose', requestId, term: 0, data });
}

function answers(requestId: number): Step {
  return (watch) => watch.told({ kind: 'outcome', requestId, outcome: 'dropped', index: 0 });
}

function says(type: 'MsgApp' | 'MsgHeartbeat' | 'MsgPreVote', commit: number): Step {
  const committed = { index: commit, term: 1 };
  return (watch) => watch.sent(message({ type, to: 2, term: 1, commit, committed }));
}

function appends(index: number, payloads: readonly Uint8Array[] = [data]): Step {
  const entries = payloads.map(
    (one, at) => ({ type: 'EntryNormal', index: index + at + 1, term: 1, data: one }) as const,
  );
  return (watch) => watch.sent(message({ type: 'MsgApp', to: 2, term: 1, index, entries }));
}

function acknowledges(index: number): Step {
  return (watch) => watch.acknowledged(message({ type: 'MsgAppResp', from: 2, to: 1, index }));
}

function times(count: number, steps: (at: number) => Step[]): Step[] {
  return Array.from({ length: count }, (_, at) => steps(at)).flat();
}

const beyondWindow = maxRaftInflightMessages + 2;

test.each<[string, string[], Step[]]>([
  ['entries around a snapshot', [], [hands(1), applies(1), installs(5), hands(6), applies(6)]],
  ['a heartbeat to one who lags', [], [says('MsgApp', 2), says('MsgHeartbeat', 1)]],
  ['an entry that comes twice', ['R7'], [hands(1), hands(1)]],
  ['a snapshot of what was long ago', ['R7'], [hands(1), hands(2), installs(1)]],
  ['an applied index that goes back', ['R7'], [applies(2), applies(1)]],
  ['a commit index that goes back', ['R7'], [says('MsgApp', 2), says('MsgPreVote', 1)]],
  ['more entries than credit', ['R12'], times(4, (at) => [hands(at + 1)])],
  [
    'proposals with outcomes',
    [],
    times(maxProposerEntries + 1, (at) => [proposes(at), answers(at)]),
  ],
  ['too many proposals', ['R12'], times(maxProposerEntries + 1, (at) => [proposes(at)])],
  ['a follower that keeps up', [], times(beyondWindow, (at) => [appends(at), acknowledges(at)])],
  ['probes that nobody answers', [], times(beyondWindow, () => [appends(0)])],
  ['a stream beyond the window', ['R12'], times(beyondWindow, (at) => [appends(at)])],
  [
    'a message that is too large',
    ['R12'],
    [appends(0, [data, new Uint8Array(maxRaftMessageBytes)])],
  ],
])('in %s it finds %j', (_, wanted, steps) => {
  const found: string[] = [];
  const watch = new RunWatch((invariant) => {
    found.push(invariant);
  });
  watch.posted({ kind: 'credit', entries: 3, bytes: 100 });
  for (const step of steps) step(watch);
  expect(found).toEqual(wanted);
});
