// Opens a data root that release 0.2.0 (c393de2, cluster level 2) wrote. The archive is never regenerated.
//
// It holds one manager, restored from a backup so that it has a snapshot and a log after it. Each of the two has a secret, a config, a network, a
// token, a registry login, a cron job, a service with a route, and a running service with a named volume and labels that 0.2.0 did not know.
// Its node certificate expired in April 2025, so today's date has no effect.
import { expect, test } from 'vitest';

import { packageVersion } from '../../../common/platform/package-version.ts';
import { stateHash } from '../../../manager/store/snapshot.ts';
import { GoldenDaemons, goldenState } from './lib/golden-root.ts';
import type { MemberDaemon } from './lib/member-daemon.ts';

test('snapshot and log give the state hash and the checksum that 0.2.0 computes', async () => {
  const store = await goldenState('v2-manager');
  expect(store.view.level).toBe(2);
  expect(stateHash(store)).toBe(8_601_943_728_142_395);
  expect(store.check).toEqual({ index: 48, sum: 3_483_579_170, content: 2_106_095_005 });
});

test('a daemon serves every object, reports its version and raises the level', async () => {
  await using goldens = new GoldenDaemons();
  const daemon = await goldens.add('v2-manager', 'one', '127.0.0.92:24792');
  daemon.engine.addImage({ reference: 'registry.example/db:1' });
  await daemon.start();
  // The node that made the backup is down and stays at 0.2.0, which reports no version.
  const versions = ['node', 'ls', '--format', '{{.Status}} {{.ShoalVersion}}'];
  await daemon.until('the node reports its version', async () =>
    (await daemon.shoal(...versions)).stdout.includes(`Ready ${packageVersion()}`),
  );
  expect((await daemon.shoal(...versions)).stdout).toContain('Down 0.2.0');
  await expectObjects(daemon);
  await goldens.untilNewestLevel(daemon);
});

async function expectObjects(daemon: MemberDaemon): Promise<void> {
  for (const part of ['snapshot', 'log']) {
    for (const [path, shown] of Object.entries({
      [`/secrets/key-${part}`]: { Spec: { Name: `key-${part}` } },
      [`/configs/settings-${part}`]: { Spec: { Data: btoa('colour=blue') } },
      [`/networks/back-${part}`]: { Driver: 'overlay', Attachable: true },
      [`/services/job-${part}`]: { Spec: { Mode: { ReplicatedJob: {} } } },
      [`/services/db-${part}`]: {
        Spec: {
          Labels: { 'shoal.volumes': 'exclusive', 'shoal.backup.schedule': '0 3 * * *' },
          TaskTemplate: { ContainerSpec: { Mounts: [{ Source: `data-${part}` }] } },
        },
      },
    }))
      expect((await daemon.ask('GET', path)).json).toMatchObject(shown);
    for (const [path, text] of Object.entries({
      '/shoal/routes': `${part}.example`,
      '/shoal/registries': `${part}.example`,
      '/shoal/tokens': `ci-${part}`,
    }))
      expect(JSON.stringify((await daemon.ask('GET', path)).json)).toContain(text);
  }
}
