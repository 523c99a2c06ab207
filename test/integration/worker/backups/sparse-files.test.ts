// The real restic restores sparse files. Debian 12's has no `--sparse`.
import { execSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { newResticRepository } from '../../../../proto/gen/backups.ts';
import { Restic } from '../../../../worker/backups/platform/restic.ts';
import { holesIn } from '../../../../worker/backups/platform/sparse-files.ts';

const { signal } = new AbortController();
const root = mkdtempSync(join(tmpdir(), 'shoal-sparse-'));
const access = newResticRepository({ location: join(root, 'repository'), password: 'password' });
const repository = new Restic(access, { cacheDirectory: join(root, 'cache') });
const sh = (script) => execSync(script, { cwd: root, encoding: 'utf8' });
const MiB = 2 ** 20;
/** The archive has every name, owner, mode, time, link and attribute. */
const checksum = (directory) =>
  sh(`tar -C ${directory} --sort=name --format=posix --xattrs --xattrs-include='*' -c . \
    --pax-option=exthdr.name=x,delete=atime,delete=ctime | cksum`);
const usedBytes = (directory) => parseInt(sh(`du -sB1 ${directory}`), 10);
let saved;

beforeAll(async () => {
  sh(`mkdir -p _data/in; cd _data; truncate -s 140M 'in/a [1]*'; truncate -s 8M small; echo x > dense
    head -c 1M /dev/urandom | dd of='in/a [1]*' bs=1M seek=9 conv=notrunc status=none; echo end >> small
    ln in/a* link; chown 70:71 link; chmod 2640 link; touch -d @1700000000 link small dense in .
    python3 -c "import os; os.setxattr('link', 'user.note', b'kept')"`);
  await repository.create(signal);
  const source = { directory: join(root, '_data'), tag: 't', parentId: '', progress: () => {} };
  saved = await repository.saveTree(source, signal);
}, 60_000);

afterAll(() => rmSync(root, { recursive: true }));

test('a restore keeps holes and all metadata, and never allocates a large hole', async () => {
  let written = 0;
  const wrote = (bytes) => (written += bytes);
  await repository.restore(saved.id, join(root, 'all'), signal, { wrote });
  expect(checksum('all/_data')).toBe(checksum('_data'));
  expect(usedBytes('all')).toBeLessThan(2 * MiB);
  expect(written).toBeLessThan(16 * MiB);
  expect(await repository.restoredBytes(saved, signal)).toBeLessThan(16 * MiB);
}, 60_000);

test('so does the restore of one path', { tags: ['long'] }, async () => {
  await repository.restore(saved.id, join(root, 'one'), signal, { only: '/_data/in' });
  expect(sh('ls one/_data')).toBe('in\n');
  expect(checksum('one/_data/in')).toBe(checksum('_data/in'));
  expect(usedBytes('one')).toBeLessThan(2 * MiB);
});

test('holes are counted wherever the output is cut', async () => {
  const hit = { id: '07', path: '/é","parent_tree":"}', parent_tree: '3d' };
  const bytes = Buffer.from(JSON.stringify([hit, hit]));
  const holes = await holesIn(Array.from(bytes, (byte) => Uint8Array.of(byte)));
  expect([...holes]).toEqual([[hit.path, MiB]]);
});
