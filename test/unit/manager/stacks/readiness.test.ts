/** The wait for a task's ports, with the managers' deciders and one agent's task runners together on virtual time. */
import { afterEach, beforeEach, expect, test } from 'vitest';

import { parseListeners } from '../../../../common/pure/net/listeners.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { assignmentOf } from '../../../../manager/agents/dispatcher/assignment.ts';
import { taskFeed } from '../../../../manager/agents/dispatcher/feed.ts';
import { planReports } from '../../../../manager/agents/dispatcher/status-reports.ts';
import { serviceFindings } from '../../../../manager/reports/problems/services.ts';
import { servesTraffic } from '../../../../manager/specs/tasks/serving.ts';
import { TaskState, UpdateState } from '../../../../proto/gen/objects.ts';
import { reportOf } from '../../../../worker/agent/task-reports.ts';
import { TaskSecrets } from '../../../../worker/agent/task-secrets.ts';
import { TaskSet } from '../../../../worker/agent/task-set.ts';
import { closedPortText } from '../../../../worker/task/closed-port.ts';
import { FakeExecutor } from '../../../lib/fakes/fake-executor.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryFiles } from '../../../lib/fakes/memory-files.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

let rig, clock, executor, group, runners, feed, watcher, assignments, statuses;
/** What every container that starts from now on does: the seconds after which it opens each port, and perhaps closes it; the ports' `scope`; and for how long it `loads`. */
let program;
/** By task and run. */
let runs;
/** The steps in which no task of `web` served, or an unready one did. */
let gaps;

function listenersOf(taskId) {
  const key = `${taskId} ${statuses.get(taskId)?.restart?.exits ?? 0}`;
  if (!runs.has(key)) runs.set(key, { program, atMs: clock.nowMs() });
  const run = runs.get(key);
  return Object.entries(run.program)
    .filter(([port]) => Number(port) > 0)
    .filter(([, seconds]) => {
      const [opens, closes = Infinity] = [seconds].flat();
      const age = (clock.nowMs() - run.atMs) / 1000;
      return age >= opens && age < closes;
    })
    .map(([port]) => ({
      port: Number(port),
      scope: run.program.scope ?? 'any',
      isIpv6: false,
      queued: clock.nowMs() - run.atMs < 1000 * (run.program.loads ?? 0) ? 1 : 0,
    }));
}

async function acceptsOnPublicPort(host, port) {
  const [id] = [...assignments].find(
    ([, one]) =>
      one.addresses.some(({ address }) => address.startsWith(`${host}/`)) &&
      one.desiredState <= TaskState.running,
  );
  return listenersOf(id).some((one) => one.port === port && one.scope === 'any');
}

function startAgent(accepts = acceptsOnPublicPort, listeners = listenersOf) {
  const log = new KeptLog();
  group = new TaskGroup();
  runners = new TaskSet({
    executor,
    sockets: { listeners: async (pid) => listeners(pid), accepts },
    secrets: new TaskSecrets(new MemoryFiles(), log, {}),
    routed: async () => undefined,
    drained: async () => undefined,
    clock,
    log,
    group,
    report: (id, status) => statuses.set(id, status),
    forget: () => undefined,
  });
  for (const [id, one] of assignments) runners.adopt(one, statuses.get(id));
  group.spawn('events', async (signal) => {
    for await (const event of executor.events(signal)) runners.handle(event);
  });
}

beforeEach(() => {
  rig = new ReleasesRig();
  rig.playsNodes = false;
  clock = new VirtualClock();
  clock.wallMs = () => rig.fixture.wallMs;
  executor = new FakeExecutor();
  const inspect = executor.inspect.bind(executor);
  // The task's id stands for its process.
  executor.inspect = async (id, signal) => {
    const view = await inspect(id, signal);
    const addresses = assignments.get(id).addresses.map(({ address }) => address.split('/')[0]);
    return view && { ...view, addresses, pid: id };
  };
  feed = taskFeed('n1', () => rig.view);
  watcher = rig.fixture.store.watch(undefined, () => undefined);
  [assignments, statuses, runs, gaps, program] = [new Map(), new Map(), new Map(), 0, { 80: 0 }];
  startAgent();
});
afterEach(() => group[Symbol.asyncDispose]());

