// Headlines, and notifiers that are limited or changed.
import { expect, test } from 'vitest';

import { newestLevel } from '../../../../../manager/store/levels.ts';
import { createOp } from '../../../../../manager/store/ops.ts';
import { newCluster, newClusterLifecycle, ReleaseState } from '../../../../../proto/gen/objects.ts';
import { newClusterSpec, newServiceSpec } from '../../../../../proto/gen/specs.ts';
import { context } from '../../../../lib/manager/control-rig.ts';
import { NotifyRig, problem } from '../../../../lib/manager/notify-rig.ts';

const web = problem('service-down', 'web', 'service web runs 0 of 1 task: it failed');
const blog = problem('service-degraded', 'blog');
const node = problem('node-down', 'n1');

async function start(fields = {}) {
  const rig = new NotifyRig();
  const spec = newClusterSpec({ clusterName: 'production' });
  const value = newCluster({
    id: 'c',
    spec,
    lifecycle: newClusterLifecycle({ level: newestLevel }),
  });
  rig.fixture.change({ ops: [createOp({ kind: 'cluster', value })] });
  for (const [name, stack] of Object.entries({ web: 'shop', blog: 'pr-7' })) {
    const labels = new Map([['com.docker.stack.namespace', stack]]);
    rig.fixture.service(`id-${name}`, { spec: newServiceSpec({ name, labels }) });
  }
  await rig.add('ops', { Hold: '0s', ...fields });
  await rig.pass(40);
  const after = async (change) => {
    await change();
    await rig.pass(10);
    return rig.take().map(({ Headline }) => Headline);
  };
  const update = (settings) => rig.api.update(context, 'ops', settings);
  return { rig, after, update };
}

const events = {
  good: 'stack shop: release 1 succeeded',
  bad: 'stack shop: release 2 failed',
  web: 'stack shop: service web runs 0 of 1 task',
  blog: 'stack pr-7: blog is in trouble',
  node: 'n1 is in trouble',
  end: 'resolved: n1 is in trouble',
};

test.each([
  [{}, 'good bad web blog node end'],
  [{ Events: ['failures'] }, 'bad web blog node'],
  [{ Events: ['problems', 'recoveries'] }, 'web blog node end'],
  [{ Events: ['successful-releases', 'updates'] }, 'good'],
  [{ Stacks: ['pr-*'] }, 'blog'],
  [{ Events: ['failures'], Stacks: ['shop'] }, 'bad web'],
])('a notifier with %j is told: %s', async (fields, expected) => {
  const { rig, after } = await start(fields);
  const told = [
    ...(await after(() => rig.release())),
    ...(await after(() => rig.release({ state: ReleaseState.releaseFailed }))),
  ];
  for (const problems of [[web], [web, blog], [web, blog, node], [web, blog]])
    told.push(...(await after(() => (rig.problems = problems))));
  expect(told).toEqual(expected.split(' ').map((name) => events[name]));
});

test("a release from before its stack's removal is not announced", async () => {
  const { rig, after } = await start();
  expect(await after(() => rig.release({ isRemoved: true }))).toEqual([]);
});

test('a title names the cluster, the stack and the most urgent entry, in a valid header', async () => {
  const { rig } = await start({ Type: 'ntfy' });
  rig.release();
  rig.problems = [node, web];
  await rig.pass(10);
  rig.problems = [node, web, problem('node-impaired', 'né')];
  await rig.pass(10);
  const [first, second] = rig.requests.map(({ headers }) => headers.title);
  expect(first).toBe(`Shoal (ops) on production: ${events.web} (and 2 more)`);
  const encoded = Buffer.from('Shoal (ops) on production: né is in trouble').toString('base64');
  expect(second).toBe(`=?UTF-8?B?${encoded}?=`);
});

test('a new limit ends no problem, and a lifted one sends open problems but no old release', async () => {
  const { rig, after, update } = await start();
  expect(await after(() => (rig.problems = [node]))).toEqual([events.node]);
  expect(await after(() => update({ Stacks: ['pr-*'] }))).toEqual([]);
  expect(await rig.api.list(context)).toMatchObject([{ Stacks: ['pr-*'], HoldSeconds: 0 }]);
  rig.release();
  expect(await after(() => (rig.problems = [node, web]))).toEqual([]);
  expect(await after(() => update({ Stacks: [] }))).toEqual([events.web]);
});

test('a corrected URL gets the waiting message at once', async () => {
  const { rig, after, update } = await start();
  [rig.answers.ops, rig.problems] = [404, [node]];
  await rig.pass(1000);
  rig.take();
  expect(await after(() => update({ URL: 'https://right.test/hush' }))).toEqual([events.node]);
  expect(rig.failures).toEqual([]);
  expect(JSON.stringify(rig.fixture.store.timeline())).not.toContain('hush');
});

test.each([
  [{ Events: ['hush'] }, 'must be one of failures, problems'],
  [{ Events: ['recoveries'] }, 'add "problems" or "failures"'],
  [{ Stacks: ['https://hush'] }, 'such as pr-*'],
  [{ URL: 'smtp://hush.test' }, 'need --type email'],
])('refuses the update %j, without repeating it', async (settings, text) => {
  const message = await (await start()).update(settings).catch(String);
  expect(message).toContain(text);
  expect(message).not.toContain('hush');
});
