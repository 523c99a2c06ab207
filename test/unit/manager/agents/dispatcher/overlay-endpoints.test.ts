/** Shows what nodes are told of overlay networks: topology, VIPs, members, and the drain of a task behind a VIP. */
import { afterEach, beforeEach, expect, test } from 'vitest';

import { createOp, deleteOp } from '../../../../../manager/store/ops.ts';
import { hostNetworksOf } from '../../../../../node/daemon/host-networks.ts';
import { Presence } from '../../../../../proto/gen/dispatcher.ts';
import * as objects from '../../../../../proto/gen/objects.ts';
import * as specs from '../../../../../proto/gen/specs.ts';
import { mergeEndpointsMessages } from '../../../../../worker/agent/merge-endpoints.ts';
import { DispatcherRig, NodeClient } from '../../../../lib/manager/dispatcher-rig.ts';
import { putValue } from '../../../../lib/manager/store-fixture.ts';

const { Table, TaskState } = objects;
const running = objects.newTaskStatus({ state: TaskState.running });
const onBack = (host) => objects.newTaskAddress({ networkId: 'back', address: `10.1.${host}/16` });

let rig;
beforeEach(() => {
  rig = new DispatcherRig();
  const back = objects.newNetwork({
    id: 'back',
    spec: specs.newNetworkSpec({ name: 'back', driver: 'overlay' }),
    network: objects.newNetworkAllocation({ subnet: '10.1.0.0/16', gateway: '10.1.0.1' }),
  });
  rig.fixture.change({ ops: [createOp({ kind: 'network', value: back })] });
  const networks = [specs.newNetworkAttachmentConfig({ target: 'back', aliases: ['sql'] })];
  rig.fixture.service('db', {
    spec: specs.newServiceSpec({ name: 'db', task: specs.newTaskSpec({ networks }) }),
    network: objects.newServiceEndpoint({ virtualIps: [objects.newVirtualIp(onBack('0.2'))] }),
  });
  rig.run();
});

afterEach(async () => {
  rig.stop.abort();
  await rig.server.close();
  await rig.group[Symbol.asyncDispose]();
});

function addTask(id, host, fields = {}) {
  const network = objects.newTaskNetwork({ allocatedAtMs: 1, addresses: [onBack(host)] });
  rig.task(id, { network, ...fields }, 'db');
}

async function connect(id) {
  const client = new NodeClient(rig, id);
  const description = objects.newNodeDescription({ engineAvailable: true });
  await client.open({ description });
  const endpoints = await client.endpoints();
  await client.acknowledge(endpoints.last.version);
  return { client, endpoints, assignments: await client.assignments() };
}

async function change(...ops) {
  rig.fixture.change({ ops });
  await rig.clock.settle();
}

const stop = (id) =>
  putValue(id, {
    kind: 'taskDesired',
    value: objects.newTaskDesired({ state: TaskState.shutdown }),
  });

test('a task is a member from its placement to its end, and serves only while it runs and is wanted', async () => {
  addTask('a', '0.3');
  const { endpoints } = await connect('two');
  const members = () => endpoints.last.put[0].members;
  expect(endpoints.last.put[0].networks).toEqual([
    { networkId: 'back', vip: '10.1.0.2', names: ['db', 'sql'] },
  ]);
  expect(members()).toMatchObject([{ id: 'a', nodeId: 'one', name: 'db.1.a', serving: false }]);
  await change(putValue('a', { kind: 'taskStatus', value: running }));
  expect(members()).toMatchObject([{ addresses: [onBack('0.3')], serving: true }]);
  await change(stop('a'), deleteOp(Table.services, 'db'));
  expect(endpoints.last.put).toMatchObject([{ networks: [], members: [{ serving: false }] }]);
  const value = objects.newTaskStatus({ state: TaskState.shutdown });
  await change(putValue('a', { kind: 'taskStatus', value }));
  expect(endpoints.last.remove).toEqual(['db']);
});

test('a service without its VIP is on its network, but has no names there', async () => {
  const networks = [specs.newNetworkAttachmentConfig({ target: 'back' })];
  rig.fixture.service('mq', {
    spec: specs.newServiceSpec({ name: 'mq', task: specs.newTaskSpec({ networks }) }),
  });
  const { endpoints } = await connect('two');
  expect(endpoints.last.put.find(({ serviceId }) => serviceId === 'mq').networks).toEqual([
    { networkId: 'back', vip: '', names: [] },
  ]);
});

