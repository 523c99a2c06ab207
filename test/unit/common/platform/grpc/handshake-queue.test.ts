import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import {
  HandshakeQueue,
  handshakesPerTurn,
} from '../../../../../common/platform/grpc/handshake-queue.ts';

test('handshakes start in order, a few in each turn, and not for closed connections', async () => {
  const queue = new HandshakeQueue();
  const started: number[] = [];
  const sockets = Array.from({ length: handshakesPerTurn + 2 }, () => ({ destroyed: false }));
  for (const [index, socket] of sockets.entries()) queue.add(socket, () => started.push(index));
  sockets[0].destroyed = true;
  await nextTurn();
  expect(started).toHaveLength(handshakesPerTurn);
  await nextTurn();
  expect(started).toEqual([...sockets.keys()].slice(1));
});
