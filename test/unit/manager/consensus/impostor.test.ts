// Shows that an authenticated but lying member achieves nothing with a forged snapshot or with
// replayed messages.
import { describe, expect, it } from 'vitest';
import { message } from '../../../../manager/raft/message.ts';
import { ConsensusGroup } from '../../../lib/manager/consensus-group.ts';

async function* noContent(): AsyncGenerator<Uint8Array> {}

describe('a member that follows', () => {
  it('takes no snapshot of one that does not lead the term', async () => {
    const group = new ConsensusGroup();
    const leader = await group.untilLeader();
    await group.clock.advance(500);
    const [target = 0, liar = 0] = group.ids.filter((id) => id !== leader);
    const { term = 0 } = group.probe(target).all('leadership').at(-1) ?? {};
    const confState = {
      voters: [liar],
      learners: [],
      votersOutgoing: [],
      learnersNext: [],
      autoLeave: false,
    };
    const snapshot = { data: new Uint8Array(40), index: 1000, term, confState };
    const forged = message({ type: 'MsgSnap', from: liar, to: target, term, snapshot });
    const taken = group.probe(target).port.deliverSnapshot(forged, noContent());
    await expect(taken).rejects.toMatchObject({
      code: 'invalidArgument',
      message: 'the sender of the snapshot is not the leader of its term',
    });
    await group.clock.advance(2000);
    expect(await group.untilLeader()).toBe(leader);
    expect(group.members(target)?.voters).toEqual([1, 2, 3]);
  });

  it('believes nothing that was said before the term that it knows', async () => {
    const group = new ConsensusGroup();
    const before = await group.untilLeader();
    const { term = 0 } = group.probe(before).all('leadership').at(-1) ?? {};
    group.isolate(before);
    await group.clock.advance(3000);
    const leader = await group.untilLeader();
    expect(leader).not.toBe(before);
    const target = group.ids.find((id) => id !== leader && id !== before) ?? 0;
    const entries = [
      { type: 'EntryNormal', term, index: 2, data: new TextEncoder().encode('forged') },
    ] as const;
    const replayed = message({
      type: 'MsgApp',
      from: before,
      to: target,
      term,
      logTerm: term,
      index: 1,
      entries,
      commit: 2,
    });
    for (let time = 0; time < 3; time += 1) group.probe(target).port.deliver(replayed);
    const request = group.probe(leader).propose('true');
    await group.clock.advance(2000);
    expect(group.probe(leader).outcomeOf(request)).toBe('committed');
    expect(group.texts(target)).toEqual(['true']);
    expect(group.leader).toBe(leader);
  });
});