test("a serving task has its host name and its container's short id as names", async () => {
  const networks = [specs.newNetworkAttachmentConfig({ target: 'back' })];
  const container = specs.newContainerSpec({ hostname: '{{.Service.Name}}-{{.Task.Slot}}' });
  const spec = specs.newServiceSpec({
    name: 'mq',
    task: specs.newTaskSpec({ networks, container }),
  });
  rig.fixture.service('mq', { spec });
  const network = objects.newTaskNetwork({ allocatedAtMs: 1, addresses: [onBack('0.3')] });
  rig.task('a', { network }, 'mq');
  const { endpoints } = await connect('two');
  const names = () => endpoints.last.put.find((set) => set.serviceId === 'mq').members[0].hostNames;
  const report = (containerId) =>
    change(putValue('a', { kind: 'taskStatus', value: { ...running, containerId } }));
  expect(names()).toEqual([]);
  await report('ab'.repeat(32));
  expect(names()).toEqual(['mq-1', 'abababababab']);
  await report('db');
  expect(names()).toEqual(['mq-1']);
});

test('a node is a peer once it has a tunnel address and a valid data path address', async () => {
  const { client, endpoints } = await connect('one');
  expect(endpoints.last.topology).toMatchObject({ networks: [{ id: 'back' }], dataPathPort: 4789 });
  const value = objects.newNodeTunnel({ address: '10.2.17.5/20' });
  await change(putValue('one', { kind: 'nodeTunnel', value }));
  await client.describe({ dataPathAddress: '192.0.2.1 }; flush ruleset' });
  await rig.clock.settle();
  expect(endpoints.messages).toHaveLength(1);
  await client.describe({ dataPathAddress: '192.0.2.1' });
  await rig.clock.settle();
  expect(endpoints.last.topology).toMatchObject({
    tunnelSubnet: '10.2.16.0/20',
    peers: [{ nodeId: 'one', dataPathAddress: '192.0.2.1', tunnelAddress: '10.2.17.5' }],
  });
});

test('joins in quick succession are sent together, and hold back no other change', async () => {
  const { client, endpoints } = await connect('one');
  const tunnelOf = (host) => objects.newNodeTunnel({ address: `10.2.17.${host}/20` });
  await change(putValue('one', { kind: 'nodeTunnel', value: tunnelOf(1) }));
  await client.describe({ dataPathAddress: '192.0.2.1' });
  const join = async (host) => {
    const description = objects.newNodeDescription({ dataPathAddress: `192.0.2.${host}` });
    rig.fixture.node(`n${host}`, { status: objects.newNodeStatus({ description }) });
    await change(putValue(`n${host}`, { kind: 'nodeTunnel', value: tunnelOf(host) }));
  };
  const peers = () => endpoints.last.topology.peers.length;
  for (let host = 2; host <= 30; host += 1) await join(host);
  expect(peers()).toBe(6);
  await rig.clock.advance(150);
  await join(31);
  expect(peers()).toBe(30);
  addTask('a', '0.3');
  await rig.clock.settle();
  expect([peers(), endpoints.last.put[0].members.length]).toEqual([31, 1]);
  await rig.clock.advance(1500);
  await join(32);
  expect(peers()).toBe(32);
});

test('peers receive the WireGuard key of a node only if it is well-formed', async () => {
  const { client, endpoints } = await connect('one');
  const value = objects.newNodeTunnel({ address: '10.2.17.5/20' });
  await change(putValue('one', { kind: 'nodeTunnel', value }));
  const announce = async (wireguardKey) => {
    await client.describe({ dataPathAddress: '192.0.2.1', wireguardKey });
    await rig.clock.settle();
    return endpoints.last.topology.peers[0].wireguardKey;
  };
  const key = Buffer.alloc(32, 7).toString('base64');
  expect(await announce(`${key}\n`)).toBe('');
  expect(await announce(key)).toBe(key);
  expect(await announce('remove')).toBe('');
});

test("peers receive a node's other addresses, without those of the engine's bridges", async () => {
  const { client, endpoints } = await connect('one');
  const value = objects.newNodeTunnel({ address: '10.2.17.5/20' });
  await change(putValue('one', { kind: 'nodeTunnel', value }));
  const hostNetworks = hostNetworksOf({
    interfaces: {
      eth0: [{ address: '192.0.2.1' }],
      eth1: [{ address: '198.51.100.7' }],
      docker0: [{ address: '172.17.0.1' }],
    },
    routes: '',
    resolvers: 'nameserver 192.0.2.53',
  });
  await client.describe({ dataPathAddress: '192.0.2.1' });
  await rig.clock.settle();
  await client.describe({ dataPathAddress: '192.0.2.1', hostNetworks });
  await rig.clock.settle();
  expect(endpoints.last.topology.peers[0].otherAddresses).toEqual(['198.51.100.7']);
});

