// Shared namespaces, volumes_from and hooks, from the Compose model to the agents' task runners.
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { withInheritedMounts } from '../../../../cli/compose/translate/sharing.ts';
import { withoutOutput } from '../../../../common/pure/access/private-text.ts';
import { assignmentOf } from '../../../../manager/agents/dispatcher/assignment.ts';
import { taskView } from '../../../../manager/controlapi/tasks/task-view.ts';
import { serviceFindings } from '../../../../manager/reports/problems/services.ts';
import { isLive } from '../../../../manager/store/task-state.ts';
import { slotsBoundTo, tasksMounting } from '../../../../manager/volumes/rules/users.ts';
import { serviceFor } from '../../../../node/httpapi/access/hidden-values.ts';
import { authorizeSpec } from '../../../../manager/access/roles/operator-services.ts';
import { containerBody, hookBody } from '../../../../worker/executor/docker/container-body.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { RunnerNode } from '../../../lib/manager/runner-node.ts';

let rig, clock, node;

beforeEach(() => {
  rig = Object.assign(new ReleasesRig(), { playsNodes: false });
  clock = Object.assign(new VirtualClock(), { wallMs: () => rig.fixture.wallMs });
  node = new RunnerNode(rig, clock, 'n1');
});
afterEach(() => node.group[Symbol.asyncDispose]());

async function pass(seconds) {
  for (let step = 0; step < 2 * seconds; step += 1) {
    await clock.settle();
    rig.advance(500);
    await clock.advance(500);
    node.exchange();
    rig.run();
  }
}

const pinned = { deploy: { placement: { constraints: ['node.id==n1'] } } };
const start = (services) =>
  rig.start(
    Object.fromEntries(
      Object.entries(services).map(([name, keys]) => [name, { ...pinned, ...keys }]),
    ),
  );

async function deploy(services) {
  const { Release } = await start(services);
  for (;;) {
    await pass(1);
    const status = await rig.status(Release);
    if (status.EndedAt !== undefined) return status;
  }
}

function problems() {
  const steps = serviceFindings({ view: rig.view, nowMs: rig.fixture.wallMs });
  for (let step = steps.next(); ; step = steps.next())
    if (step.done) return step.value.map(({ cause }) => cause).join('\n');
}

function actAs(role) {
  const context = { ...rig.caller.context, role };
  Object.assign(rig.caller, {
    context,
    authorizeSpec: (spec) => authorizeSpec(rig.api, { context, caller: { role } }, spec),
  });
}

const task = (name) => rig.tasks(rig.named(name).id).findLast(isLive);
const assignment = (name) => assignmentOf(rig.view, task(name));
const container = (name) => node.executor.containers.get(task(name).id);
const crash = (name) => node.executor.change(task(name).id, { state: 'exited', exitCode: 1 });
const errors = async (services) =>
  (await rig.plan(services)).Errors.map(({ Message }) => Message).join('\n');
const routed = { 'x-shoal': { route: { host: 'a.test', port: 80 } } };
const app = { network_mode: 'service:vpn' };

