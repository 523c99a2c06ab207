import { describe, expect, test } from 'vitest';

import { DaemonError } from '../../../../cli/commands/context.ts';
import { followVolumeOperation } from '../../../../cli/commands/volumes/follow-volume.ts';
import { runNodeDrain } from '../../../../cli/commands/node/drain.ts';
import { runStatus } from '../../../../cli/commands/swarm/status.ts';
import { runVolumeAdopt, runVolumeRecover } from '../../../../cli/commands/volumes/home.ts';
import { runVolumePrune, runVolumeRm } from '../../../../cli/commands/volumes/remove.ts';
import { runVolumeInspect, runVolumeLs } from '../../../../cli/commands/volumes/volumes.ts';
import { infoJson } from '../../../lib/cli/cli-objects.ts';

const { signal } = new AbortController();
const nowMs = Date.parse('2026-01-01T12:00:00Z');
const noLeader = new DaemonError(503, 'no leader');

const copy = (Node, State, hour, more = {}) => ({
  Volume: 'pg',
  NodeID: Node,
  Node,
  State,
  Empty: false,
  ...(hour && { Size: 2 ** 30, ChangedAt: `2026-01-01T${hour}:00:00Z` }),
  ...more,
});
const home = copy('n1', 'home', '10');
const stale = copy('n2', 'stale', '07');
const diverged = copy('n3', 'diverged', '09');
const pg = {
  Name: 'pg',
  Home: { NodeID: 'n1', Node: 'n1', State: 'ready' },
  Policy: 'exclusive',
  Services: ['db'],
  Size: 2 ** 30,
  Copies: [home, stale, diverged],
};
const moving = (fields, Activity?) => ({
  ...pg,
  Operation: { ID: 'op', Kind: 'move', To: 'n2', State: 'preparing', Error: '', ...fields },
  Copies: [{ ...home, Activity }],
});

/** Runs a command. Each route gives its answers in order and repeats the last; `typed` is the reply on a terminal. */
async function run(command, routes, typed?) {
  const seen = { out: '', err: '', posts: [], elapsedMs: 0 };
  const call = async ({ method, path, body }) => {
    if (method === 'POST') seen.posts.push(body);
    const answers = routes[path] ?? [new DaemonError(404, 'page not found')];
    const answer = answers.length > 1 ? answers.shift() : answers[0];
    if (answer instanceof Error) throw answer;
    return answer;
  };
  const context = {
    api: { call },
    clock: {
      wallMs: () => nowMs,
      nowMs: () => seen.elapsedMs,
      sleep: async (ms) => (seen.elapsedMs += ms),
    },
    out: (text) => (seen.out += text),
    err: (text) => (seen.err += text),
    terminal: { isInteractive: () => typed !== undefined },
    readLine: async () => typed,
  };
  const error = await command(context).then(
    () => undefined,
    (thrown) => thrown.message,
  );
  return { ...seen, error };
}

test('ls and inspect', async () => {
  const lost = copy('n4', 'per-node', '', { Unreachable: 'it is down' });
  const cache = { Name: 'cache', Policy: 'per-node', Services: ['a', 'b'], Copies: [lost] };
  const backedUp = { ...pg, LastBackup: { Time: '2026-01-01T03:00:00Z' } };
  const ls = await run((context) => runVolumeLs(context, {}, signal), {
    '/shoal/volumes': [[cache, backedUp]],
  });
  expect(ls.out).toMatchInlineSnapshot(`
    "NAME      HOME      POLICY      SIZE      SERVICES   OTHER COPIES                 LAST BACKUP   VERIFIED
    cache     -         per-node    unknown   a, b       n4 (per-node, unreachable)   -             -
    pg        n1        exclusive   1GiB      db         n2 (stale), n3 (diverged)    9 hours ago   never
    "
  `);
  const failed = moving({ State: 'failed', Error: 'n2 is full', EndedAt: '2026-01-01T11:55:00Z' });
  const { out } = await run(
    (context) => runVolumeInspect(context, { name: 'pg', flags: {} }, signal),
    {
      '/shoal/volumes/inspect': [{ ...failed, Copies: [home, lost] }],
    },
  );
  expect(out).toMatchInlineSnapshot(`
    "Name         pg
    Home         n1
    Policy       exclusive
    Services     db
    Size         1GiB
    Last backup  -
    Verified     -
    Operation    move to n2, failed 5 minutes ago: n2 is full

    NODE      STATE      SIZE      LAST CHANGE   NOTE
    n1        home       1GiB      2 hours ago   
    n4        per-node   unknown   unknown       as last reported: it is down
    "
  `);
});

