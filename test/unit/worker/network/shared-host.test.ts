// What the data plane keeps one stack from taking from the others on its host.
import { expect, it } from 'vitest';
import { newHttpRoute, newRouteGuards, newRouteSettings } from '../../../../proto/gen/specs.ts';
import { signal } from '../../../lib/worker/executor-world.ts';
import { serviceOf, topologyOf } from '../../../lib/worker/network-fixture.ts';
import {
  ingress,
  front,
  back,
  local,
  web,
  state,
  settleMs,
  serving,
} from '../../../lib/worker/network-host.ts';

it('removes the bridge of a chosen subnet when the last service leaves it', async () => {
  const { apply, networks, run, clock, bridges } = await serving();
  const chosen = { ...back, hasChosenSubnet: true };
  const topology = topologyOf([ingress, front, chosen]);
  await apply({ topology, put: [serviceOf(201, [front, chosen], [])] });
  await run(networks.ensure(chosen, signal));
  networks.forget();
  await clock.advance(settleMs);
  expect(bridges()).toContain('shoal_net_back');
  await apply({ put: [serviceOf(201, [front], [])] });
  await clock.advance(settleMs);
  expect(bridges()).not.toContain('shoal_net_back');
});

it.each([
  [['10.99.0.0/24'], [], true],
  [['192.0.2.0/24'], ['10.99.0.0/24'], true],
  [['192.0.2.0/24'], [], false],
  [[], ['10.99.0.0/24'], false],
])(
  'with allow %j and the trusted proxies %j, keeps containers on the local proxy: %s',
  async (allow, trustedProxies, isKept) => {
    const { apply, writes } = await serving();
    const routes = newRouteSettings({ httpPort: 80, httpsPort: 443, trustedProxies });
    const route = newHttpRoute({ guards: newRouteGuards({ allow }) });
    await apply({ topology: { ...state.topology, routes }, put: [{ ...web, route }] });
    expect(writes().includes('add element ip shoal guarded_ports { 80, 443 }')).toBe(isKept);
  },
);

it("keeps containers on the local proxy for a second route's allow", async () => {
  const { apply, writes } = await serving();
  const routes = newRouteSettings({ httpPort: 80, httpsPort: 443 });
  const moreRoutes = [newHttpRoute({ guards: newRouteGuards({ allow: ['10.99.0.0/24'] }) })];
  await apply({
    topology: { ...state.topology, routes },
    put: [{ ...web, route: newHttpRoute(), moreRoutes }],
  });
  expect(writes()).toContain('add element ip shoal guarded_ports { 80, 443 }');
});

it('isolates a local task until it has ended, also after the managers have given it up', async () => {
  const { apply, writes, isolated } = await serving();
  const changes = () => writes().filter((line) => line.includes('isolated'));
  await apply({
    put: [{ ...web, members: web.members.map((one) => ({ ...one, isIsolated: true })) }],
  });
  expect(changes()).toEqual(['add element ip shoal isolated { 10.49.0.11, 10.50.0.11 }']);
  isolated.push(local);
  await apply({ remove: [web.serviceId] });
  expect(changes()).toEqual([]);
  isolated.pop();
  await apply({ put: [web] });
  expect(changes()).toEqual(['delete element ip shoal isolated { 10.49.0.11, 10.50.0.11 }']);
});

it('isolates a task whose endpoints have not arrived yet', async () => {
  const { networks, run, writes, isolated } = await serving();
  isolated.push(local);
  await run(networks.isolate(signal));
  expect(writes()).toContain('add element ip shoal isolated { 10.49.0.11, 10.50.0.11 }');
});
