// Tests the driver's failure detection beyond Raft, on a virtual clock: a peer's process that is
// reported gone, and a main thread that applies nothing.
import { describe, expect, it } from 'vitest';
import { ConsensusGroup } from '../../../lib/manager/consensus-group.ts';

const electionMs = 500;
const graceMs = 1500;

/** Kills the leader, notifies the other members, and returns how long the election took. */
async function replaceLeader(seed: number, isHeard: boolean): Promise<number> {
  const group = new ConsensusGroup({ seed });
  const first = await group.untilLeader();
  await group.clock.advance(1000);
  group.crash(first);
  const fromMs = group.clock.nowMs();
  if (isHeard) for (const id of group.living) group.probe(id).port.gone(first);
  await group.untilLeader();
  return group.clock.nowMs() - fromMs;
}

function others(group: ConsensusGroup, leader: number): number[] {
  return group.ids.filter((id) => id !== leader);
}

/** Returns the latest `progress` report of member `id`. */
function progressOf(group: ConsensusGroup, id: number): unknown {
  return group.probe(id).all('progress').at(-1)?.peers;
}

describe('a leader whose process is gone', () => {
  it('is followed at once by another one, while one that is only silent is given time', async () => {
    const heardMs: number[] = [];
    const silentMs: number[] = [];
    for (let seed = 1; seed <= 20; seed += 1) {
      heardMs.push(await replaceLeader(seed, true));
      silentMs.push(await replaceLeader(seed, false));
    }
    expect(Math.min(...silentMs)).toBeGreaterThan(300);
    // The members campaign one after another, so votes are never split.
    expect(Math.max(...heardMs)).toBeLessThan(120);
  });

  it('is not, where only one member thinks so: the others hear it', async () => {
    const group = new ConsensusGroup();
    const leader = await group.untilLeader();
    const term = group.probe(leader).all('leadership').at(-1)?.term;
    const [one = 0] = others(group, leader);
    group.probe(one).port.gone(leader);
    await group.clock.advance(3000);
    expect(group.leader).toBe(leader);
    expect(group.probe(leader).all('leadership').at(-1)).toMatchObject({ self: true, term });
  });

  it('makes no difference when it did not lead', async () => {
    const group = new ConsensusGroup();
    const leader = await group.untilLeader();
    await group.clock.advance(1000);
    const [one = 0, two = 0] = others(group, leader);
    group.crash(two);
    for (const id of [leader, one]) group.probe(id).port.gone(two);
    const told = group.probe(one).all('leadership').length;
    await group.clock.advance(3000);
    expect(group.leader).toBe(leader);
    expect(group.probe(one).all('leadership')).toHaveLength(told);
  });
});

describe('a member whose thread is always late', () => {
  it.each([1, 2, 3, 4, 5])(
    'waits an election timeout longer for a silent leader (seed %i)',
    async (seed) => {
      const group = new ConsensusGroup({ seed });
      const [late = 0] = others(group, await group.untilLeader());
      group.delay(late, 50);
      await group.clock.advance(1000);
      const hasLeader = (): boolean =>
        group.probe(late).all('leadership').at(-1)?.leader !== undefined;
      group.isolate(late);
      await group.clock.advance(graceMs + 1.7 * electionMs);
      expect(hasLeader()).toBe(true);
      await group.clock.advance(2 * electionMs);
      expect(hasLeader()).toBe(false);
    },
  );

  it.each([60, 150, 400])('by %i ms, votes for another one in time', async (lateMs) => {
    const group = new ConsensusGroup();
    const first = await group.untilLeader();
    await group.clock.advance(1000);
    const [late = 0] = others(group, first);
    group.delay(late, lateMs);
    await group.clock.advance(5000);
    // The member still receives the leader's heartbeats, so it does not campaign.
    expect(group.leader).toBe(first);
    group.crash(first);
    await group.clock.advanceUntil(
      () => (group.leader ?? first) !== first,
      graceMs + 10 * electionMs,
    );
  });
});

