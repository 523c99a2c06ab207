/** Shows which paths carry traffic, over a network in memory that drops packets by size. */
import { afterEach, expect, test } from 'vitest';

import { mtuOption } from '../../../../common/pure/net/network-kinds.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { MeshStage } from '../../../../proto/gen/objects.ts';
import {
  planKernelState,
  routedBridgeName,
} from '../../../../worker/dataplane/kernel/node-plan.ts';
import { DeadBackends } from '../../../../worker/probes/dead-backends.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { memberOf, overlay, serviceOf, topologyOf } from '../../../lib/worker/network-fixture.ts';

const front = overlay('front', 50);
const web = serviceOf(
  200,
  [front],
  [1, 2, 3].map((node) => memberOf(node, 10 + node, [front])),
);
const onlyOnThree = serviceOf(201, [front], [memberOf(3, 23, [front])]);
const all = 't11 t12 t13';

let clock, nodes, one, three, packets;

function topologyWith({ size = 3, older = '', networks = [front], ...more } = {}) {
  const plain = topologyOf(networks, size);
  const peers = plain.peers.map((peer) =>
    Object.assign({ ...peer }, { provesPaths: peer.nodeId !== older }),
  );
  return { ...plain, peers, ...more };
}

class Node {
  /** The largest packet that passes on the wire. */
  pathMtu = Infinity;
  linkMtu = 1500;
  /** How long the daemon takes to read a datagram. */
  delayMs = 1;
  log = new KeptLog();

  constructor(peer, topology, sets) {
    this.peer = peer;
    this.state = {
      topology,
      endpoints: new Map(sets.map((set) => [set.serviceId, set])),
      statuses: new Map(),
    };
  }

  carry(to, payloadBytes) {
    packets += 1;
    const other = nodes.find(({ peer }) => peer.tunnelAddress === to);
    const wireBytes =
      payloadBytes + 78 + (this.state.topology.meshStage >= MeshStage.meshSending ? 60 : 0);
    return wireBytes <= Math.min(this.pathMtu, other.pathMtu, other.linkMtu) ? other : undefined;
  }

  probe({ to }, done) {
    return clock.schedule(1, () => this.carry(to, 0) && done('answered'));
  }

  async open(receive) {
    this.receive = receive;
    const send = (to, bytes) => {
      const other = this.carry(to, bytes.length);
      if (other)
        clock.schedule(other.delayMs, () => other.receive?.(this.peer.tunnelAddress, bytes));
    };
    return { send, [Symbol.dispose]: () => (this.receive = undefined) };
  }

  start() {
    this.backends = new DeadBackends({
      nodeId: this.peer.nodeId,
      log: this.log,
      clock,
      attachments: { stopped: new Set(), follow: () => undefined, run: async () => undefined },
      peerSockets: this,
      random: seededRandom(packets),
      state: () => this.state,
      remember: (peers) => (this.state.peers = peers),
      changed: () => undefined,
    });
    this.group = new TaskGroup();
    this.group.spawn('dead backends', (signal) => this.backends.run(signal));
    this.follow(this.state.topology);
  }

  follow(topology) {
    const { nodeId, dataPathAddress } = this.peer;
    const links = [{ name: 'eth0', addresses: [dataPathAddress], mtuBytes: this.linkMtu }];
    if (this.state.endpoints.size > 0)
      links.push({ name: routedBridgeName(front.id), addresses: [] });
    this.state.topology = topology;
    this.backends.stateChanged();
    this.backends.planned(planKernelState({ nodeId, topology, bridged: [], links }));
  }

  async stop() {
    await this.group[Symbol.asyncDispose]();
  }

  rotation(set = web) {
    return this.backends
      .filter(set)
      .members.flatMap(({ id, serving }) => (serving ? id : []))
      .join(' ');
  }

  get faults() {
    return this.backends.pathReport.faults;
  }
}

function start(third = {}, topology = topologyWith(), sets = [web]) {
  [clock, packets] = [new VirtualClock(), 0];
  nodes = topology.peers.map((peer) => new Node(peer, topology, sets));
  [one, , three] = nodes;
  Object.assign(three, third);
  for (const node of nodes) node.start();
}

async function expectThroughout(durationMs, rotation) {
  for (let ms = 0; ms < durationMs; ms += 100) {
    expect(one.rotation()).toBe(rotation);
    await clock.advance(100);
  }
}

