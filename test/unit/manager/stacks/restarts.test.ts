/** Restarts in place, with the managers' deciders and the agents' task runners together on virtual time. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { drainedTasks } from '../../../../manager/controlapi/moves/move-views.ts';
import { taskView } from '../../../../manager/controlapi/tasks/task-view.ts';
import { ReleaseDecider } from '../../../../manager/stacks/release/release-decider.ts';
import { serviceFindings } from '../../../../manager/reports/problems/services.ts';
import { NodeState, TaskState } from '../../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { requestOf, ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { RunnerNode } from '../../../lib/manager/runner-node.ts';
import { servesTraffic } from '../../../../manager/specs/tasks/serving.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { admitService } from '../../../../manager/controlapi/services/admission.ts';
import { JsonFields } from '../../../../common/pure/text/json-fields.ts';
import { readProject } from '../../../../node/httpapi/shapes/release-reader.ts';

let rig, clock, nodes;

beforeEach(() => {
  rig = new ReleasesRig();
  rig.playsNodes = false;
  clock = new VirtualClock();
  clock.wallMs = () => rig.fixture.wallMs;
  nodes = [new RunnerNode(rig, clock, 'n1'), new RunnerNode(rig, clock, 'n2')];
});
afterEach(() => Promise.all(nodes.map(({ group }) => group[Symbol.asyncDispose]())));

async function pass(seconds) {
  for (let step = 0; step < 2 * seconds; step += 1) {
    await clock.settle();
    rig.advance(500);
    await clock.advance(500);
    for (const one of nodes) one.exchange();
    rig.run();
  }
}

async function deploy(web = {}, others = {}) {
  const { Release } = await rig.start({ web, ...others }, { volumes: { data: { name: 'data' } } });
  for (;;) {
    await pass(1);
    const status = await rig.status(Release);
    if (status.EndedAt !== undefined) return status;
  }
}

function problems() {
  const steps = serviceFindings({ view: rig.view, nowMs: rig.fixture.wallMs });
  for (let step = steps.next(); ; step = steps.next())
    if (step.done) return step.value.map(({ cause, remedy }) => `${cause}; ${remedy}`).join('\n');
}

const withData = { volumes: [{ type: 'volume', source: 'data', target: '/data' }] };
const pinned = { deploy: { placement: { constraints: ['node.id==n1'] } } };
const tasks = () => rig.tasks(rig.named('web').id).toSorted((a, b) => a.rowVersion - b.rowVersion);
const first = () => tasks()[0];
const node = () => nodes.find(({ id }) => id === first().nodeId);
const change = (fields) => node().executor.change(first().id, fields);
const starts = () =>
  nodes.flatMap(({ executor }) => executor.calls).filter((call) => call.startsWith('start')).length;
const restartedOnce = [{ reportedState: TaskState.running, error: '', localRestarts: 1 }];
const condition = async () => (await rig.api.problems.conditions(context, 'shop_web'))[0];
const killed = { state: 'exited', exitCode: 137 };

test.each([
  ['a crash', killed, 'non-zero exit (137)'],
  ['an unhealthy stop', { health: 'unhealthy' }, 'unhealthy container'],
])(
  'after %s the same container starts, and counts as down until it is healthy',
  async (_, end, error) => {
    await deploy();
    node().executor.startHealth = 'starting';
    change(end);
    await pass(5);
    expect(servesTraffic(first())).toBe(false);
    expect(taskView(first(), rig.view).status.state).toBe(TaskState.starting);
    expect(problems()).toContain(error);
    change({ health: 'healthy' });
    await pass(1);
    expect(tasks()).toMatchObject(restartedOnce);
    expect(problems()).toBe('');
  },
);

test.each([
  ['no', 1, TaskState.failed],
  ['on-failure', 0, TaskState.complete],
  ['always', 0, TaskState.running],
])('restart: %s applies to exit code %i', async (restart, exitCode, reportedState) => {
  await deploy({ restart });
  change({ state: 'exited', exitCode });
  await pass(3);
  expect(tasks()).toMatchObject([{ reportedState }]);
});

test.each([
  [{ max_attempts: 2 }, 3],
  [{ max_attempts: 6 }, 7],
  [{ max_attempts: 6, window: '60s' }, 7],
])('the attempts of %o count across restarts and replacements', async (policy, count) => {
  await deploy({ deploy: { restart_policy: policy } });
  for (const one of nodes) one.crashes = () => true;
  await pass(150);
  expect(starts()).toBe(count);
  expect(problems()).toContain('the restart policy does not replace it');
});

test.each([
  ['no mount', {}],
  ['a socket', { volumes: [{ type: 'bind', source: '/run/docker.sock', target: '/sock' }] }],
])('a task with %s leaves a node on which it keeps failing', async (_, web) => {
  await deploy(web);
  node().crashes = () => true;
  await pass(40);
  expect(tasks()).toMatchObject([
    { reportedState: TaskState.failed, localRestarts: 4 },
    { reportedState: TaskState.running },
  ]);
  expect(tasks()[1].nodeId).not.toBe(first().nodeId);
});

test.each([
  ['data', withData],
  ['no other node', pinned],
])('a crash loop with %s stays, backs off, and is a problem throughout', async (_, web) => {
  await deploy(web);
  node().crashes = () => true;
  await pass(3);
  for (let step = 0; step < 140; step += 1) {
    await pass(0.5);
    expect(problems()).toContain('is in a crash loop');
    expect(await condition()).toMatchObject({ Cause: 'crash-loop', TaskIDs: [first().id] });
  }
  expect(tasks()).toMatchObject([{ localRestarts: 6, restart: { delayMs: 60_000 } }]);
  expect(problems()).toContain('"shoal service update --force shop_web"');
  expect((await deploy(web)).State).not.toBe('succeeded');
});

test.each(['none', 'starting'])(
  'a version that crashes with health %s fails its release',
  async (health) => {
    for (const one of nodes) {
      one.crashes = ({ spec }) => spec.container.image.startsWith('web:bad');
      one.executor.startHealth = health;
    }
    const failure = expect.stringContaining('exited with code 7');
    expect(await deploy({ image: 'web:bad' })).toMatchObject({
      State: 'failed',
      Failure: { Cause: failure },
    });
    for (const one of nodes) one.executor.startHealth = 'none';
    expect((await deploy()).State).toBe('succeeded');
    expect(await deploy({ image: 'web:bad' })).toMatchObject({
      State: 'rolled-back',
      Failure: { Cause: failure },
    });
  },
);

test('after a reboot, a task with data waits for a manager and for the start guard', async () => {
  await deploy(withData);
  await node().reboot();
  await pass(30);
  Object.assign(node(), { isConnected: true, obstacle: { kind: 'wait', message: 'in use' } });
  await pass(3);
  expect(starts()).toBe(1);
  expect(taskView(first(), rig.view).status.error).toContain('in use');
  expect(problems()).toContain('in use');
  expect(problems()).toContain('cannot restart: in use');
  node().obstacle = undefined;
  await pass(2);
  expect(tasks()).toMatchObject(restartedOnce);
  expect(first().restart.isBlocked).toBe(false);
});

test('an obstacle that may pass blocks a restart only once it has lasted', async () => {
  await deploy(withData);
  await node().reboot();
  const obstacle = { kind: 'wait', message: 'database not open', mayPass: true };
  Object.assign(node(), { isConnected: true, obstacle });
  await pass(20);
  expect(first().restart.isBlocked).toBe(false);
  await pass(20);
  expect(problems()).toContain('cannot restart: database not open');
});

test('after a reboot, a task without data starts without a manager', async () => {
  await deploy();
  await node().reboot();
  await pass(11);
  expect(starts()).toBe(2);
});

test('a node that has lost its last statuses still takes the task out of the endpoints', async () => {
  await deploy();
  node().statuses.clear();
  node().executor.startHealth = 'starting';
  await node().reboot();
  node().isConnected = true;
  await pass(3);
  expect([starts(), servesTraffic(first())]).toEqual([2, false]);
});

test('a task waits for its lost node only while no other could run it', async () => {
  rig.nodeState('n2', NodeState.nodeDown);
  await deploy();
  rig.nodeState('n1', NodeState.nodeDown);
  await pass(2);
  expect(problems()).toContain('waits for its node n1, which is down');
  rig.nodeState('n2', NodeState.nodeReady);
  await pass(2);
  expect(tasks()[1]).toMatchObject({ nodeId: 'n2', reportedState: TaskState.running });
});

test('a service that stays on its node keeps its container through a long reboot', async () => {
  await deploy({ network_mode: 'host', networks: undefined });
  await node().reboot();
  rig.nodeState(node().id, NodeState.nodeDown);
  await pass(2);
  rig.nodeState(node().id, NodeState.nodeReady);
  node().isConnected = true;
  await pass(3);
  expect(tasks()).toMatchObject(restartedOnce);
});

test("a global service's task waits for its lost node, and delays no release", async () => {
  const web = { deploy: { mode: 'global' } };
  await deploy(web);
  await node().reboot();
  rig.nodeState(node().id, NodeState.nodeDown);
  await pass(2);
  expect(problems()).toBe('');
  expect((await deploy({ deploy: { ...web.deploy, labels: { a: 'b' } } })).State).toBe('succeeded');
  rig.nodeState(node().id, NodeState.nodeReady);
  node().isConnected = true;
  await pass(2);
  expect(tasks()).toMatchObject([...restartedOnce, { localRestarts: 0 }]);
  rig.nodeState(node().id, NodeState.nodeDown);
  expect((await deploy({ ...web, image: 'web:2' })).State).toBe('succeeded');
});

test('a drain for a reboot stops the container, keeps it, and uses no attempt', async () => {
  await deploy(withData);
  const { id } = node();
  const labels = new Map([['shoal.keep-volumes', 'reboot']]);
  rig.nodeSpec(id, { availability: NodeAvailability.drain, labels });
  await pass(2);
  expect(drainedTasks(rig.view, rig.view.node(id))).toMatchObject([{ State: 'stopped' }]);
  await node().reboot();
  node().isConnected = true;
  await pass(5);
  expect(problems()).toContain('is stopped for a reboot of its node');
  rig.nodeSpec(id, { availability: NodeAvailability.active });
  await pass(2);
  expect(tasks()).toMatchObject([{ ...restartedOnce[0], restart: { exits: 0 } }]);
});

test('a restart that the engine refuses is tried again', async () => {
  await deploy();
  node().executor.failOnce('start', new ShoalError('engineRefused', 'port is in use'));
  change(killed);
  await pass(2);
  expect(problems()).toContain('port is in use');
  await pass(2);
  expect(tasks()).toMatchObject(restartedOnce);
});

test('a task does not end while the engine may still start its container', async () => {
  await deploy();
  const release = node().executor.hold('start');
  change(killed);
  await pass(2);
  rig.desire(first(), TaskState.shutdown);
  await pass(2);
  expect(first().reportedState).toBe(TaskState.running);
  release();
  await pass(1);
  expect(first().reportedState).toBe(TaskState.shutdown);
});

test('a task whose stopped container is pruned is replaced', async () => {
  await deploy();
  change(killed);
  await pass(0.5);
  await node().executor.remove(first().id, node().group.signal);
  await pass(6);
  expect(tasks()).toMatchObject([
    { error: 'the container is gone' },
    { reportedState: TaskState.running },
  ]);
});

function exitAfter(seconds) {
  const steps = new Map();
  const crashes = (task, id) => {
    steps.set(id, (steps.get(id) ?? 0) + 1);
    return task.spec.container.image.startsWith('web') && steps.get(id) % (2 * seconds) === 0;
  };
  for (const one of nodes) Object.assign(one, { exitCode: 0, crashes });
}

const warned = {
  State: 'succeeded',
  Services: [{ Warning: expect.stringContaining('web exits with code 0') }],
};

test('a program that exits with 0 at once fails in its release and in every report', async () => {
  exitAfter(0.5);
  const { Failure } = await deploy({ image: 'web:1', restart: 'always' });
  expect(Failure.Cause).toContain('keeps ending, and exited with code 0');
  for (let step = 0; step < 20; step += 1) {
    await pass(0.5);
    expect(await condition()).toMatchObject({ State: 'failed', Cause: 'crash-loop' });
    expect((await rig.api.explainService(context, 'shop_web')).State).not.toBe('converged');
    expect(problems()).toContain('keeps exiting with 0');
  }
  expect((await deploy({ image: 'web:1', restart: 'always' })).State).toBe('failed');
  exitAfter(3);
  await pass(40);
  expect([(await condition()).State, problems()]).toEqual(['ready', '']);
});

test('an update to a program that exits with 0 at once is rolled back', async () => {
  exitAfter(0.5);
  expect(
    (await deploy({ image: 'good:1', restart: 'always' })).Services[0].Warning,
  ).toBeUndefined();
  expect((await deploy({ image: 'web:2', restart: 'always' })).State).toBe('rolled-back');
});

test('short runs pass with a warning if the restart delay is a timer', async () => {
  exitAfter(0.5);
  const timer = { image: 'web:1', deploy: { restart_policy: { condition: 'any', delay: '1m' } } };
  expect(await deploy(timer)).toMatchObject(warned);
});

test('a dependency that keeps exiting with 0 fails its release', async () => {
  exitAfter(2);
  const app = {
    image: 'app:1',
    depends_on: { web: { condition: 'service_started', required: true } },
  };
  const { Failure } = await deploy({ image: 'web:1', restart: 'always' }, { app });
  expect(Failure.Cause).toContain('web failed: its task keeps ending');
});

test('a worker that keeps exiting with 0 is released, updated and ready throughout', async () => {
  exitAfter(2);
  for (const image of ['web:1', 'web:2'])
    expect(await deploy({ image, restart: 'always' })).toMatchObject(warned);
  for (let step = 0; step < 20; step += 1) {
    await pass(0.5);
    expect(await condition()).toMatchObject({ State: 'ready', Working: 1, UpToDate: 1 });
    expect((await rig.api.explainService(context, 'shop_web')).State).toBe('converged');
  }
  expect(tasks().at(-1).restart.exits).toBeGreaterThan(4);
});

test('a server that keeps exiting with 0 fails its release', async () => {
  exitAfter(2);
  const { Failure } = await deploy({
    image: 'web:1',
    restart: 'always',
    ports: [{ target: 80, published: '80' }],
  });
  expect(Failure.Cause).toContain('keeps ending, and exited with code 0');
});

test('a finished one-shot is done in its condition, in explain and in the problems', async () => {
  await deploy({ restart: 'no' });
  change({ state: 'exited', exitCode: 0 });
  await pass(2);
  expect(await condition()).toMatchObject({ State: 'done', Cause: 'completed', Wanted: 0 });
  expect((await rig.api.explainService(context, 'shop_web')).State).toBe('converged');
  expect(problems()).toBe('');
});

/** The containers of the image `web` exit while `when` holds. */
function webExits(when, exitCode = 1) {
  const crashes = (task) => task.spec.container.image.startsWith('web') && when();
  for (const one of nodes) Object.assign(one, { exitCode, crashes });
}

