// Plans and the timeline name a change as the user has written it.
import { expect, test } from 'vitest';

import { renderPlan } from '../../../../../cli/commands/stacks/render/stacks.ts';
import { readTimeline } from '../../../../../manager/reports/timeline/read-timeline.ts';
import { derivedChange } from '../../../../../manager/reports/timeline/spec-changes.ts';
import { context } from '../../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../../lib/manager/releases-rig.ts';

const shop = { host: 'shop.example.com', port: 80 };
const admin = { ...shop, name: 'admin', path: '/admin', forward_auth: 'login:4180/' };
const login = { 'x-shoal': { route: { host: 'login.example.com', port: 4180 } } };
const project = (route, keys = {}, more = {}) => ({
  login,
  web: { 'x-shoal': { route, ...more }, ...keys },
});

test('a plan names routes and the keys of the Compose file', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(project([shop]));
  const changes = async (...next) =>
    (await rig.plan(project(...next))).Services.find(({ Name }) => Name === 'web').Changes;
  expect(await changes([shop, admin])).toEqual([
    'adds the route shop.example.com/admin, with a login',
  ]);
  expect(await changes([{ ...shop, compress: true }])).toEqual([
    'route shop.example.com: +compress',
  ]);
  expect(await changes(null)).toEqual(['removes the route shop.example.com']);
  const keys = { shm_size: '1m', working_dir: '/app', stop_signal: 'SIGINT', labels: { a: 'b' } };
  expect(await changes([shop], keys, { logs: { keep: '1d' } })).toEqual([
    'labels +a',
    'shm_size changed',
    'x-shoal +logs.keep',
    'working_dir changed',
    'stop_signal changed',
  ]);
});

test("a new service's line has its routes or its schedule", async () => {
  const report = { 'x-shoal': { cron: { schedule: '@daily' } } };
  const text = renderPlan(await new ReleasesRig().plan({ ...project([admin]), report }));
  expect(text).toContain('replicas 1; the route shop.example.com/admin, with a login\n');
  expect(text).toMatch(/create job: image \S+, schedule "@daily"\n/);
});

test('a change without a key is named too', () => {
  const spec = (registryAuth) => ({ task: { container: { registryAuth } } });
  expect(derivedChange(spec('a'), spec('b'))).toBe('its registry login changes');
});

test('the timeline says that a service was stopped and started', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ web: {} });
  for (const value of ['true', 'false']) {
    const { id, current } = rig.named('web');
    const labels = new Map([...current.spec.labels, ['shoal.stopped', value]]);
    await rig.api.updateService(context, id, current.version, { ...current.spec, labels });
    rig.run(60_000);
  }
  const query = { sinceMs: 0, limit: Infinity };
  const { Entries } = readTimeline(rig.view, rig.fixture.store.timeline(), query);
  expect(Entries.map(({ Message }) => Message)).toEqual(
    expect.arrayContaining(['service shop_web was stopped', 'service shop_web was started']),
  );
});
