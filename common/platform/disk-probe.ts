import { constants } from 'node:fs';
import { open, stat, unlink, type FileHandle } from 'node:fs/promises';

/** Linux's `O_TMPFILE`, which Node.js does not name. */
const unnamed = 0o2000_0000 | constants.O_DIRECTORY;
const durable = constants.O_WRONLY | constants.O_DSYNC;

/** `DiskProbe` on the real file systems. It leaves no file behind. */
export async function probeDisks(directories: readonly string[]): Promise<void> {
  const devices = new Set<number>();
  for (const directory of directories) {
    try {
      const { dev } = await stat(directory);
      if (devices.has(dev)) continue;
      devices.add(dev);
      await using file = await open(directory, durable | unnamed, 0o600).catch(() =>
        openUnlinked(`${directory}/.shoal-probe`),
      );
      await file.write(new Uint8Array(1), 0, 1, 0);
    } catch {
      // A full disk has answered too, and an engine in a virtual machine has no directory here.
    }
  }
}

/** For file systems without `O_TMPFILE`, such as NFS. */
async function openUnlinked(path: string): Promise<FileHandle> {
  const file = await open(path, durable | constants.O_CREAT | constants.O_NOFOLLOW, 0o600);
  await unlink(path).catch(() => undefined);
  return file;
}