const after = (name, condition) => ({ depends_on: { [name]: { condition, required: true } } });
const secondsOf = (status) => (Date.parse(status.EndedAt) - Date.parse(status.StartedAt)) / 1000;

test.each([35, 80])(
  'a first start may exit until its database listens at %d s',
  async (seconds) => {
    const listensAtMs = rig.fixture.wallMs + seconds * 1000;
    webExits(() => rig.fixture.wallMs < listensAtMs);
    const { Release } = await rig.start({
      db: {},
      web: {},
      front: after('web', 'service_healthy'),
    });
    await pass(30);
    const { Services } = await rig.status(Release);
    expect(Services.find(({ Name }) => Name === 'web')).toMatchObject({
      State: 'starting',
      Message: expect.stringContaining('code 1; it is tried again while db may still be starting'),
    });
    await pass(120);
    expect((await rig.status(Release)).State).toBe('succeeded');
    expect(rig.running()).toEqual(['db db:1', 'front front:1', 'web web:1']);
  },
);

test.each([
  ['beside a database', 1, { db: {} }, 140],
  ['beside another that crashes', 1, { other: { image: 'web:2' } }, 140],
  ['with only a dependent', 1, { front: after('web', 'service_started') }, 15],
  ['without its program', 127, { db: {} }, 15],
])('a service that never starts fails %s', async (_, exitCode, others, secondsMax) => {
  webExits(() => true, exitCode);
  const status = await deploy({}, others);
  expect(status.Failure.Cause).toContain(`keeps ending, and exited with code ${exitCode}`);
  expect(secondsOf(status)).toBeLessThan(secondsMax);
});