describe('a leader', () => {
  it('tells how far the others are, and who answers', async () => {
    const group = new ConsensusGroup();
    const leader = await group.untilLeader();
    const [one = 0, two = 0] = others(group, leader);
    group.probe(leader).propose('a');
    await group.clock.advance(2000);
    const index = group.probe(leader).all('outcome').at(-1)?.index ?? 0;
    expect(progressOf(group, leader)).toEqual([
      { id: one, matchIndex: index, isActive: true },
      { id: two, matchIndex: index, isActive: true },
    ]);
    group.isolate(two);
    group.probe(leader).propose('b');
    await group.clock.advance(2000);
    expect(progressOf(group, leader)).toEqual([
      { id: one, matchIndex: index + 1, isActive: true },
      { id: two, matchIndex: index, isActive: false },
    ]);
    expect(group.probe(one).all('progress')).toEqual([]);
  });

  it('hands over to whoever is most up to date and answers', async () => {
    for (let seed = 1; seed <= 5; seed += 1) {
      const group = new ConsensusGroup({ members: 5, seed });
      const leader = await group.untilLeader();
      const [one = 0, two = 0, three = 0, best = 0] = others(group, leader);
      group.isolate(one);
      for (const id of [two, three]) group.cut(leader, id);
      group.probe(leader).propose('only two have it');
      await group.clock.advance(300);
      group.probe(leader).post({ kind: 'transfer', to: 0 });
      group.heal();
      await group.clock.advanceUntil(() => group.leader === best, 400);
    }
  });

  it('alone is asked to hand over; a follower does nothing about that', async () => {
    const group = new ConsensusGroup();
    const leader = await group.untilLeader();
    for (const id of others(group, leader)) {
      for (const to of [0, id]) group.probe(id).post({ kind: 'transfer', to });
    }
    await group.clock.advance(2000);
    expect(group.leader).toBe(leader);
    expect(group.probe(leader).all('leadership')).toHaveLength(
      group
        .probe(leader)
        .all('leadership')
        .filter(({ self }) => self).length,
    );
  });

  it('whose main applies nothing hands over in time', async () => {
    const group = new ConsensusGroup();
    const first = await group.untilLeader();
    group.probe(first).appliesAll = false;
    group.probe(first).propose('stuck');
    await group.clock.advanceUntil(() => (group.leader ?? first) !== first, 5 * electionMs);
    const second = group.leader ?? 0;
    group.probe(second).propose('goes on');
    await group.clock.advance(500);
    for (const id of others(group, first)) expect(group.texts(id)).toEqual(['stuck', 'goes on']);
    // The member still follows and counts for the quorum: with another member down, two of three
    // can commit.
    group.crash(others(group, first).find((id) => id !== second) ?? 0);
    const request = group.probe(second).propose('two of three');
    await group.clock.advance(500);
    expect(group.probe(second).outcomeOf(request)).toBe('committed');
  });

  it('whose main says nothing hands over in time, though there is nothing to apply, and may lead again', async () => {
    const group = new ConsensusGroup();
    const first = await group.untilLeader();
    await group.clock.advance(5 * electionMs);
    expect(group.leader).toBe(first);
    group.probe(first).answers = false;
    await group.clock.advanceUntil(() => (group.leader ?? first) !== first, 4 * electionMs);
    const second = group.leader ?? 0;
    group.probe(first).answers = true;
    group.probe(first).post({ kind: 'alive' });
    group.probe(second).post({ kind: 'transfer', to: first });
    await group.clock.advanceUntil(() => group.leader === first, electionMs);
    await group.clock.advance(5 * electionMs);
    expect(group.leader).toBe(first);
  });

  it('whose main says nothing steps down when the one to take over is gone', async () => {
    const group = new ConsensusGroup();
    const first = await group.untilLeader();
    await group.clock.advance(2 * electionMs);
    const [chosen = 0, third = 0] = others(group, first);
    group.probe(first).answers = false;
    await group.clock.advance(2 * electionMs - 50);
    group.isolate(chosen);
    await group.clock.advanceUntil(() => group.leader === third, 6 * electionMs);
  });

  it('whose main applies nothing steps down when the one to take over is gone, and leads again once main applies', async () => {
    const group = new ConsensusGroup();
    const first = await group.untilLeader();
    const [chosen = 0, third = 0] = others(group, first);
    group.probe(first).appliesAll = false;
    group.probe(first).propose('stuck');
    await group.clock.advance(2 * electionMs - 50);
    group.isolate(chosen);
    await group.clock.advanceUntil(() => group.leader === third, 4 * electionMs);
    // The member that applies nothing also stays out of the next election.
    group.heal();
    await group.clock.advance(1000);
    group.crash(third);
    await group.clock.advanceUntil(() => group.leader === chosen, 10_000);
    expect(
      group
        .probe(first)
        .all('leadership')
        .filter(({ self }) => self),
    ).toHaveLength(1);
    group.start(third);
    const last = group.entries(first).at(-1)?.index ?? 0;
    group.probe(first).appliesAll = true;
    group.probe(first).post({ kind: 'applied', index: last });
    await group.clock.advance(1000);
    group.probe(chosen).post({ kind: 'transfer', to: first });
    await group.clock.advance(3000);
    expect(group.leader).toBe(first);
  });

  it('whose main applies nothing stands all the same where nobody else can win, and hands over then', async () => {
    const group = new ConsensusGroup();
    const first = await group.untilLeader();
    const [chosen = 0, third = 0] = others(group, first);
    group.probe(first).appliesAll = false;
    group.isolate(chosen);
    group.probe(first).propose('stuck');
    await group.clock.advanceUntil(() => group.leader === third, 10 * electionMs);
    group.crash(third);
    group.heal();
    await group.clock.advanceUntil(() => group.leader === chosen, 30 * electionMs);
    expect(group.texts(chosen)).toEqual(['stuck']);
  });

  it('whose main applies nothing hands over each time that it had to lead', async () => {
    const group = new ConsensusGroup();
    const first = await group.untilLeader();
    const [chosen = 0, third = 0] = others(group, first);
    group.probe(first).appliesAll = false;
    group.probe(first).propose('stuck');
    await group.clock.advance(2 * electionMs - 50);
    group.isolate(chosen);
    await group.clock.advanceUntil(() => group.leader === third, 4 * electionMs);
    group.probe(third).propose('only the first has it too');
    await group.clock.advance(500);
    group.crash(third);
    group.heal();
    await group.clock.advanceUntil(() => group.leader === first, 30 * electionMs);
    await group.clock.advanceUntil(() => group.leader === chosen, 10 * electionMs);
  });

  it('whose disk hangs hands over in time, and may lead again when it goes on', async () => {
    const group = new ConsensusGroup();
    const first = await group.untilLeader();
    await group.clock.advance(1000);
    group.hangDisk(first);
    group.probe(first).propose('not written');
    await group.clock.advanceUntil(() => (group.leader ?? first) !== first, 5 * electionMs);
    const second = group.leader ?? 0;
    const request = group.probe(second).propose('goes on');
    await group.clock.advance(500);
    expect(group.probe(second).outcomeOf(request)).toBe('committed');
    await group.clock.advance(10 * electionMs);
    expect(group.leader).toBe(second);
    group.resumeDisk(first);
    await group.clock.advance(1000);
    expect(group.texts(first)).toEqual(['not written', 'goes on']);
    group.probe(second).post({ kind: 'transfer', to: first });
    await group.clock.advanceUntil(() => group.leader === first, electionMs);
    await group.clock.advance(5 * electionMs);
    expect(group.leader).toBe(first);
  });

  it('whose disk hangs steps down when the one to take over is gone, whatever its main says', async () => {
    const group = new ConsensusGroup({ members: 5 });
    const first = await group.untilLeader();
    await group.clock.advance(1000);
    const [chosen = 0] = others(group, first);
    group.hangDisk(first);
    group.probe(first).propose('not written');
    await group.clock.advance(4 * electionMs - 50);
    group.isolate(chosen);
    await group.clock.advanceUntil(() => (group.leader ?? first) !== first, 4 * electionMs);
    expect(group.leader).not.toBe(chosen);
  });

  it('whose disk is slow and moves goes on', async () => {
    const group = new ConsensusGroup();
    const first = await group.untilLeader();
    await group.clock.advance(1000);
    // Stall for as long as image pulls can delay the log's disk writes.
    for (let round = 0; round < 40; round += 1) {
      group.hangDisk(first);
      group.probe(first).propose(`${round}`);
      await group.clock.advance(3 * electionMs);
      group.resumeDisk(first);
      await group.clock.advance(100);
    }
    expect(group.probe(first).all('leadership')).toHaveLength(1);
    expect(group.texts(first).length).toBeGreaterThan(15);
  });

  it.each([
    { members: 2, fullMin: 1 },
    { members: 3, fullMin: 2 },
    { members: 5, fullMin: 3 },
  ])(
    'of $members that has no room lets another one lead, and says so where too few have',
    async ({ members, fullMin }) => {
      const group = new ConsensusGroup({ members, changes: { segmentBytes: 128 * 512 } });
      let leader = await group.untilLeader();
      await group.clock.advance(1000);
      const full: number[] = [];
      for (let outcome: string | undefined; outcome !== 'noRoom';) {
        if (!full.includes(leader)) {
          group.limitDisk(leader, 0);
          full.push(leader);
        }
        const request = group.probe(leader).propose('x'.repeat(200));
        await group.clock.advance(100);
        outcome = group.probe(leader).outcomeOf(request);
        if (outcome !== 'committed') expect(full).toContain(leader);
        if (outcome === 'dropped') leader = await group.untilLeader();
      }
      expect(full).toHaveLength(fullMin);
      // The group repeatedly has short periods without a leader.
      const terms = group.probe(leader).all('leadership').length;
      for (let second = 0; second < 60; second += 1) {
        const request = group.probe(leader).propose('x'.repeat(200));
        await group.clock.advance(1000);
        expect(group.probe(leader).outcomeOf(request)).toBe('noRoom');
      }
      expect(group.probe(leader).all('leadership')).toHaveLength(terms);
    },
  );

  it('that has no room refuses nothing while a follower is an entry behind', async () => {
    const group = new ConsensusGroup({ changes: { segmentBytes: 128 * 512 } });
    const first = await group.untilLeader();
    const [slow = 0] = others(group, first);
    await group.clock.advance(1000);
    group.limitDisk(first, 0);
    const propose = async (bytes: number) => {
      const request = group.probe(first).propose('x'.repeat(bytes));
      await group.clock.advance(100);
      return group.probe(first).outcomeOf(request);
    };
    // The large entry is the first that does not fit, and the follower then lacks the small one.
    let outcome;
    do {
      group.resumeDisk(slow);
      await group.clock.advance(100);
      group.hangDisk(slow);
      expect(await propose(1)).toBe('committed');
      outcome = await propose(4000);
    } while (outcome === 'committed');
    expect(outcome).toBe('dropped');
    await group.clock.advance(1000);
    expect(await propose(4000)).toBe('dropped');
    group.resumeDisk(slow);
    await group.clock.advance(100);
    expect(await propose(4000)).toBe('dropped');
    expect(await group.untilLeader()).not.toBe(first);
  });

  it('without another voter goes on whatever its main does', async () => {
    const group = new ConsensusGroup({ members: 1 });
    const first = await group.untilLeader();
    group.addProcess(2);
    expect(await group.change('ConfChangeAddLearnerNode', 2)).toBe('committed');
    group.probe(first).appliesAll = false;
    group.probe(first).propose('stuck');
    await group.clock.advance(10 * electionMs);
    expect(group.probe(first).all('leadership').at(-1)).toMatchObject({ self: true, term: 1 });
  });
});

describe('a member that was removed', () => {
  it('hears it once', async () => {
    const group = new ConsensusGroup();
    await group.untilLeader();
    for (let count = 0; count < 3; count += 1) group.probe(1).port.removed();
    await group.clock.advance(10);
    expect(group.probe(1).all('removed')).toHaveLength(1);
  });
});
