import { expect, test } from 'vitest';

import { memoryConnection } from '../../../../../common/run/rpc/memory-connection.ts';
import { StreamBroker } from '../../../../../manager/agents/calls/stream-broker.ts';
import { NodeBackupClient } from '../../../../../manager/backups/repository/node-client.ts';
import { newResticRepository } from '../../../../../proto/gen/backups.ts';
import { NodeState } from '../../../../../proto/gen/objects.ts';
import { frameHeader, FrameType } from '../../../../../proto/streams/frames.ts';
import { VirtualClock } from '../../../../lib/fakes/virtual-clock.ts';

/** A node behind another manager that accepts one stream and then stalls. */
function stalledNode() {
  const { signal } = new AbortController();
  const clock = new VirtualClock();
  const [near, far] = memoryConnection(signal);
  const node = { status: { state: NodeState.nodeReady }, manager: { connect: async () => near } };
  const calls = {
    otherManagerOf: () => node.manager,
    channelTo: () => ({ unary: () => node.response ?? new Promise(() => undefined) }),
  };
  const broker = new StreamBroker({
    nodeId: 'm',
    view: () => ({ node: () => node }),
    calls,
    clock,
  });
  void far.write(frameHeader(FrameType.credit, 0));
  const restore = () =>
    new NodeBackupClient(broker, 'w', newResticRepository()).restore('stage', {}, signal);
  return { clock, far, node, broker, restore, signal };
}

test('a restore survives a stall of its node', async () => {
  const { clock, far, restore } = stalledNode();
  const restored = restore();
  await clock.settle();
  await clock.advance(25_000);
  await far.write(frameHeader(FrameType.end, 0));
  await expect(restored).resolves.toBeDefined();
});

test.for([
  ['is down', { status: { state: NodeState.nodeDown } }, 8000],
  ['has changed its manager', { manager: undefined }, 8000],
  ['stays suspect', { status: { state: NodeState.nodeDown, mayReturn: true } }, 30_000],
  ['stays silent', {}, 30_000],
])('a restore fails if its node %s', async ([, change, afterMs]) => {
  const { clock, node, restore } = stalledNode();
  const startMs = clock.nowMs();
  const failure = restore().catch((error: unknown) => [
    (error as Error).message,
    clock.nowMs() - startMs,
  ]);
  await clock.settle();
  Object.assign(node, change);
  await clock.advance(60_000);
  expect(await failure).toEqual(['the other end stopped responding', afterMs]);
});

test('other streams do not wait for a stalled node', async () => {
  const { clock, broker, signal } = stalledNode();
  using stream = await broker.openStream(
    { nodeId: 'w', handler: 'exec', request: new Uint8Array() },
    signal,
  );
  await clock.advance(8000);
  expect(stream.signal.aborted).toBe(true);
});

test.for([
  [NodeState.nodeReady, 30_000],
  [NodeState.nodeDown, 5000],
])('a node in state %i has %i ms to open a stream', async ([state, afterMs]) => {
  const { clock, node, restore } = stalledNode();
  Object.assign(node, { manager: undefined, status: { state } });
  const startMs = clock.nowMs();
  const failure = restore().catch(() => clock.nowMs() - startMs);
  await clock.advance(60_000);
  expect(await failure).toBe(afterMs);
});

test('a connection that is lost after the node has responded costs 5 s', async () => {
  const { clock, node, restore } = stalledNode();
  Object.assign(node, { manager: undefined, response: Promise.resolve({}) });
  const startMs = clock.nowMs();
  const failure = restore().catch(() => clock.nowMs() - startMs);
  await clock.advance(60_000);
  expect(await failure).toBe(5000);
});
