import { expect, it } from 'vitest';
import { limits } from '../../../../common/pure/limits.ts';
import { ApplyQueue } from '../../../../manager/proposer/apply-queue.ts';
import { captureSnapshot, stateHash } from '../../../../manager/store/snapshot.ts';
import { Store } from '../../../../manager/store/store.ts';
import { StoreFixture } from '../../../lib/manager/store-fixture.ts';
import { maxApplyTurnBytes } from '../../../../manager/proposer/limits.ts';

const tasks = 10;

function roundsToInstall(isOver: () => boolean): number {
  const fixture = new StoreFixture();
  fixture.service('web');
  for (let slot = 0; slot < tasks; slot += 1) fixture.task(`t${slot}`, { serviceId: 'web', slot });
  const cut = captureSnapshot(fixture.store);
  const data = cut.encodeSlice(limits.snapshotSliceRows);
  const store = new Store();
  const ignore = (): void => undefined;
  const applyQueue = new ApplyQueue(store, ignore, ignore);
  applyQueue.addChunk({ kind: 'snapshotChunk', ...cut.applied, data, last: true });
  let rounds = 0;
  for (; !applyQueue.isEmpty; rounds += 1) applyQueue.round(maxApplyTurnBytes, isOver);
  expect(stateHash(store)).toBe(stateHash(fixture.store));
  return rounds;
}

it('installs a slice of a snapshot in one round while there is time', () => {
  expect(roundsToInstall(() => false)).toBe(1);
});

it('leaves the rest of a slice to the next round when the time is over', () => {
  expect(roundsToInstall(() => true)).toBeGreaterThan(tasks);
});
