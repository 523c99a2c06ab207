// Tests the liveness exchange between two managers on virtual time, across partitions, crashes and
// leader changes. Both read one store, so only unreplicated state differs.
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { ServerCall } from '../../../../../common/ports/rpc.ts';
import { ShoalError } from '../../../../../common/pure/errors.ts';
import { asId } from '../../../../../common/pure/ids.ts';
import { limits } from '../../../../../common/pure/limits.ts';
import {
  MemoryRpcServer,
  type MemoryRpcChannel,
} from '../../../../../common/run/rpc/memory-channel.ts';
import { PeerManagers } from '../../../../../manager/rpc/peer-managers.ts';
import type { SetOutcome } from '../../../../../manager/proposer/port.ts';
import { createOp, deleteOp } from '../../../../../manager/store/ops.ts';
import type { Op } from '../../../../../proto/gen/changeset.ts';
import { newManagerAddress, type SessionMessage } from '../../../../../proto/gen/dispatcher.ts';
import {
  newObservation,
  newObservedNode,
  newObserveRequest,
  newSubmitResponse,
  type Observation,
} from '../../../../../proto/gen/managers.ts';
import {
  newCluster,
  newNodeDescription,
  newServiceEndpoint,
  newTaskDesired,
  newTaskStatus,
  NodeState,
  Table,
  TaskState,
} from '../../../../../proto/gen/objects.ts';
import { newClusterSpec } from '../../../../../proto/gen/specs.ts';
import { managersClient, managersHandlers } from '../../../../../proto/rpc/managers.ts';
import { DispatcherRig, NodeClient } from '../../../../lib/manager/dispatcher-rig.ts';
import type { Reader } from '../../../../lib/manager/dispatcher-rig.ts';
import { nodeId } from '../../../../lib/manager/store-proposer.ts';
import { deadlines } from '../../../../../manager/deadlines.ts';

const running = newTaskStatus({ state: TaskState.running });
const slowWarning = 'node did not acknowledge endpoints in time';
const addressOfB = '10.0.0.2:2377';

/** The state of the link from manager A to manager B. */
type Way = 'open' | 'cut';

let a: DispatcherRig;
let b: DispatcherRig;
let way: Way;
let channels: MemoryRpcChannel[];
let managersOfB: MemoryRpcServer;
let others: PeerManagers;
let leading: AbortController;

beforeEach(() => {
  a = new DispatcherRig();
  b = new DispatcherRig(a);
  way = 'open';
  channels = [];
  leading = new AbortController();
  managersOfB = new MemoryRpcServer(
    managersHandlers({
      submit: () => Promise.resolve(newSubmitResponse()),
      observe: (_request, call: ServerCall) => b.dispatcher.observe(call),
      compare: () => {
        throw new Error('nothing is compared here');
      },
      readLogs: () => {
        throw new Error('no logs here');
      },
      orderLogs: () => Promise.reject(new Error('no logs here')),
    }),
    a.clock,
  );
  others = new PeerManagers({
    nodeId: nodeId('manager-a'),
    address: '10.0.0.1:2377',
    dialer: {
      dial: () => ({
        unary: async (method, request, options) => await connect().unary(method, request, options),
        serverStream: async function* (method, request, options) {
          yield* connect().serverStream(method, request, options);
        },
        [Symbol.asyncDispose]: () => Promise.resolve(),
      }),
    },
    clock: a.clock,
    post: () => undefined,
    follow: (managerId, observations) => a.dispatcher.follow(managerId, observations),
    compare: () => Promise.resolve(),
    spawn: (name, job) => {
      a.group.spawn(name, job);
    },
  });
  a.serve();
  b.serve();
  const address = newManagerAddress({ nodeId: 'manager-b', address: addressOfB, raftId: 2 });
  others.update([address], a.fixture.view);
});

afterEach(async () => {
  await others[Symbol.asyncDispose]();
  for (const rig of [a, b]) rig.stop.abort();
  leading.abort();
  await managersOfB.close();
  for (const rig of [a, b]) {
    await rig.server.close();
    await rig.group[Symbol.asyncDispose]();
  }
});

