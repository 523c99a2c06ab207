import { expect, onTestFinished, test } from 'vitest';

import { firewalldCalls, readZones } from '../../../../worker/dataplane/firewall/firewalld.ts';
import { ufwCalls } from '../../../../worker/dataplane/firewall/ufw.ts';
import { addressClash, placeAddress } from '../../../../worker/dataplane/floating/placement.ts';
import { FloatingAddresses } from '../../../../worker/floating/floating-addresses.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const address = '192.168.1.50';
const own = { label: 'eth0', address: '192.168.1.1', cidr: '192.168.1.1/24' };
const holding = { running: true, holds: true, priority: 250 };

/** Node n1 over a fake host, whose facts the test sets and reads in `node`. */
function start({ provider = false, isClaimed = false, ...facts } = {}) {
  const node = {
    running: false,
    hasManager: true,
    fault: '',
    election: '',
    calls: 0,
    programError: '',
    ...facts,
  };
  const clock = new VirtualClock({ wallStartMs: 1 });
  const members = [
    { nodeId: 'n1', source: own.address },
    { nodeId: 'n2', source: '192.168.1.2', holds: isClaimed },
  ];
  const topology = {
    floating: [{ address, provider, members }],
    peers: [{ nodeId: 'n1', dataPathAddress: own.address }],
    drainedNodes: [],
  };
  const instance = {
    isRunning: () => node.running,
    apply: async () => (node.running = true),
    renew: (priority) => (node.priority = priority ?? node.priority),
    unconfirmedElection: () => node.election,
    confirmElection: () => (node.election = ''),
    stop: async () => Object.assign(node, { running: false, holds: false }),
  };
  const host = {
    addresses: () => [
      own,
      ...(node.holds ? [{ label: 'eth0:shoal', address, cidr: `${address}/32` }] : []),
    ],
    accepts: async (ip, port) => node.closed !== `${ip}:${port}`,
    lacks: () => '',
    instance: () => instance,
    instanceAddresses: () => [],
    runAddressProgram: async () => {
      node.calls += 1;
      return node.programError;
    },
  };
  const stdout = () => `Received 1 ${node.rival ? '[AA:BB]' : ''} packets ${node.hears ? 2 : 0}`;
  const floating = new FloatingAddresses({
    nodeId: 'n1',
    host,
    clock,
    commands: { run: async () => ({ exitCode: 0, stdout: stdout() }) },
    log: new KeptLog(),
    topology: () => topology,
    fault: () => node.fault,
    routePorts: () => [80, 443],
    udpPorts: () => [],
    hasManager: () => node.hasManager,
    reportChanged: () => undefined,
  });
  const stop = new AbortController();
  const running = floating.run(stop.signal);
  onTestFinished(() => {
    stop.abort();
    return running;
  });
  return { node, clock, floating, topology };
}

test.each([
  [{ rival: true }, 'another machine (aa:bb)'],
  [{ isClaimed: true, provider: true }, 'no VRRP packet'],
  [{ hears: true }, '--provider'],
])('with %j, keepalived waits for a holder that it can hear', async (facts, cause) => {
  const { node, clock, floating } = start(facts);
  await clock.advance(20_000);
  expect(floating.reports).toMatchObject([
    { running: false, error: expect.stringContaining(cause) },
  ]);
  Object.assign(node, { hears: true, rival: true });
  await clock.advance(5000);
  expect(floating.reports).toMatchObject([{ running: true, error: '' }]);
});

test('the priority outlasts the start of a daemon, and falls with a drain, a fault and a shutdown', async () => {
  const { node, clock, floating, topology } = start({ ...holding, fault: 'starting' });
  const later = async () => {
    await clock.advance(5000);
    return node.priority;
  };
  expect(await later()).toBe(250);
  [node.fault, topology.drainedNodes] = ['', ['n1']];
  expect(await later()).toBe(170);
  node.fault = 'the proxy does not run';
  expect(await later()).toBe(90);
  let isDone = false;
  void floating.handOver().then(() => (isDone = true));
  expect([await later(), isDone]).toEqual([10, false]);
  node.holds = false;
  expect([await later(), isDone]).toEqual([10, true]);
});

