import { expect, test } from 'vitest';

import { AsyncStack, SyncStack } from '../../../deploy/bundle/older-node/disposable-stacks.ts';

async function trace(Stack) {
  const events = [];
  try {
    await using first = new Stack();
    first.defer(() => events.push('deferred'));
    first.use(undefined);
    first.defer(() => {
      throw new Error('failed');
    });
    first.adopt('adopted', (value) => events.push(value));
    await using second = first.move();
    second.use({ [Symbol.dispose]: () => events.push('used') });
    events.push(first.disposed, second.disposed);
  } catch (error) {
    events.push(error.message);
  }
  return events;
}

test('the stand-ins behave like the standard classes', async () => {
  for (const Stack of [DisposableStack, SyncStack, AsyncDisposableStack, AsyncStack])
    expect(await trace(Stack)).toEqual([true, false, 'used', 'adopted', 'deferred', 'failed']);
});