describe('a task in the network of another', () => {
  test('follows a restart and a replacement of its target, whatever its restart policy', async () => {
    const services = {
      vpn: { container_name: 'tunnel' },
      app: { network_mode: 'container:tunnel', restart: 'no' },
    };
    expect((await deploy(services)).State).toBe('succeeded');
    const { id } = task('app');
    for (const event of [() => crash('vpn'), () => deploy({ vpn: { image: 'vpn:2' } })]) {
      await event();
      await pass(10);
      expect(container('app')).toMatchObject({
        state: 'running',
        joined: [container('vpn').containerId],
      });
      expect(container('app').startedAtMs).toBeGreaterThan(container('vpn').startedAtMs);
      expect([task('app').id, task('app').restart.exits, problems()]).toEqual([id, 0, '']);
    }
  });

  test('waits for the health of a restarted target, and says so', async () => {
    await deploy({
      vpn: {},
      app: { ...app, depends_on: { vpn: { condition: 'service_healthy' } } },
    });
    node.executor.startHealth = 'starting';
    crash('vpn');
    await pass(150);
    expect(container('app').state).toBe('exited');
    expect(problems()).toContain('waiting for shop_vpn, whose network it shares, to be healthy');
  });

  test('waits for a plain container', async () => {
    const { Plan, Release } = await start({ app: { network_mode: 'container:plain' } });
    expect(Plan.Warnings[0].Message).toContain('no service has the container name plain');
    await pass(5);
    expect(JSON.stringify(await rig.status(Release))).toContain('waiting for container plain');
    node.executor.put('plain');
    await pass(15);
    expect((await rig.status(Release)).State).toBe('succeeded');
  });

  test('may open the port for which its target waits', async () => {
    const isOpen = () =>
      node.executor.containers
        .values()
        .filter(({ state }) => state === 'running')
        .toArray().length > 1;
    await node.group[Symbol.asyncDispose]();
    node.sockets = { listeners: async () => [], accepts: async () => isOpen() };
    node.start();
    for (const image of ['vpn:1', 'vpn:2']) {
      expect((await deploy({ vpn: { ...routed, image }, app })).State).toBe('succeeded');
      expect(assignment('vpn').readiness.awaitedPorts).toMatchObject([{ port: 80 }]);
    }
  });

  test("awaits the route's port in the place of a target whose health it needs", async () => {
    await start({
      vpn: routed,
      app: { ...app, depends_on: { vpn: { condition: 'service_healthy' } } },
    });
    rig.run();
    expect(assignment('vpn').readiness.awaitedPorts).toEqual([]);
    await pass(5);
    expect(assignment('app').readiness.awaitedPorts).toMatchObject([{ port: 80 }]);
  });

  test.each([
    [
      { ...app, ports: [{ target: 80 }] },
      'cannot have published ports: move that setting to shop_vpn',
    ],
    [{ labels: { 'shoal.share.pid': 'service:shop_app' } }, 'would share with itself'],
    [{ labels: { 'shoal.share.ipc': 'vpn' } }, 'shoal.share.ipc'],
    [{ labels: { 'shoal.hooks.pre-stop': '[null]' } }, 'must be a JSON list'],
  ])('is refused with %j', async (keys, text) => {
    expect(await errors({ vpn: {}, app: keys })).toContain(text);
  });
});

describe('volumes_from', () => {
  test('passes declared mounts on, and an own mount wins its path', () => {
    const volume = (source, target) => ({ type: 'volume', source, target });
    const services = {
      c: { volumes_from: ['b'], volumes: [volume('own', '/y')] },
      b: { volumes_from: ['a:ro'] },
      a: { volumes: [volume('x', '/x'), volume('y', '/y')] },
    };
    expect(withInheritedMounts({ services }).services.c.volumes).toEqual([
      volume('own', '/y'),
      { ...volume('x', '/x'), read_only: true },
    ]);
  });

  test.each([
    ['/files', { volumes_from: ['db'] }, false],
    ['/files', { volumes_from: ['db:ro'] }, true],
    ['/var/lib/mysql', { volumes_from: ['db'] }, true],
    ['/var/lib/mysql', { volumes_from: ['db'], 'x-shoal': { volumes: 'shared' } }, false],
  ])("makes a user of the image's volume %s with %j", async (target, keys, readOnly) => {
    Object.assign(rig, { playsNodes: true, imageVolumes: { 'db:1': [target], 'db:2': [target] } });
    for (const image of ['db:1', 'db:2'])
      expect((await rig.deploy({ db: { image }, app: keys })).State).toBe('succeeded');
    const [{ source }] = assignment('db').spec.container.mounts;
    expect(assignment('app').spec.container.mounts).toMatchObject([{ source, target, readOnly }]);
    expect(assignment('app').volumes).toMatchObject([{ name: source }]);
    expect(slotsBoundTo(rig.view, source)).toHaveLength(2);
    expect(tasksMounting(rig.view, source, task('db').nodeId)).toHaveLength(2);
  });
});

