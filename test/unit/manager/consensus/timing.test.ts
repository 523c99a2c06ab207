// Elections and handovers among slow members, on a virtual clock.
import { describe, expect, it } from 'vitest';
import { ConsensusGroup } from '../../../lib/manager/consensus-group.ts';

const graceMs = 1500;
const seeds = [1, 2, 3, 4, 5, 6];

async function started(seed: number) {
  const group = new ConsensusGroup({ seed });
  const first = await group.untilLeader();
  await group.clock.advance(1000);
  const term = () =>
    Math.max(...group.living.map((id) => group.probe(id).all('leadership').at(-1)?.term ?? 0));
  const before = term();
  const others = group.ids.filter((id) => id !== first);
  return { group, first, others, newTerms: () => term() - before };
}

/** Proposes five entries a second to whichever member leads. */
async function write(group: ConsensusGroup, text: string, durationMs: number): Promise<void> {
  for (let ms = 0; ms < durationMs; ms += 200) {
    if (group.leader !== undefined) group.probe(group.leader).propose(text);
    await group.clock.advance(200);
  }
}

describe.each([1000, 1200, 3000])('with durable writes of %i ms', (syncMs) => {
  it.each(['idle', 'busy'])(
    'a leader that is silent for 3.5 s while %s costs at most two terms',
    async (load) => {
      for (const seed of seeds) {
        const { group, first, others, newTerms } = await started(seed);
        for (const id of group.ids) group.syncMs.set(id, syncMs);
        if (load === 'busy') await write(group, 'before', 3 * syncMs + seed * 200);
        expect(newTerms()).toBe(0);
        group.isolate(first);
        await group.clock.advance(graceMs + 2000);
        if (seed % 2 === 0) for (const id of others) group.probe(id).port.gone(first);
        group.heal();
        await write(group, 'after', 8 * syncMs);
        for (const id of group.ids) expect(group.texts(id)).toContain('after');
        expect(newTerms()).toBeLessThanOrEqual(2);
      }
    },
  );

  it('a busy leader completes a transfer', async () => {
    const { group, first } = await started(1);
    for (const id of group.ids) group.syncMs.set(id, syncMs);
    await write(group, 'before', 3 * syncMs);
    group.probe(first).post({ kind: 'transfer', to: 0 });
    await write(group, 'after', 4 * syncMs);
    expect(group.leader ?? first).not.toBe(first);
  });
});

it.each(seeds)('a fast candidate learns to wait for a slow voter (seed %i)', async (seed) => {
  const { group, first, others, newTerms } = await started(seed);
  group.isolate(others[0]);
  await write(group, 'only the fast one can win', 400);
  group.syncMs.set(others[0], 3000);
  group.crash(first);
  group.heal();
  expect(await group.untilLeader(graceMs + 10_000)).toBe(others[1]);
  // This network reorders, so a late vote can arrive after the next term has begun.
  expect(newTerms()).toBeLessThanOrEqual(3);
});

it.each([
  { othersMs: 0, terms: 1 },
  { othersMs: 2500, terms: 0 },
])(
  'writes of 5 s on the leader and $othersMs ms on the others cause $terms handovers',
  async ({ othersMs, terms }) => {
    const { group, first, newTerms } = await started(1);
    for (const id of group.ids) group.syncMs.set(id, id === first ? 5000 : othersMs);
    await write(group, 'a', 60_000);
    expect(newTerms()).toBe(terms);
  },
);

it('leadership stops circling among slow main threads, and still leaves a hung one', async () => {
  const { group, newTerms } = await started(1);
  for (const id of group.ids) group.probe(id).answers = false;
  for (let round = 0; round < 30; round += 1) {
    await group.clock.advance(3000);
    for (const id of group.ids) group.probe(id).post({ kind: 'alive' });
  }
  expect(newTerms()).toBeLessThanOrEqual(6);
  const last = await group.untilLeader();
  await group.clock.advanceUntil(() => (group.leader ?? last) !== last, 7000);
});

it('starved members keep a leader that is often silent for over a second', async () => {
  const { group, first, newTerms } = await started(1);
  for (const id of group.ids) group.delay(id, 50);
  for (let round = 0; round < 10; round += 1) {
    await group.clock.advance(4000);
    group.isolate(first);
    await group.clock.advance(1400);
    group.heal();
  }
  expect(newTerms()).toBe(0);
});
