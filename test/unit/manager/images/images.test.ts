import { describe, expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { keepImagesArchived } from '../../../../manager/images/pushed/archive-job.ts';
import { planArchives } from '../../../../manager/images/pushed/archive-plan.ts';
import { MissedDrops } from '../../../../manager/images/pushed/missed-drops.ts';
import { missingImageFindings } from '../../../../manager/reports/problems/images.ts';
import { ImageControl } from '../../../../manager/images/pushed/image-control.ts';
import { assignmentOf } from '../../../../manager/agents/dispatcher/assignment.ts';
import { taskFeed } from '../../../../manager/agents/dispatcher/feed.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import {
  newNodeDescription,
  newNodeStatus,
  newTaskDesired,
  newTaskPlacement,
  NodeState,
  Table,
  TaskState,
  newRegistryLogin,
  newReleasePart,
  newReleasePartSpec,
  newRegistryLoginSpec,
} from '../../../../proto/gen/objects.ts';
import { newContainerSpec, newPlatform, newTaskSpec } from '../../../../proto/gen/specs.ts';
import { firstArchiver } from '../../../../manager/images/pushed/rules/archive-needs.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { context, ControlRig, spec } from '../../../lib/manager/control-rig.ts';

const idOf = (digit: number) => `sha256:${String(digit).repeat(64)}`;
const running = (image, registryAuth = '', name = 'web') =>
  spec(name, { task: newTaskSpec({ container: newContainerSpec({ image, registryAuth }) }) });

function cluster() {
  const rig = new ControlRig();
  rig.ids = Array.from({ length: 30 }, (_, index) => `id${index}`);
  const add = (
    hostname,
    { state = NodeState.nodeReady, architecture = 'x86_64', ...more } = {},
  ) => {
    const platform = newPlatform({ os: 'linux', architecture });
    const description = newNodeDescription({
      hostname,
      platform,
      engineAvailable: true,
      ...more,
    });
    rig.proposer.fixture.node(hostname, { status: newNodeStatus({ state, description }) });
  };
  add('n1');
  return { rig, add };
}

