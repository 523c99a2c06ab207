// Releases of services without a health check: a backend behind another service's route, and one-shots.
import { expect, test } from 'vitest';

import { runSteps } from '../../../../common/pure/steps.ts';
import { conditionOf } from '../../../../manager/stacks/release/rules/condition.ts';
import { explainService } from '../../../../manager/reports/explain/explain-service.ts';
import { serviceFindings } from '../../../../manager/reports/problems/services.ts';
import { routeFindings } from '../../../../manager/reports/problems/routes.ts';
import { TaskState } from '../../../../proto/gen/objects.ts';
import { TrafficMeter } from '../../../../worker/dataplane/http/traffic-meter.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { FailingRoutes } from '../../../../manager/traffic/failing-routes.ts';
import { newVersionTraffic } from '../../../../proto/gen/traffic.ts';

const labels = { 'shoal.http.host': 'a.test', 'shoal.http.port': '80' };
const site = (tag) => ({
  proxy: { image: 'proxy:1', deploy: { labels } },
  app: { image: `app:${tag}` },
});

/** Releases `app:2` while a client asks the proxy every two seconds. `statusAt` gets the seconds since the release began. */
async function release(statusAt, next = site(2)) {
  const rig = new ReleasesRig();
  await rig.deploy(site(1));
  const meter = new TrafficMeter(() => undefined);
  let started;
  for (let second = -20; ; second += 1) {
    if (second === 0) started = await rig.start(next);
    const code = second % 2 === 0 ? statusAt(second) : undefined;
    if (code !== undefined) meter.counter(rig.named('proxy').id, 1).answered(code, 5);
    rig.traffic.record({ nodeId: 'n1', source: rig }, meter.take(rig.nowMs, false), rig.nowMs);
    rig.run(1000);
    const status = started && (await rig.status(started.Release));
    if (status?.EndedAt !== undefined) return { ...status, second, running: rig.running() };
  }
}

test('a backend that breaks the route of another service is rolled back', async () => {
  const { State, Failure, running } = await release((second) => (second > 1 ? 502 : 200));
  expect([State, running]).toEqual(['rolled-back', ['app app:1', 'proxy proxy:1']]);
  expect(Failure.Cause).toMatch(
    /^the route of proxy has failed \d+ of its last \d+ requests since the release changed app/,
  );
});

test.each([
  ['starts slowly', (second) => (second > 1 && second < 40 ? 502 : 200), [40, 45]],
  ['works', () => 200, [0, 10]],
  ['was broken before', () => 502, [0, 10]],
  [
    'has one error, and no more clients',
    (second) => (second > 6 ? undefined : second === 6 ? 500 : 200),
    [6, 70],
  ],
])('the release of a backend that %s succeeds', async (_, statusAt, [earliest, latest]) => {
  const { State, second } = await release(statusAt);
  expect(State).toBe('succeeded');
  expect(second).toBeGreaterThanOrEqual(earliest);
  expect(second).toBeLessThanOrEqual(latest);
});

test('a release that scales the backend to 0 succeeds', async () => {
  const next = { ...site(1), app: { image: 'app:1', scale: 0 } };
  expect(await release((second) => (second >= 0 ? 502 : 200), next)).toMatchObject({
    State: 'succeeded',
  });
});

test('the verdict says that a routed service had no request', async () => {
  const next = { ...site(1), proxy: { image: 'proxy:2', deploy: { labels } } };
  const warnings = async (statusAt) =>
    (await release(statusAt, next)).Services.flatMap((one) => one.Warning ?? []);
  expect(await warnings(() => undefined)).toEqual([
    expect.stringContaining('proxy had no request'),
  ]);
  expect(await warnings(() => 200)).toEqual([]);
});

test('a failing route names a service that is younger than its task', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ proxy: site(1).proxy });
  await rig.deploy(site(1));
  const streak = { errors: 3, abandoned: 0, taskless: 0, missing: 0 };
  const failingRoutes = [{ serviceId: rig.named('proxy').id, forMs: 0, streak }];
  expect(routeFindings({ view: rig.view, nowMs: 0, failingRoutes })).toMatchObject([
    {
      cause: expect.stringContaining('shop_app was created after shop_proxy had started'),
      remedy: expect.stringContaining('shoal service update --force shop_proxy'),
    },
  ]);
});

test('a one-shot that exits with 0 replaces a version that is still running', async () => {
  const rig = new ReleasesRig();
  const stack = (image) => ({ migrate: { image }, web: { image: 'web:1' } });
  await rig.deploy(stack('one:exit'));
  const { Release } = await rig.start(stack('two:hang'), { options: { TimeoutSeconds: 20 } });
  rig.run(60_000);
  expect((await rig.status(Release)).State).toBe('rolled-back');
  expect(
    rig
      .tasks(rig.named('migrate').id)
      .filter(({ desiredState }) => desiredState <= TaskState.running),
  ).toEqual([]);
});