test.each([
  ['without restart', {}, 'succeeded'],
  ['with restart: no', { restart: 'no' }, 'succeeded'],
  ['with restart: always', { restart: 'always' }, 'rolled-back'],
  ['with a port', { ports: [{ target: 80, published: '80' }] }, 'rolled-back'],
])('a later release beside a failing service %s', async (_, web, State) => {
  await deploy(web, { app: {} });
  webExits(() => true);
  await pass(20);
  const status = await deploy(web, { app: { image: 'app:2' } });
  expect(status.State).toBe(State);
  expect(status.Services.flatMap(({ Warning }) => Warning ?? [])).toEqual(
    State === 'succeeded' ? [expect.stringContaining('web is unchanged and was failing')] : [],
  );
});

async function setStopped(isStopped, seconds = 3) {
  const { id, current } = rig.named('web');
  const labels = new Map([...current.spec.labels, ['shoal.stopped', String(isStopped)]]);
  const update = {
    kind: 'update',
    ref: id,
    version: current.version,
    spec: { ...current.spec, labels },
  };
  rig.fixture.change(admitService(rig.view, update, {}));
  await pass(seconds);
}

const runningIds = () =>
  nodes.flatMap(({ executor }) =>
    [...executor.containers].filter(([, { state }]) => state === 'running').map(([id]) => id),
  );