describe('pushed images', () => {
  function pushing() {
    const { rig, add } = cluster();
    const local = { imageId: '', sizeBytes: 1, platform: undefined };
    const dropped = [];
    let nowMs = 0;
    let calls = 0;
    const breakEveryOther = () => {
      if (calls++ % 2 === 0) throw new ShoalError('engineUnavailable', 'the connection broke');
    };
    const unary = async (_, request) => {
      if (!('reference' in request)) return dropped.push(request.imageId);
      breakEveryOther();
      return local;
    };
    const openStream = async ({ nodeId }) => {
      if (nodeId === 'n1') breakEveryOther();
      if (nodeId === 'dying') throw new ShoalError('timeout', 'the node does not respond');
      return { read: async () => undefined, [Symbol.dispose]: () => undefined };
    };
    const { proposer } = rig;
    const parts = {
      proposer,
      newSetId: proposer.newSetId,
      newServiceId: () => 'i',
      wallMs: () => 1,
      ca: { clock: { nowMs: () => nowMs, sleep: async (ms) => void (nowMs += ms) } },
    };
    const images = new ImageControl({ ...parts, channelTo: () => ({ unary }), openStream });
    const push = async (digit, architecture = 'amd64', image = 'docker.io/library/app') => {
      Object.assign(local, {
        imageId: idOf(digit),
        platform: newPlatform({ os: 'linux', architecture }),
      });
      const { progress } = await images.push(context, { image, from: 'n1', copies: 0 });
      return (await Array.fromAsync(progress)).map((line) => Object.values(line).join(' '));
    };
    return { rig, add, images, push, dropped };
  }

  test('a push reports each node that gets no copy', async () => {
    const { rig, add, push } = pushing();
    add('arm', { architecture: 'aarch64' });
    add('down', { state: NodeState.nodeDown });
    add('dying');
    rig.proposer.fixture.node('new', { status: newNodeStatus({ state: NodeState.nodeReady }) });
    expect((await push(1)).toSorted()).toEqual([
      'arm skipped the node is linux/arm64',
      'down skipped the node is down',
      'dying failed the node does not respond',
      'n1 done has the image',
      'new skipped the node has not connected yet',
    ]);
  });

  test('an image that no node can run, or a digest, is refused', async () => {
    const { images, push } = pushing();
    await expect(push(1, 's390x')).rejects.toThrow('built for linux/s390x, and no node has that');
    await expect(push(1, 'amd64', `app@${idOf(1)}`)).rejects.toThrow('NAME or NAME:TAG');
    expect(await images.list(context)).toEqual([]);
  });

  test('a service keeps its id until an update names the tag again', async () => {
    const { rig, push } = pushing();
    const update = async (change, options?) => {
      const { meta, spec: stored } = await rig.api.getService(context, 'web');
      await rig.api.updateService(context, 'web', meta.version, change(stored), options);
      const { container } = rig.proposer.view.services()[0].current.spec.task;
      return `${container.image} ${container.pushedImage}`;
    };
    await push(1);
    await rig.create(running('app'));
    await push(2);
    expect(await update((same) => same)).toBe(`app:latest@${idOf(1)} true`);
    expect(await update(() => running('app:latest'))).toBe(`app:latest@${idOf(2)} true`);
    expect(await update((same) => same, { rollback: true })).toBe(`app:latest@${idOf(1)} true`);
    expect(await update(() => running(`app@${idOf(9)}`))).toBe(`app@${idOf(9)} false`);
  });

  test('old versions are dropped unless a service needs them', async () => {
    const { rig, images, push, dropped } = pushing();
    await push(1);
    await rig.create(running('app'));
    for (const digit of [2, 3, 4, 5]) await push(digit);
    const kept = (await images.list(context)).map(({ ID }) => ID);
    expect([kept, dropped]).toEqual([[5, 4, 3, 1].map(idOf), [idOf(2)]]);
  });

  test('a copy that outlived its removal is dropped later, and an unknown image is not', async () => {
    const { rig, push } = pushing();
    const { view } = rig.proposer;
    const missed = new MissedDrops();
    for (const digit of [1, 2, 3, 4]) {
      await push(digit);
      missed.note(view);
    }
    const due = (nowMs) =>
      missed.due(view, { node: view.node('n1'), held: [1, 2, 9].map(idOf) }, nowMs);
    expect([0, 59_000, 60_000].map(due)).toEqual([[], [], [idOf(1)]]);
    await push(1);
    expect(due(61_000)).toEqual([]);
  });

  test('a version stays while a task runs it, also after two stalled updates', async () => {
    const { rig, images, push, dropped } = pushing();
    await push(1);
    const serviceId = await rig.create(running('app'));
    rig.proposer.fixture.task('t', { serviceId });
    for (const image of ['nginx:1', 'nginx:2']) {
      const { meta } = await rig.api.getService(context, 'web');
      await rig.api.updateService(context, 'web', meta.version, running(image));
    }
    for (const digit of [2, 3, 4]) await push(digit);
    expect(dropped).toEqual([]);
    await expect(images.remove(context, 'app')).rejects.toThrow('roll back to it: web');
  });

  test('a pulled image is unused unless a service, its previous spec, a task or a release names it', async () => {
    const { rig, images } = pushing();
    const serviceId = await rig.create(running('app:task'));
    rig.proposer.fixture.task('t', { serviceId });
    for (const image of ['app:old', 'app:previous', 'app:current']) {
      const { meta } = await rig.api.getService(context, 'web');
      await rig.api.updateService(context, 'web', meta.version, running(image));
    }
    await rig.create(running('app:idle', '', 'idle'));
    const part = newReleasePartSpec({
      stack: 's',
      releaseId: 'r',
      service: running('app:released'),
    });
    const value = newReleasePart({ id: 'r/0', spec: part });
    rig.proposer.fixture.change({ ops: [createOp({ kind: 'releasePart', value })] });
    const tags = ['task', 'old', 'previous', 'current', 'idle', 'released', 'never'];
    const request = {
      pushed: [],
      spares: [],
      images: tags.map((id) => ({ id, names: [`app:${id}`] })),
    };
    const unused = await images.selectUnused(request, {
      peer: { nodeId: 'n1' },
      signal: context.signal,
    });
    expect(unused.images.map(({ id }) => id)).toEqual(['old', 'never']);
  });

  test.each([
    ['the holder and one more', { c: { held: [idOf(1)] } }, ['a', 'c']],
    ['those that have it', { b: { archived: [idOf(1)] }, c: { archived: [idOf(1)] } }, ['b', 'c']],
    ['others after a failure', { a: { failed: [idOf(1)] } }, ['b', 'c']],
  ])('a needed image is archived by %s, and an unused one by none', async (_, facts, expected) => {
    const { rig, add, push } = pushing();
    await push(1);
    await rig.create(running('app'));
    await push(2);
    const inventories = ['a', 'b', 'c'].map((name) => {
      add(name);
      const node = rig.proposer.view.node(name);
      return { node, held: [], archived: [], failed: [], ...facts[name] };
    });
    const planned = [...planArchives(rig.proposer.view, inventories)].flatMap(([name, request]) =>
      request.archives.map(({ image }) => [name, image]),
    );
    expect(planned).toEqual(expected.map((name) => [name, `app:latest@${idOf(1)}`]));
  });

  test('the holder on which a release archives an image is one of the two', async () => {
    const { rig, add, push } = pushing();
    await push(1);
    await rig.create(running('app'));
    for (const name of ['a', 'b']) add(name);
    const { view } = rig.proposer;
    const inventories = ['a', 'b', 'n1'].map((name) => ({
      node: view.node(name),
      held: [idOf(1)],
      archived: name === 'n1' ? [] : [idOf(9)],
      failed: [],
    }));
    const planned = [...planArchives(view, inventories)].filter(([, one]) => one.archives.length);
    expect(firstArchiver(view, idOf(1)).id).toBe('n1');
    expect(planned.map(([name]) => name)).toEqual(['a', 'n1']);
  });

  test('an image is assigned to an archive as soon as a node has it again', async () => {
    const { rig, add, images, push } = pushing();
    const report = (nodeId, held) =>
      images.reportImage({ imageId: idOf(1), held }, { ...context, peer: { nodeId } });
    await push(1);
    await rig.create(running('app'));
    await report('n1', false);
    add('new');
    const clock = new VirtualClock();
    const stop = new AbortController();
    const store = {};
    const assigned = [];
    const unary = async (_, { archives = [] }) => {
      assigned.push(...archives);
      return { held: [], archived: [], failed: [] };
    };
    const subscribe = (_, wake) => ((store.wake = wake), () => {});
    const parts = { proposer: rig.proposer, subscribe, channelTo: () => ({ unary }), clock };
    const job = keepImagesArchived(parts, stop.signal).catch(() => {});
    await clock.advance(5000);
    expect(assigned).toEqual([]);
    await report('new', true);
    store.wake();
    await clock.advance(1000);
    const archive = { image: `app:latest@${idOf(1)}` };
    expect(assigned).toMatchObject([archive, archive]);
    stop.abort();
    await job;
  });

  test('an image of a service or its rollback that no node has is a problem', async () => {
    const { rig, add, images, push } = pushing();
    const report = (digit, nodeId, held) =>
      images.reportImage({ imageId: idOf(digit), held }, { ...context, peer: { nodeId } });
    const found = () =>
      missingImageFindings(rig.proposer).map(({ kind, cause }) => `${kind}: ${cause}`);
    await push(1);
    await rig.create(running('app'));
    await push(2);
    const { meta } = await rig.api.getService(context, 'web');
    await rig.api.updateService(context, 'web', meta.version, running('app'));
    expect(found()).toEqual([]);
    await report(1, 'n1', false);
    expect(found()).toEqual([expect.stringMatching(/^rollback-image-missing: .*no node has/)]);
    add('gone', { state: NodeState.nodeDown });
    await report(2, 'gone', true);
    await report(2, 'n1', false);
    expect(found()).toEqual([expect.stringMatching(/^image-missing: .*are down .*: gone$/)]);
  });

  test('the holders follow the reports of the nodes', async () => {
    const { add, images, push } = pushing();
    const as = (nodeId) => ({ peer: { nodeId }, signal: context.signal });
    const imageId = idOf(1);
    await push(1);
    add('late');
    await images.reportImage({ imageId, held: true }, as('late'));
    await images.reportImage({ imageId, held: false }, as('n1'));
    const { holders } = await images.findImage({ imageId }, as('n1'));
    expect(holders).toMatchObject([{ hostname: 'late' }]);
    await expect(images.findImage({ imageId }, as('removed'))).rejects.toThrow('not a node');
  });
});

