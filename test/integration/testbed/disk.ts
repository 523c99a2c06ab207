import type { Namespaces } from '../lib/namespaces.ts';

export interface Disk {
  readonly bytes: number;
  /** A file fills the disk to this percentage. Its blocks are never written, so they take no space on this machine. */
  readonly usedPercent?: number;
}

const mountScript = `
  truncate -s "$2" "$1.ext4"
  mkfs.ext4 -q -F -m 0 "$1.ext4"
  mkdir -m 700 "$1"
  mount -o loop "$1.ext4" "$1"`;

/** Without direct I/O, this machine would cache every block of a large disk twice. */
const fillScript = `
  losetup --direct-io=on "$(findmnt -no SOURCE "$1")"
  fallocate -l "$(($(df --output=size -B 100 "$1" | tail -1) * $2))" "$1/other-data"`;

/** Mounts a sparse ext4 file system at `path`. The mount ends with the namespaces. */
export async function mountDisk(
  namespaces: Namespaces,
  path: string,
  { bytes, usedPercent }: Disk,
): Promise<void> {
  await namespaces.exec('sh', ['-ec', mountScript, 'mount', path, String(bytes)]);
  if (usedPercent)
    await namespaces.exec('sh', ['-ec', fillScript, 'fill', path, String(usedPercent)]);
}
