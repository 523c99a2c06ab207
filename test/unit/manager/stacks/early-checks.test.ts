/** Health checks ahead of the engine, with the managers' deciders and one agent's task runners together on virtual time. */
import { afterEach, beforeEach, expect, test } from 'vitest';

import { serviceFindings } from '../../../../manager/reports/problems/services.ts';
import { servesTraffic } from '../../../../manager/specs/tasks/serving.ts';
import { isStopped } from '../../../../manager/store/replicas.ts';
import { reportOf, statusIn } from '../../../../worker/agent/task-reports.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { RunnerNode } from '../../../lib/manager/runner-node.ts';
import { failureIn } from '../../../../manager/orchestrator/update/slot-progress.ts';
import { TaskState } from '../../../../proto/gen/objects.ts';

let rig, clock, node, executor;
/** What every container does now. */
let program;
/** When each early check began. */
let checks;
let polls;

const listener = (port, scope = 'any') => ({ port, scope, isIpv6: false, queued: 0 });
const engineChecks = { failures: 0, retries: 3, startPeriodMs: 0, startIntervalMs: 0 };

beforeEach(async () => {
  [rig, clock, checks, polls] = [new ReleasesRig(), new VirtualClock(), [], 0];
  rig.playsNodes = false;
  clock.wallMs = () => rig.fixture.wallMs;
  program = { listeners: [listener(80)], check: async () => true, engine: {} };
  node = new RunnerNode(rig, clock, 'n1');
  node.sockets = {
    listeners: async () => program.listeners,
    activity: () => ((polls += 1), JSON.stringify(program.listeners)),
    accepts: async () => true,
    statusOf: async () => 200,
  };
  executor = Object.assign(node.executor, {
    startHealth: 'starting',
    missingCheckProgram: async () => '',
    checkHealth: (id, signal) => (checks.push(clock.nowMs()), program.check(signal)),
  });
  const inspect = executor.inspect.bind(executor);
  executor.inspect = async (id, signal) => {
    const view = await inspect(id, signal);
    return view && { ...view, checks: { ...engineChecks, ...program.engine } };
  };
  await restartDaemon();
});
afterEach(() => node.group[Symbol.asyncDispose]());

async function restartDaemon() {
  await node.group[Symbol.asyncDispose]();
  for (const [id, status] of node.statuses) node.statuses.set(id, statusIn(reportOf(id, status)));
  node.start();
}

async function pass(seconds) {
  for (let step = 0; step < 4 * seconds; step += 1) {
    await clock.settle();
    rig.advance(250);
    await clock.advance(250);
    node.exchange();
    rig.run();
  }
}

const placement = { constraints: ['node.id==n1'] };
const healthcheck = { test: ['CMD', '/health'], interval: '30s' };
const plain = { restart: 'always', healthcheck, deploy: { placement } };
const labels = { 'shoal.http.host': 'a.test', 'shoal.http.port': '80' };
const routed = { ...plain, deploy: { placement, labels } };
const published = { ...plain, ports: [{ target: 80, published: '8080' }] };
const newest = () => rig.tasks(rig.named('web').id).at(-1);
const isReady = () => servesTraffic(newest());
const hangs = (signal) => clock.sleep(3_600_000, signal);

/** Returns a function that gives the release's state. */
async function start(web, seconds, others = {}) {
  const { Release } = await rig.start({ web: { image: 'web:1', ...web }, ...others });
  await pass(seconds);
  return async () => (await rig.status(Release)).State;
}

async function update(web, seconds) {
  expect(await (await start(web, 10))()).toBe('succeeded');
  return await start({ ...web, image: 'web:2' }, seconds);
}

async function engineSays(health, failures, seconds = 2) {
  program.engine = { failures };
  executor.change(newest().id, { health });
  await pass(seconds);
}

test.each([
  ['its route', routed, [listener(9100), listener(80, 'loopback')]],
  ['its published port', published, [listener(9100)]],
  ['any port', plain, [listener(22), listener(5432, 'loopback')]],
])('the checks wait minutes for %s, and leave an idle node', async (_, web, others) => {
  program.listeners = others;
  const state = await start(web, 300);
  expect([checks, isReady()]).toEqual([[], false]);
  program.listeners = [...others, listener(80)];
  await pass(0.5);
  expect([checks.length, isReady(), await state()]).toEqual([1, true, 'running']);
  await pass(6);
  expect(await state()).toBe('succeeded');
  await engineSays('healthy', 0);
  const before = [checks.length, polls];
  await pass(100);
  expect([checks.length, polls]).toEqual(before);
});

