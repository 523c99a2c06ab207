import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { onTestFinished } from 'vitest';

const run = promisify(execFile);

/** Mounts a new file system at the new directory `path` until the test ends. Its image is sparse. */
export async function mountDisk(path: string, type: 'ext4' | 'xfs', size = '2G'): Promise<void> {
  const script = `mkdir -p "$0"; truncate -s ${size} "$0.img"; mkfs.${type} -q "$0.img"
    mount -o loop "$0.img" "$0"; rm -rf "$0.img" "$0/lost+found"`;
  await run('sh', ['-ec', script, path]);
  onTestFinished(async () => {
    await run('umount', ['-l', path]);
  });
}
