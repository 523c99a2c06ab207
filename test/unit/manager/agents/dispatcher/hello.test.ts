// What a manager stores of the description that opens a session.
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { newHeartbeatRequest } from '../../../../../proto/gen/dispatcher.ts';
import {
  newMemoryPressure,
  newNodeDescription,
  NodeState,
} from '../../../../../proto/gen/objects.ts';
import { DispatcherRig, NodeClient } from '../../../../lib/manager/dispatcher-rig.ts';
import { nodeId } from '../../../../lib/manager/store-proposer.ts';

let rig: DispatcherRig;
let one: NodeClient;

beforeEach(() => {
  rig = new DispatcherRig();
  rig.run();
  one = new NodeClient(rig, 'one');
});

afterEach(async () => {
  rig.stop.abort();
  await rig.server.close();
  await rig.group[Symbol.asyncDispose]();
});

describe('a session on a full disk', () => {
  const stored = (): unknown => rig.fixture.view.node(nodeId('one'))?.status.description;
  const reopen = async (fields: object): ReturnType<NodeClient['open']> => {
    await one.open();
    for (let set = 0; set < 2; set += 1)
      rig.proposer.answerOnce({ kind: 'dropped', reason: 'diskFull' });
    const description = newNodeDescription({ hostname: 'h', engineAvailable: true, ...fields });
    return one.open({ description });
  };

  test('begins although the warnings have changed, which are written when there is room', async () => {
    const fields = { warnings: ['full'], diskNearlyFull: true };
    expect((await reopen(fields)).last?.sessionId).toBe('session-2');
    await one.beat();
    expect(stored()).toMatchObject({ warnings: [] });
    await one.beat();
    expect(stored()).toMatchObject(fields);
  });

  test('does not write its first warnings over later ones', async () => {
    await reopen({ warnings: ['full'] });
    await one.beat();
    await one.describe({ warnings: ['later'] });
    await one.beat();
    expect(stored()).toMatchObject({ warnings: ['later'] });
  });

  test('is refused if more than the warnings has changed', async () => {
    expect((await reopen({ hostname: 'other' })).ended).toBe('tooBusy');
  });
});

test('a node under memory pressure goes down with that cause', async () => {
  const memoryPressure = newMemoryPressure({});
  await one.open({ description: newNodeDescription({ engineAvailable: true, memoryPressure }) });
  await rig.clock.advance(16_000);
  expect(rig.fixture.view.node(nodeId('one'))?.status.message).toBe(
    'heartbeat failure after it ran short of memory',
  );
});

test('pings without a session id keep a node ready only while its session opens', async () => {
  const stateAfterPings = async (): Promise<NodeState | undefined> => {
    for (let count = 0; count < 9; count += 1) {
      const answer = one.client.pulse(newHeartbeatRequest({ ping: true }), one.options);
      await expect(answer).rejects.toMatchObject({ code: 'notFound' });
      await rig.clock.advance(2000);
    }
    return rig.state('one');
  };
  await one.open();
  const commit = rig.proposer.holdOnce();
  const session = await one.open({ description: newNodeDescription({ engineAvailable: true }) });
  expect(await stateAfterPings()).toBe(NodeState.nodeReady);
  commit();
  await rig.clock.settle();
  expect(session.last?.sessionId).toBe('session-2');
  expect(await stateAfterPings()).toBe(NodeState.nodeDown);
});
