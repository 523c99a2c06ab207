// Releases whose nodes are slow to fetch an image, or fail to.
import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { pushChange } from '../../../../manager/images/pushed/pushed-image.ts';
import { Impairment, newImageVersion } from '../../../../proto/gen/objects.ts';
import { FetchRig } from '../../../lib/manager/fetch-rig.ts';
import { uploadChange } from '../../../../manager/stacks/files/tree-changes.ts';

const stack = (tag) => ({
  db: { image: `db:${tag}` },
  web: { image: `web:${tag}`, depends_on: { db: { condition: 'service_started' } } },
});

async function deployed() {
  const rig = new FetchRig();
  await rig.deploy(stack(1));
  rig.started.length = 0;
  rig.lead();
  return rig;
}

test('a failed pull for one service leaves its dependency untouched', async () => {
  using rig = await deployed();
  rig.fetch = async (image) => {
    if (image.startsWith('web')) throw new ShoalError('notFound', 'the login was refused');
  };
  expect(await rig.verdict(await rig.start(stack(2)))).toMatchObject({
    State: 'rolled-back',
    Failure: { Service: 'web', Cause: expect.stringContaining('image: the login was refused') },
  });
  expect([rig.started, rig.running()]).toEqual([[], ['db db:1', 'web web:1']]);
});

test('a new leader asks again, and continues once the nodes have the images', async () => {
  using rig = await deployed();
  rig.fetch = () => new Promise(() => undefined);
  const started = await rig.start(stack(2));
  await expect.poll(() => rig.asked.join()).toMatch(/db:2.*web:2/);
  rig.run(10_000);
  expect(rig.started).toEqual([]);
  expect((await rig.status(started.Release)).Services[0].Message).toBe('fetching its image');
  rig.fetch = async () => undefined;
  rig.lead();
  expect(await rig.verdict(started)).toMatchObject({ State: 'succeeded' });
});

test.each([
  [0, 'a release waits for its archive, also a failing one'],
  [1, 'a container protects it'],
])('a pushed image with %i replicas: %s', async (replicas) => {
  using rig = await deployed();
  const imageId = `sha256:${'a'.repeat(64)}`;
  const version = newImageVersion({ imageId, holders: ['n2'] });
  rig.fixture.change(pushChange(rig.view, { id: 'image', tag: 'job:1', version }));
  const archived = Promise.withResolvers();
  rig.archive = () => archived.promise;
  const started = await rig.start({
    ...stack(1),
    job: { image: `job:1@${imageId}`, deploy: { replicas } },
  });
  if (replicas === 0) {
    await expect.poll(() => rig.asked).toContain('n2 archive');
    rig.run(60_000);
    expect(await rig.status(started.Release)).toMatchObject({ State: 'running' });
    archived.reject(new ShoalError('timeout', 'no response'));
  }
  expect(await rig.verdict(started)).toMatchObject({ State: 'succeeded' });
});

/** Deploys a site, and returns its next version. */
async function editedSite(rig) {
  for (const { id, status } of rig.view.nodes())
    rig.nodeDescription(id, { capabilities: [...status.description.capabilities, 'file-trees'] });
  const site = (hash) => {
    rig.fixture.change(uploadChange(rig.view, { hash, nodeId: 'n1', wantedAtMs: 1 }));
    return { web: { image: 'web:1', labels: { 'shoal.files': `ro:${hash}:/site` } } };
  };
  await rig.deploy(site('1'.repeat(64)));
  rig.started.length = 0;
  return site('2'.repeat(64));
}

test('a task runs on until its node has prepared the new files, or has failed to', async () => {
  using rig = new FetchRig();
  const edited = await editedSite(rig);
  const prepared = Promise.withResolvers();
  rig.fetch = async (what) => what === 'files' && (await prepared.promise);
  rig.lead();
  const started = await rig.start(edited);
  await expect.poll(() => rig.asked.join()).toContain('files');
  rig.run(10_000);
  expect([rig.started, rig.running()]).toEqual([[], ['web web:1']]);
  expect((await rig.status(started.Release)).Services[0].Message).toBe('fetching its files');
  prepared.reject(new ShoalError('storageFailed', 'cannot stage project files'));
  expect(await rig.verdict(started)).toMatchObject({ State: 'succeeded' });
});

