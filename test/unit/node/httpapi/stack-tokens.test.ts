import { describe, expect, test } from 'vitest';

import { StacksRig } from '../../../lib/stacks-rig.ts';

const tokenOf = (stacks, grants = []) => ({ role: 'operator', scope: { stacks, grants } });
const shop = tokenOf(['shop']);

async function rigWith(...stacks) {
  const rig = new StacksRig();
  for (const name of stacks) await rig.plant(name);
  return rig;
}

const exec = (rig, options = {}) =>
  rig.http.ask('POST', '/containers/shop_web.1/exec', {
    ...shop,
    body: { Cmd: ['id'] },
    ...options,
  });

describe('creating a token', () => {
  const request = {
    Name: 'ci',
    Role: 'operator',
    Stacks: ['shop', 'pr-*'],
    Grants: ['network:proxy'],
  };

  test('stores its limit', async () => {
    const rig = new StacksRig();
    await rig.http.ask('POST', '/shoal/stack-tokens', { body: request });
    expect(await rig.must('GET', '/shoal/tokens')).toMatchObject([request]);
  });

  test.each([
    ['stack-tokens', { Role: 'admin' }, 'an admin is root on every node'],
    ['stack-tokens', { Role: 'monitor' }, 'operator or the read-only role'],
    ['stack-tokens', { Stacks: [] }, 'at least one stack'],
    ...['', '*', 'a*b', 'a,b'].map((name) => ['stack-tokens', { Stacks: [name] }, 'invalid stack']),
    ...['proxy', 'node:n1', 'network:'].map((name) => [
      'stack-tokens',
      { Grants: [name] },
      'invalid grant',
    ]),
    ['tokens', {}, 'need POST /shoal/stack-tokens'],
  ])('/shoal/%s refuses %j', async (path: string, fields, message) => {
    const rig = new StacksRig();
    await expect(rig.must('POST', `/shoal/${path}`, { ...request, ...fields })).rejects.toThrow(
      message,
    );
    expect(await rig.must('GET', '/shoal/tokens')).toEqual([]);
  });
});

test('a pattern and a grant widen what the token sees', async () => {
  const { http } = await rigWith('pr', 'pr-1', 'pr-2', 'edge');
  const { json } = await http.ask('GET', '/networks', tokenOf(['pr-*'], ['network:edge_default']));
  expect(json.map(({ Name }) => Name)).toEqual([
    'pr-1_default',
    'pr-2_default',
    'edge_default',
    'ingress',
  ]);
});

test("explain counts another stack's reservations without naming it", async () => {
  const rig = new StacksRig();
  rig.cluster.node('big', { description: { memoryBytes: 2 ** 40 } });
  for (const stack of ['bank', 'shop']) {
    await rig.must('POST', '/services/create', {
      Name: `${stack}_db`,
      Labels: { 'com.docker.stack.namespace': stack },
      TaskTemplate: {
        ContainerSpec: { Image: 'db:1' },
        Resources: { Reservations: { MemoryBytes: 2 ** 40 } },
      },
    });
    rig.settle(180_000);
  }
  const { text } = await rig.http.ask('GET', '/shoal/services/shop_db/explain', shop);
  expect(text).toContain('reserved by (other stacks)');
  const problems = await rig.http.ask('GET', '/shoal/problems', shop);
  expect(problems.json).toMatchObject([{ Kind: 'service-down' }]);
  expect(text + problems.text).not.toContain('bank');
});

test('a service of another stack that uses its objects is not named', async () => {
  const rig = await rigWith('shop');
  const { TaskTemplate } = (await rig.must('GET', '/services/shop_web')).Spec;
  const { ID } = await rig.must('POST', '/services/create', { Name: 'bank', TaskTemplate });
  rig.settle();
  let all = '';
  for (const path of [
    '/shoal/secrets',
    '/shoal/volumes',
    '/networks/shop_default',
    '/shoal/timeline',
  ])
    all += (await rig.ask('GET', path, shop)).text;
  all += (await rig.ask('DELETE', '/shoal/stacks/shop', shop)).text;
  expect(all).toContain('the network shop_default stays: it is in use outside the stack');
  expect(all).not.toMatch(new RegExp(`bank|${ID}`));
});

describe('exec', () => {
  test("is only for an operator's stack token", async () => {
    const rig = await rigWith('shop');
    expect((await exec(rig, { role: 'read-only' })).text).toContain('needs the operator role');
    expect((await exec(rig, { scope: undefined })).text).toContain('needs the admin role');
    expect((await exec(rig)).status).toBe(200);
  });

  test('is never privileged', async () => {
    const rig = await rigWith('shop');
    expect((await exec(rig, { body: { privileged: true } })).text).toContain(
      'a privileged exec needs the admin',
    );
    // Go keeps the first value.
    await exec(rig, { raw: '{"cmd":["id"],"Privileged":true,"privileged":null}' });
    expect(rig.relayed.map(({ body }) => body)).toEqual(['{"Cmd":["id"]}']);
  });

  test.each([
    ['a host path', { Type: 'bind', Source: '/etc', Target: '/host', ReadOnly: true }],
    ["another stack's volume", { Type: 'volume', Source: 'bank_spare', Target: '/bank' }],
  ])(
    'is refused while the task mounts %s, although its service no longer does',
    async (_, mount) => {
      const rig = await rigWith('shop');
      await rig.update('shop_web', ({ TaskTemplate }) =>
        TaskTemplate.ContainerSpec.Mounts.push(mount),
      );
      rig.settle(60_000);
      await rig.update('shop_web', ({ TaskTemplate }) => TaskTemplate.ContainerSpec.Mounts.pop());
      expect((await exec(rig)).status).toBe(403);
      rig.settle(60_000);
      expect((await exec(rig)).status).toBe(200);
    },
  );
});
