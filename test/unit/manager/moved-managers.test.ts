// Changes the addresses of managers on a virtual network: one, the leader, a majority (in sequence
// and at once), and all. Afterwards each manager accepts writes and knows every new address.
import { afterEach, expect, test } from 'vitest';
import type { RequestContext } from '../../../proto/ports/cluster-api.ts';
import { managersOf } from '../../../manager/rpc/peer-managers.ts';
import { spec } from '../../lib/manager/control-rig.ts';
import { ManagerGroup } from '../../lib/manager/manager-group.ts';

const context: RequestContext = {
  actor: { kind: 'user', name: 'test' },
  traceId: 'trace',
  signal: new AbortController().signal,
};

let group: ManagerGroup;

afterEach(async () => {
  expect(group.failures).toEqual([]);
  await group.end();
});

/** Returns each manager's view of all managers' addresses. */
function places(): readonly (readonly string[])[] {
  return group.living.map((number) =>
    managersOf(group.manager(number).view).map(({ address }) => address),
  );
}

/** Waits until every manager knows all current addresses and has accepted a write. */
async function settle(): Promise<void> {
  const now = group.members.map(({ host }) => `${host}:2377`).toSorted();
  await group.clock.advanceUntil(
    () => places().every((known) => known.toSorted().join() === now.join()),
    60_000,
  );
  expect(places().map((known) => known.toSorted())).toEqual(group.living.map(() => now));
  await group.untilLeader();
  const made: string[] = [];
  for (const via of group.living) {
    const name = `by-${via}-${group.clock.nowMs()}`;
    group
      .manager(via)
      .api.createService(context, spec(name, {}, 0))
      .then(
        () => made.push(name),
        () => undefined,
      );
  }
  await group.clock.advanceUntil(() => made.length === group.living.length, 20_000);
  expect(made).toHaveLength(group.living.length);
}

async function follower(): Promise<number> {
  const leader = await group.untilLeader();
  return group.living.find((number) => number !== leader) ?? 0;
}

test.each([true, false])('the only manager simply goes on (restarted: %s)', async (isRestarted) => {
  group = await ManagerGroup.of(1);
  await group.move(1, { host: '10.0.9.1', isRestarted });
  await settle();
});

test.each([true, false])('one of three is found again (restarted: %s)', async (isRestarted) => {
  group = await ManagerGroup.of(3);
  await group.move(await follower(), { host: '10.0.9.1', isRestarted });
  await settle();
});

test.each([true, false])('the leader is found again (restarted: %s)', async (isRestarted) => {
  group = await ManagerGroup.of(3);
  await group.move(await group.untilLeader(), { host: '10.0.9.1', isRestarted });
  await settle();
});

test('all three are found again when they move one after the other', async () => {
  group = await ManagerGroup.of(3);
  for (const number of [2, 3, 1]) {
    await group.move(number, { host: `10.0.9.${number}`, isRestarted: true });
    await settle();
  }
});

test.each([true, false])(
  'two of three that move at once are found by the one that stayed (restarted: %s)',
  async (isRestarted) => {
    for (const stays of [1, 2, 3]) {
      group = await ManagerGroup.of(3, { seed: stays });
      const movers = group.living.filter((number) => number !== stays);
      for (const number of movers)
        await group.move(number, { host: `10.0.9.${number}`, isRestarted });
      await settle();
      await group.end();
    }
  },
);

test('all that move at once find each other where one of them is told to be', async () => {
  group = await ManagerGroup.of(3);
  for (const number of [1, 2, 3])
    await group.move(number, { host: `10.0.9.${number}`, isRestarted: true });
  await group.clock.advance(20_000);
  await expect(group.untilLeader()).rejects.toThrow('does not hold');
  const managersAt = ['10.0.9.1:2377'];
  for (const number of [2, 3])
    await group.move(number, { host: `10.0.9.${number}`, isRestarted: true, managersAt });
  await settle();
});
