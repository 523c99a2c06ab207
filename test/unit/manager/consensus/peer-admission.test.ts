// Shows which peers a member accepts after a cluster recovery, until it has applied the recovery
// from its log.
import { expect, test } from 'vitest';
import { PeerAdmission } from '../../../../manager/consensus/peer-admission.ts';

test('a member that was recovered listens to nobody of before, also while its log begins there', () => {
  const removed: number[] = [];
  const admission = new PeerAdmission(7, (incarnation) => removed.push(incarnation));
  admission.belong(1);
  expect(admission.judge({ raftId: 2, incarnation: 1 })).toBe('recovered');
  admission.belong(7);
  expect(admission.judge({ raftId: 2, incarnation: 7 })).toBeUndefined();
  expect(removed).toEqual([]);
});
