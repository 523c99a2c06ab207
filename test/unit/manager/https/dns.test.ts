import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { legoError } from '../../../../manager/https/lego-output.ts';
import { newDnsProvider } from '../../../../proto/gen/objects.ts';
import { FakeAcme } from '../../../lib/fakes/fake-acme.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { HttpsRig, until } from '../../../lib/manager/https-rig.ts';
import { markRehearsal } from '../../../lib/manager/rehearsal.ts';

let rig: HttpsRig;
let ca: FakeAcme;
beforeEach(async () => {
  rig = new HttpsRig();
  ca = await FakeAcme.serve(rig);
});
afterEach(() => rig[Symbol.asyncDispose]());

const withVariable = (name, value = 'hunter2') => ({ variables: new Map([[name, value]]) });

async function orderWildcard(hosts = '*.a.test') {
  await rig.setProvider('a.test');
  await rig.create('shop', hosts, 'auto');
  await rig.lead();
}

test('a host uses the provider of its longest zone, and HTTP-01 outside all zones', async () => {
  const withRecord = vi.spyOn(rig.lego, 'withRecord');
  await rig.setProvider('*.In.A.test.', { name: 'pdns' });
  await orderWildcard('*.a.test,db.in.a.test,aa.test');
  await until(() => ca.orders.filter(({ chainPem }) => chainPem).length === 3);
  const used = withRecord.mock.calls.map(([{ host, provider }]) => `${host} ${provider.name}`);
  expect(used.toSorted()).toEqual(['*.a.test rfc2136', 'db.in.a.test pdns']);
  expect(ca.orders.find(({ host }) => host === 'aa.test').type).toBe('http-01');
});

test('a wildcard and its apex never have their records at the same time', async () => {
  const steps = [];
  rig.lego.withRecord = async (_, validate) => {
    steps.push('add');
    await setTimeout(30);
    await validate();
    steps.push('remove');
  };
  await orderWildcard('*.a.test,a.test');
  await Promise.all([rig.served('a.test'), rig.served('x.a.test')]);
  expect(steps).toEqual(['add', 'remove', 'add', 'remove']);
});

test("shows lego's error, ends the authorization, and retries at once with new credentials", async () => {
  vi.spyOn(rig.lego, 'withRecord').mockRejectedValueOnce(new Error('lego: bad key'));
  await orderWildcard();
  expect(await until(() => rig.status('*.a.test').Error)).toBe('lego: bad key');
  await rig.setProvider('a.test');
  await rig.served('x.a.test');
  expect(ca.orders.map(({ authorization }) => authorization)).toEqual(['deactivated', 'valid']);
});

test('a new leader completes the same order', async () => {
  const withRecord = vi
    .spyOn(rig.lego, 'withRecord')
    .mockImplementationOnce(async (_, __, signal) => {
      await once(signal, 'abort');
      signal.throwIfAborted();
    });
  await orderWildcard();
  await until(() => withRecord.mock.calls.length);
  await rig.lead();
  await rig.served('x.a.test');
  expect(ca.orders).toHaveLength(1);
});

test('refuses a wildcard without a provider, and names one that has lost it', async () => {
  const remedy = 'run "shoal route dns set a.test ';
  await expect(rig.create('shop', '*.a.test', 'auto')).rejects.toThrow(remedy);
  await orderWildcard();
  await rig.served('x.a.test');
  const { Warnings } = await rig.api.routes.dns.remove(context, 'a.test');
  expect(Warnings).toEqual(['the certificate for *.a.test can no longer be renewed']);
  expect(rig.status('*.a.test')).toMatchObject({
    State: 'valid',
    Error: expect.stringContaining(remedy),
  });
  await rig.update('shop', '*.a.test,b.test', 'auto');
  await expect(rig.api.routes.dns.remove(context, 'a.test')).rejects.toThrow('no DNS provider');
});

test('a manager without lego warns and stores no provider, until lego is installed', async () => {
  await rig.setProvider('a.test');
  const check = vi.spyOn(rig.lego, 'check').mockRejectedValue(new Error('no lego'));
  const warning = rig.watchLego();
  expect(await until(warning)).toBe(
    'this manager cannot renew the certificates of a.test: no lego',
  );
  await expect(rig.setProvider('b.test')).rejects.toThrow('no lego');
  check.mockRestore();
  rig.lego.installation = async () => 'new';
  await until(() => warning() === undefined);
});

