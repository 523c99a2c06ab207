// Shows on virtual time for how long a silent node is suspect before the leader gives it up.
import { afterEach, beforeEach, expect, test } from 'vitest';
import { healthOf } from '../../../../../manager/lifecycle/node-health.ts';
import { deadlines } from '../../../../../manager/deadlines.ts';
import { createOp } from '../../../../../manager/store/ops.ts';
import {
  newCluster,
  newClusterLifecycle,
  newNodeDescription,
} from '../../../../../proto/gen/objects.ts';
import { DispatcherRig, NodeClient } from '../../../../lib/manager/dispatcher-rig.ts';
import { nodeId } from '../../../../lib/manager/store-proposer.ts';
import { newestLevel } from '../../../../../manager/store/levels.ts';

const description = newNodeDescription({
  engineAvailable: true,
});
let rig: DispatcherRig;
let one: NodeClient;
let term: AbortController;

async function start(): Promise<void> {
  const value = newCluster({ id: 'c', lifecycle: newClusterLifecycle({ level: newestLevel }) });
  rig.fixture.change({ ops: [createOp({ kind: 'cluster', value })] });
  rig.serve();
  rig.lead(0, term.signal);
  await one.open({ description });
  await one.beat({});
}

async function healthAfter(durationMs: number): Promise<string> {
  await rig.clock.advance(durationMs);
  return healthOf(rig.fixture.view.node(nodeId('one')));
}

beforeEach(() => {
  rig = new DispatcherRig();
  one = new NodeClient(rig, 'one');
  term = new AbortController();
});

afterEach(async () => {
  term.abort();
  rig.stop.abort();
  await rig.group[Symbol.asyncDispose]();
});

test('a host that misses probes is suspect after 4 s, and down after 22 s', async () => {
  await start();
  rig.node('three');
  for (const witness of [new NodeClient(rig, 'two'), new NodeClient(rig, 'three')]) {
    await witness.open({ description });
    await witness.beat({ silent: ['one'] });
  }
  expect(await healthAfter(4500)).toBe('suspect');
  expect(await healthAfter(17_000)).toBe('suspect');
  expect(await healthAfter(1000)).toBe('down');
  expect(rig.fixture.view.node(nodeId('one'))?.status.message).toBe('heartbeat failure');
});

test('without probes, the pause may have begun just before the next heartbeat', async () => {
  await start();
  expect(await healthAfter(15_500)).toBe('suspect');
  expect(await healthAfter(11_000)).toBe('suspect');
  expect(await healthAfter(1000)).toBe('down');
});

test('a suspect returns with one write, and its next silence counts again', async () => {
  await start();
  expect(await healthAfter(26_000)).toBe('suspect');
  const writes = rig.proposer.requests.length;
  await one.open({ description });
  expect([await healthAfter(0), rig.proposer.requests.length]).toEqual(['healthy', writes + 1]);
  expect(await healthAfter(26_000)).toBe('suspect');
});

test('a suspect that returns before its engine answers is not given up', async () => {
  await start();
  await rig.clock.advance(16_000);
  await one.open({ description: { ...description, engineAvailable: false } });
  expect(await healthAfter(12_000)).toBe('impaired');
});

test('a node that has left, or has lost its engine, is down at once', async () => {
  await start();
  await one.announce('leaving');
  expect(await healthAfter(3500)).toBe('down');
  await one.open({ description });
  await one.describe({ engineAvailable: false });
  await one.live(deadlines.engineAwayMs + 1000);
  expect(await healthAfter(0)).toBe('down');
});

test('a new leader gives a suspect its time again', async () => {
  await start();
  await rig.clock.advance(26_000);
  term.abort();
  rig.lead(0, rig.stop.signal);
  expect(await healthAfter(20_500)).toBe('suspect');
  expect(await healthAfter(1000)).toBe('down');
});

test('time in which the leader stalls does not count against a suspect', async () => {
  await start();
  await rig.clock.advance(20_000);
  const goOn = rig.proposer.holdBarriers();
  await rig.clock.advance(30_000);
  goOn();
  expect(await healthAfter(6000)).toBe('suspect');
  expect(await healthAfter(1500)).toBe('down');
});