function connect(): MemoryRpcChannel {
  if (way === 'cut') throw new ShoalError('unavailable', 'no connection');
  const peer = { nodeId: nodeId('manager-a'), clusterId: asId<'cluster'>('c') };
  const channel = managersOfB.channel({ ...peer, role: 'manager' });
  channels.push(channel);
  return channel;
}

/** Breaks the open streams between the managers, and sets their link to the state `to`. */
function turn(to: Way): void {
  way = to;
  for (const channel of channels) channel.disconnect();
  channels = [];
}

async function beatFor(node: NodeClient, ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 5000) {
    await a.clock.advance(Math.min(5000, ms - passed));
    await node.beat();
  }
}

async function leadAt(rig: DispatcherRig): Promise<void> {
  rig.lead(0, leading.signal);
  await a.clock.settle();
}

describe('a node with a session at another manager', () => {
  test('lives on at the leader for as long as it says so there', async () => {
    await leadAt(a);
    const one = new NodeClient(b, 'one');
    await one.open();
    await beatFor(one, 60_000);
    expect(a.state('one')).toBe(NodeState.nodeReady);
    await a.clock.advance(14_000);
    expect(a.state('one')).toBe(NodeState.nodeReady);
    await a.clock.advance(2000);
    expect(a.state('one')).toBe(NodeState.nodeDown);
  });

  test('that is silent though its session is open is down, and stays so', async () => {
    await leadAt(a);
    const one = new NodeClient(b, 'one');
    const session = await one.open();
    await a.clock.advance(16_000);
    expect(session.ended).toBe('unavailable');
    await a.clock.advance(30_000);
    expect(a.state('one')).toBe(NodeState.nodeDown);
    const again = new NodeClient(b, 'one');
    await again.open();
    await beatFor(again, 30_000);
    expect(a.state('one')).toBe(NodeState.nodeReady);
  });

  test('that only the leader does not hear is ready, and watched on', async () => {
    await leadAt(a);
    const one = new NodeClient(b, 'one');
    await one.open();
    turn('cut');
    await beatFor(one, 20_000);
    expect(downsOf('one')).toBe(1);
    expect(a.state('one')).toBe(NodeState.nodeReady);
    one.abort.abort();
    await a.clock.advance(16_000);
    expect(a.state('one')).toBe(NodeState.nodeDown);
  });

  test('is down 3 s after it announced that it leaves', async () => {
    await leadAt(a);
    const one = new NodeClient(b, 'one');
    await one.open();
    await one.announce('leaving');
    one.abort.abort();
    await a.clock.advance(2500);
    expect(a.state('one')).toBe(NodeState.nodeReady);
    await a.clock.advance(1000);
    expect(a.state('one')).toBe(NodeState.nodeDown);
  });

  test('is not kept alive by reports that repeat its last heartbeat', async () => {
    await leadAt(a);
    await new NodeClient(b, 'one').open();
    await a.clock.advance(10_000);
    turn('open');
    await a.clock.advance(6000);
    expect(a.state('one')).toBe(NodeState.nodeDown);
  });

  test('has all its time when only the way to that manager is cut', async () => {
    await leadAt(a);
    await new NodeClient(b, 'one').open();
    await a.clock.advance(100);
    turn('cut');
    await a.clock.advance(10_000);
    expect(a.state('one')).toBe(NodeState.nodeReady);
    await a.clock.advance(6000);
    expect(a.state('one')).toBe(NodeState.nodeDown);
  });

  test('is heard again when the way is open again in time', async () => {
    await leadAt(a);
    const one = new NodeClient(b, 'one');
    await one.open();
    await a.clock.advance(100);
    turn('cut');
    await a.clock.advance(10_000);
    turn('open');
    await one.beat();
    await beatFor(one, 30_000);
    expect(downsOf('one')).toBe(0);
  });
});