test('an attached container is a set with its names and without a VIP', async () => {
  const { endpoints } = await connect('one');
  const spec = specs.newAttachmentSpec({
    nodeId: 'two',
    networkId: 'back',
    containerId: '0123456789abcdef',
    containerName: 'debug',
    aliases: ['shell'],
  });
  const value = objects.newAttachment({ id: 'x', spec, network: onBack('0.9') });
  await change(createOp({ kind: 'attachment', value }));
  expect(endpoints.last.put).toMatchObject([
    {
      networks: [{ vip: '', names: ['debug', 'shell', '0123456789ab'] }],
      members: [{ nodeId: 'two', addresses: [onBack('0.9')], serving: true }],
    },
  ]);
  await change(deleteOp(Table.attachments, 'x'));
  expect(endpoints.last.remove).toEqual(['x']);
});

test('a service too large for one message arrives whole', async () => {
  for (let slot = 0; slot < 10_000; slot += 1)
    addTask(String(slot).padStart(25, 't'), `${1 + (slot >> 8)}.${slot & 255}`, { slot });
  const { endpoints } = await connect('two');
  const { put, topology } = mergeEndpointsMessages(endpoints.messages);
  expect(endpoints.messages.length).toBeGreaterThan(1);
  expect(put).toMatchObject([{ serviceId: 'db', networks: [{ vip: '10.1.0.2' }] }]);
  expect(new Set(put[0].members.map(({ id }) => id)).size).toBe(10_000);
  expect(topology.networks).toHaveLength(1);
});

test('few members with long lists of DNS servers arrive in several messages', async () => {
  const dns = specs.newDnsConfig({ nameservers: Array.from({ length: 1000 }, () => '192.0.2.53') });
  const task = specs.newTaskSpec({
    networks: [specs.newNetworkAttachmentConfig({ target: 'back' })],
    container: specs.newContainerSpec({ dns }),
  });
  await change(putValue('db', { kind: 'serviceSpec', value: specs.newServiceSpec({ task }) }));
  for (let slot = 0; slot < 100; slot += 1) addTask(`t${slot}`, `1.${slot}`, { slot });
  const { endpoints } = await connect('two');
  expect(mergeEndpointsMessages(endpoints.messages).put[0].members).toHaveLength(100);
});

test('the stop of a task behind a VIP waits for the nodes that route', async () => {
  addTask('a', '0.3', { status: running });
  const one = await connect('one');
  await change(stop('a'));
  expect(one.assignments.last.assign[0].desiredState).toBe(TaskState.running);
  await one.client.acknowledge(one.endpoints.last.version);
  expect(one.assignments.last.assign[0].desiredState).toBe(TaskState.shutdown);
});

test.each([
  ['a VIP', 'db'],
  ['a published port', 'site'],
])('a change of the balancing labels reaches the nodes for a service with %s', async (_, id) => {
  const ports = [specs.newPortConfig({ publishedPort: 80, targetPort: 80 })];
  rig.fixture.service('site', { network: objects.newServiceEndpoint({ ports }) });
  const { endpoints } = await connect('one');
  const { spec } = rig.fixture.view.service(id).current;
  const label = (labels) =>
    change(putValue(id, { kind: 'serviceSpec', value: { ...spec, labels: new Map(labels) } }));
  await label([['shoal.lb.affinity', 'client-ip']]);
  expect(endpoints.last.put).toMatchObject([
    { serviceId: id, balancing: { clientAffinity: true } },
  ]);
  await label([]);
  expect(endpoints.last.put.map(({ balancing }) => balancing)).toEqual([undefined]);
});

test("a suspect node's task is a last resort until the node returns, and keeps its addresses", async () => {
  const value = objects.newCluster({
    id: 'c',
    lifecycle: objects.newClusterLifecycle({ level: 5 }),
  });
  await change(createOp({ kind: 'cluster', value }));
  addTask('a', '0.3', { status: running });
  const { endpoints } = await connect('two');
  const members = () => endpoints.last.put[0].members.map((one) => [one.serving, one.presence]);
  const mark = (state, mayReturn) =>
    change(
      putValue('one', { kind: 'nodeStatus', value: objects.newNodeStatus({ state, mayReturn }) }),
    );
  await mark(objects.NodeState.nodeDown, true);
  expect(members()).toEqual([[true, Presence.suspect]]);
  addTask('b', '0.4', {
    status: running,
    placement: objects.newTaskPlacement({ nodeId: 'two', placedAtMs: 1 }),
  });
  await rig.clock.settle();
  expect(members()).toEqual([
    [false, Presence.suspect],
    [true, Presence.present],
  ]);
  await mark(objects.NodeState.nodeReady, false);
  expect(members()[0]).toEqual([true, Presence.present]);
  await mark(objects.NodeState.nodeDown, false);
  expect(members()[0][1]).toBe(Presence.givenUp);
});

test('a node of 0.7.0 gets the flags that it reads', async () => {
  const client = new NodeClient(rig, 'one');
  expect((await client.open()).last.servesPulse).toBe(true);
  const { topology } = (await client.endpoints()).last;
  expect(topology).toMatchObject({ hostNames: true, storesListeners: true });
});
