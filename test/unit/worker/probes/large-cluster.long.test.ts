/** Shows what probes cost among 100 nodes without a manager, and how soon each node finds the dead ones. */
import { afterAll, beforeAll, expect, test } from 'vitest';

import { seededRandom } from '../../../../common/pure/random.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { encodePeerReport, newPeerReport } from '../../../../proto/gen/node.ts';
import {
  planKernelState,
  routedBridgeName,
} from '../../../../worker/dataplane/kernel/node-plan.ts';
import { DeadBackends } from '../../../../worker/probes/dead-backends.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { memberOf, overlay, serviceOf, topologyOf } from '../../../lib/worker/network-fixture.ts';

const front = overlay('front', 50);
const topology = topologyOf([front], 100);
const tasks = topology.peers.map((_, index) => memberOf(index + 1, index + 11, [front]));
const web = serviceOf(200, [front], tasks);
const clock = new VirtualClock();
const slow = { timeout: 120_000 };

/** Tells whether a packet from one node reaches another. */
let isOpen = () => true;

class Node {
  log = new KeptLog();
  packets = 0;

  constructor({ nodeId, tunnelAddress }) {
    this.nodeId = nodeId;
    this.address = tunnelAddress;
  }

  probe({ to }, done) {
    const peer = byAddress.get(to);
    this.packets += 1;
    if (!isOpen(this, peer)) return () => undefined;
    peer.packets += 1;
    return isOpen(peer, this) ? clock.schedule(2, () => done('answered')) : () => undefined;
  }

  async open(receive) {
    this.receive = receive;
    const send = (to, bytes) => {
      const peer = byAddress.get(to);
      this.packets += 1;
      if (isOpen(this, peer)) clock.schedule(1, () => peer.receive?.(this.address, bytes));
    };
    return { send, [Symbol.dispose]: () => (this.receive = undefined) };
  }

  start() {
    const { nodeId, log } = this;
    const state = { topology, endpoints: new Map([[web.serviceId, web]]), statuses: new Map() };
    this.backends = new DeadBackends({
      nodeId,
      log,
      clock,
      attachments: { stopped: new Set(), follow: () => undefined, run: async () => undefined },
      peerSockets: this,
      random: seededRandom(clock.nowMs()),
      state: () => state,
      remember: (peers) => (state.peers = peers),
      changed: () => undefined,
    });
    this.group = new TaskGroup();
    this.group.spawn('dead backends', (signal) => this.backends.run(signal));
    const links = [{ name: routedBridgeName(front.id), addresses: [] }];
    this.backends.planned(planKernelState({ nodeId, topology, bridged: [], links }));
  }

  stop() {
    return this.group[Symbol.asyncDispose]();
  }

  /** The ids of the nodes whose tasks are out of the rotation. */
  get excluded() {
    return idsOf(this.backends.filter(web).members.filter(({ serving }) => !serving));
  }
}

/** The nodes in the order of the ring. */
const nodes = topology.peers
  .map((peer) => new Node(peer))
  .toSorted((one, other) => (one.nodeId < other.nodeId ? -1 : 1));
const byAddress = new Map(nodes.map((node) => [node.address, node]));

function idsOf(list) {
  return list
    .map(({ nodeId }) => nodeId)
    .toSorted()
    .join(' ');
}

function distinctViews(viewers) {
  return [...new Set(viewers.map(({ excluded }) => excluded))];
}

/** The packets a second that the busiest node sends. */
async function peakRate(seconds) {
  for (const node of nodes) node.packets = 0;
  await clock.advance(seconds * 1000);
  return Math.max(...nodes.map(({ packets }) => packets)) / seconds;
}

function cutOff(group) {
  const side = new Set(group);
  isOpen = (from, to) => side.has(from) === side.has(to);
  return nodes.filter((node) => !side.has(node));
}

async function heal() {
  isOpen = () => true;
  await clock.advance(2000);
  expect(distinctViews(nodes)).toEqual(['']);
}

beforeAll(async () => {
  for (const node of nodes) {
    node.start();
    await clock.advance(7);
  }
  await clock.advance(5000);
}, slow.timeout);
afterAll(() => Promise.all(nodes.map((node) => node.stop())));

test('an idle node sends at most 15 packets a second, answers included', slow, async () => {
  expect(await peakRate(130)).toBeLessThanOrEqual(15);
});

test.each([
  ['one node', nodes.slice(50, 51)],
  ['two neighbours', nodes.slice(10, 12)],
  ['a rack of twenty neighbours', nodes.slice(20, 40)],
  ['every seventh node', nodes.filter((_, index) => index % 7 === 0)],
  ['every second node', nodes.filter((_, index) => index % 2 === 0)],
])('cutting off %s takes each side out on the other within 1.9 s', slow, async (_, group) => {
  await clock.advance(10_123);
  const rest = cutOff(group);
  await clock.advance(1900);
  expect(distinctViews(rest)).toEqual([idsOf(group)]);
  expect(distinctViews(group)).toEqual([idsOf(rest)]);
  await clock.advance(1000);
  expect(await peakRate(10)).toBeLessThanOrEqual(35);
  await heal();
});

test('a node that dies after all its guards is found as soon', slow, async () => {
  cutOff(nodes.slice(60, 64));
  await clock.advance(2000);
  const rest = cutOff(nodes.slice(60, 65));
  await clock.advance(1900);
  expect(distinctViews(rest)).toEqual([idsOf(nodes.slice(60, 65))]);
  await heal();
});

test('a cut path takes its ends out on each other only, within 135 s', slow, async () => {
  const ends = [nodes[5], nodes[55]];
  isOpen = (from, to) => from !== ends[0] || to !== ends[1];
  await clock.advance(135_000);
  expect(ends.map(({ excluded }) => excluded)).toEqual([ends[1].nodeId, ends[0].nodeId]);
  expect(distinctViews(nodes.filter((node) => !ends.includes(node)))).toEqual(['']);
  await heal();
});

test('false alarms and lost packets take no node out, and cost little', slow, async () => {
  const logged = () => nodes.flatMap(({ log }) => log.lines).length;
  const before = logged();
  const random = seededRandom(1);
  isOpen = () => random.u32() % 200 !== 0;
  const fields = { sendsAlarms: true, checkNodes: [nodes[9].nodeId], checkAll: true };
  const alarm = encodePeerReport(newPeerReport(fields));
  nodes[1].packets = 0;
  for (let second = 0; second < 20; second += 1) {
    for (const node of nodes) node.receive(nodes[0].address, alarm);
    await clock.advance(1000);
  }
  expect(logged()).toBe(before);
  expect(nodes[1].packets / 20).toBeLessThanOrEqual(45);
  await heal();
});

test('a node whose daemon has stopped stays in the rotation', slow, async () => {
  await nodes[90].stop();
  await clock.advance(5000);
  expect(distinctViews(nodes)).toEqual(['']);
});
