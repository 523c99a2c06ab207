// Reads a backup location that release 0.3.0 (d3b6376e) wrote with restic 0.14. The archive is never regenerated.
//
// A cluster of one real host ran `shoal volume backup` twice for the volume `files`, and once for `rows`, whose service had a backup command.
import { execFileSync } from 'node:child_process';
import { mkdir, readFile, readlink, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { outputOf } from '../../e2e/lib/clients.ts';
import { Testbed } from '../testbed/testbed.ts';

const archive = join(import.meta.dirname, '../../testdata/backup/v3-volumes.tar.gz');
let bed: Testbed;

const shoal = async (...words: string[]) => outputOf(await bed.host(1).shoal(...words));

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 1 });
  const { address, node } = bed.host(1);
  const [location, password] = ['backups', 'password'].map((name) => join(node.directory, name));
  await mkdir(location);
  execFileSync('tar', ['-C', location, '-xzf', archive]);
  await writeFile(password, 'golden password\n');
  await shoal('init', '--advertise-addr', address);
  await shoal('volume', 'repository', 'set', location, '--password-file', password);
});

afterAll(() => bed[Symbol.asyncDispose]());

test('a new cluster recovers the newest snapshot, with its owners, modes and links', async () => {
  await shoal('volume', 'recover', 'files', '--to', 'n1', '--from', 'backup', '--yes');
  expect(await readFile(await pathOf('words'), 'utf8')).toBe('second\n');
  expect(await readlink(await pathOf('link'))).toBe('words');
  expect(await stat(await pathOf('deep/private'))).toMatchObject({
    uid: 999,
    gid: 998,
    mode: 0o100_600,
  });
});

test('the snapshots are listed, and an older one is restored', async () => {
  expect(JSON.parse(await shoal('volume', 'snapshots', '--json', 'files'))).toMatchObject([
    {
      ID: expect.stringMatching(/^5ef87d33/),
      Time: '2027-01-09T17:41:32.732Z',
      Size: 13,
      Content: 'files',
    },
    {
      ID: expect.stringMatching(/^b6ac4beb/),
      Time: '2027-01-09T17:41:38.007Z',
      Size: 14,
      Content: 'files',
    },
  ]);
  await shoal('volume', 'restore', 'files', '5ef87d33', '--yes');
  expect(await readFile(await pathOf('words'), 'utf8')).toBe('first\n');
});

test('the output of a backup command is printed', async () => {
  expect(await shoal('volume', 'dump', 'rows')).toBe('insert into inserted values (1);');
});

/** The path of a file of the volume `files` on the engine's disk. */
async function pathOf(name: string): Promise<string> {
  const inspect = ['volume', 'inspect', '-f', '{{.Mountpoint}}', 'files'];
  return join(outputOf(await bed.host(1).dockerOfEngine(...inspect)), name);
}
