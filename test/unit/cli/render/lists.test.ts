/** Compares the tables and the `status` screen with golden files; `vitest -u` rewrites them. */
import { expect, test } from 'vitest';

import { renderNodeList } from '../../../../cli/commands/node/render/node-list.ts';
import {
  portsText,
  renderServiceList,
} from '../../../../cli/commands/service/render/service-list.ts';
import { renderStatus, type StatusView } from '../../../../cli/commands/swarm/render/status.ts';
import { renderTaskList } from '../../../../cli/commands/task/render/task-list.ts';
import { readInfo, readNode, readService, readTask } from '../../../../cli/render/views.ts';
import {
  infoJson,
  nodeJson,
  nowMs,
  portJson,
  serviceJson,
  taskJson,
} from '../../../lib/cli/cli-objects.ts';
import { expectGolden } from '../../../lib/golden.ts';

const digest = `sha256:${'cd'.repeat(32)}`;
const leader = { Leader: true, Reachability: 'reachable', Addr: '10.0.0.1:2377' };

const services = [
  serviceJson({ id: 'q1w2e3r4t5y6u7i8o9p0aaaaa', name: 'web10', replicas: 3, running: 2 }),
  serviceJson({
    id: 's1',
    name: 'web2',
    image: `docker.io/library/redis:7@${digest}`,
    ports: [portJson(8080, 80), portJson(8081, 81), portJson(53, 53, 'udp')],
  }),
  serviceJson({
    id: 's3',
    name: 'agent',
    replicas: 2,
    spec: {
      Mode: { Global: {} },
      TaskTemplate: { ContainerSpec: { Image: 'agent' }, Placement: { MaxReplicas: 4 } },
    },
  }),
  serviceJson({
    id: 's4',
    name: 'batch',
    spec: {
      Mode: { ReplicatedJob: { MaxConcurrent: 2, TotalCompletions: 5 } },
      TaskTemplate: { ContainerSpec: { Image: 'batch:1' } },
    },
    more: { ServiceStatus: { RunningTasks: 2, DesiredTasks: 2, CompletedTasks: 3 } },
  }),
  serviceJson({
    id: 's5',
    name: 'packed',
    replicas: 4,
    spec: { TaskTemplate: { ContainerSpec: { Image: 'p:1' }, Placement: { MaxReplicas: 2 } } },
  }),
];

const tasks = [
  taskJson({ id: 't1aaaaaaaaaaaaaaaaaaaaaaa', slot: 10 }),
  taskJson({ id: 't2aaaaaaaaaaaaaaaaaaaaaaa', slot: 2, createdAgo: 10 }),
  taskJson({
    id: 't3aaaaaaaaaaaaaaaaaaaaaaa',
    slot: 2,
    state: 'failed',
    desired: 'shutdown',
    error: 'task: non-zero exit (137): container was killed',
    createdAgo: 400,
    changedAgo: 90,
    image: `nginx:1.27@${digest}`,
  }),
  taskJson({
    id: 't4aaaaaaaaaaaaaaaaaaaaaaa',
    slot: 1,
    nodeId: '',
    state: 'pending',
    error: 'no suitable node\u001b[2J',
  }),
  taskJson({
    id: 't5',
    slot: 0,
    nodeId: 'n9',
    ports: [portJson(8080, 80, 'tcp', 'host'), portJson(53, 53, 'udp', 'host')],
  }),
];

const names = { services: new Map([['s1', 'web']]), nodes: new Map([['n1', 'box-1']]) };

const nodes = [
  nodeJson({ id: 'n2aaaaaaaaaaaaaaaaaaaaaaa', hostname: 'box-10', state: 'down' }),
  nodeJson({ id: 'n1aaaaaaaaaaaaaaaaaaaaaaa', hostname: 'box-1', manager: leader }),
  nodeJson({
    id: 'n3aaaaaaaaaaaaaaaaaaaaaaa',
    hostname: 'box-2',
    availability: 'drain',
    manager: { Reachability: 'unreachable', Addr: '10.0.0.3:2377' },
  }),
];

test('service ls', async () => {
  await expectGolden(renderServiceList(services.map(readService)), 'cli/service-ls.txt');
});

test('service ls without services is a header', async () => {
  await expectGolden(renderServiceList([]), 'cli/service-ls-empty.txt');
});

test('service ps', async () => {
  const text = renderTaskList(tasks.map(readTask), names, { nowMs, isWhole: false });
  await expectGolden(text, 'cli/service-ps.txt');
});

test('service ps --no-trunc', async () => {
  const text = renderTaskList(tasks.map(readTask), names, { nowMs, isWhole: true });
  await expectGolden(text, 'cli/service-ps-no-trunc.txt');
});

