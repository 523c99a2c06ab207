import { describe, expect, test } from 'vitest';

import { runBackup } from '../../../../cli/commands/backups/backup.ts';
import { runVolumeRepair } from '../../../../cli/commands/backups/backup-checks.ts';
import {
  runVolumeBackup,
  runVolumeSnapshots,
} from '../../../../cli/commands/backups/volume-backups.ts';
import { runVolumeRecover } from '../../../../cli/commands/volumes/home.ts';
import { runRepositorySet } from '../../../../cli/commands/backups/repository.ts';
import { ConnectionError, DaemonError } from '../../../../cli/commands/context.ts';
import {
  followRestore,
  runVolumeRestore,
} from '../../../../cli/commands/backups/volume-restore.ts';

const { signal } = new AbortController();
const snapshot = {
  ID: '4f1c09ab'.repeat(8),
  Time: '2026-01-01T07:00:00.123Z',
  Node: 'n1',
  Size: 2 ** 20,
  Content: 'files',
};

/** Runs a command against `answers`, in order. */
async function run(command, answers, files = {}) {
  const seen = { out: '', err: '', bodies: [] };
  const context = {
    api: { call: async ({ body }) => (seen.bodies.push(body), answers.shift()) },
    clock: { wallMs: () => Date.parse('2026-01-01T12:00:01Z'), nowMs: () => 0, sleep: () => 0 },
    out: (text) => (seen.out += text),
    err: (text) => (seen.err += text),
    terminal: { isInteractive: () => false },
    readFile: async (path) => Buffer.from(files[path]),
    variable: (name) => ({ FROM_SHELL: 'shell' })[name],
  };
  const error = await command(context).catch((thrown) => thrown.message);
  return { ...seen, error };
}

describe('repository set', () => {
  const set = (flags, files?, answer = {}) =>
    run(
      (context) => runRepositorySet(context, { location: '/b', flags }, signal),
      [{ Location: '/b', Warnings: [], ...answer }],
      files,
    );

  test('reads files as editors save them', async () => {
    const flags = { passwordFile: 'pw', envFile: ['env'], env: ['B=x=y', 'FROM_SHELL'] };
    const files = { pw: '\uFEFFtwo words \r\n\r\n', env: '\uFEFFA=1\r\n# note\r\nB=2\r\n' };
    expect((await set(flags, files)).bodies).toEqual([
      {
        Location: '/b',
        Password: 'two words',
        Environment: { A: '1', B: 'x=y', FROM_SHELL: 'shell' },
      },
    ]);
  });

  test.each([
    ['KEY="a b"', 'a b', false],
    ['KEY=a#b  ', 'a#b', false],
    ['export KEY = a # costs $5', 'a', false],
    ['KEY=a\t# mine', 'a', false],
    ["KEY='a$$b' # mine", 'a$$b', false],
    ['KEY=a$$b$FROM_SHELL', 'a$$b$FROM_SHELL', true],
  ])('reads %j from an env file', async (line, KEY, warns) => {
    const { bodies, err } = await set({ envFile: ['env'] }, { env: `${line}\nFROM_SHELL\n` });
    expect(bodies[0].Environment).toEqual({ KEY, FROM_SHELL: 'shell' });
    expect(err.includes('line 1: variables are not expanded')).toBe(warns);
  });

  test.each([
    [{ passwordFile: 'pw' }, '\n', 'must hold one line'],
    [{ passwordFile: 'pw' }, 'one\ntwo\n', 'must hold one line'],
    [{ env: ['UNSET'] }, '', 'has no value'],
    [{ replacePassword: true }, '', 'needs --password-file'],
  ])('sends nothing for %j and %j', async (flags, pw, message) => {
    const error = expect.stringContaining(message);
    expect(await set(flags, { pw })).toMatchObject({ error, bodies: [] });
  });

  test.each([
    [new ConnectionError('the connection was reset'), true],
    [new DaemonError(400, 'bad location'), false],
    [new DaemonError(503, 'the directory does not exist', 'unavailable'), false],
    [new DaemonError(500, 'the change may have been made', 'unknownOutcome'), true],
  ])('says when a generated password may be lost with the response: %s', async (error, says) => {
    const api = { call: () => Promise.reject(error) };
    const seen = await run(
      (context) => runRepositorySet({ ...context, api }, { location: '/b', flags: {} }, signal),
      [],
    );
    expect([seen.error, seen.err.includes('never shown')]).toEqual([error.message, says]);
  });

  test('prints a generated password and the warnings', async () => {
    const { out, err } = await set({}, {}, { GeneratedPassword: 'fresh', Warnings: ['local'] });
    expect([out.includes('\n    fresh\n'), err]).toEqual([true, 'WARNING: local\n']);
  });
});

