import { tmpdir } from 'node:os';
import { expect, test } from 'vitest';

import { hostOfPath, storageHostOf } from '../../../../worker/backups/platform/storage-host.ts';

const mounts = String.raw`/dev/sda1 / ext4 rw 0 0
systemd-1 /mnt/nas autofs rw 0 0
nas:/export /mnt/nas nfs4 rw,clientaddr=192.0.2.1,addr=192.0.2.9 0 0
ada@box:/srv /mnt/my\040box fuse.sshfs rw 0 0
bucket: /mnt/cloud fuse.rclone rw 0 0
a:b /mnt/pool fuse.mergerfs rw 0 0
`;

test.each([
  ['/mnt/nas/cluster', '192.0.2.9'],
  ['/mnt/nas2/cluster', 'localhost'],
  ['/mnt/my box/cluster', 'box'],
  ['/mnt/cloud', '(fuse.rclone)'],
  ['/mnt/pool/cluster', 'localhost'],
])('%s is on %s', (path, host) => {
  expect(hostOfPath(path, mounts)).toBe(host);
});

test('reads the mounts and resolves the names of this machine', async () => {
  const locations = [tmpdir(), '/no/such/directory', 'rest:http://localhost:1/'];
  expect(await Promise.all(locations.map(storageHostOf))).toEqual(['localhost', '', '127.0.0.1']);
});