describe('a node that stops answering the probes of two peers', () => {
  const description = newNodeDescription({
    engineAvailable: true,
  });
  let one: NodeClient;
  let session: Reader<SessionMessage>;
  let witnesses: NodeClient[];

  beforeEach(async () => {
    a.node('three');
    one = new NodeClient(b, 'one');
    witnesses = [new NodeClient(a, 'two'), new NodeClient(b, 'three')];
    await leadAt(a);
    session = await one.open({ description });
    for (const witness of witnesses) await witness.open({ description });
    await one.beat({});
    for (const witness of witnesses) await witness.beat({ silent: ['one'] });
    await a.clock.advance(100);
  });

  test('is down after 4 s, and its own manager does not set it ready again', async () => {
    await a.clock.advance(3500);
    expect(a.state('one')).toBe(NodeState.nodeReady);
    await a.clock.advance(1000);
    expect([a.state('one'), session.ended]).toEqual([NodeState.nodeDown, 'unavailable']);
    expect(downsOf('one')).toBe(1);
  });

  test('is asked for extra heartbeats until it answers probes again, and stays ready', async () => {
    expect(session.last?.suspected).toBe(true);
    for (let count = 0; count < 8; count += 1) {
      await one.beat({});
      await a.clock.advance(1000);
    }
    for (const witness of witnesses) await witness.beat({ answering: ['one'] });
    await a.clock.advance(100);
    expect([session.last?.suspected, downsOf('one')]).toEqual([false, 0]);
  });

  test('keeps three heartbeats while its daemon restarts, perhaps at another address', async () => {
    await one.announce('returning');
    await a.clock.advance(9000);
    expect(a.state('one')).toBe(NodeState.nodeReady);
  });

  test('keeps three heartbeats if its manager reports no period', async () => {
    a.group.spawn('other manager', (signal) =>
      a.dispatcher.follow('other', tellsOf('one', 0, signal)),
    );
    await a.clock.advance(14_000);
    expect(a.state('one')).toBe(NodeState.nodeReady);
  });
});

test('a heartbeat is reported with its own period after the cluster has shortened it', async () => {
  const clusterWith = (heartbeatPeriodNs) =>
    createOp({
      kind: 'cluster',
      value: newCluster({ id: 'c', spec: newClusterSpec({ heartbeatPeriodNs }) }),
    });
  a.fixture.change({ ops: [clusterWith(40e9)] });
  await new NodeClient(b, 'one').open();
  await a.clock.advance(35_000);
  a.fixture.change({ ops: [deleteOp(Table.clusters, 'c')] });
  a.fixture.change({ ops: [clusterWith(5e9)] });
  const reports = managersClient(connect()).observe(newObserveRequest(), {
    signal: leading.signal,
  });
  const { value } = await reports[Symbol.asyncIterator]().next();
  expect(value.nodes).toMatchObject([{ heartbeatAgeMs: 35_000, periodMs: 40_000 }]);
});

/** Yields a manager's report that a connected node has acknowledged endpoints up to `version`. */
async function* tellsOf(
  id: string,
  version: number,
  signal: AbortSignal,
): AsyncGenerator<Observation> {
  const node = { nodeId: id, connected: true, periodMs: 5000, endpointsVersion: version };
  yield newObservation({ complete: true, last: true, nodes: [newObservedNode(node)] });
  await a.clock.sleep(60_000, signal).catch(() => undefined);
}

