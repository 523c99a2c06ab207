import { expect, test } from 'vitest';

import { faults, storm } from './faults.ts';
import { World } from './world.ts';

const seeds = (first, count) => Array.from({ length: count }, (_, at) => first + at);

async function run(seed: number): Promise<void> {
  await storm(await new World(seed).activate());
}

test.for(seeds(0, 6))('storm %i loses no write, and heals', async (seed) => {
  await expect(run(seed)).resolves.toBeUndefined();
});

test.for(seeds(6, 600))('storm %i loses no write, and heals', { tags: ['long'] }, async (seed) => {
  await expect(run(seed)).resolves.toBeUndefined();
});

/** Applies faults such as `link n1` one after the other, ten seconds apart. `end link n1` repairs one. */
async function play(world: World, script: readonly string[]): Promise<string> {
  const repairs = new Map();
  const apply = (line) => {
    const [name, id] = line.split(' ');
    repairs.set(
      `end ${line}`,
      faults[name](
        world,
        world.nodes.find((node) => node.id === id),
      ),
    );
  };
  await world.activate();
  for (const line of script) {
    if (line === 'cut the next resync') world.network.beforeResyncEnds = () => apply('link n1');
    else if (repairs.has(line)) repairs.get(line)();
    else apply(line);
    await world.clock.advance(10_000);
  }
  return [...world.checks.failures].join();
}

test.for([
  [
    'resumes writes without killing the writers',
    { skips: ['kill-users'] },
    ['isolation n1', 'end isolation n1'],
  ],
  [
    'keeps the permit under in-sync',
    {
      skips: ['forbid-alone'],
      reading: (copy) => ({
        ...copy,
        mayWriteAlone: copy.mayWriteAlone && copy.resource.peerDisk !== 'UpToDate',
      }),
    },
    ['link n2', 'end link n2', 'isolation n1'],
  ],
  [
    'starts a restarted copy alone',
    {
      reading: (copy) =>
        copy.resource?.disk === 'Consistent'
          ? {
              ...copy,
              resource: {
                ...copy.resource,
                disk: 'UpToDate',
                peerDisk: 'Inconsistent',
                connection: 'SyncSource',
              },
            }
          : copy,
    },
    ['disk n1', 'power n2', 'power n1', 'end disk n1', 'end power n1'],
  ],
])('the checks catch a daemon that %s', async ([, flaw, script]) => {
  expect(await play(new World(0, flaw), script)).toContain('an acknowledged write is lost');
  expect(await play(new World(0), script)).toBe('');
});

test('a link that fails at the end of a resync does not let the standby take over', async () => {
  const world = new World(0);
  const script = [
    'daemon n1',
    'cut the next resync',
    'politeDisconnect n2',
    'daemon n2',
    'end daemon n2',
  ];
  expect(await play(world, script)).toBe('');
  expect(world.copyOn(world.standby).kernel).toMatchObject({
    disk: 'UpToDate',
    connection: 'Connecting',
  });
  expect(world.home.id).toBe('n1');
  await world.untilWritten(1_000);
});

test('a home without a disk does not resume on a standby that missed the end of a resync', async () => {
  const world = new World(0);
  const stale = ['daemon n1', 'cut the next resync', 'politeDisconnect n2'];
  expect(await play(world, [...stale, 'disk n1', 'end link n1'])).toBe('');
  expect(world.copyOn(world.standby).kernel.disk).toBe('UpToDate');
  world.copyOn(world.home).isBroken = false;
  world.network.beforeResyncEnds = () => undefined;
  world.home.start();
  await world.untilHealthy();
});

test.for([
  ['does not flush a resync', 'no flush', 'after'],
  ['does not record a resync, as 0.4.0', 'no handler', 'after'],
  ['does not record a resync, as 0.4.0', 'no handler', 'during'],
])('the checks catch a host that %s (%s), by a power cut %s it', async ([, script, moment]) => {
  const outcome = async (flaw) => {
    const world = await new World(0, flaw).activate();
    const { standby, home, clock } = world;
    standby.powerOff();
    await clock.advance(60_000);
    world.isIdle = true;
    standby.start();
    const isResyncing = () => world.copyOn(standby).volatile.size > 0;
    await world.until('resync', isResyncing);
    if (moment === 'after') await world.until('in-sync', () => world.row.isInSync);
    else expect(world.copyOn(standby).kernel.disk).toBe('Inconsistent');
    standby.powerOff();
    await clock.advance(10_000);
    standby.start();
    await world.until('in-sync', () => world.row.isInSync);
    home.powerOff();
    world.isIdle = false;
    await clock.advance(30_000);
    expect(world.home).toBe(standby);
    return [...world.checks.failures].join();
  };
  expect(await outcome({ script })).toContain('an acknowledged write is lost');
  expect(await outcome({})).toBe('');
});
