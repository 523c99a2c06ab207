import { expect, test } from 'vitest';

import { runRestore } from '../../../../cli/commands/backups/backup.ts';
import { CliError, ConnectionError, DaemonError } from '../../../../cli/commands/context.ts';

const { signal } = new AbortController();
const time = '2026-01-01T07:00:00Z';
const blank = { Swarm: { LocalNodeState: 'inactive' } };
const part = { Kind: 'volume', Name: 'data', Snapshot: 'ab', Time: time, Size: 1024 };
const plan = {
  Location: '/b',
  Snapshot: 'cd',
  Parts: [part],
  Missing: [],
  Warnings: [],
  Refusals: [],
};
const progress = (State, Detail) => ({
  TakenAt: time,
  StartedAt: time,
  Ended: State !== 'working',
  Steps: [{ Name: 'service db', State, Detail }],
});

/** Runs `restore` against `answers`, in order. */
async function run(given, answers, file?) {
  const seen = { out: '', err: '', posts: [] };
  const call = async ({ method, path, body }) => {
    if (method === 'POST') seen.posts.push([path.split('/').at(-1), body.Snapshot]);
    const answer = answers.shift();
    if (answer instanceof Error) throw answer;
    return answer;
  };
  const context = {
    api: { call },
    clock: { wallMs: () => Date.parse('2026-01-01T12:00:01Z'), nowMs: () => 0, sleep: () => 0 },
    out: (text) => (seen.out += text),
    err: (text) => (seen.err += text),
    terminal: { isInteractive: () => false },
    readFile: async (path) => {
      if (path !== 'pw') throw new CliError('no such file');
      return Buffer.from('pw');
    },
  };
  const flags = { ...(!file && { from: '/b', passwordFile: 'pw' }), ...given };
  const error = await runRestore(context, { file, flags }, signal).catch(
    (thrown: unknown) => thrown.message,
  );
  return { ...seen, error };
}

test('it restores the snapshot of the plan, and outlasts a restart of the daemon', async () => {
  const outage = [new ConnectionError('refused'), new DaemonError(503, 'no leader')];
  const answers = [blank, plan, {}, progress('working', ''), ...outage, progress('done', '')];
  const { out, posts } = await run({ yes: true }, answers);
  expect(posts.at(-1)).toEqual(['start', 'cd']);
  expect(out).toMatch(/data +ab .*5 hours ago\) +1KiB.*All services run/s);
});

test.for([
  [{ dryRun: true }, [], undefined],
  [{}, [], 'nothing was changed: without a terminal, confirm with --yes'],
  [{ yes: true }, ['it still runs'], 'nothing was changed: it still runs'],
])('with %j and the refusals %j it only plans', async ([flags, Refusals, error]) => {
  expect(await run(flags, [blank, { ...plan, Refusals }])).toMatchObject({
    posts: [['plan', undefined]],
    error,
  });
});

test('on a manager it continues, and fails unless the services run', async () => {
  const failed = progress('failed', 'waits');
  const active = { Swarm: { LocalNodeState: 'active', ControlAvailable: true } };
  expect(await run({}, [active, failed, failed])).toMatchObject({
    posts: [['resume', undefined]],
    error: 'the restore is incomplete:\n  service db: waits',
  });
});

test('a worker is refused', async () => {
  const { error } = await run({}, [{ Swarm: { LocalNodeState: 'active' } }]);
  expect(error).toContain('already part of a swarm');
});

test('the restore of a file does not ignore --dry-run', async () => {
  expect((await run({ dryRun: true }, [], 'f.age')).error).toBe('--dry-run needs --from LOCATION');
});

test.for([
  [{ envFile: ['s3.env'] }, true],
  [{ env: ['A=b'] }, true],
  [{}, false],
])('continuing with %j warns of ignored credentials: %s', async ([flags, warns]) => {
  const active = { Swarm: { LocalNodeState: 'active', ControlAvailable: true } };
  const { err } = await run(flags, [active, progress('done', ''), progress('done', '')]);
  expect(err.includes('shoal volume repository set --env-file')).toBe(warns);
});

test('the error for a missing --env-file says what the file holds', async () => {
  const { error } = await run({ envFile: ['s3.env'] }, [blank]);
  expect(error).toMatch(/s3.env: no such file\n.*AWS_ACCESS_KEY_ID=.*AWS_SECRET_ACCESS_KEY=/);
});
