// Opens a data root that release 0.4.0 (65f550b6, cluster level 4) wrote. The archive is never regenerated.
//
// It holds the one manager of an encrypted cluster, restored from a backup so that it has a snapshot and a log after it. Each of the two has a stack
// with a stopped service and an image's volume, a stack token, and that token's preview. The archive leaves out caches and the layers of images.
// Its node certificate and the preview `log-pr` expired in 2025, so today's date has no effect.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { stateHash } from '../../../manager/store/snapshot.ts';
import { GoldenDaemons, goldenState, startInOwnNetwork } from './lib/golden-root.ts';

test('snapshot and log give the state hash and the checksum that 0.4.0 computes', async () => {
  const store = await goldenState('v4-manager');
  expect(store.view.level).toBe(4);
  expect(stateHash(store)).toBe(4_504_622_959_820_955);
  expect(store.check).toEqual({ index: 172, sum: 1_946_288_920, content: 3_190_852_687 });
});

test('a daemon raises the level, and keeps the stops, volumes, previews, tokens and encryption', async () => {
  await using goldens = new GoldenDaemons();
  const daemon = await goldens.add('v4-manager', 'n1', '127.0.0.94:24795');
  const readKey = () => readFile(join(daemon.dataRoot, 'worker', 'wireguard.key'), 'utf8');
  const key = await readKey();
  await startInOwnNetwork(daemon);
  // A userspace WireGuard outlives the daemon, and its socket would fail the next run.
  await using _ = { [Symbol.asyncDispose]: () => daemon.ask('POST', '/swarm/leave?force=1') };
  const get = async (path: string): Promise<unknown> => (await daemon.ask('GET', path)).json;
  await goldens.untilNewestLevel(daemon);
  const volumes = JSON.parse((await daemon.shoal('volume', 'ls', '--json')).stdout);
  const Home = expect.objectContaining({ NodeID: (await daemon.swarm()).NodeID });
  for (const stack of ['snapshot', 'log']) {
    expect(await get(`/services/${stack}_web`)).toMatchObject({
      Spec: { Labels: { 'shoal.stopped': 'true' } },
    });
    expect(volumes).toContainEqual(
      expect.objectContaining({ Name: `${stack}_db.1_state-228933a6`, Home }),
    );
    expect(await get('/shoal/tokens')).toContainEqual(
      expect.objectContaining({ Stacks: [`${stack}-*`], Grants: ['host:*.preview.test'] }),
    );
  }
  expect(await get('/shoal/stacks/snapshot-pr')).toMatchObject({
    Preview: { State: 'suspended', ExpiresSeconds: 3 * 86_400 },
  });
  await expect
    .poll(() => get('/shoal/encryption'), { timeout: 30_000 })
    .toMatchObject({ State: 'on', Nodes: [{ Sends: 'encrypted' }] });
  expect(await readKey()).toBe(key);
});