test.each([
  [{ Failed: false, Error: '' }, { out: 'Stored snapshot 4f1c09ab of pg (1MiB).\n' }],
  [
    { Error: '', Last: { Snapshot: 'ab', Size: 1, Pause: { Text: '0.3 s to clone the files' } } },
    {
      out: 'Stored snapshot ab of pg (1B).\nThe containers were paused for 0.3 s to clone the files.\n',
    },
  ],
  [
    { Error: '', Last: { Snapshot: 'ab', Size: 0 } },
    { err: expect.stringContaining('WARNING: the snapshot holds no data') },
  ],
  [
    { Error: '', Last: { Snapshot: 'ab', Size: 1, StopReason: 'it is mute' } },
    { out: expect.stringContaining('The tasks were stopped and started again: it is mute.') },
  ],
  [{ Error: '', Unsaved: 'save first' }, { err: expect.stringContaining('WARNING: save first') }],
  [
    { Failed: true, Error: 'no space' },
    { out: '', error: 'the backup of pg failed: no space' },
  ],
])('backup waits for its own request: %j', async (end, expected) => {
  const Last = { Snapshot: snapshot.ID, Size: snapshot.Size };
  const answers = [{ Requested: 2 }, { Served: 1, Last }, { Served: 2, Last, ...end }];
  const command = (context) => runVolumeBackup(context, { name: 'pg', flags: {} }, signal);
  expect(await run(command, answers)).toMatchObject(expected);
});

test('backup follows every copy, also after one has failed', async () => {
  const answers = [
    { Requests: { 'pg@n1': 1, 'pg@n2': 1 } },
    { Served: 1, Failed: true, Error: 'full' },
    { Served: 1, Error: '', Last: { Snapshot: snapshot.ID, Size: 1 } },
  ];
  const command = (context) => runVolumeBackup(context, { name: 'pg', flags: {} }, signal);
  const { out, error } = await run(command, answers);
  expect(out).toContain('Stored snapshot 4f1c09ab of pg@n2');
  expect(String(error)).toContain('the backup of pg@n1 failed: full');
});

test("the restore of a node's copy waits for its response without a limit", async () => {
  const limits = [];
  const response = { Node: 'n2', Snapshot: snapshot, Consequences: [], OperationID: '' };
  const api = { call: async ({ isSlow }) => (limits.push(isSlow), response) };
  const args = { name: 'pg@n2', snapshot: undefined, flags: { yes: true } };
  const { out } = await run((context) => runVolumeRestore({ ...context, api }, args, signal), []);
  expect(out).toContain('Restored volume pg@n2 on n2 from snapshot 4f1c09ab.');
  expect(limits).toEqual([true, true]);
});

test('a restore to a time is refused if the managers ignore the time', async () => {
  const args = { name: 'pg', snapshot: undefined, flags: { at: '10m ago', yes: true } };
  const planned = { Node: 'n2', Snapshot: snapshot, Consequences: [] };
  const { error, bodies } = await run(
    (context) => runVolumeRestore(context, args, signal),
    [planned],
  );
  expect([error, bodies]).toMatchObject([
    expect.stringContaining('needs a newer Shoal'),
    [{ DryRun: true }],
  ]);
});

test('snapshots shows the age of each', async () => {
  const command = (context) => runVolumeSnapshots(context, { name: 'pg', flags: {} }, signal);
  expect((await run(command, [[{ ...snapshot, Damaged: true }]])).out).toMatch(
    /\n4f1c09ab +2026-01-01T07:00:00Z \(5 hours ago\) +n1 +1MiB +files +yes\n$/,
  );
});

