/** Shows how three nodes without a manager keep dead backends out of their rotation, over a network in memory. */
import { afterEach, beforeEach, expect, test } from 'vitest';

import { limits } from '../../../../common/pure/limits.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { Presence } from '../../../../proto/gen/dispatcher.ts';
import { encodePeerReport, newPeerReport } from '../../../../proto/gen/node.ts';
import { newTaskStatus, TaskState } from '../../../../proto/gen/objects.ts';
import { DeadBackends } from '../../../../worker/probes/dead-backends.ts';
import {
  planKernelState,
  routedBridgeName,
} from '../../../../worker/dataplane/kernel/node-plan.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { memberOf, overlay, serviceOf, topologyOf } from '../../../lib/worker/network-fixture.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const front = overlay('front', 50);
const topology = topologyOf([front], 3);
const web = serviceOf(
  200,
  [front],
  [1, 2, 3].map((node) => memberOf(node, 10 + node, [front])),
);
const attached = { ...serviceOf(0, [front], [memberOf(2, 22, [front])]), serviceId: 't22' };
const all = 't11 t12 t13 t22';

let clock;
let nodes;
let starts = 0;

class Node {
  log = new KeptLog();
  state = {
    topology,
    endpoints: new Map([web, attached].map((set) => [set.serviceId, set])),
    statuses: new Map(),
  };
  attachments = {
    stopped: new Set(),
    follow: () => undefined,
    run: async (changed) => void (this.attachmentsChanged = changed),
  };
  resets = [];
  isPlugged = true;
  areBridgesEmpty = false;
  sockets = {
    probe: ({ to }, done) => clock.schedule(1, () => this.reaches(to) && done('answered')),
    open: async (receive) => {
      this.receive = receive;
      const send = (to, bytes) =>
        clock.schedule(1, () => this.reaches(to)?.receive?.(this.address, bytes));
      return { send, [Symbol.dispose]: () => (this.receive = undefined) };
    },
  };

  constructor({ nodeId, tunnelAddress }) {
    this.nodeId = nodeId;
    this.address = tunnelAddress;
  }

  reaches(to) {
    return nodes.find((peer) => peer.address === to && peer.isPlugged && this.isPlugged);
  }

  start() {
    const { nodeId, log, attachments } = this;
    const feed = (ids) => {
      for (const id of ids) this.fed.set(id, this.backends.filter(this.state.endpoints.get(id)));
    };
    this.backends = new DeadBackends({
      nodeId,
      log,
      clock,
      attachments,
      peerSockets: this.sockets,
      random: seededRandom((starts += 1)),
      state: () => this.state,
      remember: (peers) => (this.state.peers = peers),
      areBridgesEmpty: async () => this.areBridgesEmpty,
      resetConnections: async (addresses) => void this.resets.push(...addresses),
      changed: feed,
    });
    this.fed = new Map();
    feed(this.state.endpoints.keys());
    this.group = new TaskGroup();
    this.group.spawn('dead backends', (signal) => this.backends.run(signal));
    const links = [{ name: routedBridgeName(front.id), addresses: [] }];
    this.backends.planned(planKernelState({ nodeId, topology, bridged: [], links }));
  }

  async stop() {
    await this.group[Symbol.asyncDispose]();
  }

  report(taskId, status) {
    this.state.statuses.set(taskId, { taskId, status: newTaskStatus(status) });
    this.backends.taskChanged({ taskId, serviceId: web.serviceId });
  }

  setStopped(...ids) {
    this.attachments.stopped = new Set(ids);
    this.attachmentsChanged();
  }

  get rotation() {
    const members = [...this.fed.values()].flatMap((set) => set.members);
    return members.flatMap(({ id, serving }) => (serving ? id : [])).join(' ');
  }
}

let one, two, three;
beforeEach(async () => {
  clock = new VirtualClock();
  nodes = topology.peers.map((peer) => new Node(peer));
  [one, two, three] = nodes;
  for (const node of nodes) node.start();
  await clock.advance(5000);
});
afterEach(() => Promise.all(nodes.map((node) => node.stop())));

test('the tasks of an unplugged node leave the rotation, and return with it', async () => {
  three.isPlugged = false;
  await clock.advance(1400);
  expect(nodes.map((node) => node.rotation)).toEqual(['t11 t12 t22', 't11 t12 t22', 't13 t22']);
  expect(Object.fromEntries(one.backends.peers)).toEqual({ node2: 'answering', node3: 'silent' });
  three.isPlugged = true;
  await clock.advance(1000);
  expect(nodes.map((node) => node.rotation)).toEqual([all, all, all]);
  expect(one.log.lines.map(({ level, fields }) => [level, fields.nodeId])).toEqual([
    ['warn', 'node3'],
    ['info', 'node3'],
  ]);
});

test('tasks leave the rotation when they end with their engine, and not before', async () => {
  three.report('t13', { state: TaskState.running });
  three.backends.noteEngine(false);
  await clock.advance(5000);
  expect(one.rotation).toBe(all);
  three.areBridgesEmpty = true;
  await clock.advance(600);
  expect(nodes.map((node) => node.rotation)).toEqual(nodes.map(() => 't11 t12 t22'));
});

