// Shows, with work of known CPU time, that the probe counts exactly the work that does not yield as
// one slice.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { threadCpuMs, watchSlices } from './busy-probe.ts';

const pieces = 10;
const pieceMs = 20;

async function longestSliceMs(between: (goOn: () => void) => void): Promise<number> {
  let longestMs = 0;
  const end = watchSlices((_kind, _tookMs, cpuMs) => {
    longestMs = Math.max(longestMs, cpuMs);
  });
  for (let piece = 0; piece < pieces; piece += 1) {
    const untilMs = threadCpuMs() + pieceMs;
    while (threadCpuMs() < untilMs);
    await new Promise<void>(between);
  }
  await nextTurn();
  end();
  return longestMs;
}

test('work between promises, microtasks and ticks is one slice', async () => {
  const longestMs = await longestSliceMs((goOn) => {
    process.nextTick(queueMicrotask, goOn);
  });
  expect(longestMs).toBeGreaterThanOrEqual(pieces * pieceMs);
});

test('work that gives others a turn is several', async () => {
  const longestMs = await longestSliceMs((goOn) => {
    setImmediate(goOn);
  });
  expect(longestMs).toBeGreaterThanOrEqual(pieceMs);
  expect(longestMs).toBeLessThan(pieces * pieceMs);
});
