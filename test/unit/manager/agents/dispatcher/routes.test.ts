/** Shows what nodes are told of HTTP routes, and that the drain barrier covers their tasks. */
import { afterEach, beforeEach, expect, test } from 'vitest';

import { deleteOp, createOp, take } from '../../../../../manager/store/ops.ts';
import * as objects from '../../../../../proto/gen/objects.ts';
import * as specs from '../../../../../proto/gen/specs.ts';
import { DispatcherRig, NodeClient } from '../../../../lib/manager/dispatcher-rig.ts';
import { putValue } from '../../../../lib/manager/store-fixture.ts';
import { requestDrainOf } from '../../../../../manager/agents/dispatcher/request-drain.ts';

const { TaskState } = objects;
const status = objects.newTaskStatus({ state: TaskState.running });

function shop(fields = {}) {
  const route = specs.newHttpRoute({ hosts: ['shop.test'], path: '/', port: 80, ...fields });
  return specs.newServiceSpec({ name: 'shop', route });
}

let rig;
beforeEach(() => {
  rig = new DispatcherRig();
  rig.web();
  rig.fixture.service('shop', { spec: shop() });
  rig.fixture.change({ claims: [take('route', 'shop.test/', 'shop')] });
  rig.run();
  rig.task('a', { status }, 'shop');
});

afterEach(async () => {
  rig.stop.abort();
  await rig.server.close();
  await rig.group[Symbol.asyncDispose]();
});

async function connect(id) {
  const client = new NodeClient(rig, id);
  const description = objects.newNodeDescription({ engineAvailable: true });
  await client.open({ description });
  const endpoints = await client.endpoints();
  const follow = () => client.acknowledge(endpoints.last.version);
  await follow();
  const set = () => endpoints.last.put.find(({ serviceId }) => serviceId === 'shop');
  return { endpoints, follow, set, assignments: await client.assignments() };
}

async function change(...ops) {
  rig.fixture.change({ ops });
  await rig.clock.settle();
}

test('a route leads to the healthy tasks, each on the port of its own spec', async () => {
  const node = await connect('one');
  expect(node.set()).toMatchObject({ ports: [], route: { hosts: ['shop.test'] } });
  await change(putValue('shop', { kind: 'serviceSpec', value: shop({ port: 81, sticky: true }) }));
  expect(node.set().route.sticky).toBe(true);
  rig.task('b', { slot: 2, status }, 'shop');
  rig.task('starting', { slot: 3 }, 'shop');
  await rig.clock.settle();
  expect(node.set().endpoints).toMatchObject([
    { taskId: 'a', routePort: 80 },
    { taskId: 'b', routePort: 81 },
  ]);
});

test('a guarded route has its port in a field of its own', async () => {
  await change(
    createOp({
      kind: 'cluster',
      value: objects.newCluster({ id: 'c', lifecycle: objects.newClusterLifecycle({ level: 3 }) }),
    }),
  );
  const node = await connect('one');
  const guards = specs.newRouteGuards({ allow: ['10.0.0.1'] });
  await change(putValue('shop', { kind: 'serviceSpec', value: shop({ guards }) }));
  expect(node.set().endpoints).toMatchObject([{ routePort: 0, guardedRoutePort: 80 }]);
});

test.each([
  ['while the route stays', []],
  ['after the route is removed', [{ ...shop(), route: undefined }]],
])('a task stops only when no node routes to it, %s', async (_, updates) => {
  const one = await connect('one');
  const two = await connect('two');
  const told = () => one.assignments.last.assign[0].desiredState;
  for (const value of updates) await change(putValue('shop', { kind: 'serviceSpec', value }));
  const value = objects.newTaskDesired({ state: TaskState.shutdown });
  await change(putValue('a', { kind: 'taskDesired', value }));
  expect(two.set().endpoints).toEqual([]);
  await one.follow();
  expect(told()).toBe(TaskState.running);
  await two.follow();
  expect(told()).toBe(TaskState.shutdown);
});

