// Published UDP ports on fake sockets: which task a flow reaches, when it moves, and when it ends.
import { afterEach, beforeEach, expect, test } from 'vitest';
import { seededRandom } from '../../../../common/pure/random.ts';
import { newEndpoint, newEndpointSet } from '../../../../proto/gen/dispatcher.ts';
import { newPortConfig, PortProtocol } from '../../../../proto/gen/specs.ts';
import { Proxy } from '../../../../worker/proxy/proxy.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryDatagrams } from '../../../lib/fakes/memory-datagrams.ts';
import { memoryHttpPlatform } from '../../../lib/fakes/memory-http-platform.ts';
import { MemoryNetwork } from '../../../lib/fakes/memory-net.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { proxyUdpIdleMs } from '../../../../worker/proxy/udp-flows.ts';

const never = new AbortController().signal;

let clock, udp, proxy;
beforeEach(() => {
  clock = new VirtualClock();
  udp = new MemoryDatagrams();
  const net = new MemoryNetwork({ clock }).host('node');
  const parts = { net, clock, random: seededRandom(1), log: new KeptLog() };
  // A proxy whose limits allow 6 UDP ports and 6 flows.
  proxy = new Proxy({ ...parts, http: memoryHttpPlatform(), datagrams: udp, openFilesMax: 24 });
});
afterEach(() => proxy[Symbol.asyncDispose]());

function publish(tasks, { ports = [53], balancing } = {}) {
  const set = newEndpointSet({
    ports: ports.map((publishedPort) =>
      newPortConfig({ publishedPort, targetPort: 5353, protocol: PortProtocol.udp }),
    ),
    endpoints: tasks.map((task) => newEndpoint({ taskId: `t${task}`, address: `10.0.0.${task}` })),
    balancing,
  });
  return proxy.apply(1, [set], never);
}

const send = (port, text = 'ask') => udp.arrive(53, { host: '192.0.2.9', port }, text);
const reply = (flow, text) => flow.sink.received(new TextEncoder().encode(text));
const hosts = () => udp.flows.map(({ to }) => to.host);

test('each client port is a flow that stays with one task and gets its replies', async () => {
  await publish([1, 2]);
  for (const port of [1001, 1002, 1001]) send(port, `from ${port}`);
  expect(udp.flows.map(({ sent }) => sent)).toEqual([['from 1001', 'from 1001'], ['from 1002']]);
  expect(hosts().toSorted()).toEqual(['10.0.0.1', '10.0.0.2']);
  reply(udp.flows[1], 'answer');
  expect(udp.replies).toEqual(['192.0.2.9:1002 answer']);
  expect((await proxy.stats(never)).ports).toMatchObject([
    { port: 53, protocol: 'udp', accepted: 2 },
  ]);
});

test('with affinity all flows of a client reach one task', async () => {
  await publish([1, 2, 3], { balancing: { proxy: true, proxyProtocol: 2, clientAffinity: true } });
  for (const port of [1001, 1002, 1003]) send(port);
  expect(new Set(hosts()).size).toBe(1);
  expect(udp.flows.map(({ sent }) => sent)).toEqual([['ask'], ['ask'], ['ask']]);
});

test('a flow moves off a removed task, whose late reply still arrives and whose drain does not wait', async () => {
  await publish([1]);
  send(1001, 'old');
  await publish([2]);
  await proxy.drained('t1', never);
  send(1001, 'new');
  expect(udp.flows.map(({ sent }) => sent)).toEqual([['old'], ['new']]);
  reply(udp.flows[0], 'late');
  expect(udp.replies).toEqual(['192.0.2.9:1001 late']);
  await clock.advance(3_000);
  send(1001);
  expect(hosts()).toEqual(['10.0.0.2']);
});

test('a refused datagram goes to each other task once', async () => {
  await publish([1, 2]);
  send(1001);
  const [first] = udp.flows;
  first.sink.failed();
  expect(udp.flows.map(({ sent }) => sent)).toEqual([['ask']]);
  expect(hosts()).not.toContain(first.to.host);
  udp.flows[0].sink.failed();
  expect(udp.flows).toEqual([]);
});

test('a flow ends when it is idle in both directions', async () => {
  await publish([1]);
  for (const port of [1001, 1002, 1003]) send(port, String(port));
  await clock.advance(proxyUdpIdleMs / 2);
  send(1001, 'again');
  reply(udp.flows[1], 'news');
  await clock.advance(proxyUdpIdleMs / 2);
  expect(udp.flows.map(({ sent }) => sent[0])).toEqual(['1001', '1002']);
  await clock.advance(proxyUdpIdleMs / 2);
  expect(udp.flows).toEqual([]);
});

test('beyond the limit a new flow replaces the one idle longest', async () => {
  await publish([1]);
  for (const port of [1, 2, 3, 4, 5, 6, 1, 7]) send(port, String(port));
  expect(udp.flows.map(({ sent }) => sent[0]).join('')).toBe('134567');
});

test('a port without tasks opens no flow, and a stop closes all flows', async () => {
  await publish([]);
  send(1001);
  expect(udp.flows).toEqual([]);
  await publish([1]);
  send(1001);
  expect(hosts()).toEqual(['10.0.0.1']);
  await proxy.stop(60_000, never);
  expect(udp.flows).toEqual([]);
});

test('ports beyond the limit of open files are named, and bound in one step when there is room', async () => {
  const changes = [];
  proxy.onFailuresChanged(({ failures }) => changes.push(failures));
  const { failures } = await publish([1], { ports: [1, 2, 3, 4, 5, 6, 7, 8] });
  const error = expect.stringContaining('LimitNOFILE');
  expect(failures).toEqual([7, 8].map((port) => ({ port, protocol: 'udp', error, errno: '' })));
  await publish([1], { ports: [3, 4, 5, 6, 7, 8] });
  await clock.advance(30_000);
  expect(changes).toEqual([[]]);
});