test.each([{}, { restart: 'no' }, { deploy: { mode: 'global' } }, withData])(
  'a stopped service keeps its containers for a start or a release: %j',
  async (web) => {
    await deploy(web);
    const before = runningIds();
    for (const start of [() => setStopped(false), () => deploy(web)]) {
      await setStopped(true);
      expect([runningIds(), problems()]).toEqual([[], '']);
      expect(taskView(first(), rig.view).status).toMatchObject({
        state: TaskState.shutdown,
        error: '',
      });
      await start();
      expect([runningIds(), servesTraffic(first())]).toEqual([before, true]);
    }
  },
);

test('a start does not give a service a restart policy', async () => {
  await deploy({ restart: 'no' });
  await setStopped(true);
  await setStopped(false);
  change({ state: 'exited', exitCode: 1 });
  await pass(10);
  expect([runningIds(), first().reportedState]).toEqual([[], TaskState.failed]);
});

test.each([{}, withData])(
  'a new version replaces a stopped container without starting it: %j',
  async (web) => {
    await deploy(web);
    await setStopped(true);
    expect((await deploy({ ...web, image: 'web:2' })).State).toBe('succeeded');
    expect([first().localRestarts, runningIds()]).toEqual([0, [tasks()[1].id]]);
  },
);

test('a stopped container outlasts an outage of its node, and gives way to a drain', async () => {
  await deploy();
  const { id, nodeId } = first();
  await setStopped(true);
  for (const state of [NodeState.nodeDown, NodeState.nodeReady]) {
    rig.nodeState(nodeId, state);
    await pass(3);
  }
  expect(tasks().map((task) => task.id)).toEqual([id]);
  rig.nodeSpec(nodeId, { availability: NodeAvailability.drain });
  await pass(5);
  expect([tasks(), runningIds()]).toEqual([[], []]);
  await setStopped(false, 5);
  expect(runningIds()).toHaveLength(1);
});