describe('recover --from backup', () => {
  const plan = { Node: 'n2', Snapshot: snapshot, Consequences: ['Lost.'], OperationID: 'op' };
  const recover = (flags) =>
    run(
      (context) =>
        runVolumeRecover(
          context,
          { name: 'pg', flags: { to: 'n2', from: 'backup', ...flags } },
          signal,
        ),
      [plan, plan, { Services: ['db'], Operation: { ID: 'op', State: 'done' } }],
    );

  test('says how old the data will be, and changes nothing without consent', async () => {
    expect(await recover({})).toMatchObject({
      err: 'The data will be that of snapshot 4f1c09ab, from 2026-01-01T07:00:00Z (5 hours ago).\nLost.\n',
      error: expect.stringContaining('--yes'),
      bodies: [{ DryRun: true }],
    });
  });

  test('restores the snapshot that it has shown, not a later one', async () => {
    const { bodies, out, err } = await recover({ yes: true });
    expect(bodies[1]).toEqual({ Name: 'pg', To: 'n2', Snapshot: snapshot.ID, DryRun: false });
    expect(out).toBe('Restored volume pg on n2 from snapshot 4f1c09ab.\n');
    expect(err).toContain('may still be starting: see "shoal service ps db"');
  });
});

describe("the cluster's backup", () => {
  const served = (fields) => [
    { Requested: 1 },
    { Served: 0 },
    { Served: 1, Error: '', Last: { Snapshot: 'ab', Size: 1 }, ...fields },
  ];
  const now = (context) => runBackup(context, { flags: { now: true } }, signal);

  test('--now succeeds only if everything is stored', async () => {
    expect((await run(now, served({}))).out).toContain('Stored snapshot ab of the cluster');
    expect((await run(now, served({ Error: 'no image' }))).error).toContain('incomplete: no image');
  });

  test.each([{ flags: {} }, { file: 'f', flags: { now: true } }])('refuses %j', async (given) => {
    expect((await run((context) => runBackup(context, given, signal), [])).error).toContain(
      '--now',
    );
  });

  test("follows a volume's backup if the stored state is behind", async () => {
    const answers = [...served({ StateBehind: true }), ...served({ Failed: true, Error: 'full' })];
    const { err } = await run(
      (context) => runVolumeBackup(context, { name: 'pg', flags: {} }, signal),
      answers,
    );
    expect(err).toContain('WARNING: the backup of the cluster failed: full');
  });
});

test('a slow backup says for which lock it waits, and why nothing was pruned', async () => {
  let nowMs = 0;
  const clock = { nowMs: () => (nowMs += 10_000), sleep: () => 0 };
  const { out, err, error } = await run(
    (context) => runVolumeBackup({ ...context, clock }, { name: 'data', flags: {} }, signal),
    [
      { Requested: 1 },
      { Served: 0 },
      { Copies: [{}, { Activity: { Text: 'waiting for the lock', Waiting: true } }] },
      { Served: 1, Error: '', NotPruned: 'locked', Last: { Snapshot: snapshot.ID, Size: 1 } },
    ],
  );
  expect(error).toBeUndefined();
  expect(out + err).toMatch(/data: waiting for the lock\n.*NOTE: .* not removed: locked\n/s);
});

test.each([
  [{ at: '' }, '--at is empty'],
  [{ at: '10m ago', undo: true }, '--at goes with neither --undo nor --cancel'],
])('a restore with %j is refused before any request', async (flags, message) => {
  const { error, bodies } = await run(
    (context) => runVolumeRestore(context, { name: 'pg', snapshot: undefined, flags }, signal),
    [],
  );
  expect(error).toContain(message);
  expect(bodies).toEqual([]);
});

test('Ctrl-C says that a restore continues, and how to cancel it', async () => {
  const interrupted = AbortSignal.abort();
  const api = { call: async () => interrupted.throwIfAborted() };
  const { error } = await run(
    (context) => followRestore({ ...context, api }, { name: 'pg', operationId: 'op' }, interrupted),
    [],
  );
  expect(error).toMatch(/continues in the background.*"shoal volume restore pg --cancel"/);
});

test('repair shows the known times of the snapshots that it would remove', async () => {
  const Result = { Snapshot: '', Damage: 'x', Damaged: ['ab', 'cd'], Times: { ab: snapshot.Time } };
  const api = { stream: async () => [Buffer.from(`${JSON.stringify({ Result })}\n`)] };
  const { err } = await run(
    (context) => runVolumeRepair({ ...context, api }, { name: 'pg', flags: {} }, signal),
    [],
  );
  expect(err).toContain('files:\n  ab from 2026-01-01T07:00:00Z (5 hours ago)\n  cd\n');
});
