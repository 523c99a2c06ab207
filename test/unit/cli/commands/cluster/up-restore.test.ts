import { expect, test } from 'vitest';

import { FakeMachines } from '../../../../lib/cli/fake-machines.ts';

const flags = { restore: '/b', passwordFile: 's3cret', env: ['KEY=s3cret'] };
const restored = ['h1 manager 10.0.0.1', 'h2 manager 10.0.0.2', 'h3 manager 10.0.0.3'];

/** The user's settings still lead to the lost cluster, on h9. */
function afterLoss(): FakeMachines {
  const machines = new FakeMachines();
  machines.contexts.set('prod', 'ssh://h9');
  machines.records.set('lost', { context: 'prod', destinations: new Map([['old', 'h9']]) });
  return machines;
}

test('the first host restores, the others join, and no script holds a secret', async () => {
  const machines = afterLoss();
  const { out, error, changes } = await machines.up('h1 h2 h3', flags);
  expect([error, ...changes.slice(-3)]).toEqual(['', 'h1 restore', 'h2 join', 'h3 join']);
  expect(out).toMatch(/Shoal with restic[^]*Restored the cluster/);
  expect(machines.clusters[0].restore).toMatchObject({ Nodes: 3, Environment: { KEY: 's3cret' } });
  expect(machines.scripts.join() + out).not.toContain('s3cret');
});

test.each([
  [{}, { prod: 'ssh://h1' }],
  [{ context: 'prod' }, { prod: 'ssh://h1' }],
  [{ rehearse: true }, { prod: 'ssh://h9', rehearsal: 'ssh://h1' }],
])('with %j the contexts are %j, also after a second run', async (more, contexts) => {
  const machines = afterLoss();
  await machines.up('h1', { ...flags, ...more });
  expect(await machines.up('h1', { ...flags, ...more })).toMatchObject({ error: '', changes: [] });
  expect(Object.fromEntries(machines.contexts)).toEqual(contexts);
  expect([...machines.contacted]).toEqual(['h1']);
});

test('the contexts of other clusters stay', async () => {
  const machines = afterLoss();
  machines.contexts.set('prod', 'ssh://h8').set('h1', 'ssh://h7');
  await machines.up('h1', flags);
  expect([...machines.contexts].join(' ')).toBe('prod,ssh://h8 h1,ssh://h7 h1-2,ssh://h1');
});

test.each(['h3 install', 'h1 start', 'h1 restore', 'h2 join', 'h3 join'])(
  'a second run continues after %s has failed',
  async (step) => {
    const machines = afterLoss();
    machines.failing.add(step);
    expect((await machines.up('h1 h2 h3', flags)).error).toMatch(/it broke|refused/);
    machines.failing.clear();
    expect((await machines.up('h1 h3 h2', flags)).error).toBe('');
    expect(machines.nodes().slice(1).toSorted()).toEqual(restored);
    expect(machines.clusters).toHaveLength(1);
    expect(machines.contacted).not.toContain('h9');
  },
);

test("the firewalls admit the restored cluster's own data path port", async () => {
  const machines = afterLoss();
  machines.dataPathPort = 7789;
  machines.facts.h2 = { ufw: 'Added user rules:' };
  await machines.up('h1 h2', flags);
  expect(machines.facts.h2.ufw).toContain('7789');
});

test('a wrong password leaves the hosts in no swarm, and the context as it was', async () => {
  const machines = afterLoss();
  const { error } = await machines.up('h1 h2', { ...flags, passwordFile: 'x', context: 'prod' });
  expect(error).toContain('wrong password');
  expect([machines.clusters, machines.contexts.get('prod')]).toEqual([[], 'ssh://h9']);
});

test.each([
  ['h1', { ...flags, plan: true }, /^$/],
  ['h1', { rehearse: true }, 'need --restore'],
  ['h1', { restore: '/b' }, '--password-file'],
  ['h1', { ...flags, rehearse: true, context: 'prod' }, 'Choose another --context'],
  ['h4 h1', flags, 'h4: it is in a Shoal cluster'],
  ['h1 h5', flags, 'h5: it is in a Shoal cluster'],
  ['h6 h1', flags, 'h6: the restore of its cluster has ended'],
  ['h6', { ...flags, restore: '/other' }, 'another location'],
])('nothing is changed for %s with %j', async (hosts, given, cause) => {
  const machines = afterLoss();
  await machines.up('h4 h5');
  await machines.up('h6', flags);
  const error = expect.stringMatching(cause);
  expect(await machines.up(hosts, given)).toMatchObject({ error, changes: [] });
});
