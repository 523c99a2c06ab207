// Runs real managers on virtual time after a forced recovery. The old managers return with a
// majority of the old cluster, and must learn of the recovery.
import { describe, expect, test } from 'vitest';
import type { RequestContext } from '../../../proto/ports/cluster-api.ts';
import { spec } from '../../lib/manager/control-rig.ts';
import { ManagerGroup } from '../../lib/manager/manager-group.ts';
import { peerFormerMs } from '../../../manager/consensus/transport/transport.ts';
import { leaderlessMs } from '../../../manager/proposer/proposer.ts';

/**
 * Creates a service through one manager, and returns whether it was acknowledged within `limitMs`.
 */
async function creates(
  group: ManagerGroup,
  via: number,
  name: string,
  limitMs = 5000,
): Promise<boolean> {
  const context: RequestContext = {
    actor: { kind: 'user', name: 'test' },
    traceId: 'trace',
    signal: new AbortController().signal,
  };
  let isCreated = false;
  group
    .manager(via)
    .api.createService(context, spec(name, {}, 0))
    .then(
      () => {
        isCreated = true;
      },
      () => undefined,
    );
  await group.clock.advanceUntil(() => isCreated, limitMs).catch(() => undefined);
  return isCreated;
}

/** Three managers, of which the third has recovered the cluster alone. */
async function recovered(): Promise<ManagerGroup> {
  const group = await ManagerGroup.of(3);
  await group.untilLeader();
  await creates(group, 1, 'before');
  await group.clock.advance(1000);
  for (const number of group.living) await group.kill(number);
  await group.restart(3, { recovers: true });
  return group;
}

test('a recovery succeeds although the log takes long to read', async () => {
  const group = await ManagerGroup.of(3);
  await group.untilLeader();
  for (const number of group.living) await group.kill(number);
  const { disk } = group.members[0];
  disk.hang();
  void group.clock.sleep(2 * leaderlessMs, new AbortController().signal).then(() => disk.resume());
  await group.restart(1, { recovers: true });
  expect(await creates(group, 1, 'after')).toBe(true);
  expect(group.failures).toEqual([]);
});

describe('managers of before a forced recovery', () => {
  test('come back as a majority, and serve no more once they hear of it', async () => {
    const group = await recovered();
    for (const number of [1, 2]) await group.restart(number);
    await group.clock.advance(2 * peerFormerMs);
    const { incarnation } = group.manager(3);
    expect([1, 2, 3].map((number) => group.leftBehindBy(number))).toEqual([
      incarnation,
      incarnation,
      undefined,
    ]);
    for (const number of [1, 2]) expect(await creates(group, number, 'lost')).toBe(false);
    expect(await creates(group, 3, 'after')).toBe(true);
    const names = group
      .manager(3)
      .view.services()
      .map((row) => row.current.spec.name);
    expect(names.toSorted()).toEqual(['after', 'before']);
    expect(group.failures).toEqual([]);
    await group.end();
  });

  test('are told also by managers that joined since, and after these have started again', async () => {
    const group = await recovered();
    expect(await group.join()).toBe(4);
    await group.clock.advance(5000);
    for (const number of [3, 4]) await group.kill(number);
    await group.restart(4);
    await group.restart(1);
    await group.clock.advance(2 * peerFormerMs);
    const { incarnation } = group.manager(4);
    expect([1, 4].map((number) => group.leftBehindBy(number))).toEqual([incarnation, undefined]);
    await group.restart(3);
    expect(await creates(group, 3, 'on')).toBe(true);
    await group.end();
  });

  test('are the cluster of before again when the one that went on alone has left', async () => {
    const group = await recovered();
    for (const number of [1, 2]) await group.restart(number);
    await group.clock.advance(2 * peerFormerMs);
    for (const number of [3, 1, 2]) await group.kill(number);
    for (const number of [1, 2]) await group.restart(number);
    for (const number of [1, 2]) expect(await creates(group, number, `after-${number}`)).toBe(true);
    await group.end();
  });

  test('cannot take the recovered cluster with them, however many they are and whatever their term is', async () => {
    const group = await recovered();
    group.isolate(3);
    for (const number of [1, 2]) await group.restart(number);
    expect(await creates(group, 1, 'elsewhere', 20_000)).toBe(true);
    for (const number of [1, 2]) {
      await group.kill(number);
      await group.restart(number);
    }
    group.heal();
    await group.clock.advance(2 * peerFormerMs);
    const { incarnation } = group.manager(3);
    expect([1, 2, 3].map((number) => group.leftBehindBy(number))).toEqual([
      incarnation,
      incarnation,
      undefined,
    ]);
    expect(await creates(group, 3, 'after')).toBe(true);
    await group.end();
  });

  test('give way to whoever was recovered last, also when each of them was, and has moved', async () => {
    const group = await recovered();
    await group.kill(3);
    await group.clock.advance(60_000);
    await group.restart(1, { recovers: true });
    expect(await creates(group, 1, 'later')).toBe(true);
    await group.move(1, { host: '10.0.0.11', isRestarted: true });
    await group.restart(3);
    await group.clock.advance(2 * peerFormerMs);
    const { incarnation } = group.manager(1);
    expect([1, 3].map((number) => group.leftBehindBy(number))).toEqual([undefined, incarnation]);
    expect(await creates(group, 3, 'lost')).toBe(false);
    expect(await creates(group, 1, 'after')).toBe(true);
    await group.end();
  });
});
