// Secrets and configs through the HTTP API, over the real use cases and store. Texts that swarm mode shares are compared in as-swarm-mode/secrets.txt.
import { beforeEach, describe, expect, test } from 'vitest';

import { limits } from '../../../../common/pure/limits.ts';
import { clusterEvents } from '../../../../manager/controlapi/events/cluster-events.ts';
import type { JsonObject } from '../../../../common/pure/text/json.ts';
import { ApiRig } from '../../../lib/api/api-rig.ts';

let rig: ApiRig;

beforeEach(() => {
  rig = new ApiRig();
});

const data = Buffer.from('hush\0\u00FF\r\n', 'latin1').toString('base64');

function refusal(text: string) {
  const message = `rpc error: code = InvalidArgument desc = ${text}`;
  return { status: 400, json: { message } };
}

async function versionOf(path: string) {
  return ((await rig.get(path)).json as { Version: { Index: number } }).Version.Index;
}

async function update(path: string, body: JsonObject, query = '') {
  return await rig.post(`${path}/update?version=${await versionOf(path)}${query}`, body);
}

function service(container: JsonObject) {
  return { Name: 'web', TaskTemplate: { ContainerSpec: { Image: 'web:1', ...container } } };
}

describe.each([
  { kind: 'secret', noun: 'Secret', bytesMax: 511_999, folder: '/run/secrets' },
  { kind: 'config', noun: 'Config', bytesMax: 1_023_999, folder: '' },
])('a $kind', ({ kind, noun, bytesMax, folder }) => {
  const list = `/${kind}s`;
  const create = (fields: JsonObject = {}) =>
    rig.post(`${list}/create`, { Name: 'key', Data: data, ...fields });
  const reference = (file: JsonObject = {}, id = 's1', name = 'key') => ({
    File: { Name: 'key', UID: '0', GID: '0', Mode: 0o444, ...file },
    [`${noun}ID`]: id,
    [`${noun}Name`]: name,
  });
  const using = (...references: JsonObject[]) => service({ [`${noun}s`]: references });

  test('is shown with its data only if it is a config', async () => {
    await create({ Labels: { a: 'b' } });
    const Spec = { Name: 'key', Labels: { a: 'b' }, ...(kind === 'config' ? { Data: data } : {}) };
    expect(((await rig.get(`${list}/key`)).json as JsonObject)['Spec']).toEqual(Spec);
    expect(((await rig.get(list)).json as JsonObject[]).map((row) => row['Spec'])).toEqual([Spec]);
  });

  test('may have the largest data beside the largest labels, and no byte more', async () => {
    const of = (bytes: number) => Buffer.alloc(bytes, 7).toString('base64');
    const labels = (bytes: number) => ({ a: 'x'.repeat(bytes) });
    expect(await create({ Data: of(bytesMax + 1) })).toMatchObject(
      refusal(`${kind} data must be larger than 0 and less than ${bytesMax + 1} bytes`),
    );
    expect((await create({ Labels: labels(limits.secretSpecBytes) })).text).toContain(
      'shorten Labels',
    );
    const Labels = labels(limits.secretSpecBytes - 20);
    expect(await create({ Data: of(bytesMax), Labels })).toMatchObject({ status: 201 });
  });

  test('with data that is not base64 is refused without repeating it', async () => {
    expect(await create({ Data: 'hunter2!' })).toMatchObject({
      status: 400,
      json: { message: 'invalid JSON: Data: expected base64, found other text' },
    });
  });

  test('with a Driver is refused by name', async () => {
    expect(await create({ Driver: { Name: 'x' } })).toMatchObject({
      status: 501,
      json: { message: 'Driver is not supported yet' },
    });
  });

  test('cannot be created twice at the same time', async () => {
    const commit = rig.cluster.proposer.holdOnce();
    const first = create();
    await rig.cluster.clock.settle();
    expect(await create({ Name: 'KEY' })).toMatchObject({ status: 201 });
    commit();
    expect(await first).toMatchObject({ status: 409 });
  });

  test('is not removed when a service begins to use it meanwhile', async () => {
    await create();
    const commit = rig.cluster.proposer.holdOnce();
    const removal = rig.api.ask('DELETE', `${list}/key`);
    await rig.cluster.clock.settle();
    expect(await rig.post('/services/create', using(reference()))).toMatchObject({ status: 201 });
    commit();
    expect(await removal).toMatchObject(
      refusal(`${kind} 'key' is in use by the following service: web`),
    );
  });

  test.each(['create', 'update'])('that is removed meanwhile fails a service %s', async (verb) => {
    await create();
    if (verb === 'update') await rig.post('/services/create', using());
    const commit = rig.cluster.proposer.holdOnce();
    const wanted = using(reference());
    const change =
      verb === 'create' ? rig.post('/services/create', wanted) : update('/services/web', wanted);
    await rig.cluster.clock.settle();
    expect(await rig.api.ask('DELETE', `${list}/key`)).toMatchObject({ status: 204 });
    commit();
    expect(await change).toMatchObject(refusal(`${kind} not found: key`));
  });

  test('comes back with a rollback, unless it was removed', async () => {
    await create();
    await rig.post('/services/create', using(reference()));
    await update('/services/web', using());
    await update('/services/web', using(), '&rollback=previous');
    expect((await rig.get('/services/web')).json).toMatchObject({ Spec: using(reference()) });
    await update('/services/web', using());
    await rig.api.ask('DELETE', `${list}/key`);
    expect(await update('/services/web', using(), '&rollback=previous')).toMatchObject(
      refusal(`${kind} not found: key`),
    );
  });

  const number = 'it must be a number from 0 to 4294967294';
  test.each<[JsonObject, string]>([
    [{ Name: '../x' }, 'target "../x": it must not contain ".."'],
    [{ Name: '/a/../../x' }, 'target "/a/../../x": it must not contain ".."'],
    [{ Name: './' }, 'target "./": it must name a file'],
    [{ Name: 'a\0' }, String.raw`target "a\u0000": it must not contain a NUL character`],
    [{ UID: 'www' }, `UID "www": ${number}`],
    [{ GID: '-1' }, `GID "-1": ${number}`],
    [{ UID: '4294967295' }, `UID "4294967295": ${number}`],
  ])('cannot be mounted as %j', async (file, text) => {
    await create();
    expect(await rig.post('/services/create', using(reference(file)))).toMatchObject(
      refusal(`${kind} reference 'key' has an invalid ${text}`),
    );
    expect((await rig.get('/services')).json).toEqual([]);
  });

  test.each([`${folder}//key`, './key', 'key/below'])(
    'at `key` conflicts with another at %s',
    async (Name) => {
      await create();
      const answer = await rig.post('/services/create', using(reference(), reference({ Name })));
      expect(answer.text).toContain(`${kind} references 'key' and 'key' have a conflicting target`);
    },
  );

  test('conflicts with a mount at the same path', async () => {
    await create();
    const Mounts = [{ Type: 'tmpfs', Target: `${folder}/key/` }];
    expect(
      await rig.post('/services/create', service({ [`${noun}s`]: [reference()], Mounts })),
    ).toMatchObject(
      refusal(`${kind} reference 'key' and a mount have a conflicting target: '${folder}/key'`),
    );
  });

  test('has events that carry its name alone, and no data in the reasons of changes', async () => {
    const events: unknown[] = [];
    rig.cluster.proposer.subscribe((changes) => {
      events.push(...changes.flatMap((change) => clusterEvents(change, 5)));
    });
    await create();
    await update(`${list}/key`, { Name: 'key', Labels: { a: 'b' } });
    await rig.api.ask('DELETE', `${list}/key`);
    const attributes = new Map([['name', 'key']]);
    const actions = ['create', 'update', 'remove'];
    expect(events).toEqual(
      actions.map((action) => ({ type: kind, action, id: 's1', attributes, timeMs: 5 })),
    );
    expect(rig.cluster.proposer.requests.map(({ reason }) => reason)).toEqual([
      `${kind} create`,
      `${kind} update: labels +a`,
      `${kind} remove: key`,
    ]);
  });

  test('is listed whole among many', async () => {
    const names = Array.from({ length: 9 }, (_, index) => `key${index}`);
    for (const Name of names) await create({ Name });
    const answer = rig.get(list);
    for (let slice = 0; slice < 5; slice += 1) await rig.api.clock.advance(1);
    expect((await answer).json).toMatchObject(names.map((Name) => ({ Spec: { Name } })));
  });
});

