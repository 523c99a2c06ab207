import { expect, test } from 'vitest';

import { putHome } from '../../../manager/volumes/rules/changes.ts';
import { withDifference } from '../../../manager/standby/rules/transitions.ts';
import { StandbyPhase } from '../../../proto/gen/objects.ts';
import { isLongRun } from '../../lib/long-run.ts';
import { faults, force, operations, replace } from './faults.ts';
import { World } from './world.ts';

const pair = (seed = 1) => new World(seed).activate();

async function heal(world: World, ...repairs): Promise<void> {
  for (const repair of repairs) repair();
  await world.untilHealthy();
  await world.clock.advance(2_000);
  world.checks.atRest();
  world.verify();
}

/** Applies a fault, and lets the nodes react. */
async function suffer(world: World, name: string, node = world.home) {
  const repair = faults[name](world, node);
  await world.clock.advance(12_000);
  return repair;
}

const singles = Object.keys(faults).flatMap((name) => [
  [name, 'home'],
  [name, 'standby'],
]);

test.for(singles)('writes go on after the fault %s of the %s', async ([name, side]) => {
  const world = await pair();
  const repair = faults[name](world, world[side]);
  await world.clock.advance(500);
  await world.untilWritten(10_000);
  await heal(world, repair);
  const failsOver = side === 'home' && ['power', 'isolation'].includes(name);
  expect([world.home.id, world.checks.starts]).toEqual(failsOver ? ['n2', 4] : ['n1', 2]);
});

test('a daemon may die at any step of a creation, a failover and a hand-over', async () => {
  let steps = Infinity;
  for (let fatal = 1; fatal <= steps; fatal += isLongRun ? 1 : 7) {
    const world = new World(0);
    let count = 0;
    world.atStep = (node) => {
      if (++count === fatal)
        world.clock.schedule(0, () => world.clock.schedule(500, faults.daemon(world, node)));
    };
    await world.activate();
    await heal(world, await suffer(world, 'isolation'));
    operations.handOver(world);
    await heal(world);
    expect(world.home.id).toBe('n1');
    steps = count;
  }
});

test.for([0, 1])('after both restart, node %i waits for the other', async (first) => {
  const world = await pair();
  const repairs = world.nodes.map((node) => faults.power(world, node));
  repairs[first]();
  await world.clock.advance(90_000);
  expect(world.managers.reportOf(world.nodes[first].id)).toMatchObject({
    wait: 'peer',
    isServing: false,
  });
  await heal(world, ...repairs);
});

test('a home that was writing alone restarts alone', async () => {
  for (const name of ['power', 'disk']) {
    const world = await pair();
    const repair = await suffer(world, name, world.standby);
    faults.power(world, world.home)();
    await expect(world.untilWritten(10_000)).resolves.toBeUndefined();
    await heal(world, repair);
  }
});

test.for([0, 1])(
  'a home whose disk missed the end of a resync waits, if node %i restarts first',
  async (first) => {
    const world = await pair(0);
    const repair = await suffer(world, 'disk');
    world.copyOn(world.home).meta.isPeerOutdated = true;
    const restarts = world.nodes.map((node) => faults.power(world, node));
    repair();
    const { host } = world.standby;
    const read = host.generationIds.bind(host);
    host.generationIds = (spec, signal) =>
      world.clock.sleep(8_000, signal).then(() => read(spec, signal));
    restarts[first]();
    await world.clock.advance(3_000);
    await heal(world, ...restarts);
    expect(world.home.id).toBe('n1');
  },
);

test('a home whose disk failed as a resync ended waits for a silent standby', async () => {
  const world = await pair(0);
  const { home, standby, clock } = world;
  const copy = world.copyOn(home);
  (await suffer(world, 'link'))();
  await clock.advanceUntil(() => copy.kernel.connection === 'SyncSource', 20_000);
  home.kill();
  standby.kill();
  const meta = { ...copy.meta };
  await clock.advanceUntil(() => copy.kernel.connection === 'Connected', 20_000);
  (await suffer(world, 'disk'))();
  copy.meta = meta;
  expect(world.row.isInSync).toBe(false);
  const restart = faults.power(world, standby);
  faults.power(world, home)();
  await clock.advance(30_000);
  world.verify();
  expect(world.managers.reportOf('n1')).toMatchObject({ wait: 'peer', isServing: false });
  await heal(world, restart);
});

test('a home that lost its standby during a resync restarts alone', async () => {
  const world = await pair(0);
  const { kernel } = world.copyOn(world.home);
  (await suffer(world, 'link'))();
  await world.clock.advanceUntil(() => kernel.connection === 'SyncSource', 20_000);
  kernel.session.resyncedAtMs = Infinity;
  await world.clock.advance(3_000);
  const restart = await suffer(world, 'power', world.standby);
  faults.power(world, world.home)();
  await expect(world.untilWritten(10_000)).resolves.toBeUndefined();
  await heal(world, restart);
});

test('a standby that lost a cached write does not serve a home without a disk', async () => {
  const world = await pair(0);
  const { home, standby } = world;
  const restart = faults.daemon(world, home);
  faults.power(world, standby)();
  expect(world.copyOn(standby).data).not.toContain(world.checks.writes.get('data').at(-1));
  const reconnect = await suffer(world, 'link');
  const repair = await suffer(world, 'disk');
  reconnect();
  await world.clock.advance(20_000);
  world.verify();
  expect(world.managers.reportOf('n2')).toMatchObject({ wait: 'peer', isConnected: false });
  await heal(world, repair, restart);
});