describe('registry logins', () => {
  const login = { registry: ' https://Index.Docker.io/v1/ ', username: 'ann', password: 'one' };
  const encoded = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

  async function withTask(image, { auth = '', state = TaskState.running } = {}) {
    const { rig } = cluster();
    await rig.api.logins.put(context, login);
    const serviceId = await rig.create(running(image, auth));
    const desired = newTaskDesired({ state });
    const placement = newTaskPlacement({ nodeId: 'n1' });
    rig.proposer.fixture.task('t', { serviceId, desired, placement });
    const password = () => {
      const { view } = rig.proposer;
      const { registryAuth } = assignmentOf(view, view.task('t')).spec.container;
      return JSON.parse(Buffer.from(registryAuth, 'base64url').toString() || '{}').password;
    };
    return { rig, password };
  }

  test.each([
    ['nginx', {}, 'one'],
    ['docker.io/ann/web:1', { auth: encoded({ serveraddress: 'docker.io' }) }, 'one'],
    ['nginx', { auth: encoded({ username: 'bob', password: 'own' }) }, 'own'],
    ['ghcr.io/ann/web', {}, undefined],
    ['nginx', { state: TaskState.shutdown }, undefined],
  ])('a task of %s with %j gets the password %s', async (image, options, expected) => {
    expect((await withTask(image, options)).password()).toBe(expected);
  });

  test('a password that an older release garbled is listed with a warning', async () => {
    const { rig } = cluster();
    const spec = newRegistryLoginSpec({
      registry: 'ghcr.io',
      auth: encoded({ password: 'p\0w\0' }),
    });
    const value = newRegistryLogin({ id: 'l1', spec });
    rig.proposer.fixture.change({ ops: [createOp({ kind: 'registryLogin', value })] });
    expect(await rig.api.logins.list(context)).toMatchObject([
      { Registry: 'ghcr.io', Warning: expect.stringContaining('log in again') },
    ]);
  });

  test('a password that only looks like an escaped NUL is accepted', async () => {
    const { rig, password } = await withTask('nginx');
    await rig.api.logins.put(context, { ...login, password: String.raw`\u0000` });
    expect(password()).toBe(String.raw`\u0000`);
  });

  test('a change is sent to the nodes whose tasks use the registry', async () => {
    const { rig, password } = await withTask('nginx');
    const feed = taskFeed('n1', () => rig.proposer.view);
    const changed = (registry) => {
      feed.note({ table: Table.registryLogins, after: { spec: { registry } } });
      return feed.take();
    };
    expect([changed('ghcr.io'), changed('docker.io')]).toEqual([[], ['t']]);
    await rig.api.logins.put(context, { ...login, password: 'two' });
    expect(password()).toBe('two');
    expect(await rig.api.logins.list(context)).toEqual([
      { Registry: 'docker.io', Username: 'ann', UpdatedAt: expect.stringMatching(/^\d{4}-.*Z$/) },
    ]);
    await rig.api.logins.remove(context, 'docker.io');
    expect(password()).toBeUndefined();
  });

  test.each([
    [{ registry: 'ghcr.io/ann' }, 'host name without a path'],
    [{ registry: 'registry' }, 'host name without a path'],
    [{ password: '' }, 'must not be empty'],
    [{ password: 'p\0w\0' }, 'is not UTF-8 text'],
    [{ password: 'gr\uFFFD' }, 'is not UTF-8 text'],
    [{ username: 'a:b' }, 'has a colon'],
  ])('%j is refused', async (fields, message) => {
    const { logins } = cluster().rig.api;
    await expect(logins.put(context, { ...login, ...fields })).rejects.toThrow(message);
  });
});