describe('a destructive verb', () => {
  const plan = {
    Volume: pg,
    Token: 't',
    Removed: [home, stale],
    Kept: [{ ...diverged, Reason: 'why' }],
    Failed: [],
  };
  const remove = (flags, typed) =>
    run(
      (context) => runVolumeRm(context, { name: 'pg', flags }, signal),
      { '/shoal/volumes/remove': [plan] },
      typed,
    );

  test.each([
    [{}, undefined, 'nothing was changed: without a terminal, confirm with --yes'],
    [{}, '', 'nothing was changed'],
    [{ node: '', yes: true }, undefined, "--node is empty: give a node's host name or id"],
  ])('with %j and the reply %j only asks', async (flags, typed, message) => {
    const { error, posts } = await remove(flags, typed);
    expect([error, posts.filter(({ DryRun }) => !DryRun)]).toEqual([message, []]);
  });

  test('rm says what is lost, and sends the token of what was confirmed', async () => {
    const { err, out, posts } = await remove({}, ' Yes\r');
    expect([out, posts[1]]).toEqual(['pg\n', { Name: 'pg', Token: 't' }]);
    expect(err).toMatchInlineSnapshot(`
      "This deletes:
        pg on n1 (home, 1GiB, last changed 2 hours ago)
        pg on n2 (stale, 1GiB, last changed 5 hours ago)
      This keeps:
        pg on n3 (diverged, 1GiB, last changed 3 hours ago): why
      A service that mounts pg later may adopt a kept copy.
      Remove pg? [y/N] "
    `);
  });

  test('prune names only the confirmed volumes, and fails if a copy stays', async () => {
    const report = { Removed: [stale], Kept: [], Failed: [] };
    const { posts, error } = await run(
      (context) => runVolumePrune(context, { yes: true }, signal),
      {
        '/shoal/volumes/prune': [
          report,
          { ...report, Removed: [], Kept: [{ ...stale, Reason: 'a move runs' }] },
        ],
      },
    );
    expect(posts).toEqual([{ DryRun: true }, { Names: ['pg'] }]);
    expect(error).toMatch(/not removed:\n {2}pg on n2 .*: a move runs$/);
  });

  test.each([
    [undefined, 'starts EMPTY on n2'],
    ['only', 'the deploy shipped. The old copy held nothing else'],
    ['partly', 'the deploy shipped. The services see NOTHING that containers wrote'],
  ])('recover --from empty says what comes back (shipped: %s)', async (Shipped, text) => {
    const change = { Volume: pg, Token: 't', NodeID: 'n2', Node: 'n2', Tied: [], Shipped };
    const flags = { to: 'n2', from: 'empty', yes: true };
    const { err } = await run(
      (context) => runVolumeRecover(context, { name: 'pg', flags }, signal),
      { '/shoal/volumes/recover': [change] },
    );
    expect(err).toContain(text);
  });

  test('recover and adopt say how old the data will be, and what is given up', async () => {
    const Copies = [copy('n1', 'home', '', { Unreachable: 'it is down' }), stale, diverged];
    const Volume = { ...pg, Home: { ...pg.Home, State: 'down' }, Copies };
    const change = { Volume, Token: 't', NodeID: 'n2', Node: 'n2', Tied: ['wal'] };
    const flags = { to: 'n2', from: 'stale', yes: true };
    const recovered = await run(
      (context) => runVolumeRecover(context, { name: 'pg', flags }, signal),
      {
        '/shoal/volumes/recover': [change],
      },
    );
    expect(recovered.posts[1]).toEqual({ Name: 'pg', Node: 'n2', From: 'stale', Token: 't' });
    expect(recovered.err + recovered.out).toMatchInlineSnapshot(`
      "The home of pg, n1, is down.
      Switch n1 off first, and keep it off until it can reach the managers: its containers may still run, and accept writes that the new home never gets.
      pg continues with the copy on n2 (1GiB, last changed 5 hours ago).
      Every write since that copy was left behind is given up.
      These copies are given up, but not deleted:
        n1 (home, size unknown, it is down)
        n3 (diverged, 1GiB, last changed 3 hours ago): newer than the chosen copy
      Affected services: db.
      The tasks wait until n2 is also the home of wal.
      n2 is the home of pg
      "
    `);
    const adopted = await run(
      (context) => runVolumeAdopt(context, { name: 'pg', node: 'n3' }, signal),
      {
        '/shoal/volumes/adopt': [{ ...change, Volume: pg, NodeID: 'n3', Node: 'n3', Tied: [] }],
      },
      'n',
    );
    expect(adopted.err).toMatchInlineSnapshot(`
      "pg continues with the copy on n3 (1GiB, last changed 3 hours ago).
      These copies are given up, but not deleted:
        n1 (home, 1GiB, last changed 2 hours ago): newer than the chosen copy
        n2 (stale, 1GiB, last changed 5 hours ago)
      Affected services: db.
      Make n3 the home of pg? [y/N] "
    `);
  });
});