test.each([
  ["in the host's network", { network_mode: 'host' }, {}, {}],
  ['with a sidecar', {}, { side: { image: 'side:1', network_mode: 'service:web' } }, {}],
  ['with a start interval that it applies', {}, {}, { startIntervalMs: 1, startPeriodMs: 1 }],
])('only the engine checks a container %s', async (_, keys, others, engine) => {
  program.engine = engine;
  await start({ ...plain, ...keys }, 20, others);
  expect([checks, isReady()]).toEqual([[], false]);
  await engineSays('healthy', 0);
  expect(isReady()).toBe(true);
});

test('a start interval that the engine ignores paces the checks', async () => {
  program.check = async () => false;
  await start({ ...plain, healthcheck: { ...healthcheck, start_interval: '7s' } }, 6);
  expect(checks).toEqual([]);
  await pass(18);
  expect(checks.map((atMs) => atMs - checks[0])).toEqual([0, 7000, 14_000]);
});

test('failed checks count for nothing, back off and end', async () => {
  program.check = async () => false;
  const state = await start(plain, 200);
  expect([checks.length, newest().error, await state()]).toEqual([35, '', 'running']);
  expect(checks.at(-1) - checks.at(-2)).toBeGreaterThan(3000);
});

test.each([
  ['hangs', hangs],
  ['has outlasted its timeout', async () => undefined],
])('a check that %s is the last one, and does not hold up the runner', async (_, check) => {
  program.check = check;
  await start(plain, 100);
  await engineSays('healthy', 0);
  expect([checks.length, isReady()]).toEqual([1, true]);
});

test('no check begins during a pause', async () => {
  program.listeners = [];
  await start(plain, 3);
  executor.change(newest().id, { isPaused: true });
  await pass(1);
  program.listeners = [listener(80)];
  await pass(20);
  expect(checks).toEqual([]);
  executor.change(newest().id, { isPaused: undefined, health: 'unknown' });
  await pass(1);
  expect(isReady()).toBe(true);
  executor.change(newest().id, { isPaused: true, health: 'starting' });
  await pass(20);
  expect([checks.length, isReady()]).toEqual([1, true]);
});

test('a passed check ends with its run, and the next run gets traffic once it passes', async () => {
  await start(routed, 10);
  const { id } = newest();
  program.check = async () => false;
  program.listeners = [];
  executor.change(id, { state: 'exited', exitCode: 1, health: 'unhealthy' });
  await pass(20);
  program.listeners = [listener(80)];
  await pass(0.5);
  expect([executor.containers.get(id).state, isReady()]).toEqual(['running', false]);
  program.check = async () => true;
  await pass(0.5);
  expect([newest().id, isReady()]).toEqual([id, true]);
});

test("the engine's failures before the pass do not count, also for the next daemon", async () => {
  program.listeners = [];
  await start(plain, 3);
  await engineSays('unhealthy', 5);
  program.listeners = [listener(80)];
  await pass(1);
  expect(isReady()).toBe(true);
  await restartDaemon();
  await engineSays('unhealthy', 7, 40);
  expect([isReady(), newest().restart]).toEqual([true, undefined]);
  // The engine sends no event for a further failure.
  program.engine = { failures: 8 };
  await pass(2);
  expect(newest().restart).toMatchObject({ exits: 1, errorCode: 'ended-unhealthy' });
});

test('a restart of the daemon during the watch changes nothing', async () => {
  const state = await update(routed, 3);
  expect(isReady()).toBe(true);
  await restartDaemon();
  await pass(10);
  expect([isReady(), newest().restart, await state()]).toEqual([true, undefined, 'succeeded']);
});

test('a new service is watched for a crash after an early check', async () => {
  const state = await start(plain, 0);
  for (let run = 0; run < 150 && (await state()) === 'running'; run += 1) {
    await pass(3);
    if (isReady()) executor.change(newest().id, { state: 'exited', exitCode: 1 });
  }
  expect(await state()).toBe('failed');
});

test.each([
  ['fails', 'unhealthy', 'always', 'rolled-back'],
  ['fails', 'unhealthy', 'no', 'rolled-back'],
  ['hangs', 'unhealthy', 'always', 'rolled-back'],
  ['fails', 'healthy', 'always', 'succeeded'],
])(
  'a version that passes and then %s waits for the engine: %s, restart %s',
  async (how, health, restart, end) => {
    const state = await update({ ...routed, restart }, 2);
    expect(isReady()).toBe(true);
    program.check = how === 'hangs' ? hangs : async () => false;
    await pass(40);
    await restartDaemon();
    await pass(50);
    expect([isReady(), await state()]).toEqual([true, 'running']);
    const steps = serviceFindings({ view: rig.view, nowMs: rig.fixture.wallMs });
    let step = steps.next();
    while (!step.done) step = steps.next();
    expect(step.value).toMatchObject([{ cause: expect.stringContaining('but fails now') }]);
    program.check = async () => true;
    await engineSays(health, 3, 0);
    await pass(1);
    program.engine = {};
    await pass(30);
    expect(await state()).toBe(end);
  },
);