test('a secret and a config cannot share a path', async () => {
  await rig.post('/secrets/create', { Name: 'a', Data: data });
  await rig.post('/configs/create', { Name: 'b', Data: data });
  const Secrets = [{ File: { Name: 'x' }, SecretID: 's1', SecretName: 'a' }];
  const Configs = [{ File: { Name: '/run/secrets/x' }, ConfigID: 's2', ConfigName: 'b' }];
  expect(await rig.post('/services/create', service({ Secrets, Configs }))).toMatchObject(
    refusal("secret and config references 'a' and 'b' have a conflicting target: '/run/secrets/x'"),
  );
});

test('/shoal/secrets lists both kinds with their stack and users, and without data', async () => {
  const Labels = { 'com.docker.stack.namespace': 'shop' };
  await rig.post('/secrets/create', { Name: 'a', Data: data, Labels });
  await rig.post('/configs/create', { Name: 'b', Data: data });
  await rig.post('/configs/create', { Name: 'unused', Data: data });
  const Secrets = ['x', 'y'].map((Name) => ({ File: { Name }, SecretID: 's1', SecretName: 'a' }));
  const Configs = [{ File: { Name: 'z' }, ConfigID: 's2', ConfigName: 'b' }];
  await rig.post('/services/create', service({ Secrets, Configs }));
  const CreatedAt = expect.any(String);
  expect((await rig.get('/shoal/secrets')).json).toEqual([
    { Kind: 'secret', ID: 's1', Name: 'a', CreatedAt, Stack: 'shop', ServiceIDs: ['s4'] },
    { Kind: 'config', ID: 's2', Name: 'b', CreatedAt, Stack: '', ServiceIDs: ['s4'] },
    { Kind: 'config', ID: 's3', Name: 'unused', CreatedAt, Stack: '', ServiceIDs: [] },
  ]);
});
