import { expect, test } from 'vitest';
import { logGaps } from '../../../../manager/logs/log-gaps.ts';
import { logRequest, withKept } from '../../../../manager/logs/log-target.ts';
import { newKeptLog } from '../../../../proto/gen/logs.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

async function deployed(...tags) {
  const rig = new ReleasesRig();
  for (const tag of tags) {
    await rig.deploy({ web: { image: `web:${tag}` }, db: {} });
    rig.run(60_000);
  }
  const refs = ['shop_web', 'shop_db'];
  const selector = { kind: 'services', refs, later: { stack: 'shop', names: [] } };
  const request = (release) =>
    logRequest(rig.view, { ...selector, release }, { since: '', follow: true });
  return { rig, view: rig.view, request };
}

test("a release's logs are those of the tasks that it started or kept, while it ran", async () => {
  const { view, request } = await deployed(1, 'hang', 3);
  const images = (number) => {
    const tasks = view.tasks().filter(request(number).target.includes);
    const all = tasks.map(({ revision }) => revision.spec.task.container.image.split('@')[0]);
    return [...new Set(all)].toSorted((one, other) => one.localeCompare(other)).join();
  };
  expect([1, 2, 3].map(images)).toEqual(['db:1,web:1', 'web:hang', 'db:1,web:3']);
  expect([1, 2, 3].map((number) => request(number).options.follow)).toEqual([false, false, true]);
  expect(Date.parse(request(2).options.filter.until)).toBeLessThan(1000 * request(3).options.since);
  expect(() => request(4)).toThrow('has no release 4');
});

test('only a time from before the remaining tasks has a gap', async () => {
  const { view, request } = await deployed(1, 2, 3, 4, 5, 6, 7);
  const reason = expect.stringMatching(/^logs of shop_web before .* tasks were removed/);
  expect(await logGaps(view, request(1), () => [])).toMatchObject([{ reason }]);
  expect(await logGaps(view, request(6), () => [])).toEqual([]);
  const [gap] = await logGaps(view, request(1), () => [], { logs: [], silent: ['n2 is down'] });
  expect(gap.reason).toContain('may be missing');
});

test('a service that a rollback has removed is named', async () => {
  const { rig, request } = await deployed(1);
  await rig.deploy({ web: {}, db: {}, api: { image: 'api:crash' } });
  const reason = 'logs of api are gone: the service was removed';
  expect(await logGaps(rig.view, request(2), () => [])).toMatchObject([{ reason }]);
});

test('a service that came after a release has no gap in it', async () => {
  const { rig, request } = await deployed();
  for (const tag of [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]) {
    await rig.deploy({
      db: tag ? { image: 'db:2' } : {},
      ...(tag > 1 && { web: { image: `web:${tag}` } }),
    });
    rig.run(60_000);
  }
  expect(await logGaps(rig.view, request(1), () => [])).toEqual([]);
});

test('a kept log does not vouch for a node that has left, or for a time without keeping', async () => {
  const { rig, view, request } = await deployed(1, 2, 3, 4, 5, 6, 7);
  const logs = [newKeptLog({ taskId: 'first', serviceId: rig.named('web').id })];
  const gaps = async (timeline) =>
    (await logGaps(view, request(1), () => [], { logs, silent: [] }, timeline)).map(
      ({ reason }) => reason,
    );
  expect(await gaps([])).toEqual([]);
  expect(
    await gaps([{ reason: 'node remove: n9', applied: true, wallMs: rig.fixture.wallMs }]),
  ).toEqual([
    expect.stringMatching(/^logs of shop_web before .* may be missing: .* has left the cluster$/),
  ]);
  for (const keep of ['off', '1d'])
    await rig.deploy({
      web: { image: 'web:7', deploy: { labels: { 'shoal.logs.keep': keep } } },
      db: {},
    });
  expect(await gaps([])).toEqual([expect.stringContaining('shoal.logs.keep was off')]);
});

const nothingKept = { logs: [], silent: [] };
const off = { 'shoal.logs.keep': 'off' };

async function gapsOf(rig, survey = nothingKept, { read = () => [], until = '' } = {}) {
  const refs = rig.view.services().map(({ id }) => id);
  const options = { since: '', filter: { text: '', until } };
  const request = logRequest(rig.view, { kind: 'services', refs }, options);
  return (await logGaps(rig.view, request, read, survey)).map(({ reason }) => reason);
}