test('the verdict names an unhealthy task whose container has yet to stop', async () => {
  await update(routed, 2);
  program.check = async () => false;
  await pass(10);
  const stop = executor.stop.bind(executor);
  executor.stop = async (...args) => (await clock.sleep(3000, args.at(-1)), await stop(...args));
  await engineSays('unhealthy', 3, 1);
  program.engine = {};
  await pass(30);
  expect(JSON.stringify(await rig.status(2))).toContain('a new task failed (unhealthy container');
});

test('one slow repeated check holds the release only until it has passed', async () => {
  const state = await update({ ...routed, healthcheck: { ...healthcheck, interval: '5m' } }, 1);
  program.check = async (signal) => (await clock.sleep(8000, signal), true);
  await pass(2);
  program.check = async () => true;
  await pass(5);
  expect(await state()).toBe('running');
  await pass(15);
  expect(await state()).toBe('succeeded');
});

test('a version that hangs in the second half of the watch is no success', async () => {
  const state = await update(routed, 0);
  const { length } = checks;
  while (checks.length === length) await pass(0.25);
  await pass(2.75);
  program.check = hangs;
  await pass(20);
  expect(await state()).toBe('running');
});

test('a task that is replaced instead of restarted fails its update only after a relapse', async () => {
  await start(routed, 10);
  const failsUpdate = () => {
    const task = {
      ...newest(),
      reportedState: TaskState.failed,
      appliedAtMs: newest().runningSinceMs + 90_000,
    };
    return failureIn({ updated: [task] }, { monitorMs: 5000, sinceMs: 0 }) !== undefined;
  };
  expect(failsUpdate()).toBe(false);
  program.check = async () => false;
  await pass(10);
  expect(failsUpdate()).toBe(true);
});

test('an update replaces no further replica while a new one fails its repeated check', async () => {
  const web = {
    ...routed,
    deploy: { ...routed.deploy, replicas: 2, update_config: { parallelism: 1, delay: '5s' } },
  };
  await update(web, 2);
  program.check = async () => false;
  await pass(60);
  const images = rig
    .tasks(rig.named('web').id)
    .map(({ revision }) => revision.spec.task.container.image);
  expect(images.filter((image) => image.includes('web:2'))).toHaveLength(1);
});

test('a service that shares its processes need not wait for the engine either', async () => {
  const side = {
    image: 'side:1',
    pid: 'service:web',
    depends_on: { web: { condition: 'service_healthy' } },
  };
  expect(await (await start(plain, 20, { side }))()).toBe('succeeded');
});

test("a migration waits for the engine's verdict on a service that writes data", async () => {
  const volumes = [{ type: 'bind', source: '/srv/redis', target: '/data' }];
  const after = (condition) => ({ image: 'app:1', depends_on: { web: { condition } } });
  const others = { migrate: after('service_healthy'), other: after('service_started') };
  await start({ ...plain, volumes }, 25, others);
  expect([isReady(), Boolean(rig.named('other')), rig.named('migrate')]).toEqual([
    true,
    true,
    undefined,
  ]);
  await engineSays('healthy', 0);
  expect(rig.named('migrate')).toBeDefined();
});

test('"compose start" waits for that verdict too', async () => {
  const volumes = [{ type: 'bind', source: '/srv/redis', target: '/data' }];
  const depends_on = { web: { condition: 'service_healthy' } };
  await start({ ...plain, volumes }, 5, {
    app: { image: 'app:1', depends_on, deploy: { placement } },
  });
  await engineSays('healthy', 0, 30);
  const command = async (Verb, names) => {
    const Waves = names.map((name) => [rig.named(name).id]);
    await rig.api.stacks.command(rig.caller, 'shop', { Verb, Waves });
    await pass(25);
  };
  await command('stop', ['app', 'web']);
  await command('start', ['web', 'app']);
  expect([isReady(), isStopped(rig.named('app').current.spec)]).toEqual([true, true]);
  await engineSays('healthy', 0);
  expect(isStopped(rig.named('app').current.spec)).toBe(false);
});