afterEach(() => Promise.all(nodes.map((node) => node.stop())));

test('paths are proven before any task exists, and are only a last resort until then', async () => {
  start({}, topologyWith(), []);
  expect([one.rotation(), one.rotation(onlyOnThree)]).toEqual(['t11', 't23']);
  await clock.advance(500);
  expect(one.rotation()).toBe(all);
  expect(one.backends.pathReport).toEqual({ tested: true, silentTunnels: [], faults: [] });
});

test.each([
  [0, 0],
  [1499, 1492],
  [1400, 1400],
])('a new path of %i bytes carries nothing until it heals', async (pathMtu, mtuBytes) => {
  start({ pathMtu });
  await clock.advance(500);
  await expectThroughout(7000, 't11 t12');
  await one.stop();
  one.start();
  expect(one.faults).toEqual([{ nodeId: 'node3', mtuBytes, wasProven: false }]);
  await expectThroughout(30_000, 't11 t12');
  expect(one.rotation(onlyOnThree)).toBe('');
  expect(nodes.map(({ backends }) => backends.reaches('node1'))).toEqual([true, true, false]);
  three.pathMtu = 1500;
  await clock.advance(3000);
  expect([one.rotation(), one.faults, three.faults]).toEqual([all, [], []]);
});

test('a path in use that starts to drop large packets is reported and stays, also after a restart', async () => {
  start();
  await clock.advance(500);
  three.pathMtu = 1400;
  await expectThroughout(30_000, all);
  await one.stop();
  one.start();
  await expectThroughout(20_000, all);
  expect(one.faults).toEqual([{ nodeId: 'node3', mtuBytes: 1400, wasProven: true }]);
});

test.each(['node1', 'node3'])(
  'a path stays in use before and after the upgrade of %s',
  async (older) => {
    start({ pathMtu: 1400 }, topologyWith({ older }));
    await clock.advance(500);
    await expectThroughout(10_000, all);
    for (const node of nodes) node.follow(topologyWith());
    await expectThroughout(20_000, all);
    expect(one.faults).toMatchObject([{ mtuBytes: 1400 }]);
  },
);

test('the upgrade keeps the path to a node that has no backend at that moment', async () => {
  start({ pathMtu: 1400 }, topologyWith({ older: 'node3' }), []);
  await clock.advance(500);
  for (const node of nodes) node.follow(topologyWith());
  await expectThroughout(20_000, all);
  expect(one.faults).toEqual([{ nodeId: 'node3', mtuBytes: 1400, wasProven: true }]);
});

test('a peer whose daemon is stopped is usable', async () => {
  start();
  await three.stop();
  await clock.advance(6500);
  await expectThroughout(60_000, all);
  expect(one.faults).toEqual([]);
});

test.each([
  { delayMs: 3000 },
  { delayMs: 20_000 },
  { linkMtu: 9000 },
  { linkMtu: 1400, pathMtu: 1400 },
])('a peer with %j is no fault', async (third) => {
  start(third);
  await clock.advance(120_000);
  expect(one.rotation()).toBe(all);
  expect(nodes.flatMap(({ log }) => log.lines)).toEqual([]);
});

test.each([MeshStage.meshClear, MeshStage.meshEncrypted])(
  'the reported MTU as the option of the used networks ends the fault at stage %i',
  async (meshStage) => {
    start({ pathMtu: 1400 }, topologyWith({ meshStage }));
    await clock.advance(7000);
    expect(one.faults).toMatchObject([{ mtuBytes: 1400 }]);
    const networks = [
      { ...front, driverOptions: new Map([[mtuOption, '1400']]) },
      overlay('unused', 51),
    ];
    for (const node of nodes) node.follow(topologyWith({ meshStage, networks }));
    await clock.advance(3000);
    expect([one.rotation(), one.faults]).toEqual([all, []]);
  },
);

test(
  'an idle node among 100 sends fewer than 5 packets a second',
  { tags: ['long'], timeout: 120_000 },
  async () => {
    start({}, topologyWith({ size: 100 }), []);
    await clock.advance(10_000);
    packets = 0;
    await clock.advance(60_000);
    expect(packets / 100 / 60).toBeLessThan(5);
  },
);
