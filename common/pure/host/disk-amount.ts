/** An amount of disk space. */
export interface Amount {
  readonly bytes: number;
  readonly inodes: number;
}

export const nothing: Amount = { bytes: 0, inodes: 0 };

export function sumOf(amounts: readonly Partial<Amount>[]): Amount {
  return {
    bytes: amounts.reduce((sum, { bytes = 0 }) => sum + bytes, 0),
    inodes: amounts.reduce((sum, { inodes = 0 }) => sum + inodes, 0),
  };
}

/** What `wanted` has more than `available`. Undefined if it fits. */
export function excessOf(wanted: Amount, available: Amount): Amount | undefined {
  const bytes = Math.max(0, wanted.bytes - available.bytes);
  const inodes = Math.max(0, wanted.inodes - available.inodes);
  return bytes + inodes > 0 ? { bytes, inodes } : undefined;
}