describe('a stop', () => {
  beforeEach(() => {
    a.web();
    a.task('t', { status: running });
  });

  async function follower(rig: DispatcherRig, id: string): Promise<[NodeClient, Reader<unknown>]> {
    const client = new NodeClient(rig, id);
    await client.open();
    const endpoints = await client.endpoints();
    await client.acknowledge(endpoints.last?.version ?? 0);
    await client.assignments();
    await a.clock.advance(100);
    return [client, endpoints];
  }

  async function stopped(client: NodeClient): Promise<boolean> {
    const assignments = await client.assignments();
    return assignments.messages.some(({ assign }) =>
      assign.some(({ taskId, desiredState }) => taskId === 't' && desiredState > TaskState.running),
    );
  }

  function stopTask(): void {
    const value = newTaskDesired({ state: TaskState.shutdown });
    a.setTask('t', { kind: 'taskDesired', value });
  }

  test('waits for nodes of other managers, and what they acknowledge there releases it', async () => {
    const [one] = await follower(a, 'one');
    const [two] = await follower(b, 'two');
    stopTask();
    const { revision } = a.fixture.view;
    await one.acknowledge(revision);
    await a.clock.advance(1000);
    expect(await stopped(one)).toBe(false);
    await two.acknowledge(revision);
    await a.clock.advance(100);
    expect(await stopped(one)).toBe(true);
    expect(warnings()).toEqual([]);
  });

  test('waits no longer than 2 s for a node of another manager that is slow', async () => {
    const [one] = await follower(a, 'one');
    await follower(b, 'two');
    stopTask();
    await one.acknowledge(a.fixture.view.revision);
    await a.clock.advance(1950);
    expect(await stopped(one)).toBe(false);
    await a.clock.advance(100);
    expect(await stopped(one)).toBe(true);
    expect(warnings()).toHaveLength(1);
  });

  test('after the service has lost its ports is told at once, once all have followed that', async () => {
    const [one] = await follower(a, 'one');
    const [two] = await follower(b, 'two');
    a.setTask('web', { kind: 'serviceEndpoint', value: newServiceEndpoint() });
    await one.acknowledge(a.fixture.view.revision);
    await two.acknowledge(a.fixture.view.revision);
    await a.clock.advance(100);
    stopTask();
    await a.clock.advance(100);
    expect(await stopped(one)).toBe(true);
    expect(warnings()).toEqual([]);
  });

  test('after the service was removed is told at once, though it is no news to nodes of other managers', async () => {
    const [one] = await follower(a, 'one');
    const [two] = await follower(b, 'two');
    a.fixture.change({ ops: [deleteOp(Table.services, 'web')] });
    await one.acknowledge(a.fixture.view.revision);
    await two.acknowledge(a.fixture.view.revision);
    await a.clock.advance(100);
    stopTask();
    await a.clock.advance(100);
    expect(await stopped(one)).toBe(true);
    expect(warnings()).toEqual([]);
  });

  test('does not wait for what a node has acknowledged to a manager that was further', async () => {
    const [one] = await follower(a, 'one');
    await follower(b, 'two');
    const { revision } = a.fixture.view;
    void a.dispatcher.follow('manager-b', tellsOf('two', revision + 1, leading.signal));
    await a.clock.settle();
    stopTask();
    await one.acknowledge(a.fixture.view.revision);
    await a.clock.advance(100);
    expect(await stopped(one)).toBe(true);
    expect(warnings()).toEqual([]);
  });

  test('that was under way when this manager began waits for its own change, not for later ones', async () => {
    a.stop.abort();
    await a.clock.settle();
    const [two] = await follower(b, 'two');
    stopTask();
    await two.acknowledge(a.fixture.view.revision);
    a.node('three', NodeState.nodeDown);
    await a.clock.advance(100);
    a.group.spawn('dispatcher', () => a.dispatcher.run(leading.signal));
    const [one] = await follower(a, 'one');
    expect(await stopped(one)).toBe(true);
    await a.clock.advance(3000);
    expect(warnings()).toEqual([]);
  });
});

