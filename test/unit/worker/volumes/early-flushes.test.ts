import { expect, test } from 'vitest';

import { flushDuring } from '../../../../worker/volumes/moves/early-flushes.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

test.for([
  ['', '', undefined],
  ['', 'I/O error', 'Error: I/O error'],
  ['disk full', 'I/O error', 'Error: disk full'],
])('a copy (%j) that ends during a flush (%j) yields %j', async ([ofCopy, ofFlush, expected]) => {
  const clock = new VirtualClock();
  let ended = 0;
  const work = async (error) => {
    await clock.sleep(1500, new AbortController().signal);
    ended += 1;
    if (error) throw new Error(error);
  };
  const result = flushDuring(work(ofCopy), () => work(ofFlush), clock).catch(String);
  await clock.advance(10_000);
  expect([await result, ended]).toEqual([expected, 2]);
});
