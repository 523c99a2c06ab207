// Opens a data root that release 0.7.0 (9529f7a9, cluster level 7) wrote. The archive is never regenerated.
//
// It holds the one manager of the cluster `golden`, restored from a backup so that it has a snapshot and a log after it. Each of the two has
// a stack in maintenance with route rules and a crash, a notifier that is limited to that stack, and a stack whose logs were deleted.
// The node keeps the log of the removed stack `log-kept`. The archive leaves out caches.
import { expect, test } from 'vitest';

import { stateHash } from '../../../manager/store/snapshot.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { runShoal } from '../cli/lib/run.ts';
import { GoldenDaemons, goldenState, startInOwnNetwork } from './lib/golden-root.ts';

/** Incidents and kept logs expire, so the daemon runs at the time of the archive. */
const writtenAt = '2027-01-09T06:58:17Z';

test('snapshot and log give the state hash and the checksum that 0.7.0 computes', async () => {
  const store = await goldenState('v7-manager');
  expect(store.view.level).toBe(7);
  expect(stateHash(store)).toBe(3_778_081_388_270_803);
  expect(store.check).toEqual({ index: 196, sum: 3_534_651_802, content: 995_311_473 });
  expect(store.view.rows(Table.logPurges).map(({ id }) => id)).toEqual(
    expect.arrayContaining(['snapshot-gone', 'log-gone']),
  );
  for (const stack of ['snapshot', 'log'])
    expect(
      store.view.named(Table.services, `${stack}_web`)[0].current.spec.route.rules,
    ).toMatchObject({
      responseHeaders: [{ name: 'X-Rule', value: stack }],
      redirects: [{ from: '/old', to: '/hostname', status: 302 }],
      compress: true,
    });
});

test('a daemon raises the level, and keeps the name, maintenance, notifiers, crashes and logs', async () => {
  await using goldens = new GoldenDaemons(writtenAt);
  const daemon = await goldens.add('v7-manager', 'n1', '127.0.0.95:24797');
  await startInOwnNetwork(daemon);
  const get = async (path: string) => (await daemon.ask('GET', `/shoal/${path}`)).json;
  await goldens.untilNewestLevel(daemon);
  expect(await get('cluster')).toMatchObject({ Name: 'golden' });
  for (const stack of ['snapshot', 'log']) {
    expect(await get('maintenance')).toContainEqual(
      expect.objectContaining({ Stack: stack, Allow: ['203.0.113.7'], Message: stack }),
    );
    expect(await get('notifiers')).toContainEqual(
      expect.objectContaining({ Name: stack, Events: ['failures'], Stacks: [stack] }),
    );
    expect((await get(`timeline?service=${stack}_web`)).Entries).toContainEqual(
      expect.objectContaining({ Code: 'task-failed', ExitCode: 137 }),
    );
  }
  const words = ['stack', 'logs', 'log-kept', '--since', '2027-01-09T06:00:00Z'];
  const logs = async () => (await runShoal(`unix://${daemon.directory}/api.sock`, words)).out;
  await expect.poll(logs, { timeout: 30_000, interval: 500 }).toContain('first of log-kept');
});
