import { expect, test } from 'vitest';

import { SnapshotOffer } from '../../../../cli/commands/stacks/snapshot-offer.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const { signal } = new AbortController();
const snapshot = {
  ID: '4f1c09ab'.repeat(8),
  Time: '2026-01-01T07:00:00Z',
  Size: 2 ** 20,
  Content: 'files',
};
const volume = { Name: 'pg', NodeID: 'n2', Held: false };

/** Takes the steps of a deploy. `typed` is the answer on a terminal, and `after` has the volumes that the release adds. */
async function deploy({
  flags = {},
  typed,
  plan,
  found = [snapshot],
  hangs = false,
  after = [],
  known = [],
  paths = [],
}) {
  const clock = new VirtualClock({ wallStartMs: Date.parse('2026-01-01T12:00:01Z') });
  const seen = { text: '', lookups: 0, restores: [] };
  const call = async ({ path, body }, inner) => {
    if (path.endsWith('/snapshots')) {
      seen.lookups += 1;
      return hangs ? await clock.sleep(600_000, inner) : found;
    }
    if (path.endsWith('/shop')) return { Volumes: after, Services: [{ ServiceName: 'db' }] };
    if (body?.DryRun) return { Replay: { At: 'latest', LastCommit: '2026-01-01T11:59:40.5Z' } };
    if (path.endsWith('/restore')) seen.restores.push(`${body.Name}@${body.To}`);
    const Home = { Generation: 1, NodeID: 'n1', Since: '2026-01-01T12:00:00Z' };
    return {
      OperationID: 'op',
      Node: 'n2',
      Home,
      Operation: { ID: 'op', Kind: 'restore', State: 'done' },
    };
  };
  const terminal = { isInteractive: () => typed !== undefined };
  const err = (text) => (seen.text += text);
  const offer = new SnapshotOffer(
    { api: { call }, words: ['deploy'], clock, terminal, err, readLine: async () => typed },
    {
      plan: {
        Stack: 'shop',
        Errors: [],
        Questions: [],
        EmptyVolumes: [volume],
        MayRestore: true,
        ...plan,
      },
      paths,
      flags,
      known,
    },
  );
  const steps = async () => {
    seen.planned = (await offer.find(signal)).join('\n');
    err(seen.planned);
    seen.filled = [...(await offer.choose(signal))];
    seen.questions = offer.dumpQuestions();
    await offer.restore(signal);
    await offer.afterRelease(signal);
  };
  const ended = steps().catch(String);
  await clock.advance(100_000);
  return { error: await ended, ...seen };
}

test.each([
  { typed: 'y' },
  { typed: 'y', flags: { yes: true } },
  { flags: { restore: true } },
  { typed: 'y', found: [snapshot, { ...snapshot, ID: 'dump', Content: 'command', Extra: true }] },
])('restores with %j', async (given) => {
  const { restores, text } = await deploy(given);
  expect(restores).toEqual(['pg@n2']);
  expect(text).toContain('snapshot 4f1c09ab (1MiB) from 2026-01-01T07:00:00Z (5 hours ago)');
});

test.each([
  [{ flags: { restore: true } }, ', and its log up to the commit of 2026-01-01T11:59:40.5Z'],
  [{ typed: 'y' }, ', and its log'],
])('the plan names the log after a base: %j', async (given, end) => {
  const { planned, restores } = await deploy({ ...given, found: [{ ...snapshot, Base: true }] });
  expect([planned.split('(5 hours ago)')[1], restores]).toEqual([end, ['pg@n2']]);
});

test.each([
  [{ typed: 'n' }, '"shoal volume restore pg 4f1c09ab"'],
  [{ flags: { restore: true }, plan: { EmptyVolumes: [] }, known: ['pg'] }, 'not restore pg,'],
  [{ flags: { restore: true }, plan: { EmptyVolumes: undefined } }, 'no backup repository'],
  [{ typed: 'n' }, 'WARNING: pg will start EMPTY'],
  [
    { typed: 'n', plan: { EmptyVolumes: [{ Name: '/srv/pg' }] } },
    'move the directory away and run',
  ],
])('continues with a warning: case %#', async (given, warning) => {
  expect(await deploy(given)).toMatchObject({
    error: undefined,
    restores: [],
    text: expect.stringContaining(warning),
  });
});

