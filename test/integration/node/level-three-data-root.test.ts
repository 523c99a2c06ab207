// Opens a data root that release 0.3.0 (d3b6376e, cluster level 3) wrote. The archive is never regenerated.
//
// It holds one manager with a backup repository, restored from a backup so that it has a snapshot and a log after it. Each of the two has a stack
// with two releases, a file tree, a seeded volume and a volume with a backup. Its node certificate expired in April 2025, so today's date has no effect.
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { stateHash } from '../../../manager/store/snapshot.ts';
import { GoldenDaemons, goldenState } from './lib/golden-root.ts';

test('snapshot and log give the state hash and the checksum that 0.3.0 computes', async () => {
  const store = await goldenState('v3-manager');
  expect(store.view.level).toBe(3);
  expect(stateHash(store)).toBe(1_030_832_492_160_108);
  expect(store.check).toEqual({ index: 105, sum: 1_264_242_788, content: 3_586_778_447 });
});

test(
  'a daemon raises the level, and serves the stacks, trees, volumes and backups',
  { tags: ['long'] },
  async () => {
    await using goldens = new GoldenDaemons();
    const daemon = await goldens.add('v3-manager', 'one', '127.0.0.93:24793');
    const Hashes = await readdir(join(daemon.dataRoot, 'raft', 'trees'));
    await daemon.start();
    const get = async (path: string): Promise<unknown> =>
      (await daemon.ask('GET', `/shoal/${path}`)).json;
    await goldens.untilNewestLevel(daemon);
    for (const stack of ['snapshot', 'log']) {
      expect(await get(`stacks/${stack}`)).toMatchObject({
        Services: [{ ServiceName: `${stack}_db` }],
        Releases: [2, 1].map((Number) => ({ Number, State: 'succeeded', Kept: true })),
        PathClasses: { './data': 'data' },
      });
    }
    expect(Hashes).toHaveLength(4);
    expect((await daemon.ask('POST', '/shoal/trees/missing', { Hashes })).json).toEqual({
      Hashes: [],
    });
    const homed = { Policy: 'exclusive', Home: { NodeID: (await daemon.swarm()).NodeID } };
    expect(JSON.parse((await daemon.shoal('volume', 'ls', '--json')).stdout)).toMatchObject([
      { ...homed, Name: 'log_data-4342514f' },
      { ...homed, Name: 'log_rows', LastBackup: { Time: '2025-01-01T12:01:16.267Z' } },
      { ...homed, Name: 'snapshot_data-4342514f' },
      { ...homed, Name: 'snapshot_rows', LastBackup: { Time: '2025-01-01T12:00:44.031Z' } },
    ]);
    expect(await get('volumes/repository')).toMatchObject({ Location: '/srv/backups' });
  },
);