test.each([
  [{ State: 'done' }, undefined],
  [{ State: 'failed', Error: 'n2 is full' }, 'the move of pg failed: n2 is full'],
  [{ State: 'done', ID: 'later' }, expect.stringContaining('withdrawn or replaced')],
])('an operation is followed through an election until %j', async (end, message) => {
  const copying = Array.from({ length: 12 }, (_, step) =>
    moving({}, { Text: 'copying', DoneBytes: step + 1, TotalBytes: 20 }),
  );
  const { err, error } = await run(
    (context) => followVolumeOperation(context, { name: 'pg', operationId: 'op' }, signal),
    {
      '/shoal/volumes/inspect': [...copying, noLeader, moving({ State: 'stopping' }), moving(end)],
    },
  );
  expect([err.split('\n'), error]).toEqual([
    [
      'pg: moving to n2: copying, 1B of 20B',
      'pg: moving to n2: copying, 11B of 20B',
      'waiting for the daemon to answer again',
      'pg: moving to n2, stopping its services',
      '',
    ],
    message,
  ]);
});

test('status lists the problems of volumes with their copies and remedies', async () => {
  const problems = [
    {
      Kind: 'needs-adoption',
      Volume: 'pg',
      Message: 'volume pg has data on n1, n2',
      Remedy: 'adopt one',
      Copies: [copy('n1', 'local', '10'), copy('n2', 'local', '07')],
    },
  ];
  const routes = {
    '/info': [infoJson()],
    '/nodes': [[]],
    '/services': [[]],
    '/tasks': [[]],
    '/shoal/volumes/problems': [problems],
    '/shoal/problems': [
      problems.map(({ Kind, Volume, Message, Remedy }) => ({
        Kind: `volume-${Kind}`,
        Subject: { Name: Volume },
        Cause: Message,
        Since: '',
        Remedy,
      })),
    ],
  };
  const { out } = await run((context) => runStatus(context, {}, signal), routes);
  expect(out.slice(out.indexOf('Problems:'))).toMatchInlineSnapshot(`
    "Problems:
      volume pg has data on n1, n2
        n1: 1GiB, last changed 2 hours ago
        n2: 1GiB, last changed 5 hours ago
        adopt one

    To read more, run "shoal help volume-needs-adoption".
    "
  `);
  const json = await run((context) => runStatus(context, { json: true }, signal), routes);
  expect(JSON.parse(json.out).VolumeProblems).toEqual(problems);
});

test('status --check fails while maintenance takes a service down', async () => {
  const down = { Kind: 'service-down', Subject: {}, Cause: '', Since: '', Remedy: '' };
  const { error } = await run((context) => runStatus(context, { check: true }, signal), {
    '/info': [infoJson()],
    '/nodes': [[]],
    '/services': [[]],
    '/tasks': [[]],
    '/shoal/volumes/problems': [[]],
    '/shoal/problems': [[{ ...down, Maintenance: true }]],
  });
  expect(error).toBe('maintenance is in progress');
});

test('status does not count the task of a node without its engine', async () => {
  const ServiceStatus = { RunningTasks: 1, DesiredTasks: 1 };
  const { out } = await run((context) => runStatus(context, {}, signal), {
    '/info': [infoJson()],
    '/nodes': [[{ ID: 'n1', Status: { State: 'down' } }]],
    '/services': [[{ ID: 's1', Spec: { Name: 'web' }, ServiceStatus }]],
    '/shoal/volumes/problems': [[]],
    '/shoal/conditions': [[{ ID: 's1', Working: 0 }]],
  });
  expect(out).toMatch(/web +replicated +0\/1/);
});

