import { limits } from '../../common/pure/limits.ts';

/** The free-space state of the disk that holds the data root. */
export interface DiskSpace {
  /** Free bytes at the last poll; undefined before the first. */
  readonly freeBytes: number | undefined;
  /** True while disk space is so low that only removals are accepted. */
  readonly isShort: boolean;
}

export const unknownSpace: DiskSpace = { freeBytes: undefined, isShort: false };

/**
 * Updates the low-disk state, with hysteresis: changes are refused below `diskFreeBytesMin`, and
 * accepted again once `diskFreeBytesAmple` are free.
 */
export function stepDiskSpace(space: DiskSpace, freeBytes: number): DiskSpace {
  const needed = space.isShort ? limits.diskFreeBytesAmple : limits.diskFreeBytesMin;
  return { freeBytes, isShort: freeBytes < needed };
}

/** Returns the low-disk message with its remedy, or undefined if there is enough space. */
export function shortageText(
  { freeBytes = 0, isShort }: DiskSpace,
  path: string,
): string | undefined {
  if (!isShort) return undefined;
  const needed = megabytes(limits.diskFreeBytesAmple);
  const have = megabytes(freeBytes);
  return `no space left on the device that holds ${path}: free at least ${needed} MB (${have} MB are free now); until then changes are refused, and running tasks continue`;
}

function megabytes(bytes: number): number {
  return Math.floor(bytes / 1024 / 1024);
}
