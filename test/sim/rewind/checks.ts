// What the stored log must restore:
// R1: A listed moment restores exactly the commits of the history that was in use then. Only damage, a clone or a wrong
//     clock excuses a refusal.
// R2: Any other moment is refused, and the times in a refusal work.
// R3: With healthy storage, the log is at most 30 s behind, and an idle server uploads nothing.
// R4: The slot exceeds its limit only for about a minute.
// R5: Tidying keeps the whole window, and removes older spans.
import assert from 'node:assert/strict';

import { isShoalError } from '../../../common/pure/errors.ts';
import { pick } from '../guards/project.ts';
import type { World } from './world.ts';

export const hourMs = 3_600_000;

/** The contents that were in use when the clock showed this time. A commit of the same millisecond may be missing. */
function contentsAt({ eras, site, clone }: World, wallMs) {
  const instants = eras.flatMap(({ fromMs, offsetMs }, at) => {
    const ms = wallMs - offsetMs;
    return ms >= fromMs && ms <= (eras[at + 1]?.fromMs ?? Infinity) ? [ms - 1, ms] : [];
  });
  return [site, clone ?? site].flatMap(({ history }) =>
    instants.map((ms) => history.findLast(({ atMs }) => atMs <= ms)?.content),
  );
}

/** Returns the refusal, if there is one. */
async function tryRestore(world: World, atMs) {
  try {
    const { content } = await world.restore(atMs);
    const wanted = contentsAt(world, atMs);
    assert(wanted.includes(content), `R1: ${atMs} has commit ${content}, not ${wanted.join()}`);
    return undefined;
  } catch (error) {
    if (!isShoalError(error, 'failedPrecondition')) throw error;
    return error.message;
  }
}

/** @param isPromised the time must work, whatever the ranges say */
export async function checkMoment(world: World, atMs, isPromised = false) {
  const { ranges } = await world.read();
  const isListed = isPromised || ranges.some(({ fromMs, toMs }) => fromMs <= atMs && atMs <= toMs);
  const refusal = await tryRestore(world, atMs);
  if (refusal === undefined)
    return assert(isListed, `R2: ${atMs} is in no range, and was restored`);
  const isExcused =
    (world.isDamaged && /is (damaged|missing)/.test(refusal)) ||
    (world.clone && /is (from another server|missing)/.test(refusal)) ||
    (world.eras.length > 1 && refusal.includes('a clock was wrong'));
  assert(!isListed || isExcused, `R1: ${atMs} is in a range, but ${refusal}`);
  const advice = /(?:--at|can be restored:) (\S+Z)(?: and (\S+Z))?/.exec(refusal) ?? [];
  for (const time of advice.slice(1).filter(Boolean)) {
    assert.notEqual(Date.parse(time), atMs, `R2: the advice repeats the time: ${refusal}`);
    await checkMoment(world, Date.parse(time), true);
  }
}

/** Tries the edges of a range, some commits and some other moments. */
export async function checkRanges(world: World, count) {
  const { random, clock, eras, site } = world;
  const { ranges } = await world.read();
  const { fromMs = 1, toMs = 1 } = ranges[random.below(ranges.length || 1)] ?? {};
  const moments = [fromMs, toMs, toMs + 1];
  for (let left = count; left > 0; left -= 1) {
    const { atMs } = pick(random, left % 2 === 0 ? site.history : site.history.slice(-20));
    const { offsetMs } = eras.findLast((era) => era.fromMs <= atMs);
    moments.push(atMs + offsetMs + pick(random, [-1, 1, 5000]));
  }
  for (const atMs of [...moments, clock.wallMs() - 30_000]) await checkMoment(world, atMs);
}

/** After a calm minute, a restore to the end has every commit. */
export async function checkPresent(world: World) {
  const { site } = world;
  await site.shipNow();
  const newest = [...world.bases.stored.keys()].at(-1);
  const { content } = await world.restore(0, newest);
  assert.equal(content, site.postgres.content, 'R3: the end of the log lacks commits');
}

export async function checkIdle(world: World, durationMs) {
  world.isIdle = true;
  await world.pass(120_000);
  const { uploads } = world.log;
  await world.pass(durationMs, { stepMs: 120_000 });
  assert.equal(world.log.uploads, uploads, 'R3: an idle server uploads');
  world.isIdle = false;
}

/** For a log without faults, over an hour after a base. */
export async function checkWindow(world: World) {
  const { clock, windowMs, log, bases } = world;
  const startMs = clock.wallMs() - windowMs;
  const { ranges } = await world.read();
  const covers = ({ fromMs, toMs }) => fromMs <= startMs && toMs >= clock.wallMs() - 30_000;
  assert(ranges.some(covers), 'R5: a part of the window is gone');
  await checkMoment(world, startMs, true);
  const [baseMs, spanMs] = [bases, log].map(({ stored }) => stored.values().next().value.timeMs);
  assert(baseMs > startMs - 2 * 24 * hourMs, 'R5: an old base is still stored');
  assert(spanMs >= baseMs - 1.1 * hourMs, 'R5: an old span is still stored');
  assert(log.stored.size < 200 + windowMs / hourMs, 'R5: repeated snapshots are still stored');
}