const tasks = () => rig.tasks(rig.named('web').id);
const serving = () => tasks().filter(servesTraffic);
const cause = async () => (await rig.api.problems.conditions(context, 'shop_web'))[0].Cause;

async function pass(seconds) {
  for (let step = 0; step < 2 * seconds; step += 1) {
    await clock.settle();
    rig.advance(500);
    await clock.advance(500);
    const reports = [...statuses].map(([id, status]) => reportOf(id, { ...status, pid: 1 }));
    const { ops } = planReports(rig.view, 'n1', reports);
    if (ops.length > 0) rig.fixture.change({ ops });
    for (let take = watcher.take(); take.kind === 'events'; take = watcher.take())
      for (const event of take.events) feed.note(event);
    for (const task of feed.take().flatMap((id) => rig.view.task(id) ?? [])) {
      assignments.set(task.id, assignmentOf(rig.view, task));
      runners.assign(assignments.get(task.id), undefined);
    }
    rig.run();
    const works = ({ id }) => listenersOf(id).some(({ port }) => port === 80);
    if (serving().length === 0 || !serving().every(works)) gaps += 1;
  }
}

const placement = { constraints: ['node.id==n1'] };
const labels = { 'shoal.http.host': 'a.test', 'shoal.http.port': '80' };
const routed = { deploy: { placement, labels } };
const published = {
  deploy: { placement },
  ports: [80, 81].map((target) => ({ target, published: String(8000 + target) })),
};

async function deploy(web, version = 1) {
  const { Plan, Release } = await rig.start({ web: { ...web, image: `web:${version}` } });
  gaps = 0;
  for (let seconds = 1; ; seconds += 1) {
    await pass(1);
    const status = await rig.status(Release);
    if (status.EndedAt !== undefined) return { ...status, seconds, planned: Plan.Services[0] };
  }
}

test.each([
  ['route', routed],
  ['published port that was open', published],
])('a release waits for the %s, also while another port is open', async (_, web) => {
  await deploy(web);
  program = { 9100: 0, 80: 40 };
  const { State, planned } = await deploy(web, 2);
  expect([State, gaps, planned.ReadinessUnknown]).toEqual(['succeeded', 0, undefined]);
});

test.each([
  ['route', routed],
  ['published port', published],
])('a version that misses the %s is rolled back while the old one serves', async (_, web) => {
  await deploy(web);
  program = { 9000: 0 };
  const { State, Failure, seconds } = await deploy(web, 2);
  expect([State, gaps]).toEqual(['rolled-back', 0]);
  expect(Failure.Cause).toBe(
    'web failed: port 80 accepts no connections; the task listens on port 9000',
  );
  expect(seconds).toBeLessThan(75);
});

test('a first release that listens nowhere waits, and one on another port is a problem', async () => {
  program = { 9000: 100 };
  const { Release } = await rig.start({ web: routed });
  await pass(150);
  expect([(await rig.status(Release)).State, await cause()]).toEqual(['running', 'not-listening']);
  await pass(20);
  expect((await rig.status(Release)).State).toBe('failed');
  const steps = serviceFindings({ view: rig.view, nowMs: rig.fixture.wallMs });
  let step = steps.next();
  while (!step.done) step = steps.next();
  expect(step.value).toMatchObject([{ cause: expect.stringContaining('listens on port 9000') }]);
});

