/**
 * Checks the output and exit codes of `node drain --wait` and `rebalance` when moving tasks fails
 * or stalls.
 */
import { afterEach, beforeEach, expect, test } from 'vitest';

import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { runShoal } from './lib/run.ts';

let daemon: FakeDaemon;

beforeEach(async () => {
  daemon = await FakeDaemon.start();
});

afterEach(async () => {
  await daemon[Symbol.asyncDispose]();
});

const shoal = (line: string) => runShoal(daemon.host, line.split(' '));
const noLeader = { status: 503, json: { message: 'no manager leads at the moment' } };

/**
 * Makes the fake daemon respond to `route` with each of `answers` in order, and then repeat the
 * last.
 */
function inTurn(route: string, ...answers): void {
  daemon.answer(route, () => answers[daemon.seen(route).length - 1] ?? answers.at(-1));
}

function answerNode(Availability: string): void {
  const json = { ID: 'n1', Version: { Index: 7 }, Spec: { Availability } };
  daemon.answer('GET /nodes/box', { json }).answer('GET /nodes/n1', { json });
  daemon.answer('POST /nodes/n1/update', { text: '' });
}

const web = { ID: 't1', Name: 'web.1', StopsFirst: '', State: 'active' };
const db = { ID: 't2', Name: 'db.1', StopsFirst: 'volume pgdata', State: 'active' };
const running = { Node: 'n2', State: 'running', Error: '' };
const pending = { Node: '', State: 'pending', Error: 'no suitable node' };

test('a drain shows its progress through an election, and names a replacement without a node', async () => {
  answerNode('drain');
  const history = { ...web, ID: 't0', State: 'stopped' };
  inTurn(
    'GET /shoal/nodes/n1/drain',
    { json: [db, web, history] },
    { json: [db, { ...web, Replacement: { ...running, State: 'starting' } }, history] },
    noLeader,
    {
      json: [
        { ...db, State: 'stopped', Replacement: pending },
        { ...web, State: 'stopped', Replacement: running },
      ],
    },
  );
  const { code, out, err } = await shoal('node drain --wait box');
  expect({ code, out }).toEqual({ code: 1, out: '' });
  expect(err.split('\n')).toEqual([
    'box: 2 tasks',
    '  db.1 stops first (volume pgdata)',
    '  web.1 stops once its replacement runs',
    'web.1: active, replacement starting on n2',
    'waiting for the daemon to answer again',
    'db.1: stopped, replacement pending (no suitable node)',
    'web.1: stopped, replacement running on n2',
    'box is drained, but not every replacement runs:',
    'db.1: stopped, replacement pending (no suitable node)',
    '',
  ]);
  expect(daemon.seen('POST /nodes/n1/update')[0].body).toEqual({ Availability: 'drain' });
});

test('a drain succeeds though a slow scheduler keeps an outdated reason for seconds', async () => {
  answerNode('drain');
  const stopped = (Replacement) => ({ json: [{ ...db, State: 'stopped', Replacement }] });
  const held = stopped({ ...pending, Error: 'volume pgdata is being moved to n2' });
  inTurn('GET /shoal/nodes/n1/drain', { json: [db] }, ...Array(20).fill(held), stopped(running));
  expect(await shoal('node drain --wait box')).toMatchObject({ code: 0, out: 'box is drained\n' });
});

test('the wait ends when the node is made active again', async () => {
  answerNode('active');
  inTurn('GET /shoal/nodes/n1/drain', { json: [web] });
  expect(await shoal('node drain --wait box')).toMatchObject({
    code: 1,
    err: expect.stringContaining('the drain was cancelled'),
  });
});

test('a rebalance fails when a move does, and says why', async () => {
  const move = { Service: 'web', Slot: 3, TaskID: 't3', From: 'n1', To: 'n2', Message: '' };
  const Nodes = [
    { Node: 'n1', Before: 3, After: 2 },
    { Node: 'n2', Before: 0, After: 1 },
  ];
  const NotMoved = [{ Service: 'db', Reason: 'volume pgdata' }];
  inTurn('POST /shoal/rebalance', { json: { Moves: [move], NotMoved, Nodes } });
  inTurn(
    'GET /shoal/rebalance',
    { json: [{ ...move, State: 'started' }] },
    { json: [{ ...move, State: 'failed', Message: 'no such image' }] },
  );
  expect(await shoal('rebalance web db')).toEqual({
    code: 1,
    out: 'spread 3/0 (n1/n2) -> 2/1 with 1 move, start-first\n  web.3 n1 -> n2\nnot moved: db (volume pgdata)\n',
    err: 'web.3 n1 -> n2: started\nweb.3 n1 -> n2: failed (no such image)\n0 of 1 task moved\n',
  });
  expect(daemon.seen('POST /shoal/rebalance')[0].query).toEqual({ services: 'web,db' });
});