test('without managers, writes wait for the link', async () => {
  const world = await pair();
  faults.quorum(world);
  const repair = await suffer(world, 'link');
  expect(world.home.daemon.report.pairs[0]).toMatchObject({ holdsWrites: true, wait: 'managers' });
  repair();
  await world.untilWritten(5_000);
});

test.for([
  ['is abandoned', ['session'], 60_000],
  ['has lost one link of a group, and its daemon', ['daemon', 'oneLink'], 15_000],
  ['has lost one link of a group, and that disk', ['disk', 'oneLink'], 15_000],
])('the standby takes over from a home that %s', async ([, names, limitMs]) => {
  const world = await pair();
  const repairs = [];
  for (const name of names) repairs.push(await suffer(world, name));
  await world.until('promotion', () => world.home.id === 'n2', limitMs);
  await heal(world, ...repairs);
  expect(world.home.id).toBe('n2');
});

test('a home without a disk hands over, and retries the disk ever more rarely', async () => {
  const world = await pair();
  const repair = await suffer(world, 'disk');
  operations.handOver(world);
  await world.clock.advance(120_000);
  await world.untilWritten(1_000);
  expect(world.managers.reportOf('n1')).toMatchObject({
    disk: 'Diskless',
    error: 'cannot read the metadata',
  });
  expect(world.trace.filter((line) => line.endsWith('data1 up')).length).toBeLessThan(10);
  await heal(world, repair);
});

test('a disk that fails just after the link acknowledges no write that the standby lacks', async () => {
  const world = await pair();
  const repairs = [faults.link(world, world.home)];
  await world.clock.advance(1_000);
  repairs.push(await suffer(world, 'disk'));
  expect(world.home.id).toBe('n2');
  await heal(world, ...repairs);
});

test('the home serves again when a hand-over is cancelled', async () => {
  const world = await pair();
  const cancel = operations.handOver(world);
  await world.clock.advanceUntil(() => !world.copyOn(world.home).kernel.isPrimary, 5_000);
  await heal(world, cancel);
  expect(world.home.id).toBe('n1');
});

test('a step that hangs delays neither the release nor the fencing of writes', async () => {
  const world = await pair();
  const old = world.home;
  old.host.stepMs = (_, { kind }) => (kind === 'grow' ? 100_000 : 50);
  operations.grow(world);
  await world.clock.advance(3_000);
  const repair = await suffer(world, 'link');
  await world.untilWritten(1_000);
  repair();
  await world.clock.advance(15_000);
  (await suffer(world, 'isolation'))();
  await world.clock.advance(3_000);
  expect(world.copyOn(old).kernel).toMatchObject({ isSuspended: false, writers: new Set() });
  await heal(world);
});

test.for(['power', 'session', 'daemon'])(
  'a standby is replaced after the fault %s',
  async (name) => {
    const world = await pair();
    const repair = await suffer(world, name, world.standby);
    replace(world);
    await world.untilHealthy();
    await heal(world, repair);
    expect([world.standby.id, world.checks.starts]).toEqual(['n3', 2]);
  },
);

test.for(['power', 'session'])(
  'an override keeps the copy of a home with the fault %s',
  async (name) => {
    const world = await pair();
    const restart = await suffer(world, 'power', world.standby);
    const repair = await suffer(world, name);
    force(world, world.standby);
    restart();
    await world.untilWritten(10_000);
    await world.clock.advance(10_000);
    await heal(world, repair);
    expect(world.standby.daemon.report.kept.map(({ copyId }) => copyId)).toEqual(['data1', 'wal1']);
  },
);

test.for(['power', 'isolation'])(
  'a restored row that predates a failover by %s loses nothing',
  async (name) => {
    const world = await pair();
    const { managers } = world;
    const before = managers.rows;
    const repair = await suffer(world, name);
    managers.write(({ id }, at) => {
      const { home } = before[at];
      return putHome(id, { ...home, standby: { ...home.standby, isDoubted: true, epoch: 100 } });
    });
    await heal(world, repair);
    expect(world.home.id).toBe('n1');
  },
);

test("a missing copy is created again, but never the home's", async () => {
  const world = await pair();
  const wipe = (node) => {
    node.powerOff();
    node.host.stored.clear();
    node.start();
  };
  wipe(world.home);
  await heal(world);
  await suffer(world, 'link');
  wipe(world.home);
  await world.clock.advance(30_000);
  expect(world.managers.reportOf('n2').wait).toBe('copy-missing');
  expect(world.home.host.stored.size).toBe(0);
});

test('a pair that is leaving is not promoted, and both copies are kept afterwards', async () => {
  const world = await pair();
  world.managers.setPairs({ phase: StandbyPhase.standbyLeaving });
  (await suffer(world, 'isolation'))();
  expect(world.home.id).toBe('n1');
  world.managers.write(({ id, home }) => putHome(id, { ...home, standby: undefined }));
  await world.clock.advance(10_000);
  world.checks.atRest();
  world.verify();
});

test('a standby that differs stays as it is, also through restarts of both nodes', async () => {
  const world = await new World(0).activate();
  const { managers, clock, standby, home } = world;
  managers.write(({ id, home }) => putHome(id, withDifference(home, 0, clock.wallMs())));
  await clock.advance(10_000);
  const kept = new Set(world.copyOn(standby).data);
  for (const node of [standby, home]) {
    node.powerOff();
    node.start();
    await clock.advance(30_000);
    await world.untilWritten();
  }
  expect(world.copyOn(standby).data).toEqual(kept);
  force(world, home);
  await world.untilHealthy();
  world.checks.atRest();
  world.verify();
});
