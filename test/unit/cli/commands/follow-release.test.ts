import { expect, test } from 'vitest';

import { followRelease } from '../../../../cli/commands/stacks/follow.ts';
import { DaemonError } from '../../../../cli/commands/context.ts';
import { progressLine } from '../../../../cli/commands/stacks/render/progress.ts';

test("a release's warnings are printed, also for an unchanged service", async () => {
  const Services = [{ Name: 'worker', Changed: false, State: 'ready', Warning: 'worker exits' }];
  const errors = [];
  const context = {
    api: { call: async () => ({ State: 'succeeded', StartedAt: '', Services }) },
    clock: { nowMs: () => 0 },
    openScreen: () => undefined,
    out: () => undefined,
    err: (text) => errors.push(text),
  };
  const started = { plan: { Stack: 'shop' }, number: 1 };
  await followRelease(context, started, {}, new AbortController().signal);
  expect(errors).toEqual(['Warning: worker exits\n']);
});

test('an unchanged service that holds the release up is named once', async () => {
  const Services = [
    { Name: 'redis', Changed: false, State: 'starting', Message: 'its node is down' },
  ];
  const errors = [];
  let nowMs = 0;
  const context = {
    api: {
      call: async () => ({
        State: nowMs < 9000 ? 'running' : 'succeeded',
        StartedAt: '',
        Services,
      }),
    },
    clock: { nowMs: () => nowMs, sleep: async () => void (nowMs += 1000) },
    openScreen: () => undefined,
    out: () => undefined,
    err: (text) => errors.push(text),
  };
  await followRelease(
    context,
    { plan: { Stack: 'shop' }, number: 2 },
    {},
    new AbortController().signal,
  );
  expect(errors).toEqual([
    'redis: unchanged, but not ready (its node is down)\n',
    expect.stringContaining('the release waits for unchanged services'),
  ]);
});

test('a small terminal keeps the services that are not ready, below other text', async () => {
  const Services = ['ready', 'ready', 'starting', 'ready'].map((State, index) => ({
    Name: `s${index}`,
    Changed: true,
    State,
    Message: State === 'ready' ? '' : '0 of 1 tasks running',
  }));
  const answers = [
    { State: 'running', Services },
    undefined,
    { State: 'succeeded', StartedAt: '', Services },
  ];
  const seen = [];
  const context = {
    api: { call: async () => answers.shift() ?? Promise.reject(new DaemonError(503, 'no leader')) },
    clock: { nowMs: () => 0, sleep: async () => {} },
    openScreen: () => ({ columns: () => 20, rows: () => 4, draw: (lines) => seen.push(lines) }),
    out: () => undefined,
    err: (text) => seen.push(text),
  };
  await followRelease(
    context,
    { plan: { Stack: 'shop' }, number: 1 },
    {},
    new AbortController().signal,
  );
  const lines = ['s0: ready', 's2: starting (0 of…', 'and 2 more'];
  expect(seen).toEqual([lines, [], 'waiting for the daemon to answer again\n', lines]);
});