test('a worker whose new version exits with 0 at once is rolled back', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ worker: { image: 'worker:1' } });
  expect(await rig.deploy({ worker: { image: 'worker:exit' } })).toMatchObject({
    State: 'rolled-back',
  });
});

test('a version that was rolled back can be released again', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ web: { image: 'web:1' } });
  const next = { web: { image: 'web:hang' } };
  await rig.start(next, { options: { TimeoutSeconds: 20 } });
  rig.run(60_000);
  const { Release } = await rig.start(next);
  const change = rig.fixture.change.bind(rig.fixture);
  const seen = [];
  rig.fixture.change = (set) => {
    const result = change(set);
    seen.push(conditionOf(rig.view, rig.named('web'), { sinceRevision: Infinity, nowMs: 0 }).state);
    return result;
  };
  rig.run(5000);
  expect(seen).toContain('starting');
  expect(seen).not.toContain('failed');
  expect((await rig.status(Release)).State).toBe('running');
});

test('a new task hides no outage of its route before the release has ended', async () => {
  const rig = new ReleasesRig();
  const routes = new FailingRoutes({ read: () => ({ sum: { requests: 0, errors: 0 } }) });
  const failing = () => routes.list(rig.view, rig.nowMs, rig.fixture.wallMs);
  rig.playsNodes = false;
  const started = await rig.start({ web: { deploy: { labels: { 'shoal.http.host': 'a.test' } } } });
  rig.run(1000);
  const failure = newVersionTraffic({ serviceId: rig.named('web').id, requests: 1, errors: 1 });
  for (let visit = 0; visit < 3; visit += 1) {
    routes.note(rig.view, failure, rig.nowMs);
    rig.run(30_000);
  }
  rig.playsNodes = true;
  rig.run(1000);
  expect([rig.running(), failing()].map(({ length }) => length)).toEqual([1, 1]);
  await rig.finish(started);
  expect(failing()).toEqual([]);
});

const neededAs = (condition) => ({ depends_on: { one: { condition, required: true } } });

test.each([
  ['runs a database server', { image: 'redis:7' }, {}, 1, true],
  ['has a route', { deploy: { labels } }, {}, 1, true],
  ['has a published port', { ports: [{ target: 80, published: '80' }] }, {}, 1, true],
  ['has a health check', { healthcheck: { test: ['CMD', 'true'] } }, {}, 6, true],
  [
    'is a setup script with a health check',
    { healthcheck: { test: ['CMD', 'true'] } },
    neededAs('service_healthy'),
    1,
    false,
  ],
  [
    'sets a database up',
    { image: 'postgres:17', command: ['chown', '-R', 'postgres', '/data'] },
    {},
    1,
    false,
  ],
  ['must be healthy for another', {}, neededAs('service_healthy'), 6, true],
  ['has run for long, and another depends on it', {}, neededAs('service_started'), 6, true],
  ['is a migration in a plain depends_on', {}, neededAs('service_started'), 1, false],
  ["runs a database's client", { image: 'postgres:17', command: ['psql'] }, {}, 1, false],
  ['shows no sign of a server', {}, {}, 6, false],
])('the exit with 0 of a service that %s', async (_, one, web, minutes, isProblem) => {
  const rig = new ReleasesRig();
  await rig.deploy({ one, web });
  rig.run(minutes * 60_000);
  rig.report(rig.tasks(rig.named('one').id)[0], TaskState.complete);
  rig.run(2000);
  const problems = () => runSteps(serviceFindings({ view: rig.view, nowMs: rig.fixture.wallMs }));
  const remedy = expect.stringContaining('"shoal service update --force shop_one"');
  expect(problems()).toMatchObject(isProblem ? [{ kind: 'service-down', remedy }] : []);
  const { State } = explainService(rig.view, rig.named('one'), rig.fixture.wallMs);
  expect(State).toBe(isProblem ? 'blocked' : 'converged');
  await rig.deploy({ one: { ...one, scale: 0 }, web });
  expect(problems()).toEqual([]);
});

test('a forced update starts a server that has exited with 0, as its remedy says', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ redis: {} });
  const { id, current } = rig.named('redis');
  rig.report(rig.tasks(id)[0], TaskState.complete);
  rig.run(2000);
  expect(rig.running()).toEqual([]);
  rig.update(id, { ...current.spec, task: { ...current.spec.task, forceUpdate: 1 } });
  rig.run(10_000);
  expect(rig.running()).toEqual(['redis redis:1']);
});
