import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { DiskUse } from '../../../../worker/disk/disk-use.ts';
import { diskWith } from '../../../lib/disk-owner.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const hint = '"shoal node df n1" shows what you can free';
const users = [
  { kind: 'volumes', name: '', bytes: 32 * 2 ** 30, inodes: 9 },
  { kind: 'volumes', name: 'shop_data', bytes: 31 * 2 ** 30, inodes: 5 },
  { kind: 'checkpoints', name: '', bytes: 1, inodes: 70 },
];

/** A measurement takes a minute. */
function start() {
  const clock = new VirtualClock();
  const node = { walks: 0, used: 86, full: [], error: undefined, users };
  const use = new DiskUse({
    clock,
    hostname: 'n1',
    full: () => node.full,
    read: async () => diskWith(100 - node.used, 100),
    measure: async (signal) => {
      node.walks += 1;
      await clock.sleep(60_000, signal);
      if (node.error) throw node.error;
      return new Map([
        [1, { path: '/d', bytes: 100, usedBytes: node.used, usedInodes: 0, users: node.users }],
      ]);
    },
  });
  void use.run(new AbortController().signal);
  const ask = async (maxAgeMs) => {
    const [report] = await Promise.all([use.reportDisks({ maxAgeMs }), clock.advance(1000)]);
    return report.disks.length;
  };
  return { clock, node, use, ask };
}

test('a node measures when a disk becomes nearly full, and when its use has moved', async () => {
  const { clock, node, use } = start();
  const after = async (change) => {
    Object.assign(node, change);
    await clock.advance(1_000_000);
    return [node.walks, ...use.warnings];
  };
  expect(await after({})).toEqual([0]);
  node.full = [{ path: '/d' }, { path: '/d/worker' }];
  expect(use.warnings).toEqual([hint]);
  const named = ['volume shop_data uses 31GiB of the disk of /d', hint];
  expect(await after({})).toEqual([1, ...named]);
  expect(await after({ used: 87 })).toEqual([1, ...named]);
  expect(await after({ used: 88 })).toEqual([2, ...named]);
  expect(await after({ full: [] })).toEqual([2]);
  expect(await after({ full: [{ path: '/d', lacksInodes: true }] })).toEqual([
    3,
    'checkpoints use 70 inodes of the disk of /d',
    hint,
  ]);
});

test('a full disk names old copies that are not its largest user', async () => {
  const { clock, node, use } = start();
  node.users = [...users, { kind: 'old-copies', name: '', bytes: 2 ** 30, inodes: 1 }];
  node.full = [{ path: '/d' }];
  await clock.advance(100_000);
  expect(use.warnings[1]).toBe(
    '"shoal volume prune" frees 1024MiB, but deletes the old copies on all nodes, so no restore or data rollback can then be undone',
  );
});

test.for([
  [1, false],
  [2, true],
])('old copies of %i percent of the disk are named: %s', async ([bytes, isNamed]) => {
  const { clock, node, use } = start();
  node.users = [...users, { kind: 'old-copies', name: '', bytes, inodes: 1 }];
  node.full = [{ path: '/d' }];
  await clock.advance(100_000);
  expect(use.warnings.join().includes('shoal volume prune')).toBe(isNamed);
});

test('requests share a slow measurement, and get its result or its error later', async () => {
  const { clock, node, ask } = start();
  expect([await ask(0), await ask(0)]).toEqual([0, 0]);
  await clock.advance(100_000);
  expect([await ask(100_000), node.walks]).toEqual([1, 1]);
  node.error = new ShoalError('unavailable', 'no awk');
  expect(await ask(0)).toBe(0);
  await clock.advance(100_000);
  await expect(ask(100_000)).rejects.toThrow('its measurement failed: no awk');
});
