// A service with several routes, through the real API and deciders.
import { expect, test } from 'vitest';

import { endpointSetOf } from '../../../../manager/agents/dispatcher/endpoint-set.ts';
import { certificateSources } from '../../../../manager/https/sources.ts';
import { routeFindings } from '../../../../manager/reports/problems/routes.ts';
import { FailingRoutes } from '../../../../manager/traffic/failing-routes.ts';
import { newRouteSettings } from '../../../../proto/gen/specs.ts';
import { proxyRoutes } from '../../../../worker/dataplane/http/proxy-routes.ts';
import { TrafficMeter } from '../../../../worker/dataplane/http/traffic-meter.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const api = { host: 'a.test', port: 80 };
const ui = { name: 'ui', host: 'b.test', port: 81 };
const allow = '192.0.2.1';
const site = (route, keys = {}) => ({ web: { 'x-shoal': { route }, ...keys } });

/** Port 81 fails on a task of `web:bad`, and on every task while `app:bad` runs. */
class Rig extends ReleasesRig {
  meter = new TrafficMeter(() => undefined);
  failing = new FailingRoutes(this.traffic);

  statusOf(taskId, port) {
    const { image } = this.view.task(taskId).revision.spec.task.container;
    const isBad = image.includes('bad') || this.running().includes('app app:bad');
    return port === 81 && isBad ? 500 : 200;
  }

  startProbe(_node, { taskId, probe }) {
    return { outcome: probe ? this.statusOf(taskId, probe.port) : 0 };
  }

  get set() {
    return endpointSetOf(this.view, this.named('web').id, 1);
  }

  get routes() {
    return proxyRoutes([this.set], newRouteSettings()).routes;
  }

  get ports() {
    return Object.fromEntries(
      this.routes.map(({ hosts, backends }) => [hosts[0], backends.map(({ port }) => port)]),
    );
  }

  /** The first route gets 200 times the requests of the second. */
  visit(seconds) {
    for (let second = 0; second < seconds; second += 1) {
      for (const { serviceId, name, backends } of this.routes)
        for (const { taskId, port, specVersion } of backends) {
          const status = this.statusOf(taskId, port);
          for (let left = name === '' ? 400 : 2; left > 0; left -= 1)
            this.meter.counter(serviceId, specVersion, name).answered(status, 5);
        }
      const report = this.meter.take(this.nowMs, false);
      this.traffic.record({ nodeId: 'n1', source: this }, report, this.nowMs);
      for (const one of report.versions) this.failing.note(this.view, one, this.nowMs);
      this.noteTraffic(this.named('web'));
      this.run(1000);
    }
  }

  async errorsOf(services) {
    return (await this.plan(services)).Errors.map(({ Message }) => Message).join();
  }
}

test('each route has its own port, certificate and guards', async () => {
  const rig = new Rig();
  await rig.deploy(site([api, { ...ui, tls: 'internal', allow, timeout: '5m' }]));
  expect(rig.ports).toEqual({ 'a.test': [80], 'b.test': [81] });
  expect(rig.routes).toMatchObject([
    { guards: undefined, timeoutMs: 0 },
    { guards: { allow: [allow] }, timeoutMs: 300_000 },
  ]);
  expect([...certificateSources(rig.view).keys()]).toEqual(['b.test']);
  const [first, second] = await rig.api.routes.list(context);
  expect(first).not.toHaveProperty('Name');
  expect(second).toMatchObject({
    Name: 'ui',
    URLs: ['https://b.test/'],
    Guards: [`allow=${allow}`],
    TimeoutSeconds: 300,
  });
  // An older node reads only these.
  expect(rig.set.endpoints).toMatchObject([{ routePort: 0, guardedRoutePort: 0, canaryPort: 0 }]);
});

test('another order restarts nothing, and keeps each host on its port', async () => {
  const rig = new Rig();
  const other = { ...ui, name: undefined, allow };
  await rig.deploy(site([api, other]));
  expect((await rig.plan(site([other, api]))).Warnings).toEqual([]);
  await rig.deploy(site([other, api]));
  expect(rig.ports).toEqual({ 'a.test': [80], 'b.test': [81] });
  expect(rig.started).toHaveLength(1);
});

test.each([
  ['keeps its port', [api, { ...ui, port: 82 }], { 'b.test': [81] }],
  ['does not serve a new port', [api, { ...ui, host: 'c.test', port: 82 }], { 'c.test': [0] }],
  [
    'does not open a guarded port',
    [
      { ...api, port: 81, allow },
      { ...ui, port: 82 },
    ],
    { 'b.test': [0] },
  ],
])('an old task %s', async (_, routes, ports) => {
  const rig = new Rig();
  await rig.deploy(site([api, ui]));
  await rig.start(site(routes, { image: 'web:hang' }));
  rig.run(5000);
  expect(rig.ports).toMatchObject(ports);
});