test.for<[object, RegExp]>([
  [{ Checkpoint: { State: 'skipped', Reason: 'slow', Omitted: [] } }, /^0 no checkpoint: slow/],
  [{ DataUndoable: true }, /^1000 .*rollback shop --data --undo/],
  [{ DataReplaced: '20270109-120000' }, /^1000 .*--data-from shop --at 20270109-120000"/],
])('%j is printed in time', async ([fields, text]) => {
  let nowMs = 0;
  let errors = '';
  const context = {
    api: {
      call: async () => ({
        State: nowMs ? 'succeeded' : 'running',
        StartedAt: '',
        Services: [],
        ...fields,
      }),
    },
    clock: { nowMs: () => nowMs, sleep: async () => void (nowMs += 1000) },
    openScreen: () => undefined,
    out: () => undefined,
    err: (line) => (errors += `${nowMs} ${line}`),
  };
  await followRelease(
    context,
    { plan: { Stack: 'shop' }, number: 2 },
    {},
    new AbortController().signal,
  );
  expect(errors).toMatch(text);
});

test('with --verbose and no terminal, amounts are printed every 5 s', async () => {
  const errors = [];
  let s = 0;
  const call = async (request) => {
    const Message = s < 12 ? '' : `0 of 1 task running; copying ./src: ${s} of 30 files`;
    const isAsked = JSON.stringify(request).includes('activities');
    return {
      State: s < 20 ? 'running' : 'succeeded',
      StartedAt: '',
      Services: [{ Name: 'web', Changed: true, State: 'starting', Message }],
      Activities: isAsked && s < 12 ? [`data: taking a checkpoint, ${s}MiB`] : undefined,
    };
  };
  const context = {
    api: { call },
    clock: { nowMs: () => s * 1000, sleep: async () => void (s += 1) },
    openScreen: () => undefined,
    out: () => undefined,
    err: (text) => errors.push(text),
  };
  await followRelease(
    context,
    { plan: { Stack: 'shop' }, number: 2 },
    { verbose: true },
    new AbortController().signal,
  );
  expect(errors).toEqual([
    'web: starting\n',
    'data: taking a checkpoint, 5MiB\n',
    'data: taking a checkpoint, 10MiB\n',
    'web: starting (0 of 1 task running; copying ./src: 12 of 30 files)\n',
    'web: starting (0 of 1 task running; copying ./src: 17 of 30 files)\n',
  ]);
});

test.each([
  ['a rollback', 'succeeded', false, 1, 'site-failing'],
  ['the stop of a release', 'rolled-back', true, 1, 'site-failing'],
  ['a failed deploy', 'rolled-back', false, 3, 'rolled-back'],
])('a site that fails after %s fails the command', async (_, State, wanted, exitCode, Outcome) => {
  const SiteFailure = 'web does not answer GET /';
  const lines = [];
  const context = {
    api: { call: async () => ({ State, StartedAt: '', Services: [], SiteFailure }) },
    clock: { nowMs: () => 0 },
    openScreen: () => undefined,
    out: (text) => lines.push(text),
    err: (text) => lines.push(text),
  };
  const started = { plan: { Stack: 'shop' }, number: 3, isRollbackWanted: wanted };
  const message = expect.stringContaining(`after the rollback, ${SiteFailure}: see`);
  await expect(
    followRelease(context, started, { json: true }, new AbortController().signal),
  ).rejects.toMatchObject({ exitCode, message });
  expect(JSON.parse(lines.at(-1))).toMatchObject({ Outcome, SiteFailure });
});

/** Polls once a second. Returns all that is printed, with the error that ends the command. */
async function printed(statusAt: (seconds: number) => object, flags = {}, plan = {}) {
  let seconds = 0;
  let text = '';
  const context = {
    api: { call: async () => ({ StartedAt: '', Services: [], ...statusAt(seconds) }) },
    clock: { nowMs: () => seconds * 1000, sleep: async () => void (seconds += 1) },
    openScreen: () => undefined,
    out: (line) => (text += line),
    err: (line) => (text += line),
  };
  const started = { plan: { Stack: 'shop', ...plan }, number: 2 };
  await followRelease(context, started, flags, new AbortController().signal).catch(
    (error: unknown) => (text += `${error.message}\n`),
  );
  return text.trimEnd().split('\n');
}

test('without a terminal, a service gets a line when it is slow and when it is ready', async () => {
  const one = (Name, State, Message = '') => ({ Name, Changed: true, State, Message });
  const lines = await printed((s) => ({
    State: s < 50 ? 'running' : 'succeeded',
    Services: [
      s < 8 ? one('migrate', 'starting', `step ${s}`) : one('migrate', 'done'),
      s < 8
        ? one('web', 'waiting', 'waits for migrate to complete')
        : one('web', ...(s < 48 ? ['starting', 'its health check has not passed'] : ['ready'])),
    ],
  }));
  expect(lines).toEqual([
    'migrate: done',
    'web: starting (its health check has not passed)',
    'web: ready',
    'release 2 of shop succeeded in 0.0 s',
  ]);
});

test('a checkpoint is named again only with --verbose, or if it is not as planned', async () => {
  const Checkpoint = { State: 'planned', Volumes: [{ Name: 'data' }], Omitted: [] };
  const about = async (outcome, flags?) => {
    const status = (s) => ({
      State: s < 2 ? 'running' : 'succeeded',
      Checkpoint: { ...Checkpoint, ...outcome },
    });
    return (await printed(status, flags, { Checkpoint })).slice(0, -1);
  };
  expect(await about({ State: 'kept' })).toEqual([]);
  expect(await about({ State: 'kept' }, { verbose: true })).toEqual([
    'checkpoint of data taken: 0B, paused for 0.0 s',
  ]);
  expect(await about({ State: 'skipped', Reason: 'slow' })).toEqual(['no checkpoint: slow']);
});

test('the verdict of a failure has the cause first, and JSON has all of it', async () => {
  const Cause = 'the rollback keeps the password of a.test; web failed: it exited; with code 1';
  const Checkpoint = { State: 'kept', Volumes: [], Omitted: [] };
  const Failure = { Service: 'web', Cause, TaskIDs: [] };
  const status = () => ({ State: 'rolled-back', Failure, Checkpoint, DataAdvice: 'run this' });
  expect(await printed(status, {}, { Checkpoint })).toEqual([
    'release 2 of shop was rolled back: web failed: it exited; with code 1',
    'the rollback keeps the password of a.test',
    'the rollback has not undone what this release wrote to volumes or databases',
    'run this',
  ]);
  const [json] = await printed(status, { json: true }, { Checkpoint });
  expect(JSON.parse(json).Message).toBe(`release 2 of shop was rolled back: ${Cause}`);
});

test('a rollback does not say that a job is done', async () => {
  const Services = [{ Name: 'migrate', Changed: true, State: 'done', Message: '' }];
  expect(await printed(() => ({ State: 'succeeded', RollbackTo: 1, Services }))).toEqual([
    'release 2 of shop succeeded in 0.0 s',
  ]);
});

test('a job that has started is shown as running', () => {
  const job = { Name: 'migrate', State: 'starting', Message: 'running', Running: true };
  expect(progressLine(job)).toBe('migrate: running');
});