describe('node drain', () => {
  const task = { ID: 't1', Name: 'db.1', StopsFirst: 'volume pg', State: 'active' };
  const replaced = (State, Error = '') => [
    { ...task, State: 'stopped', Replacement: { Node: '', State, Error } },
  ];
  const volume = (Fate, more = {}) => [{ Name: 'pg', Services: ['db'], Fate, Text: Fate, ...more }];
  const drain = (flags, { tasks, volumes, Labels }) => {
    const node = [{ ID: 'n1', Spec: { Availability: 'drain', Labels } }];
    return run((context) => runNodeDrain(context, { node: 'n1', flags }, signal), {
      '/nodes/n1': node,
      '/nodes/n1/update': [undefined],
      '/shoal/addresses': [[]],
      '/shoal/nodes/n1/drain': tasks,
      '/shoal/nodes/n1/volumes': volumes,
      '/shoal/volumes/inspect': [{ ...pg, Home: { Node: 'n2' } }],
    });
  };

  test('names a task that stays for its database, also without --wait', async () => {
    const { err } = await drain(
      {},
      { tasks: [[{ ...task, Stays: 'it has data' }]], volumes: [[]] },
    );
    expect(err).toBe('db.1: stays on the node, because it has data\n');
  });

  test.each([
    ['everything on n1', true],
    ['db.1', undefined],
  ])('says that it stops %s', async (what, LacksNode) => {
    const tasks = [
      { ...task, LacksNode: true },
      { ...task, ID: 't2', Name: 'web.1', LacksNode },
    ];
    const { err } = await drain({}, { tasks: [tasks], volumes: [[]] });
    expect(err).toBe(`The drain stops ${what}, because no other node can take over.\n`);
  });

  test('waits for a move that takes longer than a replacement may be pending', async () => {
    const busy = Array.from({ length: 30 }, () =>
      volume('moves', { Busy: moving({ State: 'stopping' }) }),
    );
    const waiting = busy.map(() => replaced('pending', 'volume pg is being moved'));
    const { out, err } = await drain(
      { wait: true },
      { tasks: [[task], ...waiting, replaced('running')], volumes: [volume('moves'), ...busy, []] },
    );
    expect(err + out).toMatchInlineSnapshot(`
      "n1: 1 task
        db.1 stops first (volume pg)
      n1: 1 volume
        pg (db) moves
      volume pg: moving to n2, stopping its services
      db.1: stopped, replacement pending (volume pg is being moved)
      volume pg: now on n2
      db.1: stopped, replacement running
      n1 is drained
      "
    `);
  });

  test('fails if a volume cannot move', async () => {
    const volumes = [volume('moves'), volume('blocked', { Text: 'cannot move: n2 is full' })];
    const { error } = await drain({ wait: true }, { tasks: [[]], volumes });
    expect(error).toBe(
      'n1 is drained, but not every volume has moved:\npg (db) cannot move: n2 is full',
    );
  });

  test('--keep-volumes sets the label, and a task that waits for the node is no failure', async () => {
    const tasks = [[task], replaced('pending', 'n1 is drained')];
    const { out, posts } = await drain(
      { wait: true, keepVolumes: true },
      { tasks, volumes: [volume('kept')] },
    );
    expect([out, posts[0].Labels]).toEqual(['n1 is drained\n', { 'shoal.keep-volumes': 'true' }]);
  });

  test("a job's task that is named by its node may wait for a kept volume too", async () => {
    const named = (tasks) => tasks.map((one) => ({ ...one, Name: 'db.n1.example' }));
    const tasks = [[task], replaced('pending', 'n1 is drained')].map(named);
    const { out } = await drain(
      { wait: true, keepVolumes: true },
      { tasks, volumes: [volume('kept')] },
    );
    expect(out).toBe('n1 is drained\n');
  });

  test('without the flag it removes the label', async () => {
    const Labels = { zone: 'eu', 'shoal.keep-volumes': 'true' };
    const { out, err, posts } = await drain(
      {},
      { tasks: [[]], volumes: [volume('moves')], Labels },
    );
    expect([out, err, posts[0].Labels]).toEqual([
      'n1\n',
      'n1: 1 volume\n  pg (db) moves\nKeep the node on until "shoal node drain --wait n1" has ended.\n',
      { zone: 'eu' },
    ]);
  });
});