test('a task whose time is unknown has a state without an age', () => {
  const task = readTask({ ID: 't', ServiceID: 's1', Slot: 1, Status: { State: 'new' } });
  const text = renderTaskList([task], names, { nowMs, isWhole: false });
  expect(text).toMatch(/  New {13}/);
});

test('node ls', async () => {
  const text = renderNodeList(
    nodes.map((node) => ({ ...readNode(node), shoalVersion: '0.3.0' })),
    'n1aaaaaaaaaaaaaaaaaaaaaaa',
  );
  await expectGolden(text, 'cli/node-ls.txt');
});

const healthy: StatusView = {
  info: readInfo(infoJson()),
  nodes: nodes.slice(1, 2).map(readNode),
  services: services.slice(1).map(readService),
  tasks: [],
  problems: [],
  volumeProblems: [],
  isKnown: true,
  nowMs,
};

test('status of a healthy swarm', async () => {
  await expectGolden(renderStatus(healthy), 'cli/status.txt');
});

const problem = (Cause, Remedy = '', ageMs = 0) => ({
  Kind: 'node-down',
  Subject: { Name: '' },
  Cause,
  Remedy,
  Since: new Date(nowMs - ageMs).toISOString(),
});

test('status shows the images that run and the problems, and stays one screen', async () => {
  const web = readService(serviceJson({ id: 's1', name: 'web', replicas: 3, running: 1 }));
  const old = { ...readTask(taskJson({ id: 't' })), image: 'nginx:1.26' };
  const text = renderStatus({
    ...healthy,
    nodes: nodes.map(readNode),
    services: [web, ...services.slice(2).map(readService)],
    tasks: [old, { ...old, image: web.image, state: 'pending' }],
    problems: [
      problem('web.1 is pending: no suitable node\u001b[2J', 'see "shoal explain web"', 300_000),
      ...Array.from({ length: 25 }, (_, index) => problem(`node box-${index} is down`)),
    ],
  });
  await expectGolden(text, 'cli/status-problems.txt');
});

test.each([
  ['updating', 0, true],
  ['updating', 1, false],
  ['completed', 0, false],
])('status of an update that is %s with %i tasks has a note: %s', (updateState, running, has) => {
  const web = readService(serviceJson({ id: 's1', name: 'web', replicas: 1, running }));
  const text = renderStatus({ ...healthy, services: [{ ...web, updateState }] });
  expect(text.includes('web is being updated, and no task of it runs yet')).toBe(has);
});

test("status does not take the daemon's version for that of an engine that is down", () => {
  const info = readInfo({ ...infoJson(), Driver: '' });
  expect(renderStatus({ ...healthy, info })).toContain('Engine    unavailable\n');
});

test.each(['inactive', 'locked', 'error', 'worker'])(
  'status of a node that is %s',
  async (state) => {
    const swarm =
      state === 'worker'
        ? { ControlAvailable: false, Cluster: undefined }
        : { LocalNodeState: state, ControlAvailable: false, RemoteManagers: null };
    const problems = state === 'error' ? [problem('certificate has expired')] : [];
    const view = { ...healthy, nodes: [], services: [], problems, isKnown: false };
    const info = readInfo(infoJson(swarm));
    await expectGolden(renderStatus({ ...view, info }), `cli/status-${state}.txt`);
  },
);

test.each([
  [[], ''],
  [[portJson(80, 80, 'tcp', 'host')], ''],
  [[portJson(80, 8080)], '*:80->8080/tcp'],
  [[portJson(81, 81), portJson(80, 80), portJson(82, 82)], '*:80-82->80-82/tcp'],
  [[portJson(80, 80), portJson(81, 80)], '*:80-81->80/tcp'],
  [[portJson(80, 80), portJson(81, 81), portJson(82, 81)], '*:80-81->80-81/tcp, *:82->81/tcp'],
  [[portJson(80, 90), portJson(81, 80)], '*:80->90/tcp, *:81->80/tcp'],
  [[portJson(80, 80, 'udp'), portJson(80, 80)], '*:80->80/tcp, *:80->80/udp'],
])('ports %j are shown as "%s"', (ports, text) => {
  const service = readService(serviceJson({ id: 's', name: 'x', ports }));
  expect(portsText(service.ports)).toBe(text);
});

test('an answer of the wrong shape reads as empty instead of failing', () => {
  for (const value of [
    undefined,
    null,
    1,
    'x',
    [],
    { Spec: [], Status: 1, Endpoint: { Ports: {} } },
  ]) {
    expect(readService(value).name).toBe('');
    expect(readTask(value).state).toBe('');
    expect(readNode(value).manager).toBeUndefined();
    expect(readInfo(value).swarmState).toBe('inactive');
  }
});