describe('a new leader', () => {
  test('marks down who is really gone, after full grace, and nobody else', async () => {
    // Long after the managers started, so no node is still in a reconnect backoff.
    await a.clock.advance(15_000);
    const one = new NodeClient(b, 'one');
    await one.open();
    const two = new NodeClient(a, 'two');
    await two.open();
    two.abort.abort();
    await beatFor(one, 15_000);
    a.node('never', NodeState.nodeReady);
    await one.beat();
    await a.clock.advance(100);
    await leadAt(a);
    await a.clock.advance(2500);
    expect(a.state('two')).toBe(NodeState.nodeReady);
    await a.clock.advance(1000);
    expect(a.state('two')).toBe(NodeState.nodeDown);
    await one.beat();
    await beatFor(one, 10_000);
    expect(a.state('never')).toBe(NodeState.nodeReady);
    await beatFor(one, 5000);
    expect([a.state('never'), a.state('one')]).toEqual([NodeState.nodeDown, NodeState.nodeReady]);
  });

  test('gives nodes that it had to send away the time of their longest look for a manager', async () => {
    await a.clock.advance(limits.sessionReturnMs);
    const two = new NodeClient(a, 'two');
    await two.open();
    a.dispatcher.suspend();
    await a.clock.advance(60_000);
    a.dispatcher.resume();
    await leadAt(a);
    await a.clock.advance(limits.sessionReturnMs - 1000);
    expect(a.state('two')).toBe(NodeState.nodeReady);
    await a.clock.advance(2000);
    expect(a.state('two')).toBe(NodeState.nodeDown);
  });

  test('marks all down together, and whoever turns up meanwhile is ready in the end', async () => {
    await leadAt(a);
    const one = new NodeClient(a, 'one');
    const two = new NodeClient(a, 'two');
    await one.open();
    await two.open();
    await a.clock.advance(14_000);
    const commits = [a.proposer.holdOnce(), a.proposer.holdOnce()];
    await a.clock.advance(1500);
    expect([downsOf('one'), downsOf('two')]).toEqual([1, 1]);
    const again = new NodeClient(b, 'two');
    await again.open();
    for (const commit of commits) commit();
    await a.clock.advance(1000);
    expect([a.state('one'), a.state('two')]).toEqual([NodeState.nodeDown, NodeState.nodeReady]);
    await beatFor(again, 30_000);
    expect(downsOf('two')).toBe(1);
  });

  test('that could not mark a node down does not try again once another manager has heard it', async () => {
    await leadAt(a);
    await new NodeClient(a, 'one').open();
    await a.clock.advance(14_000);
    const refusal = Promise.withResolvers<SetOutcome>();
    a.proposer.answerOnce(() => refusal.promise);
    await a.clock.advance(1500);
    await new NodeClient(b, 'one').open();
    await a.clock.advance(100);
    refusal.resolve({ kind: 'dropped', reason: 'tooBusy' });
    await a.clock.advance(10_000);
    expect(downsOf('one')).toBe(1);
  });

  test('gives who was silent while nobody led time to dial again', async () => {
    const one = new NodeClient(a, 'one');
    await one.open();
    await a.clock.advance(60_000);
    await leadAt(a);
    await a.clock.advance(2500);
    expect(a.state('one')).toBe(NodeState.nodeReady);
    await one.beat();
    await beatFor(one, 20_000);
    expect(downsOf('one')).toBe(0);
  });

  test('says nothing of a node that was removed before it got the state from a snapshot', async () => {
    const one = new NodeClient(b, 'one');
    await one.open();
    await one.describe({ engineAvailable: false });
    // Simulate a snapshot install, which emits no events for the changes that it skips.
    a.stop.abort();
    await a.clock.settle();
    a.fixture.change({ ops: [deleteOp(Table.nodes, 'one')] });
    a.dispatcher.stateReplaced();
    await leadAt(a);
    await a.clock.advance(deadlines.engineAwayMs + 1000);
    expect(a.log.lines.filter(({ fields }) => fields?.['nodeId'] === 'one')).toEqual([]);
  });

  test('says of a node that it is down in its own term only', async () => {
    a.lead(7, leading.signal);
    await new NodeClient(a, 'one').open();
    // The store checks the entry's term, so simulate a leader that was deposed before its change
    // set committed.
    a.fixture.term = 8;
    await a.clock.advance(30_000);
    expect(downsOf('one')).toBeGreaterThan(0);
    expect(a.state('one')).toBe(NodeState.nodeReady);
  });
});

/** Counts the proposals to mark node `id` as down. */
function downsOf(id: string): number {
  return a.proposer.requests.filter(({ ops }) => ops.some((op) => isDown(op, id))).length;
}

function isDown({ op }: Op, id: string): boolean {
  if (op?.kind !== 'put' || op.value.key !== id) return false;
  const { value } = op.value;
  return value?.kind === 'nodeStatus' && value.value.state === NodeState.nodeDown;
}

function warnings(): readonly unknown[] {
  return a.log.lines.filter(({ message }) => message === slowWarning);
}
