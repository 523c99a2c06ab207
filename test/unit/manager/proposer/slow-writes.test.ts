import { expect, it } from 'vitest';
import { limits } from '../../../../common/pure/limits.ts';
import { leaderlessMs } from '../../../../manager/proposer/proposer.ts';
import { ProposerRig } from '../../../lib/manager/proposer-rig.ts';

it('a change set waits longer for a leader and for a commit while durable writes are slow', async () => {
  await using rig = new ProposerRig();
  rig.consensus.say({ kind: 'writeTime', ms: 3000 });
  rig.consensus.say({ kind: 'leadership', term: 1, leader: undefined, self: false });
  const set = rig.submit();
  await rig.clock.advance(2 * leaderlessMs);
  rig.consensus.lead();
  await rig.clock.advance(limits.proposerAgeMs);
  expect(set.outcome).toBeUndefined();
  await rig.clock.advance(3000);
  expect(set.outcome).toEqual({ kind: 'unknown' });
});
