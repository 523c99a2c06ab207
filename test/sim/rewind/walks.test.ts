import { expect, test } from 'vitest';

import {
  checkIdle,
  checkMoment,
  checkPresent,
  checkRanges,
  checkWindow,
  hourMs,
} from './checks.ts';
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

test('a lost piece costs only the commits from it on, and a new base follows', async () => {
  await using world = new World(1, 168 * hourMs);
  const { site, log, clock } = world;
  await world.pass(600_000);
  site.write(3000);
  await site.shipNow();
  const goodMs = clock.wallMs();
  const { content } = site.postgres;
  const goodCount = log.stored.size;
  await clock.advance(1000);
  site.write(3000);
  await world.pass(600_000);
  for (const snapshot of log.stored.values().drop(goodCount)) snapshot.content = undefined;
  const newest = () => [...world.bases.stored.keys()].at(-1);
  const error = await world.restore(0, newest()).catch((thrown: unknown) => thrown);
  const advisedMs = Date.parse(/--at (\S+Z)/.exec(error.message)[1]);
  expect(goodMs - advisedMs).toBeLessThan(5000);
  expect((await world.restore(advisedMs)).content).toBe(content);
  await checkMoment(world, goodMs - 60_000, true);

  site.daemons.get(site.node).shippers.noteFailure(error);
  await world.pass(120_000);
  await checkPresent(world);
});

test('the commits before a stop are stored, unless the storage hangs', async () => {
  await using world = new World(1, 168 * hourMs);
  const { site, log, clock } = world;
  await world.pass(120_000);
  const [shipper] = site.daemons.get(site.node).shippers.ofService('');
  const stop = () => world.finish(shipper.beforeStop(new AbortController().signal));
  site.write(3000);
  await stop();
  const restored = await world.restore(0, [...world.bases.stored.keys()].at(-1));
  expect(restored.content).toBe(site.postgres.content);

  log.state = 'hung';
  site.write(3000);
  const startMs = clock.nowMs();
  await stop();
  await world.finish(shipper.afterStop(new AbortController().signal));
  expect(clock.nowMs() - startMs).toBe(15_000);
});

test.each([
  [{}, true],
  [{ isClean: false }, false],
  [{ hasSlot: false }, false],
])('the commits during a shutdown with %j are stored: %s', async (how, areStored) => {
  await using world = new World(1, 168 * hourMs);
  const { site } = world;
  const { signal } = new AbortController();
  await world.pass(120_000);
  const [shipper] = site.daemons.get(site.node).shippers.ofService('');
  await world.finish(shipper.beforeStop(signal));
  const before = site.postgres.content;
  site.write(30_000);
  await site.stop(how);
  await world.finish(shipper.afterStop(signal));
  const restored = await world.restore(0, [...world.bases.stored.keys()].at(-1));
  expect(restored.content).toBe(areStored ? site.postgres.content : before);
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
