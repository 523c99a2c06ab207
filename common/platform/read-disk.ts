import { stat, statfs } from 'node:fs/promises';
import type { DiskReading } from '../ports/disk-room.ts';

export async function readDisk(path: string): Promise<DiskReading | undefined> {
  const [found, figures] = await Promise.all([stat(path), statfs(path)]).catch(() => []);
  if (found === undefined || figures === undefined || figures.blocks === 0) return undefined;
  const { bsize, blocks, bfree, bavail, files, ffree } = figures;
  return {
    device: found.dev,
    size: { bytes: (blocks - bfree + bavail) * bsize, inodes: files },
    free: { bytes: bavail * bsize, inodes: ffree },
  };
}