test('a server that listens before it has loaded is not ready, and its crash replaces nothing', async () => {
  await deploy(published);
  const [old] = serving();
  program = { 80: 0, loads: 30 };
  const { Release } = await rig.start({ web: { ...published, image: 'web:2' } });
  await pass(20);
  expect([serving(), await cause()]).toMatchObject([[{ id: old.id }], 'not-listening']);
  executor.change(tasks().at(-1).id, { state: 'exited', exitCode: 3 });
  await pass(20);
  expect([(await rig.status(Release)).State, serving()]).toMatchObject([
    'rolled-back',
    [{ id: old.id }],
  ]);
});

test.each([3, 4])('a server that closes its port after %i looks is not ready', async (looks) => {
  await deploy(published);
  const [old] = serving();
  await group[Symbol.asyncDispose]();
  let left = looks;
  startAgent(
    async () => left > 0,
    (id) => {
      if (id !== old.id) left -= 1;
      return id === old.id || left >= 0 ? listenersOf(id) : [];
    },
  );
  program = { 80: 0, loads: 30 };
  await rig.start({ web: { ...published, image: 'web:2' } });
  await pass(5);
  expect(left).toBeLessThan(0);
  expect(serving()).toMatchObject([{ id: old.id }]);
});

test('a first release fails if it listens only on 127.0.0.1, and warns if on another port', async () => {
  program = { 80: 0, scope: 'loopback' };
  expect((await deploy(published)).Failure.Cause).toContain('port 80 listens only on 127.0.0.1');
  program = { 9000: 0 };
  expect(await deploy(published, 2)).toMatchObject({
    State: 'succeeded',
    Services: [{ Warning: expect.stringContaining('web does not listen on a published port') }],
  });
});

test('the plan names a port that gets another target, and what an open port cannot show', async () => {
  await deploy(published);
  const plan = (ports) => rig.plan({ web: { ...published, ports, image: 'web:2' } });
  expect((await plan([{ target: 90, published: '8080' }])).Services).toMatchObject([
    { Downtime: 'brief' },
  ]);
  expect(await plan(published.ports)).toMatchObject({
    Services: [{ Downtime: 'none' }],
    Warnings: [{ Message: expect.stringContaining('a version that answers with errors') }],
  });
});

test('a published port that has closed again is not awaited', async () => {
  program = { 80: 0, 81: [0, 10] };
  await deploy(published);
  await pass(20);
  program = { 80: 0 };
  expect((await deploy(published, 2)).State).toBe('succeeded');
});

test('a rollback serves without a port that only the first run had', async () => {
  const web = { ...published, deploy: { placement, update_config: { order: 'stop-first' } } };
  program = { 80: 0, 81: 0 };
  await deploy(web);
  program = { 80: 0 };
  expect([(await deploy(web, 2)).State, serving().length]).toEqual(['rolled-back', 1]);
});

test('a container that restarts in place serves without a port that it had', async () => {
  program = { 80: 0, 81: 0 };
  await deploy(published);
  await deploy(published, 2);
  program = { 80: 0 };
  executor.change(serving()[0].id, { state: 'exited', exitCode: 137 });
  await pass(75);
  expect(serving()).toMatchObject([{ localRestarts: 1 }]);
});

test.each([
  ['elsewhere', { 9000: 0 }, 70],
  ['nowhere', {}, 610],
])(
  'outside a release, an update that listens %s pauses, and keeps the old task',
  async (_, ports, seconds) => {
    await deploy(routed);
    [program, gaps] = [ports, 0];
    const { id, current } = rig.named('web');
    const spec = { ...current.spec, task: { ...current.spec.task, forceUpdate: 1 } };
    await rig.api.updateService(context, id, current.version, spec);
    await pass(seconds);
    const { updateState } = rig.named('web').lifecycle;
    expect([updateState, await cause(), gaps]).toEqual([UpdateState.paused, 'not-listening', 0]);
  },
);

