import { expect, test } from 'vitest';
import { liveLines } from '../../../../cli/commands/live-lines.ts';

test('without a terminal, the changed lines are printed after each pause, until the end', async () => {
  const printed = [];
  const pauses = new Set();
  const wakes = [];
  const sleep = (ms) => new Promise((resolve) => pauses.add(ms) && wakes.push(resolve));
  const context = {
    clock: { sleep },
    openScreen: () => undefined,
    err: (text) => printed.push(text),
  };
  const lines = ['web: step 1', 'db: step 1'];
  const display = liveLines(context, () => lines);
  for (const step of [2, 2, 3, 4]) {
    lines[0] = `web: step ${step}`;
    if (step === 4) display[Symbol.dispose]();
    await wakes.pop()();
  }
  expect([printed.join(''), ...pauses]).toEqual(['web: step 2\ndb: step 1\nweb: step 3\n', 5000]);
});
