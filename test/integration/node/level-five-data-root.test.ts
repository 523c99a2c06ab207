// Opens a data root that release 0.5.0 (18ba5c65, cluster level 5) wrote. The archive is never regenerated.
//
// It holds the one manager of a cluster, with a snapshot and a log after it. Each of the two has a stack of `test/testdata/compose/upgrade/notes`
// with a checkpoint, a stored variable that waits for a deploy, and a staging copy. The archive leaves out caches and the layers of images.
// It holds each checkpoint's files in place of the link to them, which led into the engine's directory.
import { mkdir, mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { stateHash } from '../../../manager/store/snapshot.ts';
import { KeptShadows } from '../../../worker/backups/platform/kept-shadows.ts';
import {
  GoldenDaemons,
  goldenState,
  startInOwnNetwork,
  unpackGoldenRoot,
} from './lib/golden-root.ts';

/** Checkpoints expire after a week, so the daemon runs at the time of the archive. */
const writtenAt = '2027-01-01T14:13:33Z';

test('snapshot and log give the state hash and the checksum that 0.5.0 computes', async () => {
  const store = await goldenState('v5-manager');
  expect(store.view.level).toBe(5);
  expect(stateHash(store)).toBe(8_529_047_885_956_961);
  expect(store.check).toEqual({ index: 192, sum: 2_304_988_713, content: 3_201_711_375 });
});

test("the checkpoints' files can be copied back", async ({ signal }) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'shoal-level-five-'));
  await unpackGoldenRoot('v5-manager', folder.path);
  const shadows = new KeptShadows(join(folder.path, 'worker', 'backup'));
  for (const copy of await shadows.kept()) {
    await mkdir(join(folder.path, copy.name));
    await shadows.copyTree(await shadows.keptTree(copy), join(folder.path, copy.name), signal);
  }
  for (const volume of ['snapshot_data', 'log_data'])
    expect(await readFile(join(folder.path, volume, '_data/words'), 'utf8')).toBe('one\n');
});

test('a daemon raises the level, and keeps the checkpoints, variables and staging copies', async () => {
  await using goldens = new GoldenDaemons(writtenAt);
  const daemon = await goldens.add('v5-manager', 'n1', '127.0.0.95:24796');
  await startInOwnNetwork(daemon);
  const get = async (path: string) => (await daemon.ask('GET', `/shoal/stacks/${path}`)).json;
  await goldens.untilNewestLevel(daemon);
  for (const stack of ['snapshot', 'log']) {
    expect((await get(stack)).Releases[0].Checkpoint).toMatchObject({
      State: 'kept',
      Release: 1,
      Volumes: [{ Name: `${stack}_data`, Node: 'n1' }],
    });
    expect(await get(`${stack}/variables`)).toMatchObject({
      Values: { WORD: 'three' },
      Variables: [{ State: 'waiting' }],
    });
    expect(await get(`${stack}-copy/variables`)).toMatchObject({
      Values: { WORD: 'copy' },
      Variables: [{ State: 'deployed' }],
    });
    const { json } = await daemon.ask('POST', '/services/create', {
      Name: `${stack}-copy_leak`,
      Labels: { 'com.docker.stack.namespace': `${stack}-copy` },
      TaskTemplate: { ContainerSpec: { Image: 'web:1' } },
    });
    expect(json.message).toContain('--allow outbound');
  }
});
