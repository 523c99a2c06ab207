// Finds the machine that holds a repository, for `BackupResult.storage_host`.
import { lookup } from 'node:dns/promises';
import { readFile, realpath } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';
import { serverOfLocation } from '../../../common/pure/backups/storage-server.ts';

const waitMs = 2000;
/** Not every FUSE file system is remote: mergerfs and ntfs-3g use local disks. */
const remoteType =
  /^(?:nfs4?|cifs|smb3|ceph|lustre|gfs2|ocfs2|afs|beegfs|fuse\.(?:sshfs|glusterfs|ceph(?:-fuse)?|rclone|s3fs|gcsfuse|juicefs|seaweedfs|mfs))$/;

/** Returns no text if the host cannot be found in time. */
export function storageHostOf(location: string): Promise<string> {
  return Promise.race([find(location).catch(() => ''), setTimeout(waitMs, '', { ref: false })]);
}

async function find(location: string): Promise<string> {
  if (location.startsWith('/'))
    return hostOfPath(await realpath(location), await readFile('/proc/self/mounts', 'utf8'));
  const server = serverOfLocation(location);
  return server === undefined ? '' : (await lookup(server.host, { order: 'ipv4first' })).address;
}

/** `mounts` has the form of fstab(5). A later line hides an earlier one with the same mount point. */
export function hostOfPath(path: string, mounts: string): string {
  const [source = '', , type = '', options = ''] =
    mounts
      .split('\n')
      .map((line) => line.split(' ').map((field) => field.replaceAll(String.raw`\040`, ' ')))
      .filter(([, point]) => point === '/' || `${path}/`.startsWith(`${point}/`))
      .toSorted(([, left = ''], [, right = '']) => left.length - right.length)
      .at(-1) ?? [];
  if (!remoteType.test(type)) return 'localhost';
  const overSsh = type === 'fuse.sshfs' ? serverOfLocation(`sftp:${source}`)?.host : undefined;
  return /(?:^|,)addr=([^,]+)/.exec(options)?.[1] ?? overSsh ?? `(${type})`;
}
