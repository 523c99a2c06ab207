// Routes that pass from one service to another. The simulator covers what visitors see.
import { expect, test } from 'vitest';

import { removeServiceChange } from '../../../../manager/controlapi/services/service.ts';
import { certificateSources } from '../../../../manager/https/sources.ts';
import { routeOwner } from '../../../../manager/specs/routes/routes.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const pruning = { volumes: { data: { name: 'shop_data' } }, options: { Prune: true } };
const routed = (keys = {}, host = 'a.test') => ({
  'x-shoal': { route: { host, port: 80, tls: 'internal' } },
  ...keys,
});
const ports = [{ target: 80, published: '8080' }];

/** Records who has `a.test` after each change set, and changes the leader after each step. */
class Rig extends ReleasesRig {
  losesLeaders = true;
  owners = [];

  apply(sets) {
    const result = super.apply(sets);
    const owner = certificateSources(this.view).has('a.test') ? this.owner() : 'no certificate';
    if (this.owners?.length > 0 && this.owners.at(-1) !== owner) this.owners.push(owner);
    return result;
  }

  owner(host = 'a.test') {
    return (
      this.view.service(routeOwner(this.view, host, '/') ?? '')?.current.spec.name.slice(5) ??
      'reserved'
    );
  }

  static async with(services) {
    const rig = new Rig();
    await rig.deploy(services, pruning);
    return Object.assign(rig, { owners: [rig.owner()] });
  }
}

test('a route passes with the verdict, and returns with a rollback', async () => {
  const rig = await Rig.with({ web: routed() });
  for (const image of ['site:crash', 'site:hang'])
    expect((await rig.deploy({ site: routed({ image }) }, pruning)).State).toBe('rolled-back');
  await rig.start({ site: routed() }, pruning);
  rig.run(2000);
  expect((await rig.rollBack()).State).toBe('rolled-back');
  expect([rig.owners, rig.started.lastIndexOf('web web:1')]).toEqual([['web'], 0]);
  const { Plan } = await rig.deploy({ site: routed() }, pruning);
  expect(Plan.Services[1]).toMatchObject({ Action: 'remove', Downtime: 'none' });
  expect((await rig.plan({ site: routed() }, pruning)).Unchanged).toBe(true);
  await rig.rollBack();
  expect(rig.owners).toEqual(['web', 'site', 'web']);
});

test.each([
  ['a volume', { volumes: [{ type: 'volume', source: 'data', target: '/data' }] }],
  ['a published port', { ports }],
])('with %s the old service goes first, and the certificate stays', async (_, keys) => {
  const rig = await Rig.with({ web: routed(keys) });
  const { Plan } = await rig.deploy({ site: routed({ ...keys, image: 'site:crash' }) }, pruning);
  expect(Plan.Services[1].Downtime).toBe('brief');
  expect(rig.owners).toEqual(['web', 'reserved', 'site', 'reserved', 'web']);
});

test.each([
  [0.4, 'none'],
  [0.6, 'brief'],
])('a service that reserves %d of its node has the downtime %s', async (share, downtime) => {
  const rig = new Rig();
  rig.nodeDescription('n1', { memoryBytes: 1e9 });
  const deploy = {
    placement: { constraints: ['node.id==n1'] },
    resources: { reservations: { memory: String(share * 1e9) } },
  };
  await rig.deploy({ web: routed({ deploy }) });
  const { State, Plan } = await rig.deploy({ site: routed({ deploy }) }, pruning);
  expect([State, Plan.Services[1].Downtime]).toEqual(['succeeded', downtime]);
});

test('one service takes the route, and its dependent the port', async () => {
  const rig = await Rig.with({ web: routed({ ports }) });
  const api = { ports, depends_on: { site: { condition: 'service_started' } } };
  const { State, Plan } = await rig.deploy({ site: routed(), api }, pruning);
  expect([State, Plan.Services[2].Downtime, rig.owner()]).toEqual(['succeeded', 'brief', 'site']);
});

test('each host passes to one service, which may exist already', async () => {
  const rig = await Rig.with({ web: routed({}, 'a.test,b.test'), api: {} });
  const twice = await rig.plan({ site: routed(), api: routed() }, pruning);
  expect(twice.Errors[0].Message).toContain('already has the route');
  await rig.deploy({ site: routed({}, 'b.test'), api: routed() }, pruning);
  expect([rig.owners, rig.owner('b.test')]).toEqual([['web', 'api'], 'site']);
});

test('the plan names the downtime of a route between two services that stay', async () => {
  const rig = await Rig.with({ web: routed(), api: {} });
  const { Plan } = await rig.deploy({ web: {}, api: routed({ image: 'api:crash' }) });
  expect(Plan.Services.find(({ Name }) => Name === 'web').Downtime).toBe('brief');
  expect(rig.owners).toEqual(['web', 'reserved', 'api', 'reserved', 'web']);
});

test('the successor gets the route when the user removes the old service', async () => {
  const rig = await Rig.with({ web: routed() });
  await rig.start({ site: routed(), slow: { image: 'slow:hang' } }, pruning);
  rig.run(10_000);
  rig.fixture.change(removeServiceChange(rig.view, 'shop_web'));
  rig.run();
  expect(rig.owner()).toBe('site');
});

test('the next deploy completes a rename that has failed and stayed in place', async () => {
  const job = { image: 'job:crash' };
  const rig = await Rig.with({ web: routed(), job });
  expect((await rig.deploy({ site: routed(), job }, pruning)).State).toBe('failed');
  expect((await rig.plan({ site: routed() })).Errors[0].Message).toContain('pass --prune');
  await rig.deploy({ site: routed() }, pruning);
  expect(rig.owners).toEqual(['web', 'site']);
});

test('the plan warns of a successor that nothing judges', async () => {
  const rig = await Rig.with({ web: routed() });
  const site = routed({ deploy: { labels: { 'shoal.http.probe': 'off' } } });
  expect(JSON.stringify((await rig.plan({ site }, pruning)).Warnings)).toContain('with errors');
});