test('a restarted daemon never puts dead backends back', async () => {
  two.report('t12', { state: TaskState.failed });
  three.isPlugged = false;
  await clock.advance(1400);
  await Promise.all([one.stop(), two.stop()]);
  one.start();
  for (let step = 0; step < 50; step += 1) {
    expect(one.rotation).toBe('t11 t22');
    await clock.advance(100);
  }
});

test('a peer that dies while the daemon is down is judged after the restart', async () => {
  await one.stop();
  three.isPlugged = false;
  one.start();
  await clock.advance(1400);
  expect(one.rotation).toBe('t11 t12 t22');
});

test.each([
  ['dies', { state: TaskState.failed }],
  ['turns unhealthy', { state: TaskState.running, error: 'unhealthy container' }],
])('a task that %s leaves the rotation of every node at once', async (_, status) => {
  two.report('t12', status);
  expect(two.rotation).toBe('t11 t13 t22');
  await clock.advance(1);
  expect([one.rotation, three.rotation]).toEqual(['t11 t13 t22', 't11 t13 t22']);
});

test.each([
  ['one lost datagram', 50, 100],
  ['a partition', 3000, 1000],
])('a report arrives after %s', async (_, lossMs, waitMs) => {
  one.isPlugged = false;
  two.report('t12', { state: TaskState.failed });
  await clock.advance(lossMs);
  one.isPlugged = true;
  await clock.advance(waitMs);
  expect(one.rotation).toBe('t11 t13 t22');
});

test('a task stays out on a node that the managers have not reached yet', async () => {
  two.report('t12', { state: TaskState.failed });
  await clock.advance(1);
  two.state.endpoints.set(web.serviceId, { ...web, members: [web.members[0], web.members[2]] });
  two.backends.stateChanged();
  await clock.advance(60_000);
  expect(one.rotation).toBe('t11 t13 t22');
  expect(two.state.peers.deadTasks).toEqual([]);
});

test('an attached container returns when it starts again', async () => {
  two.setStopped('t22');
  await clock.advance(60_000);
  await one.stop();
  one.start();
  await clock.advance(200);
  expect(one.rotation).toBe('t11 t12 t13');
  two.setStopped();
  await clock.advance(1);
  expect(one.rotation).toBe(all);
});

test('an attached container returns when its daemon stops reporting', async () => {
  two.setStopped('t22');
  await clock.advance(1);
  await two.stop();
  await clock.advance(5 * limits.peerReportMs);
  expect(one.rotation).toBe(all);
});

test("reports of strangers, of another node's tasks, overtaken and malformed ones change nothing", () => {
  const report = (fields) => encodePeerReport(newPeerReport(fields));
  one.receive('10.200.0.9', report({ deadTasks: ['t12'] }));
  one.receive(three.address, report({ deadTasks: ['t11', 't12'], stoppedAttachments: ['t22'] }));
  one.receive(two.address, report({ sequence: 2 }));
  one.receive(two.address, report({ sequence: 1, stoppedAttachments: ['t22'] }));
  one.receive(two.address, Uint8Array.of(0x1a, 0xff));
  expect(one.rotation).toBe(all);
});

test('a task that restarts in place leaves the rotation and returns, without a manager', async () => {
  two.state.assignments = new Map([['t12', { inPlace: {}, desiredState: TaskState.running }]]);
  two.report('t12', { state: TaskState.running, error: 'task: non-zero exit (1)' });
  await clock.advance(500);
  for (const node of nodes) expect(node.rotation).toBe('t11 t13 t22');
  two.report('t12', { state: TaskState.running });
  await clock.advance(500);
  for (const node of nodes) expect(node.rotation).toBe(all);
});

/** Tells node 1 what the managers think of the task on node 3. Without a presence, the task has ended. */
async function resetsAfter(durationMs, presence) {
  const lost = { ...web.members[2], presence, serving: presence === Presence.present };
  const members = [...web.members.slice(0, 2), ...(presence === undefined ? [] : [lost])];
  one.state.endpoints.set(web.serviceId, { ...web, members });
  one.backends.stateChanged();
  await clock.advance(durationMs);
  return [...new Set(one.resets.splice(0))];
}

test('connections are reset once a silent node is given up, and not for ever', async () => {
  three.isPlugged = false;
  expect(await resetsAfter(30_000, Presence.suspect)).toEqual([]);
  expect(await resetsAfter(300, Presence.givenUp)).toEqual(['10.50.0.13']);
  await resetsAfter(20_000, Presence.givenUp);
  expect([await resetsAfter(60_000, Presence.givenUp), one.backends.warnings]).toEqual([[], []]);
});

test('a given-up node keeps its connections while it answers probes or only pauses', async () => {
  await three.stop();
  for (const isPlugged of [true, true, false, true, false]) {
    three.isPlugged = isPlugged;
    expect(await resetsAfter(19_500, Presence.givenUp)).toEqual([]);
  }
  await clock.advance(2500);
  expect(one.resets).toEqual(['10.50.0.13']);
});

test('connections to a fenced task are reset at once', async () => {
  expect(await resetsAfter(300, Presence.fenced)).toEqual(['10.50.0.13']);
});

test.each([
  [5000, ['10.50.0.13']],
  [70_000, []],
])('a task that ends %d ms after its node returns resets %j', async (laterMs, resets) => {
  await resetsAfter(10_000, Presence.suspect);
  expect(await resetsAfter(laterMs, Presence.present)).toEqual([]);
  expect(await resetsAfter(300, undefined)).toEqual(resets);
});
