import { randomBytes } from 'node:crypto';
import { link, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

import { readDisk } from '../../../common/platform/read-disk.ts';
import { walkDirectory as walk } from '../../../common/platform/walk-directory.ts';
import { CopyState } from '../../../proto/gen/objects.ts';
import { measureDisks } from '../../../worker/disk/measure-disks.ts';
import { diskOwner, diskWith } from '../../lib/disk-owner.ts';

const { signal } = new AbortController();
const unit = 2 ** 20;

test('each file counts once, for its user', async () => {
  const root = await mkdtemp(`${tmpdir()}/shoal df-`);
  onTestFinished(() => rm(root, { recursive: true }));
  for (const path of [
    'volumes/db/_data/a\nf 1 1 99999 /x',
    'volumes/db/shoal-checkpoint-a/tree/file',
    'volumes/db/shoal-unfinished/tree/new',
    'volumes/db/shoal-replaced-1/file',
    'volumes/moved/_data/file',
    'shoal/shoal-kept-1/_data/file',
    'shoal/standby/current/image',
    'shoal/standby/former/image',
    'containers/c/c-json.log.1',
    'overlay2/layer/diff/file',
    'overlay2/cache/diff/file',
    'worker/images/archive',
    'worker/backup/checkpoints/a.pair/tree/file',
    'srv/inner/file',
  ]) {
    await mkdir(dirname(`${root}/${path}`), { recursive: true });
    await writeFile(`${root}/${path}`, randomBytes(unit));
  }
  const db = `${root}/volumes/db`;
  await link(`${db}/shoal-checkpoint-a/tree/file`, `${db}/shoal-unfinished/tree/file`);
  const owner = diskOwner({
    read: async (path) => (await readDisk(path)) && diskWith(0, 20 * unit),
  });
  const reclaimers = [{ kind: 'spares', measure: async () => ({ bytes: 5, inodes: Infinity }) }];
  owner.serve({ labels: () => new Map(), reclaimers });
  const imageStore = {
    directory: async () => root,
    otherLayers: async () => ({ containers: 0, 'build-cache': unit }),
  };
  const paths = ['', '/srv', '/srv/inner', '/gone'].map((path) => ({ name: root + path }));
  const copies = [{ name: 'moved', record: { state: CopyState.copySealed } }, ...paths];
  const layout = {
    root,
    worker: `${root}/worker`,
    copies,
    pairs: [{ name: 'pair', copyId: 'current' }],
  };
  const { users } = (await measureDisks({ ...layout, owner, walk, imageStore }, signal)).get(1);
  const sizes = users.map(({ kind, name, bytes }) => [name || kind, Math.round(bytes / unit)]);
  expect(Object.fromEntries(sizes)).toEqual({
    volumes: 3,
    db: 1,
    pair: 1,
    [`${root}/srv`]: 1,
    'old-copies': 4,
    checkpoints: 3,
    images: 2,
    containers: 0,
    'build-cache': 1,
    logs: 1,
    other: 6,
  });
  expect(users.find(({ name }) => name === 'db').inodes).toBe(3);
  expect(users.find(({ kind }) => kind === 'images').freeableBytes).toBe(5);
});

test('a walk that cannot start fails, and so does an aborted one', async () => {
  await expect(walk('/no/such/directory', 0, signal)).rejects.toThrow('cannot measure');
  await expect(walk(import.meta.dirname, 0, AbortSignal.abort(new Error('stop')))).rejects.toThrow(
    'stop',
  );
});
