// Opens a data root that release 0.6.0 (131d834a, cluster level 6) wrote. The archive is never regenerated.
//
// It holds the one manager of a cluster, restored from a backup so that it has a snapshot and a log after it. Each of the two has a mail notifier,
// and a stack with an update schedule, two routes and a pushed image. The images share one layer, and hold only a page for each route:
// the services mount the host's /bin/busybox to serve them. The archive leaves out caches.
import { expect, test } from 'vitest';

import { stateHash } from '../../../manager/store/snapshot.ts';
import { runCommand } from '../../e2e/lib/clients.ts';
import { daySeconds, ShiftedClock } from '../lib/shifted-clock.ts';
import { Testbed } from '../testbed/testbed.ts';
import { goldenState, unpackGoldenRoot } from './lib/golden-root.ts';

const writtenAtMs = Date.parse('2027-01-04T14:14:06Z');
const soon = { timeout: 60_000, interval: 200 };

test('snapshot and log give the state hash and the checksum that 0.6.0 computes', async () => {
  const store = await goldenState('v6-manager');
  expect(store.view.level).toBe(6);
  expect(stateHash(store)).toBe(2_665_586_877_772_797);
  expect(store.check).toEqual({ index: 66, sum: 1_997_516_712, content: 1_275_059_117 });
});

test('routes serve the archived layers, and schedules look up', { tags: ['long'] }, async () => {
  // Two days later, each schedule's daily lookup is due.
  using clock = new ShiftedClock(Math.round((writtenAtMs - Date.now()) / 1000) + 2 * daySeconds);
  await using bed = await Testbed.start({ hosts: 1, withDaemons: false });
  const host = bed.host(1);
  await unpackGoldenRoot('v6-manager', host.node.dataRoot);
  host.node.program = clock.program;
  await host.startDaemon();
  const get = async (path: string) => JSON.parse((await host.api('GET', `/shoal/${path}`)).text);
  const curl = [...bed.outside, 'curl', '-s', '--noproxy', '*', '-m', '5', host.address];
  const page = async (site: string) =>
    (await runCommand([...curl, '-H', `Host: ${site}`], {})).stdout;
  for (const stack of ['snapshot', 'log']) {
    await expect.poll(() => page(`${stack}.test`), soon).toBe('shared layer');
    await expect.poll(() => page(`admin.${stack}.test`), soon).toBe(`layer of ${stack}`);
    expect(await get('routes')).toContainEqual(
      expect.objectContaining({ Service: `${stack}_web`, Name: 'admin', TimeoutSeconds: 600 }),
    );
    // Each testbed makes a new image for the tag.
    await expect
      .poll(() => get(`stacks/${stack}/outdated`), soon)
      .toMatchObject([
        { State: 'outdated', Schedule: 'apply Sat,Sun 03:00-05:00 Europe/Berlin after 3d' },
      ]);
    expect(await get('notifiers')).toContainEqual(
      expect.objectContaining({ Name: stack, Type: 'email' }),
    );
  }
});