test.each([false, true])(
  'a node that is no member, as in a rehearsal, claims nothing (provider: %s)',
  async (provider) => {
    const { node, clock, topology } = start({ provider });
    topology.floating[0].members.shift();
    await clock.advance(120_000);
    expect(node).toMatchObject({ running: false, calls: 0 });
  },
);

test("a peer's closed route port is reported once it lasts, and changes no priority", async () => {
  const { node, clock, floating } = start({ ...holding, closed: '192.168.1.2:80' });
  const after = async (ms) => {
    await clock.advance(ms);
    return floating.reports[0].probes.map((one) => `${one.nodeId} ${one.port} ${one.answers}`);
  };
  expect(await after(12_000)).toEqual(['n2 443 true']);
  expect(await after(5000)).toEqual(['n2 80 false', 'n2 443 true']);
  expect(node.priority).toBe(250);
  node.closed = '';
  expect(await after(5000)).toEqual(['n2 80 true', 'n2 443 true']);
});

test('of two holders, the one without a manager gives way', async () => {
  const { node, clock } = start({ ...holding, rival: true });
  await clock.advance(10_000);
  expect(node.holds).toBe(true);
  node.hasManager = false;
  await clock.advance(10_000);
  expect(node).toMatchObject({ holds: false, running: false });
});

test('a node that was removed from the cluster stops keepalived', async () => {
  const { node, clock, floating } = start(holding);
  await clock.advance(1000);
  floating.setExpelled(true);
  await clock.advance(1000);
  expect([node.running, floating.reports]).toEqual([false, []]);
});

test('a failing program is retried, and lets another node try', async () => {
  const { node, clock, floating } = start({
    ...holding,
    provider: true,
    election: '1',
    programError: 'no',
  });
  await clock.advance(12_000);
  expect(node).toMatchObject({ calls: 4, priority: 90 });
  node.programError = '';
  await clock.advance(60_000);
  expect(node).toMatchObject({ calls: 5, priority: 250 });
  expect(floating.reports).toMatchObject([{ programError: '', programPending: false }]);
});

test.each([
  ['is down', (members) => (members[1].down = true)],
  ['was removed', (members) => members.pop()],
])("the holder takes a provider's address back from a peer that %s", async (_, lose) => {
  const { node, clock, topology } = start({ ...holding, provider: true });
  await clock.advance(60_000);
  expect(node.calls).toBe(0);
  lose(topology.floating[0].members);
  await clock.advance(6000);
  expect(node.calls).toBe(1);
  await clock.advance(120_000);
  expect(node.calls).toBe(2);
});

test('a node behind NAT and a broadcast address are named', () => {
  expect(placeAddress({ address, provider: true }, [own], '203.0.113.1')).toContain('NAT');
  expect(addressClash('192.168.1.255', [own])).toContain('broadcast');
});

test('host firewalls accept VRRP from the peers only', () => {
  const openings = { dataPathPort: 4789, ports: [], vrrpPeers: ['10.0.0.2', '10.0.0.3'] };
  const listing = `-A INPUT -j ufw-before-input
-A ufw-before-input -j ufw-user-input
-A SHOAL-INPUT -s 10.0.0.2/32 -p vrrp -j ACCEPT`;
  const calls = ufwCalls(listing, openings).filter((args) => args.includes('-s'));
  expect(calls).toEqual(['-A SHOAL-INPUT -s 10.0.0.3/32 -p 112 -j ACCEPT'.split(' ')]);
  const zones = readZones('public\n  target: default', 'public');
  expect(firewalldCalls(zones, zones, openings).join()).toContain(
    'source address="10.0.0.2" protocol value="112" accept',
  );
});

test.each([
  ['a standby that wakes', true, 2500],
  ['a paused former holder', false, 19_000],
])('%s is no rival, unless it keeps answering', async (_, holds, answersMs) => {
  const { node, clock, floating } = start({ ...holding, holds });
  await clock.advance(5000);
  Object.assign(node, { holds: true, rival: true });
  await clock.advance(answersMs);
  expect(floating.reports[0].rival).toBe('');
  await clock.advance(6000);
  expect(floating.reports[0].rival).toBe('aa:bb');
});