describe('hooks', () => {
  const commands = (...names) => names.map((name) => ({ command: [name] }));
  const ran = () => node.executor.calls.filter((call) => call.startsWith('hook')).join();

  test('post_start holds back dependents, and neither a new daemon nor a crash repeats it', async () => {
    const healthcheck = { test: ['CMD', 'true'] };
    await start({
      db: { healthcheck, post_start: commands('a', 'slow', 'b') },
      web: { depends_on: { db: { condition: 'service_started' } } },
    });
    await pass(10);
    expect(rig.named('web')).toBeUndefined();
    await node.group[Symbol.asyncDispose]();
    node.start();
    node.executor.slowHook.resolve();
    await pass(15);
    crash('db');
    await pass(15);
    expect([ran(), container('db').state, container('web').state]).toEqual([
      'hook a,hook slow,hook b',
      'running',
      'running',
    ]);
  });

  test('a failing post_start fails a first release and an update, with output that a monitor does not see', async () => {
    for (const image of ['web:2', 'web:3']) {
      const status = await deploy({ web: { post_start: commands('false') } });
      expect(status.State).not.toBe('succeeded');
      expect(JSON.stringify(status)).toContain(
        'the post_start command exited with code 1: its output',
      );
      expect(withoutOutput(JSON.stringify(status))).not.toContain('its output');
      expect((await deploy({ web: { image } })).State).toBe('succeeded');
    }
  });

  test('a hanging pre_stop only delays the stop', async () => {
    await deploy({ web: { pre_stop: commands('slow') } });
    const { id } = task('web');
    await deploy({ web: {} });
    await pass(20);
    expect([ran(), node.executor.containers.get(id).state]).toEqual(['hook slow', 'exited']);
    expect(taskView(rig.view.task(id), rig.view).status.error).toContain('did not finish');
  });

  test('only the hook gets its variables, and a monitor does not see them', async () => {
    await deploy({ web: { post_start: [{ command: ['a'], environment: { KEY: '{{hunter2' } }] } });
    expect(hookBody(assignment('web'), {}, 'post_start', 0).Env).toEqual(['KEY={{hunter2']);
    expect(JSON.stringify(containerBody(assignment('web'), {}, []))).not.toContain('hunter2');
    const { spec } = serviceFor('monitor', rig.named('web').current);
    expect(JSON.stringify([spec, [...spec.labels]])).not.toContain('hunter2');
  });
});

describe('an operator', () => {
  const privileged = { cap_add: ['NET_ADMIN'] };
  const joining = { labels: { 'shoal.share.pid': 'service:shop_vpn' } };

  test.each([
    [{ pre_stop: [{ command: ['a'], privileged: true }] }, 'a privileged hook'],
    [{ ipc: 'host' }, "the host's IPC namespace"],
    [{ volumes_from: ['container:other'] }, 'outside its stack'],
    [{ labels: { 'shoal.share.pid': 'service:other_db' } }, 'outside its stack'],
    [joining, 'the privileged service shop_vpn'],
  ])('may not deploy %j', async (keys, text) => {
    await deploy({ vpn: privileged });
    actAs('operator');
    expect(await errors({ app: keys })).toContain(text);
  });

  test('may not change a service that a privileged one has joined', async () => {
    await deploy({ vpn: {}, app: { ...app, ...privileged } });
    actAs('operator');
    expect(await errors({ vpn: { image: 'vpn:2' } })).toContain('the privileged service shop_app');
  });

  test('loses a target that becomes privileged, until an admin deploys both', async () => {
    actAs('operator');
    expect((await deploy({ vpn: {}, app, lone: { network_mode: 'none' } })).State).toBe(
      'succeeded',
    );
    actAs('admin');
    await deploy({ vpn: privileged });
    await pass(60);
    expect(container('app').state).toBe('exited');
    expect(problems()).toContain('sharing with shop_vpn needs the admin role');
    expect((await deploy({ vpn: { ...privileged, image: 'vpn:2' }, app })).State).toBe('succeeded');
  });
});