test('a rehearsal neither orders nor runs lego', async () => {
  markRehearsal(rig.proposer.fixture);
  await orderWildcard();
  const check = vi.spyOn(rig.lego, 'check');
  rig.watchLego();
  await rig.create('wiki', 'wiki.test', 'internal');
  await rig.served('wiki.test');
  expect([rig.requests, check.mock.calls]).toEqual([0, []]);
});

describe('storing a provider', () => {
  test('lists the names of its variables, and its resolvers with ports', async () => {
    const resolvers = ['192.0.2.1', '2001:db8::1', '[::1]:54'];
    await rig.setProvider('a.test', { ...withVariable('A_TOKEN'), resolvers });
    const list = await rig.api.routes.dns.list(context);
    expect(list).toMatchObject([
      { VariableNames: ['A_TOKEN'], Resolvers: ['192.0.2.1:53', '[2001:db8::1]:53', '[::1]:54'] },
    ]);
    expect(JSON.stringify(list)).not.toContain('hunter2');
  });

  test.each([
    ...['LD_PRELOAD', 'PATH', 'GODEBUG', 'LEGO_DEPLOY_HOOK', 'HTTPS_PROXY'].map((name) => [
      `${name} is not a variable`,
      withVariable(name),
    ]),
    ['one of the names', withVariable('hunter2', '')],
    ['names a file', withVariable('A_TOKEN_FILE')],
    ['not UTF-8', withVariable('A_TOKEN', 'hunter2\0')],
    ['longer than', withVariable('A_TOKEN', 'hunter2'.repeat(5000))],
    ['one of the codes', { name: '--hunter2' }],
    ['needs a person', { name: 'manual' }],
    ['use httpreq', { name: 'exec' }],
    ['must be an IP address', { resolvers: ['hunter2'] }],
    ['at most 30m', { waitSeconds: 1801 }],
  ])('is refused with "%s"', async (words, fields) => {
    const { message } = await rig.setProvider('a.test', fields).catch((error: unknown) => error);
    expect(message).toContain(words);
    expect(message).not.toContain('hunter2');
  });

  test('needs a domain name', async () => {
    await expect(rig.setProvider('https://a.test')).rejects.toThrow('must be a domain name');
  });
});

test.each([
  ['2026/01/02 03:04:05 [INFO] a\n2026/01/02 03:04:06 failed:\n\tno zone\n', 'failed: no zone'],
  ['{"time":"1","msg":"a"}\n{"time":"2","msg":"Error","error":"no\\nzone"}\n', 'no zone'],
  ['bad se/cret+key= in /se%2Fcret%2Bkey%3D', 'bad $A_KEY in /$A_KEY'],
  ['bad token-of-b', 'bad $A_TOKENS'],
  ['user bob, bobbin', 'user $A_USER, bobbin'],
  ['Get "https://u:p@a.test/?sig=derived": EOF', 'Get "https://***@a.test/?***": EOF'],
])("lego's output %j becomes %j", (output, expected) => {
  const variables = new Map(
    Object.entries({
      A_KEY: 'se/cret+key=',
      A_TOKENS: 'a:token-of-a,b:token-of-b',
      A_USER: 'bob',
      A_NONE: '',
    }),
  );
  expect(legoError(output, newDnsProvider({ variables }))).toBe(`lego: ${expected}`);
});

test.each([
  ['lookup ns.example.test. on 127.0.0.53:53: server misbehaving', 0, true],
  ['propagation: time limit exceeded: last error: i/o timeout', 0, true],
  ['propagation: time limit exceeded: last error: i/o timeout', 60, false],
  ['lookup api.example.test on 127.0.0.53:53: no such host', 0, false],
])('%j with a wait of %d s names --propagation-wait: %s', (output, waitSeconds, isNamed) => {
  const error = legoError(output, newDnsProvider({ waitSeconds }));
  expect(error.includes('--propagation-wait')).toBe(isNamed);
});
