import { expect, test, vi } from 'vitest';
import { NodeClock } from '../../../../common/platform/clock.ts';
import { PairReads } from '../../../../worker/volumes/platform/pairs/pair-reads.ts';

const { signal } = new AbortController();
const at = (name: string) => ({ name, directory: `/${name}` });

test('pairs that hold writes take few threads, and do not delay another pair', async () => {
  const reads = new PairReads(new NodeClock());
  const release = Promise.withResolvers<void>();
  const held = vi.fn<() => Promise<void>>(() => release.promise);
  const waiting = Array.from({ length: 20 }, (_, index) => [
    reads.glance(at(`held${index}`), held, signal),
    reads.look(at('held0'), held, signal),
    reads.walk(at(`held0/${index}`), held, signal),
  ]);
  expect(await reads.look(at('free'), async () => 'note', signal)).toBe('note');
  expect(await reads.walk(at('free'), async () => 'size', signal)).toBe('size');
  expect(held).toHaveBeenCalledTimes(4);
  release.resolve();
  await Promise.all(waiting.flat());
  expect(held).toHaveBeenCalledTimes(60);
});