test('a container that restarts in place gets no traffic until it listens', async () => {
  await deploy(routed);
  program = { 80: 20 };
  executor.change(tasks()[0].id, { state: 'exited', exitCode: 137 });
  await pass(15);
  expect([serving(), await cause()]).toEqual([[], 'not-listening']);
  await pass(15);
  expect(serving()).toMatchObject([{ localRestarts: 1, readiness: undefined }]);
});

test('a task that is adopted while it runs keeps its traffic', async () => {
  await deploy(routed);
  await group[Symbol.asyncDispose]();
  program = {};
  runs.clear();
  startAgent();
  await pass(90);
  expect(serving()).toHaveLength(1);
});

test('a port that the socket table does not show counts if it takes a connection', async () => {
  await group[Symbol.asyncDispose]();
  program = {};
  startAgent(async (_host, port) => port === 80);
  expect((await deploy(routed)).State).toBe('succeeded');
});

test('a missing program of a health check fails the release once the container listens', async () => {
  executor.startHealth = 'starting';
  executor.missingCheckProgram = async () => 'curl';
  program = { 80: 30 };
  const { Failure, seconds } = await deploy({ ...routed, healthcheck: { test: ['CMD', 'curl'] } });
  expect(Failure.Cause).toContain('its health check runs curl, which the container does not have');
  expect(seconds).toBeGreaterThan(30);
  expect(seconds).toBeLessThan(45);
});

test('the plan does not count on a service without a port or health check', async () => {
  await deploy({ deploy: { placement } });
  const isUnknown = async (web) =>
    (await rig.plan({ web: { ...web, image: 'web:2' } })).Services[0].ReadinessUnknown;
  expect(await isUnknown({})).toBe(true);
  expect(await isUnknown({ healthcheck: { test: ['CMD', 'true'] } })).toBeUndefined();
  expect(await isUnknown(routed)).toBeUndefined();
});

test.each([
  ['0100007F:0050', 'port 80 listens only on 127.0.0.1; make the program listen on 0.0.0.0'],
  [`${'0'.repeat(32)}:0050`, 'port 80 listens only on IPv6; make the program listen on 0.0.0.0'],
  ['0100007F:1388', 'port 80 accepts no connections; the task listens on 127.0.0.1:5000'],
  ['0B00007F:9C40', 'port 80 accepts no connections; the task listens on no port'],
])('describes the listener %s', (address, text) => {
  expect(closedPortText(80, parseListeners(`   0: ${address} 00000000:0000 0A 0:0\n`))).toBe(text);
});

test.each([
  ['only their sidecar opens', { 80: 0 }, 1],
  ['opens late', { 80: 90 }, 2],
])('replicas deploy and update with a port that %s', async (_, ports, slots) => {
  await group[Symbol.asyncDispose]();
  const listeners = (id) => (assignments.get(id).slot <= slots ? listenersOf(id) : []);
  const idAt = (host) =>
    [...assignments.values()].findLast(({ addresses }) =>
      addresses.some(({ address }) => address.startsWith(`${host}/`)),
    ).taskId;
  startAgent(async (host) => listeners(idAt(host)).length > 0, listeners);
  const prepare = executor.prepare.bind(executor);
  const joined = new Map();
  executor.prepare = (one, ...rest) => {
    joined.set(
      one.taskId,
      one.spec.container.shares.map(({ container }) => container),
    );
    return prepare(one, ...rest);
  };
  const inspect = executor.inspect.bind(executor);
  executor.inspect = async (id, signal) => {
    const view = await inspect(id, signal);
    return view && { ...view, joined: joined.get(id) };
  };
  program = ports;
  const depends_on = { web: { condition: 'service_started' } };
  const side = { network_mode: 'service:web', networks: undefined, restart: 'always', depends_on };
  for (const image of ['web:1', 'web:2']) {
    const { Release } = await rig.start({ web: { ...routed, image, scale: 2 }, side });
    gaps = 0;
    await pass(240);
    expect(await rig.status(Release)).toMatchObject({ State: 'succeeded' });
  }
  expect(gaps).toBe(0);
});
