import { expect, test } from 'vitest';

import { checkIdle, checkRanges, checkWindow, hourMs } from './checks.ts';
import { drawFaults, faults, play } from './faults.ts';
import { World } from './world.ts';

const seeds = (first, count) => Array.from({ length: count }, (_, at) => first + at);

async function walk(seed, names?): Promise<void> {
  await using world = new World(seed, 168 * hourMs);
  await play(world, names ?? drawFaults(world, 10));
}

/** The window is a third of `hours`. The log is tidied at least once after each base. */
async function retain(seed, hours): Promise<void> {
  await using world = new World(seed, (hours / 3) * hourMs);
  for (let step = 1; step <= 6; step += 1) {
    await world.pass((hours / 12) * hourMs, { stepMs: 300_000 });
    await world.site.backUp();
    await checkIdle(world, Math.max(1.1, hours / 12) * hourMs);
    if (step > 2) await checkWindow(world);
  }
  await checkRanges(world, 10);
}

/** Other faults include these. */
const included = new Set([
  'backup',
  'crash',
  'daemonRestart',
  'idle',
  'move',
  'storageHangs',
  'userSlot',
]);

test.for(Object.keys(faults).filter((name) => !included.has(name)))(
  'the log stays true through %s',
  async (name) => {
    await expect(walk(1, [name])).resolves.toBeUndefined();
  },
);

test.for(seeds(0, 40))('walk %i restores each listed moment', { tags: ['long'] }, async (seed) => {
  await expect(walk(seed)).resolves.toBeUndefined();
});

test('tidying keeps the window, and no more', async () => {
  await expect(retain(0, 9)).resolves.toBeUndefined();
});

test.for(seeds(1, 3))(
  'tidying keeps a window of days, seed %i',
  { tags: ['long'] },
  async (seed) => {
    await expect(retain(seed, 216)).resolves.toBeUndefined();
  },
);