test("an open route that takes a guarded one's port does not reach it on an old task", async () => {
  const rig = new Rig();
  await rig.deploy(site([api, { ...ui, allow }]));
  await rig.start(
    site(
      [
        { ...api, port: 81 },
        { ...ui, port: 82, allow },
      ],
      { image: 'web:hang' },
    ),
  );
  rig.run(5000);
  expect(rig.ports).toEqual({ 'a.test': [80], 'b.test': [81] });
});

test.each([
  ['start-first', false],
  ['stop-first', true],
])('the plan of a %s update says that it cuts slow requests: %s', async (order, cuts) => {
  const rig = new Rig();
  const route = { ...api, timeout: '5m' };
  const deploy = { update_config: { order } };
  await rig.deploy(site(route, { deploy }));
  const { Warnings } = await rig.plan(site(route, { deploy, image: 'web:2' }));
  expect(Warnings.some(({ Message }) => Message.includes('stop_grace_period'))).toBe(cuts);
});

test('a canary is one on every route', async () => {
  const rig = new Rig();
  const labels = { 'shoal.update.canary': '10%:manual' };
  await rig.deploy(site([api, ui], { labels }));
  await rig.start(site([api, ui], { labels, image: 'web:2' }));
  rig.run(5000);
  const canaries = rig.routes.flatMap(({ backends }) => backends.filter(({ port }) => port === 0));
  expect(canaries.map(({ canaryPort }) => canaryPort)).toEqual([80, 81]);
});

test.each([
  [{ host: 'A.test' }, 'shoal.http.host and shoal.http.ui.host both claim a.test/'],
  [{ redirect_from: 'a.test' }, 'both claim a.test/'],
  [{ host: 'taken.test' }, 'label shoal.http.ui.host: service blog_web already has'],
  [{ auth: 'secret:none' }, 'label shoal.http.ui.auth: secret none not found'],
  [{ probe: 'x' }, 'label shoal.http.ui.probe'],
  ...['', '0s', '300', '61m', '-5s'].map((timeout) => [
    { timeout },
    'label shoal.http.ui.timeout: must be a duration from 1s to 1h',
  ]),
])('a second route with %j is refused', async (keys, message) => {
  const rig = new Rig();
  await rig.start(site([{ host: 'blog.test' }, { host: 'taken.test' }]), { name: 'blog' });
  rig.run(5000);
  expect(await rig.errorsOf(site([api, { ...ui, ...keys }]))).toContain(message);
});

test('a plan asks when a guarded path falls to the open route', async () => {
  const rig = new Rig();
  await rig.deploy(site([api, { ...api, path: '/admin', allow }]));
  expect((await rig.plan(site(api))).Questions).toEqual([
    { ID: 'open/web', Text: expect.stringContaining('a.test/admin'), Consent: 'explicit' },
  ]);
});

test('a renamed service gets all routes', async () => {
  const rig = new Rig();
  await rig.deploy({ old: site([api, ui]).web });
  await rig.deploy(site([api, ui]), { options: { Prune: true } });
  expect(rig.ports).toEqual({ 'a.test': [80], 'b.test': [81] });
});

test('probes fail a release that breaks only the second route, also under new leaders', async () => {
  const rig = new Rig();
  await rig.deploy(site([api, ui]));
  rig.losesLeaders = true;
  await rig.start(site([api, ui], { image: 'web:bad' }));
  rig.run(180_000);
  const { State, Failure } = await rig.status(2);
  expect(State).toBe('rolled-back');
  expect(Failure.Cause).toMatch(/"ui" of web .* 500 instead of 200.*x-shoal\.route\.probe/);
});

test.each([
  ['web', 'start-first', 'on the route "ui", the new tasks failed'],
  ['web', 'stop-first', 'on the route "ui", the new tasks failed'],
  ['app', 'start-first', 'the route "ui" of web has failed'],
])('a busy route does not hide that %s (%s) breaks the other', async (name, order, cause) => {
  const rig = new Rig();
  const services = {
    ...site([api, { ...ui, probe: 'off' }], { deploy: { update_config: { order } } }),
    app: {},
  };
  await rig.deploy(services);
  rig.visit(30);
  await rig.start({ ...services, [name]: { ...services[name], image: `${name}:bad` } });
  rig.visit(130);
  expect(await rig.status(2)).toMatchObject({
    State: 'rolled-back',
    Failure: { Cause: expect.stringContaining(cause) },
  });
});

test('a route that failed before shows in the status, and fails no release', async () => {
  const rig = new Rig();
  const deploy = { update_config: { order: 'stop-first' } };
  await rig.deploy(site([api, ui], { image: 'web:bad', deploy }));
  rig.visit(30);
  const failingRoutes = rig.failing.list(rig.view, rig.nowMs, 0);
  expect(routeFindings({ view: rig.view, nowMs: 0, failingRoutes })).toMatchObject([
    { cause: expect.stringContaining('the route "ui" of service shop_web fails 100%') },
  ]);
  await rig.start(site([api, ui], { image: 'web:bad2', deploy }));
  rig.visit(130);
  expect(await rig.status(2)).toMatchObject({ State: 'succeeded' });
});
