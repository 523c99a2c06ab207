import type { StatsFs } from 'node:fs';
import { stat, statfs } from 'node:fs/promises';
import { humanBytes } from '../../../../common/pure/byte-size.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import type { TreeSize } from '../../backup/shadow-port.ts';

const reserveBytesMin = 2 ** 30;
/** The share of the disk that stays free. A copy must not make the node report a nearly full disk. */
const reserveShare = { copy: 0.15, clone: 0.02, inodes: 0.05 };
/** An inode, a directory entry and the lines in the listings. */
const bytesPerEntry = 2048;

interface Place {
  readonly work: string;
  readonly isClone: boolean;
  /** Replaces the share of the disk that stays free. */
  readonly freeShare?: number | undefined;
}

export interface SpaceReader {
  stat(path: string): Promise<{ readonly dev: number }>;
  statfs(path: string): Promise<Omit<StatsFs, 'type'>>;
}

const realReader: SpaceReader = { stat, statfs };

/** Keeps the shadow copies of a node from taking the disk space that its services need. */
export class ShadowSpace {
  /** What the unfinished copies may take, by their directories. */
  readonly #claims = new Map<string, { readonly device: number; readonly bytes: number }>();
  readonly #reader: SpaceReader;

  constructor(reader: SpaceReader = realReader) {
    this.#reader = reader;
  }

  /** @throws ShoalError `diskFull` unless the copy fits beside the other unfinished ones */
  async claim(place: Place, { entries, sizeBytes }: TreeSize): Promise<void> {
    const { dev: device } = await this.#reader.stat(place.work);
    const spare = await spareAt(place, this.#reader);
    const others = [...this.#claims.values()].filter((claim) => claim.device === device);
    const spareBytes = others.reduce((rest, claim) => rest - claim.bytes, spare.bytes);
    const bytes = entries * bytesPerEntry + (place.isClone ? 0 : sizeBytes);
    if (bytes > spareBytes)
      throw new ShoalError(
        'diskFull',
        `a local copy needs ${humanBytes(bytes - spareBytes)} more free disk space`,
      );
    if (entries > spare.inodes)
      throw new ShoalError('diskFull', 'the disk has too few free inodes for a local copy');
    this.#claims.set(place.work, { device, bytes });
  }

  release({ work }: Place): void {
    this.#claims.delete(work);
  }

  /** A clone grows too, as the service overwrites its files. @throws ShoalError `diskFull` if the reserve is in use */
  async check(place: Place): Promise<void> {
    const { bytes, inodes } = await spareAt(place, this.#reader);
    if (bytes < 0 || inodes < 0)
      throw new ShoalError('diskFull', 'the disk became too full to keep the local copy');
  }
}

/** What is free beyond the reserve. */
export async function spareAt(
  { work, isClone, freeShare }: Place,
  reader: SpaceReader = realReader,
): Promise<Record<'bytes' | 'inodes', number>> {
  const { bsize, blocks, bfree, bavail, files, ffree } = await reader.statfs(work);
  const share = freeShare ?? (isClone ? reserveShare.clone : reserveShare.copy);
  const reserve = Math.max(reserveBytesMin, (blocks - bfree + bavail) * bsize * share);
  // Btrfs reports no inodes.
  const inodes = files === 0 ? Infinity : ffree - files * reserveShare.inodes;
  return { bytes: Math.floor(bavail * bsize - reserve), inodes };
}
