// Releases of a site without visitors. The simulator and the real hosts cover the task that its node holds back.
import { expect, test } from 'vitest';

import { awaitedProbes } from '../../../../manager/stacks/release/rules/route-probes.ts';
import { withReleaseOutages } from '../../../../manager/reports/problems/releases.ts';
import { routeFindings } from '../../../../manager/reports/problems/routes.ts';
import { newTaskReadiness, newTaskStatus, TaskState } from '../../../../proto/gen/objects.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';
import { TrafficMeter } from '../../../../worker/dataplane/http/traffic-meter.ts';
import { releaseSentence } from '../../../../manager/stacks/release/rules/state-change.ts';
import { Table } from '../../../../proto/gen/objects.ts';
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

  meter = new TrafficMeter(() => undefined);
  visit(seconds) {
    for (let second = 0; second < seconds; second += 1) {
      const { id, current } = this.named('web');
      for (let at = 0; at < 4; at += 1)
        this.meter.counter(id, current.version).answered(this.answer, 5);
      this.traffic.record(
        { nodeId: 'n1', source: this },
        this.meter.take(this.nowMs, false),
        this.nowMs,
      );
      this.run(1000);
    }
  }

  async release(services, more?) {
    const { Release } = await this.start(services, more);
    this.run(this.losesLeaders ? 160_000 : 120_000);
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
    Failure: {
      Cause: `the route of web ${text} since the release changed app (x-shoal.route.probe sets another path, or "off")`,
    },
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

async function updatingWriter(order, status, next = order === 'stop-first' ? 'web:2' : 'web:hang') {
  const rig = Object.assign(new Rig(), { answer: 200 });
  const web = (image) => ({
    image,
    volumes: [{ type: 'volume', source: 'data', target: '/data' }],
    deploy: { ...site(0).web.deploy, update_config: { order } },
  });
  const more = { volumes: { data: { name: 'shop_data' } } };
  await rig.release({ web: web('web:1') }, more);
  rig.visit(30);
  await rig.start({ web: web(next) }, more);
  rig.run(2000);
  return Object.assign(rig, { answer: status });
}

test.each([
  [503, 400, 'succeeded'],
  [503, 700, 'rolled-back'],
  [500, 30, 'rolled-back'],
])('a writer that gives its visitors %i for %i s is %s', async (status, seconds, state) => {
  const rig = await updatingWriter('stop-first', status);
  rig.visit(seconds);
  rig.answer = 200;
  rig.visit(60);
  expect((await rig.status(2)).State).toBe(state);
});

test.each([
  [503, 'running'],
  [500, 'rolled-back'],
])('a writer that its node holds for status %i is %s after 150 s', async (status, state) => {
  const rig = await updatingWriter('start-first', status);
  const { id } = rig.view.tasks().find(({ byUpdate }) => byUpdate);
  const readiness = newTaskReadiness({ obstacle: 'route', detail: 'fails' });
  const value = newTaskStatus({ state: TaskState.starting, readiness });
  rig.fixture.change({ ops: [putValue(id, { kind: 'taskStatus', value })] });
  rig.run(150_000);
  expect((await rig.status(2)).State).toBe(state);
});

test('a site that its release keeps down is named after 30 s, with the way back', async () => {
  const rig = await updatingWriter('stop-first', 200, 'web:hang');
  const said = async () => ({
    outage: (await rig.status(2)).Services[0].Outage,
    problems: withReleaseOutages({ view: rig.view, nowMs: rig.fixture.wallMs }, []),
  });
  rig.run(25_000);
  expect(await said()).toEqual({ outage: undefined, problems: [] });
  rig.run(5000);
  const Cause = 'the site a.test is down during release 2 of stack shop';
  const remedy = expect.stringContaining('to go back now, run "shoal stack rollback shop"');
  expect(await said()).toMatchObject({
    outage: { Cause, Remedy: remedy },
    problems: [
      { kind: 'service-down', cause: expect.stringContaining(`${Cause}: 0 of 1`), remedy },
    ],
  });
});

test('a site whose old task serves is named only if it has begun to fail requests', async () => {
  const rig = new Rig();
  await rig.release(site(200));
  await rig.release({ ...site(200), web: { ...site(200).web, image: 'web:hang' } });
  const causes = (...times) => {
    const failingRoutes = times.map((forMs) => ({ serviceId: rig.named('web').id, forMs }));
    const sources = { view: rig.view, nowMs: rig.fixture.wallMs, failingRoutes };
    return withReleaseOutages(sources, []).map(({ cause }) => cause);
  };
  expect([causes(), causes(10_000), causes(600_000)].flat()).toEqual([]);
  expect(causes(40_000)).toEqual([
    expect.stringContaining('a.test fails requests during release 2'),
  ]);
});

test.each([500, 0])('a site without visitors is named while its probes get %i', async (status) => {
  const rig = new Rig();
  await rig.release(site(200));
  await rig.start(site(status));
  const outages = async () =>
    (await rig.status(2)).Services.flatMap(({ Outage }) => Outage?.Cause ?? []);
  rig.run(25_000);
  expect(await outages()).toEqual([]);
  rig.run(25_000);
  expect(await outages()).toEqual([expect.stringContaining('a.test fails requests')]);
  rig.answer = 200;
  rig.run(5000);
  expect(await rig.status(2)).toMatchObject({ State: 'succeeded' });
});

test('the plan says that no probe follows a removal', async () => {
  const rig = new Rig();
  await rig.release(site(200));
  const { Warnings } = await rig.plan({ web: site(200).web }, { options: { Prune: true } });
  expect(JSON.stringify(Warnings)).toMatch(/removes app after .* check web/);
  const { web, app } = site(200);
  expect((await rig.plan({ site: web, app })).Errors[0].Message).toContain('pass --prune');
  const renamed = await rig.plan({ site: web, app }, { options: { Prune: true } });
  expect([renamed.Errors, JSON.stringify(renamed.Warnings)]).toEqual([
    [],
    expect.not.stringContaining('removes'),
  ]);
});

test.each([0, 60])(
  'a renamed service that fails does not get the route, after %i s of visits',
  async (seconds) => {
    const rig = Object.assign(new Rig(), { answer: 200 });
    await rig.release({ web: { ...site(0).web, image: 'app:200' } });
    rig.visit(seconds);
    rig.startProbe = (_, { taskId = '' }) => ({
      outcome: Number(rig.view.task(taskId)?.revision.spec.task.container.image.slice(4, 7) ?? 0),
    });
    const renamed = (image) =>
      rig.release({ site: { ...site(0).web, image } }, { options: { Prune: true } });
    expect((await renamed('app:500')).State).toBe('rolled-back');
    expect(rig.named('web').current.spec.route.hosts).toEqual(['a.test']);
    expect((await renamed('app:204')).State).toBe('succeeded');
  },
);

test('a tmpfs does not prolong an outage', async () => {
  const rig = new Rig();
  const keys = { volumes: [{ type: 'tmpfs', target: '/tmp' }] };
  await rig.release(site(200, {}, keys));
  expect((await rig.release(site(502, {}, keys))).State).toBe('rolled-back');
});

test.each([[200, 0], [200]])(
  'a page that hangs fails a short timeout (%#)',
  async (...outcomes) => {
    const rig = new Rig();
    await rig.release(site(200));
    rig.startProbe = (_, { probe }) => ({ outcome: probe ? (outcomes.shift() ?? 'pending') : 0 });
    const { State } = await rig.release(site(0), { options: { TimeoutSeconds: 60 } });
    expect(State).toBe('rolled-back');
  },
);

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
  expect(awaitedProbes(rig.view, task)).toMatchObject([{ path: '/' }]);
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

test.each([
  [200, {}, undefined],
  [500, {}, 'web answers GET / with status 500'],
  [0, {}, 'web does not answer GET /'],
  ['pending', {}, undefined],
  [500, { 'shoal.http.probe': 'off' }, undefined],
])('a requested rollback whose busy site gives %s stays (%o)', async (answer, labels, text) => {
  const rig = Object.assign(new Rig(), { answer: 200 });
  for (const tag of [200, 204]) await rig.release(site(tag, labels));
  rig.visit(90);
  rig.answer = answer;
  await rig.api.stacks.rollBack(rig.caller, 'shop', {});
  rig.run(30_000);
  const { State, SiteFailure } = await rig.status(3);
  expect([State, SiteFailure]).toEqual(['succeeded', text]);
  const release = rig.view.row(Table.stacks, 'shop').releases.history.at(-1);
  expect(/\(but (.*)\)/.exec(releaseSentence('shop', release))?.[1]).toBe(text);
  expect(rig.running()).toContain('app app:200');
});

test.each([
  [undefined, undefined],
  [500, 'web answers GET / with status 500'],
])("a failed release's rollback probes the restored site (%s)", async (answer, text) => {
  const rig = new Rig();
  await rig.release(site(200));
  await rig.start(site(500));
  rig.run(20_000);
  rig.answer = answer;
  rig.run(120_000);
  const { State, SiteFailure } = await rig.status(2);
  expect([State, SiteFailure]).toEqual(['rolled-back', text]);
});

test.each([
  ['requested', 500],
  ['requested', 0],
  ['automatic', 500],
])(
  'status names a site that fails after a rollback (%s, %i) until it passes',
  async (how, status) => {
    const rig = Object.assign(new Rig(), { answer: 200 });
    const routed = (host, labels) => ({ labels: { 'shoal.http.host': host, ...labels } });
    const project = (tag) => ({
      web: { image: `web:${tag}`, deploy: routed('a.test') },
      unprobed: { image: `web:${tag}`, deploy: routed('b.test', { 'shoal.http.probe': 'off' }) },
    });
    await rig.release(project(1));
    if (how === 'requested') {
      await rig.release(project(2));
      await rig.api.stacks.rollBack(rig.caller, 'shop', {});
    } else {
      await rig.start({ ...project(2), app: { image: 'app:crash' } });
      rig.run(1000);
    }
    rig.answer = status;
    rig.run(300_000);
    const number = how === 'requested' ? 3 : 2;
    const problems = () => routeFindings({ view: rig.view, nowMs: rig.fixture.wallMs });
    const cause = `the route of service shop_web has failed GET / since the rollback in release ${number} of shop`;
    expect(problems()).toMatchObject([{ kind: 'route-failing', cause }]);
    const { Services, SiteFailure } = await rig.status(number);
    expect(Services.flatMap((one) => one.Warning ?? [])).toEqual(
      how === 'requested' ? [expect.stringMatching(/^unprobed .* only its port was checked$/)] : [],
    );
    rig.newLeader();
    rig.answer = 200;
    rig.run(30_000);
    expect([problems(), (await rig.status(number)).SiteFailure]).toEqual([[], SiteFailure]);
    const sent = rig.probes.length;
    rig.run(60_000);
    expect(rig.probes).toHaveLength(sent);
  },
);