test.each([
  [{ EmptyVolumes: [volume] }, /^--restore does not restore files, because/m],
  [{ EmptyVolumes: undefined }, /no backup repository/],
  [{ Errors: [{ Message: 'invalid' }] }, /^$/],
])('the plan says what --restore leaves alone: %j', async (plan, line) => {
  const { planned } = await deploy({ flags: { restore: true }, known: ['pg', 'files'], plan });
  expect(planned).toMatch(line);
});

test.each([
  [{ typed: '' }, 'answer y or n'],
  [{ flags: { restore: true }, plan: { MayRestore: false } }, 'needs the admin role'],
  [{ flags: { yes: true } }, 'To restore pg first, run: shoal deploy --restore\n'],
  [{ typed: 'y', plan: { MayRestore: false } }, 'run as an admin: shoal deploy --restore\n'],
  [{ flags: { restore: true }, hangs: true }, 'Try again when the backup location answers'],
])('stops with %j', async (given, message) => {
  expect((await deploy(given)).error).toContain(message);
});

test('each command of a refusal answers the questions that it would meet', async () => {
  const Questions = [
    { ID: 'vanished/pg', Text: 'gone', Consent: 'explicit' },
    { ID: 'config/a', Text: 'shipped' },
  ];
  const { error, text } = await deploy({ plan: { Questions } });
  expect(text).toMatch(/gone.*shipped/s);
  expect(error.match(/shoal .*/g)).toEqual([
    'shoal deploy --restore --yes',
    'shoal deploy --no-restore --yes --accept vanished/pg',
  ]);
});

test('--restore is no answer for a dump', async () => {
  const found = [{ ...snapshot, Content: 'command' }];
  expect((await deploy({ flags: { restore: true }, found })).questions).toEqual([
    {
      ID: 'dump/pg',
      Consent: 'explicit',
      Text: expect.stringContaining('"shoal volume restore pg 4f1c09ab"'),
    },
  ]);
});

test('snapshots without content need no answer', async () => {
  expect(await deploy({ found: [{ ...snapshot, Size: 0 }] })).toMatchObject({
    error: undefined,
    text: '',
  });
});

test.each([
  { flags: { restore: false } },
  { plan: { EmptyVolumes: [] } },
  { plan: { Preview: {} } },
])('does not ask the repository with %j', async (given) => {
  expect(await deploy(given)).toMatchObject({ error: undefined, lookups: 0, text: '' });
});

test('waits only once for a location that does not respond', async () => {
  const EmptyVolumes = ['a', 'b', 'c'].map((Name) => ({ Name }));
  const text = expect.stringContaining('a, b, c (no response within 70 s)');
  expect(await deploy({ hangs: true, plan: { EmptyVolumes } })).toMatchObject({
    error: expect.stringContaining('run: shoal deploy --no-restore'),
    lookups: 2,
    text,
  });
});

test("fails with the earlier snapshot of an image's volume that only the release reveals", async () => {
  const found = [snapshot, { ...snapshot, ID: 'new', Time: '2026-01-01T12:00:01Z' }];
  const { text, error } = await deploy({ plan: { EmptyVolumes: [] }, after: ['db.1_data'], found });
  expect(text).toContain('"shoal volume restore db.1_data 4f1c09ab"');
  expect(error).toContain('without the data of its backups');
});

test('local files are not uploaded into a volume that an earlier attempt has restored', async () => {
  const paths = [{ path: './up', pathClass: 'data', volume: 'up' }];
  expect((await deploy({ plan: { EmptyVolumes: [] }, paths })).filled).toEqual(['up']);
});
