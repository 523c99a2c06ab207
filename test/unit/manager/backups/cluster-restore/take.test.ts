// Shows what a backup holds while the cluster keeps changing, with real managers on virtual time.
import { afterEach, beforeEach, expect, test } from 'vitest';

import { loadBackupState } from '../../../../../manager/backups/cluster-restore/takeover.ts';
import { parseBackup } from '../../../../../manager/store/backup.ts';
import { spec } from '../../../../lib/manager/control-rig.ts';
import { ManagerGroup } from '../../../../lib/manager/manager-group.ts';

const { signal } = new AbortController();
const context = { actor: { kind: 'user', name: 'test' }, traceId: 'trace', signal } as const;

let group: ManagerGroup;
let leader: number;
let follower: number;

beforeEach(async () => {
  group = await ManagerGroup.of(3);
  leader = await group.untilLeader();
  follower = group.living.find((number) => number !== leader);
});

afterEach(() => group.end());

async function run<Result>(work: Promise<Result>): Promise<Result> {
  let isDone = false;
  work.finally(() => (isDone = true)).catch(() => undefined);
  await group.clock.advanceUntil(() => isDone, 60_000);
  return await work;
}

test('the backup of a follower that lags holds every acknowledged write', async () => {
  group.isolate(follower);
  await run(group.manager(leader).api.createService(context, spec('late', {}, 0)));
  expect(group.manager(follower).view.services()).toEqual([]);
  const backup = group.manager(follower).api.backup(context);
  group.heal();
  const { snapshot } = parseBackup(await run(backup));
  const { store } = await run(loadBackupState(snapshot, group.clock, signal));
  expect(store.view.services().map(({ current }) => current.spec.name)).toEqual(['late']);
});

test('a manager without a quorum refuses instead of saving an old state', async () => {
  group.isolate(follower);
  await expect(run(group.manager(follower).api.backup(context))).rejects.toMatchObject({
    code: 'lostQuorum',
  });
});
