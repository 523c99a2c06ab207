// Each fault runs to its end. Several include another, so that they overlap.
import { pick } from '../guards/project.ts';
import { checkIdle, checkMoment, checkPresent, checkRanges } from './checks.ts';
import { chance, Site, type World } from './world.ts';

const minutes = (count) => count * 60_000;
const heavy = { sizeBytes: 600_000, stepMs: 5000 };

/** Meanwhile the server may write more than the slot keeps. */
async function outage(world: World, state, meanwhile?) {
  const { random, log } = world;
  log.state = state;
  await world.pass(minutes(1));
  await (meanwhile ?? faults[pick(random, ['crash', 'daemonRestart', 'move'])])(world);
  if (chance(random, 0.4)) await world.pass(minutes(4), heavy);
  await world.pass(minutes(pick(random, [1, 1, 10, 120])), { stepMs: 60_000 });
  log.state = 'up';
}

/** A copy of the data directory, which the archive has left behind. */
async function olderCopy(world: World) {
  const copy = world.site.postgres.copy();
  await world.pass(minutes(2));
  return copy;
}

export const faults = {
  storageDown: (world) => outage(world, 'down'),
  storageHangs: (world) => outage(world, 'hung'),
  unconfirmedUploads: (world) => outage(world, 'unconfirmed', () => {}),

  async pruneHangs(world) {
    world.site.postgres.hasOtherSlots = true;
    world.log.state = 'hung in prune';
    await world.pass(minutes(62), { stepMs: 120_000 });
    await world.pass(minutes(5), heavy);
    world.site.postgres.hasOtherSlots = false;
    world.log.state = 'up';
  },

  async crashWhileStorageHangs(world) {
    world.site.postgres.hasOtherSlots = true;
    await world.pass(minutes(1));
    await outage(world, 'hung', async () => {
      await faults.crash(world);
      await world.pass(minutes(4), heavy);
    });
    world.site.postgres.hasOtherSlots = false;
  },

  daemonRestart: ({ site }) => site.restartDaemon(),

  /** During an upload or after it, and so before the slot's advance. */
  async powerCut({ site, clock, random }) {
    site.write(20_000);
    await clock.advance(random.below(27_000));
    site.start();
    await site.restartDaemon();
  },

  async crash({ site, clock, random }) {
    site.postgres.change(20_000, 1, true);
    await clock.advance(1 + random.below(40_000));
    site.start();
  },

  /** The first upload of the next chain may fail. */
  async slotLost(world) {
    const { site, random, log, clock } = world;
    Object.assign(site.postgres, { slot: pick(random, [0, null]) });
    site.postgres.switchSegment();
    site.write(20_000);
    site.postgres.checkpoint(clock.wallMs());
    log.state = pick(random, ['up', 'down', 'unconfirmed']);
    await world.pass(minutes(2), { sizeBytes: 40_000 });
    log.state = 'up';
  },

  async userSlot(world) {
    world.site.postgres.hasOtherSlots = true;
    await world.pass(minutes(1));
    await faults[pick(world.random, ['storageDown', 'storageHangs'])](world);
    world.site.postgres.hasOtherSlots = false;
  },

  async putBack(world) {
    world.site.start(await olderCopy(world));
  },

  async putBackAndOvertake(world) {
    const { site } = world;
    const copy = await olderCopy(world);
    const { end } = site.postgres;
    site.start(copy);
    while (copy.end <= end) site.write(100_000);
  },

  /** The commits since the checkpoint may never have been shipped. Shoal's copies have no slot. */
  async rollBack(world) {
    const { site, random, log } = world;
    await site.shipNow();
    const copy = Object.assign(site.postgres.copy(), { savedSlot: null });
    log.state = pick(random, ['up', 'down']);
    await world.pass(pick(random, [5000, minutes(2)]));
    const lostMs = world.clock.wallMs() - 1;
    site.start(copy);
    await world.pass(minutes(1));
    log.state = 'up';
    await world.pass(minutes(1));
    await checkMoment(world, lostMs);
  },

  async restoreAndUndo(world) {
    const { site, random } = world;
    if (world.isDamaged || world.clone || world.eras.length > 1) return;
    const { fromMs, toMs } = pick(random, (await world.read()).ranges);
    const replaced = site.postgres;
    site.start(await world.restore(fromMs + random.below(toMs - fromMs + 1)));
    await world.pass(minutes(3));
    if (chance(random, 0.7)) site.start(Object.assign(replaced, { savedSlot: null }));
  },

  async move({ site }) {
    site.node = site.node === 'n1' ? 'n2' : 'n1';
    site.start();
    await site.ask();
  },

  async moveAndBack(world) {
    await faults.move(world);
    await world.pass(pick(world.random, [5000, 40_000]));
    await faults.move(world);
  },

  /** The clone of an idle server continues the same chain. */
  async clone(world) {
    const { site, random } = world;
    if (world.clone) return;
    if (chance(random, 0.7)) await site.shipNow();
    world.clone = new Site(world, site.postgres.copy());
    world.clone.state = site.state;
    await world.clone.shipNow();
    await world.pass(minutes(2));
    await site.backUp();
    await world.pass(minutes(3));
    await checkRanges(world, 6);
    await world.clone.close();
    world.clone.node = '';
  },

  async clockStepsBack(world) {
    const { clock, random, eras, site } = world;
    await clock.advance(1);
    clock.shiftWall(-pick(random, [2000, minutes(5), minutes(50)]));
    eras.push({ fromMs: clock.nowMs(), offsetMs: clock.wallMs() - clock.nowMs() });
    if (chance(random, 0.5)) await site.backUp();
  },

  async damage(world) {
    const { random, log } = world;
    const snapshot = pick(random, [...log.stored.values()].slice(pick(random, [0, -1])));
    const span = snapshot.tags.find((tag) => tag.startsWith('id='));
    const all = [...log.stored.values()].filter(({ tags }) => tags.includes(span));
    const kind = pick(random, ['lost', 'span lost', 'damaged', 'piece lost']);
    if (kind === 'lost') log.stored.delete(snapshot.id);
    if (kind === 'span lost') for (const { id } of all) log.stored.delete(id);
    if (kind === 'damaged') all.at(-1).content = undefined;
    if (kind === 'piece lost') all.at(-1).content?.delete(all.at(-1).content.keys().next().value);
    world.isDamaged = true;
    await checkRanges(world, 2);
  },

  backup: ({ site }) => site.backUp(),
  idle: (world) => checkIdle(world, minutes(pick(world.random, [5, 70]))),
};

/** These loosen the checks for the rest of a walk, so only some walks draw them. */
const lasting = ['clone', 'clockStepsBack', 'damage'];

export async function play(world: World, names) {
  await world.pass(minutes(2));
  for (const name of names) {
    try {
      await faults[name](world);
      await world.pass(minutes(3));
      if (!world.isDamaged && !world.clone) await checkPresent(world);
      await checkRanges(world, 4);
    } catch (error) {
      throw new Error(`after ${name} in ${names.join()}: ${error.message}`, { cause: error });
    }
  }
}

export function drawFaults({ random }: World, count) {
  const own = pick(random, [...lasting, '', '']);
  const names = Object.keys(faults).filter((name) => !lasting.includes(name));
  return Array.from({ length: count }, () =>
    own && chance(random, 0.25) ? own : pick(random, names),
  );
}