test.each([
  [
    'a cron job',
    { mode: 'replicated-job', labels: { ...off, 'shoal.cron.schedule': '0 0 1 1 *' } },
  ],
  ['a service without replicas', { replicas: 0, labels: off }],
])('%s has lost nothing before its first task, or by it', async (_, deploy) => {
  const { rig } = await deployed();
  for (const tag of [1, 2]) {
    await rig.deploy({ web: { image: `web:${tag}`, deploy } });
    rig.run(60_000);
  }
  expect(await gapsOf(rig)).toEqual([]);
  if (deploy.mode) await rig.api.runJob(context, 'shop_web', { replace: false });
  else await rig.deploy({ web: { image: 'web:2', deploy: { labels: off } } });
  rig.run(60_000);
  expect([[...rig.view.tasks()].length, await gapsOf(rig)]).toEqual([1, []]);
});

test('removed tasks of which no node has a log or a loss wrote nothing, unless the nodes have forgotten', async () => {
  const { rig, request } = await deployed(1, 2, 3, 4, 5, 6, 7);
  await rig.deploy({ web: { image: 'web:7' }, db: {}, api: { image: 'api:crash' } });
  expect(await logGaps(rig.view, request(8), () => [], nothingKept)).toEqual([]);
  expect(await gapsOf(rig)).toEqual([]);
  rig.advance(31 * 86_400_000);
  await rig.start({ web: { image: 'web:7' }, db: { image: 'db:2' } });
  expect(await gapsOf(rig)).toEqual([expect.stringMatching(/^logs of shop_web before /)]);
});

test('a service that keeps no logs loses those of the replicas that it gives up', async () => {
  const { rig } = await deployed();
  for (const replicas of [2, 1]) {
    expect(await gapsOf(rig)).toEqual([]);
    await rig.deploy({ web: { deploy: { replicas, labels: off } } });
    rig.run(60_000);
  }
  expect(await gapsOf(rig)).toEqual([expect.stringMatching(/^logs of shop_web before .* gone/)]);
});

test('a rotation is no gap in a time before its task started', async () => {
  const { rig } = await deployed(1);
  const until = new Date(rig.fixture.wallMs - 30_000).toISOString();
  await rig.deploy({ web: { image: 'web:2' }, db: {} });
  const taskId = rig.view.tasks().find(({ revision }) => revision === rig.named('web').current).id;
  const timestamp = new Date(rig.fixture.wallMs + 3_600_000).toISOString();
  const read = () => [[{ kind: 'line', taskId, timestamp }]];
  expect(await gapsOf(rig, nothingKept, { read })).toEqual([expect.stringContaining('rotated')]);
  expect(await gapsOf(rig, nothingKept, { read, until })).toEqual([]);
});

test("a removed stack's releases keep their tasks and their times", async () => {
  const { rig, view, request } = await deployed(1, 'hang', 3);
  const logs = [...view.tasks()].map(({ revision: { spec, version }, createdAtMs }) =>
    newKeptLog({
      taskId: spec.task.container.image.split('@')[0],
      serviceName: spec.name,
      specVersion: version,
      firstMs: createdAtMs,
      lastMs: rig.fixture.wallMs,
    }),
  );
  const times = ({ options }) => [Math.round(Number(options.since)), options.filter.until];
  const before = [1, 2, 3].map((number) => times(request(number)));
  await rig.api.stacks.remove(rig.caller, 'shop', false);
  rig.run(60_000);
  const selector = { kind: 'services', refs: [], later: { stack: 'shop', names: [] } };
  const after = (release) =>
    logRequest(rig.view, { ...selector, release }, { since: '' }, rig.fixture.store.timeline());
  const images = (number) =>
    new Set(withKept(after(number), logs).kept.map(({ taskId }) => taskId));
  expect([1, 2, 3].map(images)).toEqual(
    [['db:1', 'web:1'], ['web:hang'], ['db:1', 'web:3']].map((all) => new Set(all)),
  );
  expect([1, 2, 3].map((number) => times(after(number)))).toEqual(before);
  expect(() => after(4)).toThrow('has no release 4');
});