test.for(['diskFull', 'failedPrecondition'])(
  'files that meet %s fail the release before a task stops',
  async (code) => {
    using rig = new FetchRig();
    const edited = await editedSite(rig);
    rig.fetch = async (what) => {
      if (what === 'files') throw new ShoalError(code, 'not now');
    };
    rig.lead();
    const { Failure } = await rig.verdict(await rig.start(edited));
    expect(Failure.Cause).toContain('cannot update the files: not now');
    expect([rig.started, rig.running()]).toEqual([[], ['web web:1']]);
  },
);

test('a pull that never ends fails the release at its deadline', async () => {
  using rig = await deployed();
  rig.fetch = () => new Promise(() => undefined);
  const started = await rig.start(stack(2), { options: { TimeoutSeconds: 20 } });
  expect((await rig.verdict(started)).Failure).toMatchObject({
    TimedOut: true,
    Cause: expect.stringContaining('waiting for image db:2 on '),
  });
  expect(rig.started).toEqual([]);
});

test('the default deadline counts a pull only once it stands still', async () => {
  using rig = await deployed();
  rig.fetch = () => new Promise(() => undefined);
  const started = await rig.start(stack(2));
  await expect.poll(() => rig.asked.join()).toMatch(/db:2.*web:2/);
  const after = async (minutes) => {
    for (let step = 0; step < 4 * minutes; step += 1) {
      rig.advance(15_000);
      await turn();
      rig.run();
    }
    return (await rig.status(started.Release)).State;
  };
  rig.progress = () => `fetching web: ${rig.nowMs}B of 1GiB`;
  expect(await after(20)).toBe('running');
  rig.progress = () => `fetching web: ${rig.nowMs % 7}B of 1GiB`;
  expect([await after(9), await after(4)]).toEqual(['running', 'rolled-back']);
  expect((await rig.status(2)).Failure.Cause).toMatch(/\(fetching web: \dB of 1GiB\)$/);
});

test('a node without room is not asked, although it has the fewest tasks', async () => {
  using rig = new FetchRig();
  const on = (node, scale, memory) => ({
    image: 'other:1',
    deploy: {
      replicas: scale,
      placement: { constraints: [`node.id==${node}`] },
      resources: { reservations: { memory } },
    },
  });
  for (const { id } of rig.view.nodes()) rig.nodeDescription(id, { memoryBytes: 2 ** 30 });
  const others = { big: on('n1', 1, '900m'), two: on('n2', 2, '4m') };
  const web = (tag) => ({
    image: `web:${tag}`,
    deploy: { resources: { reservations: { memory: '500m' } } },
  });
  await rig.deploy(others);
  await rig.deploy({ ...others, web: web(1) });
  rig.lead();
  const started = await rig.start({ ...others, web: web(2) });
  expect(await rig.verdict(started)).toMatchObject({ State: 'succeeded' });
  expect(rig.asked).toContain('n2 web:2');
  expect(rig.asked).not.toContain('n1 web:2');
});

test('a stalled node is not asked for the image of tasks that will run elsewhere', async () => {
  using rig = await deployed();
  rig.nodeDescription('n1', { impairment: Impairment.diskStalled });
  expect(await rig.verdict(await rig.start(stack(2)))).toMatchObject({ State: 'succeeded' });
  expect(rig.asked).toEqual(['n2 db:2', 'n2 web:2']);
});

test.each([
  ['fetch', () => new Promise(() => undefined), /on n\d \(its disk is slow\)/],
  ['start', async () => undefined, /node n\d is impaired \(its disk is slow\)/],
])('the verdict names an impaired node that does not %s in time', async (_, fetch, cause) => {
  using rig = await deployed();
  for (const id of ['n1', 'n2']) rig.nodeDescription(id, { impairment: Impairment.diskSlow });
  rig.fetch = fetch;
  const started = await rig.start(stack('hang'), { options: { TimeoutSeconds: 20 } });
  expect((await rig.verdict(started)).Failure.Cause).toMatch(cause);
});

test('a release waits while its update starts over, because the new image has a volume', async () => {
  using rig = Object.assign(new FetchRig(), { imageVolumes: { 'app:2': ['/files/'] } });
  const app = (image) => ({ app: { image, deploy: { update_config: { order: 'start-first' } } } });
  await rig.deploy(app('app:1'));
  rig.lead();
  expect(await rig.verdict(await rig.start(app('app:2')))).toMatchObject({ State: 'succeeded' });
});