test.each([0, 5])(
  'a one-off that is %d s old holds back the start of a stopped database',
  async (seconds) => {
    const web = { volumes: [{ type: 'volume', source: 'data', target: '/var/lib/mysql' }] };
    await deploy(web);
    const { id } = first();
    await setStopped(true);
    const options = { OneOff: { Detach: true, Name: 'repair' } };
    const body = requestOf({ web }, { volumes: { data: { name: 'data' } }, options });
    const { ID } = await rig.api.stacks.createOneOff(
      rig.caller,
      'shop',
      readProject(new JsonFields(body), String),
      {},
    );
    await pass(seconds);
    await setStopped(false, 10);
    const [oneOff] = rig.tasks(ID);
    expect(runningIds()).toEqual([oneOff.id]);
    expect(problems()).toContain('the one-off repair writes to its data');
    node().executor.change(oneOff.id, { state: 'exited', exitCode: 0 });
    await pass(3);
    expect(runningIds()).toEqual([id]);
  },
);

test('a failed update names the crash, though the task was shut down while it waited to restart', async () => {
  const web = { restart: 'always', deploy: { update_config: { order: 'start-first' } } };
  await deploy(web);
  const old = first().id;
  for (const { executor } of nodes) executor.startHealth = 'starting';
  const { Release } = await rig.start({ web: { ...web, image: 'web:2' } });
  await pass(1.5);
  const task = tasks().find(({ id }) => id !== old);
  nodes.find(({ id }) => id === task.nodeId).executor.change(task.id, killed);
  // The release looks only after the node has reported the shutdown.
  const lateness = vi.spyOn(ReleaseDecider.prototype, 'decide').mockReturnValue({ sets: [] });
  await pass(10);
  lateness.mockRestore();
  rig.newLeader();
  expect(rig.view.task(task.id).reportedState).toBe(TaskState.shutdown);
  await pass(30);
  expect((await rig.status(Release)).Failure.Cause).toBe(
    'web failed: a new task exited with code 137',
  );
});

test('a removal that has not reached the service leaves its restarted container alone', async () => {
  await deploy();
  node().executor.startHealth = 'starting';
  change(killed);
  await pass(5);
  // The second check runs under the lock, which has emptied the history.
  const authorizeRemoval = vi
    .fn<() => Promise<void>>()
    .mockResolvedValueOnce()
    .mockRejectedValue(new Error('refused'));
  const removal = rig.api.stacks.remove({ ...rig.caller, authorizeRemoval }, 'shop', false);
  await expect(removal).rejects.toThrow('refused');
  node().feed.add(first().id);
  await pass(2);
  change({ health: 'healthy' });
  await pass(1);
  expect(tasks()).toMatchObject(restartedOnce);
});
