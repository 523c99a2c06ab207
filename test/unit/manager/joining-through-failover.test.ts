// Kills the leader while a node joins through a follower. Whatever the response, the node retries
// with the same key, and every manager ends up with exactly one record of it.
import { expect, test } from 'vitest';
import { floorLevel } from '../../../common/pure/cluster/feature-levels.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { MemoryRpcServer } from '../../../common/run/rpc/memory-channel.ts';
import { newJoinRequest } from '../../../proto/gen/managers.ts';
import { joiningClient } from '../../../proto/rpc/managers.ts';
import { ManagerGroup } from '../../lib/manager/manager-group.ts';
import { joinTokens } from '../../sim/machines/bootstrap.ts';

const { signal } = new AbortController();
/** SubjectPublicKeyInfo of a key on P-256. */
const publicKey = Buffer.from(
  `3059301306072a8648ce3d020106082a8648ce3d03010703420004${'77'.repeat(64)}`,
  'hex',
);

test.each([0, 1, 2, 3, 5, 8, 12, 20])(
  'the leader dies %i ms after a node has asked to join',
  async (afterMs) => {
    const group = await ManagerGroup.of(3, { seed: afterMs + 1 });
    const leader = await group.untilLeader();
    const via = group.living.find((number) => number !== leader) ?? 0;
    const server = new MemoryRpcServer(group.manager(via).handlers, group.clock);
    const peer = { nodeId: asId<'node'>(''), clusterId: asId<'cluster'>('') } as const;
    const channel = server.channel({ ...peer, role: 'anyone', host: '10.0.1.1' });
    const request = newJoinRequest({ token: joinTokens.worker, publicKey, levelMax: floorLevel });
    const told: string[] = [];
    const ask = async (): Promise<void> => {
      try {
        told.push((await joiningClient(channel).join(request, { signal })).nodeId);
      } catch (error) {
        if (!isShoalError(error)) throw error;
        expect(error.code).toMatch(/^(?:lostQuorum|unknownOutcome|tooBusy)$/);
      }
    };
    const first = ask();
    await group.clock.advance(afterMs);
    await group.kill(leader);
    await group.clock.advance(30_000);
    await first;
    const again = [ask(), ask()];
    await group.clock.advance(5000);
    await Promise.all(again);
    expect(told.length).toBeGreaterThan(1);
    await group.restart(leader);
    await group.untilLeader();
    await group.clock.advance(5000);
    for (const number of group.living) {
      const workers = group
        .manager(number)
        .view.nodes()
        .filter(({ status }) => status.address === '10.0.1.1');
      expect(workers.map(({ id }) => id)).toEqual([...new Set(told)]);
    }
    await server.close();
    await group.end();
  },
);