test('compose restart suspends a task only when every node holds its requests', async () => {
  const labels = new Map([['com.docker.stack.namespace', 'bar']]);
  await change(putValue('shop', { kind: 'serviceSpec', value: { ...shop(), labels } }));
  const steps = [objects.newCommandStep({ serviceId: 'shop', action: 'start' })];
  const commands = [objects.newStackCommand({ verb: 'restart', steps })];
  const releases = objects.newStackReleases({ commands });
  await change(createOp({ kind: 'stack', value: objects.newStack({ id: 'bar', releases }) }));
  const one = await connect('one');
  const two = await connect('two');
  const before = one.assignments.last.version;
  const stopped = new Map([...labels, ['shoal.stopped', 'true']]);
  await change(putValue('shop', { kind: 'serviceSpec', value: { ...shop(), labels: stopped } }));
  expect(two.set()).toMatchObject({ endpoints: [], holdsRequests: true });
  await one.follow();
  expect(one.assignments.last.version).toBe(before);
  await two.follow();
  expect(one.assignments.last.version).toBeGreaterThan(before);
  // As when `compose stop` takes the service over.
  await change(putValue('bar', { kind: 'stackReleases', value: objects.newStackReleases() }));
  expect(two.set().holdsRequests).toBe(false);
});

test('the settings reach the nodes with the topology', async () => {
  await change(createOp({ kind: 'cluster', value: objects.newCluster({ id: 'c' }) }));
  const { endpoints } = await connect('one');
  expect(endpoints.last.topology.routes).toMatchObject({ httpPort: 80, httpsPort: 443 });
  const routes = specs.newRouteSettings({ httpPort: 81, accessLog: true });
  await change(putValue('c', { kind: 'clusterSpec', value: specs.newClusterSpec({ routes }) }));
  expect(endpoints.last.topology.routes).toEqual({ ...routes, httpsPort: 443 });
});

const autoscaled = { scaling: specs.newScaleSettings({ min: 1, max: 2 }) };
const container = specs.newContainerSpec({ stopGracePeriodNs: 1e9 });
const withGrace = { task: specs.newTaskSpec({ container }) };
const rebalanced = { state: TaskState.shutdown, move: objects.newTaskMove({ byRebalance: true }) };

test.each([
  ['a step down', { ...autoscaled, ...withGrace }, { state: TaskState.remove }, false, true],
  ['a rebalance', withGrace, rebalanced, true, true],
  ['a start-first update', {}, { state: TaskState.shutdown }, true, false],
  ['an update with a grace period', withGrace, { state: TaskState.shutdown }, true, undefined],
  ['a stop-first update', {}, { state: TaskState.shutdown }, false, undefined],
])('the wait for requests in %s', async (_, fields, desired, isReplaced, includesStreams) => {
  await change(putValue('shop', { kind: 'serviceSpec', value: { ...shop(), ...fields } }));
  rig.task('old', { slot: 2, status, desired: objects.newTaskDesired(desired) }, 'shop');
  if (isReplaced) rig.task('new', { slot: 2, status }, 'shop');
  const { assignments } = await connect('one');
  const { requestDrain } = assignments.last.assign.find(({ taskId }) => taskId === 'old');
  const route = { address: '10.0.0.7', port: 80, includesStreams, morePorts: [], timeoutMs: 0 };
  expect(requestDrain).toEqual(includesStreams === undefined ? undefined : route);
});

test('the wait for requests covers every route, and a timeout that the task started without', () => {
  const rowWith = (timeoutMs) => {
    const moreRoutes = [specs.newHttpRoute({ name: 'admin', port: 81, timeoutMs })];
    return { current: { spec: { ...shop(), moreRoutes } } };
  };
  const task = {
    slot: 1,
    desiredState: TaskState.remove,
    revision: rowWith(0).current,
    addresses: [{ networkId: 'in', address: '10.0.0.7/24' }],
  };
  const service = rowWith(300_000);
  Object.assign(service.current.spec, autoscaled);
  const view = { service: () => service, networks: () => [{ id: 'in', spec: { ingress: true } }] };
  expect(requestDrainOf(view, task)).toMatchObject({
    port: 80,
    morePorts: [{ port: 81 }],
    timeoutMs: 300_000,
  });
});

test('nodes hear when the maintenance of a stack begins and ends', async () => {
  const labels = new Map([['com.docker.stack.namespace', 'bar']]);
  await change(putValue('shop', { kind: 'serviceSpec', value: { ...shop(), labels } }));
  const node = await connect('one');
  const spec = specs.newMaintenance({ message: 'soon' });
  await change(
    createOp({ kind: 'maintainedStack', value: objects.newMaintainedStack({ id: 'bar', spec }) }),
  );
  expect(node.set().maintenance).toMatchObject({ message: 'soon' });
  await change(deleteOp(objects.Table.maintenances, 'bar'));
  expect(node.set().maintenance).toBeUndefined();
});
