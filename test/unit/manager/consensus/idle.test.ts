// A group whose idle leader sends fewer heartbeats, on a virtual clock.
import { describe, expect, it } from 'vitest';
import { ConsensusGroup } from '../../../lib/manager/consensus-group.ts';

async function rested(seed: number) {
  const group = new ConsensusGroup({ seed });
  const first = await group.untilLeader();
  // The seeds meet different phases of the heartbeat.
  await group.clock.advance(5000 + 83 * seed);
  const changes = () => group.living.flatMap((id) => group.probe(id).all('leadership')).length;
  const before = changes();
  const replacedWithin = async (limitMs: number) => {
    await group.clock.advanceUntil(() => (group.leader ?? first) !== first, limitMs);
    return true;
  };
  const others = group.ids.filter((id) => id !== first);
  return { group, first, others, replacedWithin, newChanges: () => changes() - before };
}

it('sends two heartbeats a second', async () => {
  const { group, first, newChanges } = await rested(1);
  const { sent } = group;
  const reports = group.probe(first).all('progress').length;
  await group.clock.advance(20_000);
  expect((group.sent - sent) / 4 / 20).toBeCloseTo(2, 1);
  expect(newChanges()).toBe(0);
  const later = group.probe(first).all('progress').slice(reports);
  expect(later).toHaveLength(10);
  expect(later.flatMap(({ peers }) => peers).filter(({ isActive }) => !isActive)).toEqual([]);
});

describe.each([1, 2, 3, 4, 5, 6])('an idle leader (seed %i)', (seed) => {
  it('commits a write at once, and the followers apply it', async () => {
    const { group, first } = await rested(seed);
    group.probe(first).propose('now');
    await group.clock.advance(40);
    for (const id of group.ids) expect(group.texts(id)).toEqual(['now']);
  });

  it('outlasts a second without a network', async () => {
    const { group, first, newChanges } = await rested(seed);
    group.isolate(first);
    await group.clock.advance(1000);
    group.heal();
    await group.clock.advance(5000);
    expect(newChanges()).toBe(0);
  });

  it('is replaced within 3 s of a cut, and steps down', async () => {
    const { group, first, replacedWithin } = await rested(seed);
    group.isolate(first);
    expect(await replacedWithin(3000)).toBe(true);
    await group.clock.advance(2500);
    expect(group.probe(first).all('leadership').at(-1)?.self).toBe(false);
  });

  it('is replaced at once when its process ends', async () => {
    const { group, first, others, replacedWithin } = await rested(seed);
    group.crash(first);
    for (const id of others) group.probe(id).port.gone(first);
    expect(await replacedWithin(120)).toBe(true);
    await group.clock.advance(60);
    expect(group.probe(group.leader).all('progress')).toHaveLength(1);
  });

  it('is not waited for once it campaigns itself', async () => {
    const { group, first } = await rested(seed);
    group.crash(first);
    group.start(first);
    await expect(group.untilLeader(1400)).resolves.toBe(first);
  });

  it('hands over when its main thread hangs', async () => {
    const { group, first, replacedWithin } = await rested(seed);
    group.probe(first).answers = false;
    expect(await replacedWithin(3200)).toBe(true);
  });

  it('hands over when its disk hangs', async () => {
    const { group, first, replacedWithin } = await rested(seed);
    group.hangDisk(first);
    group.probe(first).propose('not written');
    expect(await replacedWithin(2700)).toBe(true);
  });

  it('stays when a follower restarts', async () => {
    const { group, first, others } = await rested(seed);
    const told = group.probe(first).all('leadership');
    group.crash(others[0]);
    group.start(others[0]);
    await group.clock.advance(5000);
    expect(group.probe(first).all('leadership')).toEqual(told);
  });
});
