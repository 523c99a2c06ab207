// Releases of a site without visitors. The simulator and the real hosts cover the task that its node holds back.
import { expect, test } from 'vitest';

import { awaitedProbe } from '../../../../manager/releases/route-probes.ts';
import { routeFindings } from '../../../../manager/reports/problems/routes.ts';
import { TrafficMeter } from '../../../../worker/dataplane/http/traffic-meter.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const site = (tag, labels = {}, keys = {}) => ({
  web: { image: 'web:1', deploy: { labels: { 'shoal.http.host': 'a.test', ...labels } } },
  app: { image: `app:${tag}`, ...keys },
});

/** The site answers with the tag of its backend's image. */
class Rig extends ReleasesRig {
  probes = [];
  startProbe(_node, { probe }) {
    if (probe === undefined) return { outcome: this.isSilent ? 'pending' : 0 };
    this.probes.push(probe);
    return { outcome: this.answer ?? Number(/app:(\d+)/.exec(this.running().join())[1]) };
  }

  async release(services, more?) {
    const { Release } = await this.start(services, more);
    this.run(120_000);
    return await this.status(Release);
  }
}

test.each([
  [500, 'has answered GET / with status 500 instead of 302'],
  [0, 'has not answered GET /'],
])('a site that gives %i is rolled back, also by a new leader', async (status, text) => {
  const rig = new Rig();
  await rig.release(site(302));
  rig.losesLeaders = true;
  expect(await rig.release(site(status))).toMatchObject({
    State: 'rolled-back',
    Failure: { Cause: `the route of web ${text} since the release changed app` },
  });
});

test.each([
  ['a first release', [500], {}],
  ['a site that failed before', [502, 500], {}],
  ['a page that is gone', [200, 404], {}],
  ['max-errors=off', [200, 500], { 'shoal.update.max-errors': 'off' }],
])('%s only warns', async (_, tags, labels) => {
  const rig = new Rig();
  let status;
  for (const tag of tags) status = await rig.release(site(tag, labels));
  expect(status.State).toBe('succeeded');
  expect(status.Services.flatMap((one) => one.Warning ?? [])).toEqual([
    expect.stringContaining(`web answers GET / with status ${tags.at(-1)}`),
  ]);
});

test.each([
  ['a migration of a volume', 503, false],
  ['a silent node', 500, true],
])('a release outlasts %s', async (_, status, isSilent) => {
  const rig = new Rig();
  const keys = { volumes: [{ type: 'volume', source: 'data', target: '/data' }] };
  const more = { volumes: { data: { name: 'shop_data' } } };
  await rig.release(site(200, {}, keys), more);
  rig.isSilent = isSilent;
  expect(await rig.release(site(status, {}, keys), more)).toMatchObject({ State: 'running' });
  rig.answer = 200;
  rig.run(5000);
  expect(await rig.status(2)).toMatchObject({ State: 'succeeded' });
});

test("visitors do not end the migration of an image's volume", async () => {
  const rig = new Rig();
  rig.imageVolumes = { 'app:200': ['/data'], 'app:502': ['/data'] };
  await rig.release(site(200));
  await rig.start(site(502));
  const meter = new TrafficMeter(() => undefined);
  for (let second = 0; second < 200; second += 1) {
    if (second === 150) rig.answer = 200;
    rig.run(1000);
    meter.counter(rig.named('web').id, 1).answered(second < 155 ? 502 : 200, 5);
    rig.traffic.record({ nodeId: 'n1', source: rig }, meter.take(rig.nowMs, false), rig.nowMs);
  }
  expect((await rig.status(2)).State).toBe('succeeded');
});

test('a tmpfs does not prolong an outage', async () => {
  const rig = new Rig();
  const keys = { volumes: [{ type: 'tmpfs', target: '/tmp' }] };
  await rig.release(site(200, {}, keys));
  expect((await rig.release(site(502, {}, keys))).State).toBe('rolled-back');
});

test('a page that hangs fails a release with a short timeout', async () => {
  const rig = new Rig();
  await rig.release(site(200));
  const outcomes = [200, 0];
  rig.startProbe = (_, { probe }) => ({ outcome: probe ? (outcomes.shift() ?? 'pending') : 0 });
  const { State } = await rig.release(site(0), { options: { TimeoutSeconds: 60 } });
  expect(State).toBe('rolled-back');
});

test('a new task must pass its probe while the rollback restores a dependency', async () => {
  const rig = new Rig();
  const stack = (tag, image) => ({
    ...site(tag),
    web: { ...site(tag).web, image, depends_on: { app: { condition: 'service_started' } } },
  });
  await rig.release(stack(200, 'web:1'));
  await rig.release(stack(204, 'web:hang'), { options: { TimeoutSeconds: 130 } });
  const task = rig.view.tasksOfService(rig.named('web').id).find(({ byUpdate }) => byUpdate);
  rig.playsNodes = false;
  rig.run(20_000);
  expect((await rig.status(2)).State).toBe('rolling-back');
  expect(awaitedProbe(rig.view, task)).toMatchObject({ path: '/' });
});

test.each([
  [{ path: '/api' }, [{ host: 'a.test', path: '/api' }]],
  [{ path: '/api', 'strip-path': 'true' }, [{ path: '/' }]],
  [{ host: '*.a.test', probe: '/Up?db=1' }, [{ host: 'www.a.test', path: '/Up?db=1' }]],
  [{ probe: 'off' }, []],
])('the route %o gets the probes %o', async (keys, probes) => {
  const rig = new Rig();
  const labels = Object.entries(keys).map(([key, value]) => [`shoal.http.${key}`, value]);
  await rig.release(site(200, Object.fromEntries(labels)));
  expect(rig.probes).toMatchObject(probes);
});

test.each(['', 'login', '/a b', '/a\r\nb', '/é'])('the path %j is refused', async (path) => {
  const { Errors } = await new Rig().plan(site(200, { 'shoal.http.probe': path }));
  expect(Errors[0].Message).toContain('shoal.http.probe');
});

test('a route that begins to fail soon after a release names it', async () => {
  const rig = new Rig();
  await rig.release(site(200));
  const endedMs = Date.parse((await rig.release(site(204))).EndedAt);
  const streak = { errors: 3, abandoned: 0, taskless: 0, missing: 0 };
  const failingRoutes = [{ serviceId: rig.named('web').id, forMs: 0, streak }];
  const at = (ms) => routeFindings({ view: rig.view, nowMs: endedMs + ms, failingRoutes })[0];
  expect(at(60_000).cause).toContain('that began after release 2 of shop');
  expect(at(60_000).remedy).toContain('"shoal stack rollback shop"');
  for (const ms of [-60_000, 3_600_000]) expect(at(ms).cause).not.toContain('release');
});
